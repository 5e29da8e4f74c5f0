package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Note stores the alert for an event, if it causes one, and queues its deliveries. It does nothing for an event that it has
// seen before.
func (s *Service) Note(ctx context.Context, ev core.Event) error {
	a, targets, err := s.alertFor(ctx, ev)
	if a == nil || err != nil {
		return err
	}

	f := fanOut{Alert: *a, Targets: targets}

	if a.Kind == Status && a.Within != "" {
		if err := s.addFollowersOfServers(ctx, ev, &f); err != nil {
			return err
		}
	}

	changes := []core.RecordChange{s.enqueueFanOut(f)}

	// Only security alerts are stored for listing. If another kind of event is handled twice, its deliveries are queued again, which
	// is harmless because each delivery has its own row.
	if a.Topic() == TopicSecurity {
		changes = append(changes, alertTable(s).Saving(&core.Row[Alert]{
			Key:       a.ID,
			Owner:     a.ServerID,
			Value:     *a,
			ExpiresAt: s.Now().AddDate(0, 0, KeptDays),
		}))

		defer s.Changed()
	}

	err = s.Store.WriteRecords(ctx, core.Event{}, changes...)
	if core.KindOf(err) == core.Exists {
		return nil
	}

	s.runner.Wake(fanOutKind)

	return err
}

// describe returns the alert for an event about a server, with the tab of its page as the path. Its kind is "" if there is none.
func describe(ev core.Event) Alert {
	a := Alert{ID: fmt.Sprint(ev.Seq), At: ev.At.UTC(), ServerID: ev.Subject, Text: ev.Reason}
	set := func(kind, title, tab string) { a.Kind, a.Title, a.Path = kind, title, tab }

	var before struct{ State core.State }

	_ = json.Unmarshal(ev.Before, &before) // Most events have no earlier state.

	switch {
	case ev.Action == "advisory.published":
		set(Advisory, "New advisory: "+ev.Name, "security")
	case ev.Action == core.ActionServerDown:
		set(Outage, ev.Name+" is down", "activity")
	case ev.Action == core.ActionServerRecovered:
		set(Recovered, ev.Name+" is back", "activity")
	case ev.Action == core.ActionServerFailing:
		set(Errors, ev.Name+" has more errors than usual", "activity#calls")
	case ev.Action == core.ActionServerRisky:
		set(RiskyChange, ev.Name+" has a risky change", "versions#changes")
	case !strings.HasPrefix(ev.Action, "version."):
	case ev.Action == core.ActionOf(core.Quarantined):
		set(Quarantined, ev.Name+" was quarantined", "security")
	case before.State == core.Quarantined && ev.Action != core.ActionOf(core.Unpublished):
		set(Released, ev.Name+" was released from quarantine", "security")

		a.Text = ""
	case ev.Action == core.ActionOf(core.Published) && (before.State == "" || before.State.Pending()):
		set(NewVersion, ev.Name+" was published", "versions")

		a.Text = ""
	}

	return a
}

// alertFor also returns the targets of the subscriptions that the alert is for.
func (s *Service) alertFor(ctx context.Context, ev core.Event) (*Alert, []string, error) {
	a := describe(ev)

	switch {
	case ev.Action == core.ActionStatusAnnounced && ev.Subject == "hub":
		a.Kind = Status
		a.ServerID = ""
		a.Title = announcedTitle(ev) + " (this hub)"
		a.Path = "/status"
		return &a, []string{""}, nil
	case ev.Action == core.ActionStatusAnnounced:
		a.Kind = Status
		a.ServerID = ""
		a.Title = announcedTitle(ev) + " (" + ev.Name + ")"
		a.Path = "/orgs/" + ev.Name + "/status"
		a.Within = strings.TrimPrefix(ev.Name, "@")
		return &a, []string{"", targetColumn(a.Within)}, nil
	case a.Kind == "":
		return nil, nil, nil
	}

	v, err := s.Store.VersionByID(ctx, ev.Subject) // The subject is a version or a server.
	if err == nil {
		a.ServerID = v.ServerID
	} else if core.KindOf(err) != core.NotFound {
		return nil, nil, err
	}

	srv, err := s.Store.Server(ctx, a.ServerID)
	if core.KindOf(err) == core.NotFound {
		return nil, nil, nil
	}

	if err != nil {
		return nil, nil, err
	}

	a.Server = srv.Name.String()
	a.Path = "/servers/" + a.Server + "/" + a.Path

	targets, err := s.targetsOf(ctx, srv)
	if err != nil {
		return &a, targets, err
	}

	if a.Kind != NewVersion {
		return &a, targets, nil
	}

	targets = filterTargets(targets, a, srv)

	for _, target := range targets { // Most versions have no follower, and then need no job.
		if rows, err := subscriptionTable(s).Page(ctx, core.Query{Where: core.Columns{"target": target}, Limit: 1}); len(rows) > 0 || err != nil {
			return &a, targets, err
		}
	}

	return nil, nil, nil
}

// filterTargets removes the "all servers" target for a new version of a mirrored server, because one import can bring thousands.
func filterTargets(targets []string, a Alert, srv *core.Server) []string {
	return slices.DeleteFunc(targets, func(target string) bool { return target == "" && a.Kind == NewVersion && srv.Mirrored() })
}
