package status

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
)

// Services of the hub. Their keys are stored.
const (
	API       = "api"
	Search    = "search"
	Downloads = "downloads"
)

var services = []struct{ key, name string }{{API, "Site and API"}, {Search, "Search"}, {Downloads, "Downloads and uploads"}}

const (
	beatEvery = 10 * time.Second
	maxGap    = 30 * time.Second // maxGap is the longest time without a heartbeat in which a hub still counts as running.

	// announceAfter is the shortest downtime of which followers are notified. A restart takes less.
	announceAfter = time.Minute
)

// ledger is the record of the hub's own uptime. All hubs on a database share it.
type ledger struct {
	Beat     time.Time                 `json:"beat"`
	Hubs     map[string]time.Time      `json:"hubs"` // Hubs has the last heartbeat of each running hub.
	Services map[string]*serviceLedger `json:"services"`
	Restored time.Time                 `json:"restored,omitzero"` // Restored is the last restore before Beat.
}

type serviceLedger struct {
	Days     uptime.Days `json:"days,omitempty"`     // Days has the figures that are not in the time series yet.
	Failing  bool        `json:"failing,omitempty"`  // Failing is the result of the last heartbeat.
	Incident string      `json:"incident,omitempty"` // The ID of the open incident, or "".
}

func ledgerTable(s *Service) core.Table[ledger] {
	return core.Table[ledger]{Store: s.Store, Kind: "uptime of the hub"}
}

func (l *ledger) service(key string) *serviceLedger {
	if l.Services == nil {
		l.Services = map[string]*serviceLedger{}
	}

	if l.Services[key] == nil {
		l.Services[key] = &serviceLedger{}
	}

	return l.Services[key]
}

// AddJobs registers the heartbeat and the task that stores daily figures. A hub that serves no requests (answers is false) sends
// no heartbeat, because it does not contribute to availability.
func (s *Service) AddJobs(r *jobs.Runner, answers bool) {
	r.AddTask(jobs.Task{Name: "status-days", Every: time.Hour, Retry: 5 * time.Minute, Delay: time.Minute, Run: s.storeDays})

	if answers {
		r.AddTask(jobs.Task{
			Name: "status-heartbeat", Every: beatEvery, Retry: time.Second, EachHub: true, OnWeb: true,
			Quiet: true, // The database check already reports the cause of a failure.
			Run:   func(ctx context.Context) error { return s.beat(ctx, false) },
			Stop:  func(ctx context.Context) { _ = s.beat(ctx, true) }, // If this fails, the downtime counts from the previous heartbeat.
		})
	}
}

// Observe counts a request. Only reads of pages and of the API are timed, because the time of a transfer depends on the client.
func (s *Service) Observe(route, method string, status int, took time.Duration) {
	key := API

	switch {
	case method != http.MethodGet, route == "", route == "/healthz", route == "/readyz", route == "/metrics", route == "/mcp":
		return
	case strings.Contains(route, "/bundle/"), strings.Contains(route, "/mcpm/"), strings.HasPrefix(route, "/v2"), strings.HasSuffix(route, "/export"):
		key = Downloads
	case strings.HasSuffix(route, "/search"), strings.HasSuffix(route, "/suggest"):
		key = Search
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	f := s.requests[key]

	f[uptime.Checks]++
	if status >= http.StatusInternalServerError {
		f[uptime.Failed]++
	}

	if key != Downloads {
		f.Time(took)
	}

	s.requests[key] = f
}

// beat accounts for the time since the last heartbeat of any hub.
func (s *Service) beat(ctx context.Context, last bool) (err error) {
	s.mu.Lock()
	requests := s.requests
	s.requests = map[string]uptime.Figures{}
	s.mu.Unlock()

	for range 3 {
		if err = s.tryBeat(ctx, requests, last); !core.LostRace(err) {
			break
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.beaten = s.beaten || err == nil
	if err != nil {
		for key, f := range requests {
			f.Add(s.requests[key])
			s.requests[key] = f
		}
	}

	return err
}

// beating is one heartbeat, with everything that is written in the same transaction.
type beating struct {
	*Service
	*ledger
	now    time.Time
	event  core.Event
	writes []core.RecordChange
}

func (s *Service) tryBeat(ctx context.Context, requests map[string]uptime.Figures, last bool) error {
	row, err := ledgerTable(s).GetOrNew(ctx, uptime.Hub)
	if err != nil {
		return err
	}

	b := &beating{Service: s, ledger: &row.Value, now: s.Now()}
	if row.Revision == 0 {
		b.Beat = b.now
		b.Hubs = map[string]time.Time{}
	}

	if b.now.Before(b.Beat) { // The clocks of hubs differ. Never go back in time, or an interval would count twice.
		b.now = b.Beat
	}

	if err := b.followRestore(ctx); err != nil {
		return err
	}

	if !s.beaten { // On the first heartbeat, an entry for this instance is left over from a killed process.
		delete(b.Hubs, s.Instance)
	}

	maps.DeleteFunc(b.Hubs, func(_ string, at time.Time) bool { return b.now.Sub(at) > maxGap })

	ran := len(b.Hubs) > 0
	failing := s.Failing()
	if !ran && b.now.After(b.Beat) {
		b.noteDowntime()
	}

	for _, service := range services {
		l := b.service(service.key)
		l.Days.Span(b.Beat, b.now, ran && !l.Failing)
		l.Days.At(b.now).Add(requests[service.key])

		if err := b.noteState(ctx, l, service.name, failing[service.key]); err != nil {
			return err
		}
	}

	b.Beat = b.now
	b.Hubs[s.Instance] = b.now
	if last {
		delete(b.Hubs, s.Instance)
	}

	if len(b.writes) > 0 { // A status page that was cached before this heartbeat lacks the new incident.
		defer s.Registry.Changed()
	}

	return s.Store.WriteRecords(ctx, b.event, append(b.writes, ledgerTable(s).Saving(row))...)
}

// followRestore skips the time that a restore has lost, and ends the incidents of the backup at its last heartbeat.
func (b *beating) followRestore(ctx context.Context) error {
	restored, err := uptime.LastRestore(ctx, b.Store)
	if err != nil {
		return err
	}

	if restored.Equal(b.Restored) {
		return nil
	}

	for _, l := range b.Services {
		l.Failing = false
		if l.Incident == "" {
			continue
		}

		ending, err := uptime.EndIncident(ctx, b.Store, l.Incident, b.Beat)
		if err != nil {
			return err
		}

		l.Incident = ""
		b.writes = append(b.writes, ending...)
	}

	b.Restored = restored
	b.Beat = b.now

	return nil
}

func (b *beating) addIncident(in wire.Incident) string {
	in.ID = core.NewID()

	row := &core.Row[uptime.Incident]{Key: in.ID, Owner: uptime.Hub, Value: uptime.Incident{Incident: in}}
	if !in.End.IsZero() {
		row.ExpiresAt = in.End.Add(uptime.Retention)
	}

	b.writes = append(b.writes, uptime.Incidents(b.Store).Saving(row))

	return in.ID
}

func (b *beating) announce(sentence string) {
	before := b.event.Reason
	b.event = core.System("").Event(core.ActionStatusAnnounced, uptime.Hub, uptime.Hub)
	b.event.Reason = strings.TrimSpace(before + " " + sentence)
}

func (b *beating) noteDowntime() {
	b.addIncident(wire.Incident{
		Service: "All services",
		Cause:   "stopped",
		Reason:  "no hub was running, or none reached its database",
		Start:   b.Beat,
		End:     b.now,
	})

	if gap := b.now.Sub(b.Beat); gap >= announceAfter {
		b.announce("The hub was unavailable for " + uptime.Duration(gap) + ".")
	}
}

// noteState begins an incident at the second heartbeat in a row with a failure, and ends it at the first one without.
func (b *beating) noteState(ctx context.Context, l *serviceLedger, name, failure string) error {
	failedBefore := l.Failing

	l.Failing = failure != ""
	switch {
	case l.Failing && failedBefore && l.Incident == "":
		l.Incident = b.addIncident(wire.Incident{Service: name, Cause: "degraded", Reason: failure, Start: b.Beat})
		b.announce(name + ": " + failure + ".")
	case !l.Failing && l.Incident != "":
		ending, err := uptime.EndIncident(ctx, b.Store, l.Incident, b.now)
		l.Incident = ""
		b.writes = append(b.writes, ending...)
		b.announce(name + ": working again.")

		return err
	}

	return nil
}

func subjectOfService(key string) string { return uptime.Hub + ":" + key }

// storeDays moves finished days into the time series.
func (s *Service) storeDays(ctx context.Context) error {
	row, err := ledgerTable(s).GetOrNew(ctx, uptime.Hub)
	if err != nil {
		return err
	}

	var points []core.Point

	before := core.DayOf(row.Value.Beat)
	for key, l := range row.Value.Services {
		points = append(points, l.Days.Points(subjectOfService(key), before)...)
	}

	if err := s.Uptime.PutPoints(ctx, points); err != nil {
		return err
	}

	if len(points) == 0 {
		return nil
	}

	if row, err = ledgerTable(s).Get(ctx, uptime.Hub); err != nil { // A heartbeat may have come in the meantime.
		return err
	}

	for _, l := range row.Value.Services {
		l.Days.Drop(before)
	}

	if err := ledgerTable(s).Save(ctx, row, core.Event{}); !core.LostRace(err) {
		return err
	}

	return nil
}

// hubRows returns the services of the hub with their days.
func (s *Service) hubRows(ctx context.Context, from, to time.Time) (rows []row, missing bool, err error) {
	stored, err := ledgerTable(s).GetOrNew(ctx, uptime.Hub)
	if err != nil {
		return nil, false, err
	}

	recent := map[string]uptime.Days{}
	for _, service := range services {
		recent[subjectOfService(service.key)] = stored.Value.service(service.key).Days
	}

	days, missing := s.Uptime.History(ctx, recent, from, to)

	for _, service := range services {
		state := core.HealthUp
		if stored.Value.service(service.key).Incident != "" {
			state = core.HealthDown
		}

		rows = append(rows, row{name: service.name, state: state, days: days[subjectOfService(service.key)]})
	}

	return rows, missing, nil
}
