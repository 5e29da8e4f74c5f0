package uptime

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Sources of a state.
const (
	FromProbe = "probe"
	FromScan  = "scan"
)

// Health returns the state of a server that the caller may see, with the figures of some days up to today.
func (s *Service) Health(ctx context.Context, srv *core.Server, days int) (*wire.HealthReport, error) {
	row, err := monitorTable(s).GetOrNew(ctx, srv.ID)
	if err != nil {
		return nil, err
	}

	m := &row.Value
	h := &wire.HealthReport{
		Name:   srv.Name.String(),
		State:  m.State.OrUnknown(),
		Reason: m.Reason,
		Since:  m.Since,
		Start:  m.Start,
		Days:   []wire.HealthDay{},
	}

	switch {
	case m.Endpoint != nil:
		h.Source = FromProbe
		h.Entry = m.Endpoint.Entry
		h.Host = m.Endpoint.url().Host
		h.Protocol = m.Protocol
		h.CheckedAt = m.CheckedAt
	case m.Start != nil:
		h.Source = FromScan
		h.CheckedAt = m.Start.At
	default:
		h.Reason = s.whyUnchecked(srv)
	}

	if m.Endpoint != nil && m.State == "" {
		h.Reason = "the first probes have no result yet"
	}

	h.Outage = m.Outage
	if h.Outage != nil {
		h.Outage.Service = h.Name
	}

	if row.Revision > 0 {
		today := core.DayOf(s.Now())
		history, missing := s.History(ctx, map[string]Days{srv.ID: m.Days}, today.AddDate(0, 0, 1-days), today)
		sum := history[srv.ID].Sum()
		h.Days = history[srv.ID].Wire()
		h.HistoryMissing = missing
		h.Uptime = sum.Uptime()
		h.MeanMillis = sum.MeanMillis()
		h.Hours = m.Hours.wire(s.Now())
	}

	h.Maintenance, err = s.MaintenanceOf(ctx, srv)
	if err != nil {
		return nil, err
	}

	return h, nil
}

func (s *Service) whyUnchecked(srv *core.Server) string {
	switch {
	case !srv.Latest.State.Resolvable():
		return "its latest version was withdrawn"
	case !isRemote(srv):
		return "no scan has started its latest version"
	case s.Scope == Off:
		return "this hub sends no probes"
	case srv.Mirrored() && s.Scope == Used:
		return "this hub only probes a mirrored server after it was installed from here, and only if its URL needs no value from the user"
	case len(s.Hosts) > 0:
		return "this hub only probes certain hosts"
	}

	return "its URL needs a value from the user, or it was just published"
}

// Histories returns the days of at most core.MaxReadSubjects servers by ID, and whether the time series was unavailable.
func (s *Service) Histories(ctx context.Context, servers []*core.Server, from, to time.Time) (map[string]Days, bool, error) {
	recent := map[string]Days{}

	for _, srv := range servers {
		row, err := monitorTable(s).GetOrNew(ctx, srv.ID)
		if err != nil {
			return nil, false, err
		}

		if row.Revision > 0 {
			recent[srv.ID] = row.Value.Days
		}
	}

	all, missing := s.History(ctx, recent, from, to)

	return all, missing, nil
}

// IncidentsOf returns one page of the incidents of a server that the caller may see.
func (s *Service) IncidentsOf(ctx context.Context, srv *core.Server, offset int) (*IncidentList, error) {
	return s.ListIncidents(ctx, offset, core.Query{Owner: srv.ID})
}
