// Package alerts notifies subscribers of quarantines and advisories, by email or webhook.
package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/jobs"
)

// Store is what alerts are made from.
type Store interface {
	core.Records
	core.Servers
	core.Versions
	core.Renames
}

// Service makes and delivers alerts.
type Service struct {
	Store    Store
	Notifier core.Notifier
	ViewerOf func(ctx context.Context, accountID string) (core.Viewer, error)
	HTTP     *http.Client // HTTP is for addresses that users chose.
	Now      func() time.Time
	BaseURL  string
	Changed  func() // Changed invalidates cached pages.

	runner *jobs.Runner
}

// These are the kinds of alerts.
const (
	Quarantined = "quarantined"
	Released    = "released"
	Advisory    = "advisory"
)

// Alert is news about the security of a server. It is also the body of a webhook.
type Alert struct {
	ID       string    `json:"id"`
	Kind     string    `json:"kind"`
	At       time.Time `json:"at"`
	ServerID string    `json:"serverId"`
	Server   string    `json:"server"`
	Title    string    `json:"title"`
	Text     string    `json:"text,omitempty"`
	Path     string    `json:"path"` // Path is the path of a page with details.
}

// KeptDays is how long alerts are listed.
const KeptDays = 90

// alerts has the number of the event as key, and the server as owner.
func (s *Service) alerts() core.Table[Alert] {
	return core.Table[Alert]{Store: s.Store, Kind: "alert", Name: "alerts", Columns: func(a Alert) core.Columns {
		return core.Columns{"kind": a.Kind}
	}}
}

// Note stores the alert for an event, if it causes one, and queues its deliveries. It does nothing for an event that it has
// seen before.
func (s *Service) Note(ctx context.Context, ev core.Event) error {
	a, srv, err := s.alertFor(ctx, ev)
	if a == nil || err != nil {
		return err
	}

	targets, err := s.targetsOf(ctx, srv)
	if err != nil {
		return err
	}

	row := &core.Row[Alert]{Key: a.ID, Owner: a.ServerID, Value: *a, ExpiresAt: s.Now().AddDate(0, 0, KeptDays)}

	err = s.Store.WriteRecords(ctx, core.Event{}, s.alerts().Saving(row), s.enqueueFanOut(fanOut{Alert: *a, Targets: targets}))
	if core.KindOf(err) == core.Exists {
		return nil
	}

	s.Changed()
	s.runner.Wake(fanOutKind)

	return err
}

func (s *Service) alertFor(ctx context.Context, ev core.Event) (*Alert, *core.Server, error) {
	a := &Alert{ID: fmt.Sprint(ev.Seq), At: ev.At.UTC(), ServerID: ev.Subject, Text: ev.Reason}

	var before struct{ State core.State }

	_ = json.Unmarshal(ev.Before, &before) // Most events have no earlier state.

	switch {
	case ev.Action == "advisory.published":
		a.Kind, a.Title = Advisory, "New advisory: "+ev.Name
	case !strings.HasPrefix(ev.Action, "version."):
		return nil, nil, nil
	case ev.Action == core.ActionOf(core.Quarantined):
		a.Kind, a.Title = Quarantined, ev.Name+" was quarantined"
	case before.State == core.Quarantined && ev.Action != core.ActionOf(core.Unpublished):
		a.Kind, a.Title, a.Text = Released, ev.Name+" was released from quarantine", ""
	default:
		return nil, nil, nil
	}

	if v, err := s.Store.VersionByID(ctx, ev.Subject); err == nil { // The subject is a version or a server.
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
	a.Path = "/servers/" + a.Server + "/security"

	return a, srv, nil
}

// Recent returns a page of the alerts about servers that the viewer can see, the newest first.
func (s *Service) Recent(ctx context.Context, offset, limit int) (page []Alert, err error) {
	rows, err := s.alerts().Page(ctx, core.Query{Visible: true, Descending: true, Offset: offset, Limit: limit})
	for _, row := range rows {
		page = append(page, row.Value)
	}

	return page, err
}

// Count returns the number of alerts of a kind about servers that the viewer can see.
func (s *Service) Count(ctx context.Context, kind string) (int, error) {
	return s.alerts().Count(ctx, core.Query{Visible: true, Where: core.Columns{"kind": kind}})
}
