// Package alerts tells subscribers of quarantines and advisories, by email or webhook.
package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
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
	HTTP     *http.Client // for addresses that users chose
	Now      func() time.Time
	BaseURL  string
	Changed  func() // invalidates cached pages
}

// Kinds of alerts.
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
	Path     string    `json:"path"` // of a page with details
}

// KeptDays is how long alerts are listed.
const KeptDays = 90

func (s *Service) alerts() core.Table[Alert] { return core.Table[Alert]{Store: s.Store, Kind: "alert"} }

// Note makes the alert for an event, if it is one. Of several hubs that note the same event, only one does.
func (s *Service) Note(ctx context.Context, ev core.Event) error {
	a, srv, err := s.alertFor(ctx, ev)
	if a == nil || err != nil {
		return err
	}

	changes, err := s.deliveriesFor(ctx, *a, srv)
	if err != nil {
		return err
	}

	row := &core.Row[Alert]{Key: a.ID, Value: *a, ExpiresAt: s.Now().AddDate(0, 0, KeptDays)}

	err = s.Store.WriteRecords(ctx, core.Event{}, append(changes, s.alerts().Saving(row))...)
	if s.Changed(); core.KindOf(err) == core.Exists {
		return nil
	}

	return err
}

func (s *Service) alertFor(ctx context.Context, ev core.Event) (*Alert, *core.Server, error) {
	a := &Alert{ID: fmt.Sprint(ev.Seq), At: ev.At.UTC(), ServerID: ev.Subject, Text: ev.Reason}

	var before struct{ State core.State }

	_ = json.Unmarshal(ev.Before, &before) // most events have none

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

	if v, err := s.Store.VersionByID(ctx, ev.Subject); err == nil { // or else it is the server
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

// Recent returns the alerts about servers that the viewer can see, the newest first.
func (s *Service) Recent(ctx context.Context) (all []Alert, err error) {
	rows, err := s.alerts().List(ctx, "")
	if err != nil {
		return nil, err
	}

	ids, visible := []string{}, map[string]bool{}
	for _, row := range rows {
		ids = append(ids, row.Value.ServerID)
	}

	slices.Sort(ids)

	for part := range slices.Chunk(slices.Compact(ids), 100) {
		servers, err := s.Store.ServersByID(ctx, part)
		if err != nil {
			return nil, err
		}

		for _, srv := range servers {
			visible[srv.ID] = true
		}
	}

	for _, row := range slices.Backward(rows) {
		if visible[row.Value.ServerID] {
			all = append(all, row.Value)
		}
	}

	return all, nil
}
