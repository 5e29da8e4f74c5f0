package uptime

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe"
)

// MaintenanceOf returns the maintenance of a server that is in progress, or else the next one, or nil.
func (s *Service) MaintenanceOf(ctx context.Context, srv *core.Server) (*wire.Maintenance, error) {
	if s.Maintenance == nil || srv.Mirrored() || !isRemote(srv) {
		return nil, nil
	}

	return s.Maintenance(ctx, srv)
}

// noteFailure begins an incident. Followers already know of maintenance, so they only hear of one that outlasts it.
func (s *Service) noteFailure(ctx context.Context, c *change, r probe.Result) error {
	if c.Outage != nil && !c.Planned {
		return nil
	}

	maintenance, err := s.MaintenanceOf(ctx, c.srv)
	if err != nil {
		return err
	}

	if maintenance.InProgress(c.now) {
		r.Reason = "planned maintenance (" + maintenance.Title + "): " + r.Reason
		c.Reason = r.Reason

		if c.Outage == nil {
			s.beginOutage(c, r, c.StreakFrom)
			c.Planned = true
		}

		return nil
	}

	start := c.StreakFrom

	if c.Planned {
		start = c.now
		if err := s.endOutage(ctx, c, start); err != nil {
			return err
		}
	}

	s.beginOutage(c, r, start)

	if r.State == core.HealthNotMCP {
		c.announce(core.ActionServerDown, c.srv.Name.String()+" does not answer as an MCP server: "+r.Reason+".")
	} else {
		c.announce(core.ActionServerDown, c.srv.Name.String()+" is down: "+r.Reason+".")
	}

	return nil
}

// noteRecovery only says that a server works if the probe got past its sign-in.
func (s *Service) noteRecovery(ctx context.Context, c *change, r probe.Result) error {
	after := Duration(c.StreakFrom.Sub(c.Outage.Start))

	switch {
	case c.Planned:
	case r.State == core.HealthUp:
		c.announce(core.ActionServerRecovered, c.srv.Name.String()+" works again after "+after+".")
	default:
		c.announce(core.ActionServerRecovered, c.srv.Name.String()+" answers again after "+after+". It asks for a credential, so its tools were not checked.")
	}

	return s.endOutage(ctx, c, c.StreakFrom)
}

func (s *Service) beginOutage(c *change, r probe.Result, start time.Time) {
	c.Outage = &wire.Incident{
		ID:     core.NewID(),
		Host:   c.Endpoint.hostname(),
		Cause:  r.Cause,
		Reason: r.Reason,
		Start:  start,
	}
	c.with = append(c.with, Incidents(s.Store).Saving(&core.Row[Incident]{
		Key:   c.Outage.ID,
		Owner: c.srv.ID,
		Value: Incident{*c.Outage, c.Scope},
	}))
}

func (s *Service) endOutage(ctx context.Context, c *change, at time.Time) error {
	ending, err := EndIncident(ctx, s.Store, c.Outage.ID, at)
	c.Outage = nil
	c.Planned = false
	c.RecoveredAt = at
	c.with = append(c.with, ending...)

	return err
}
