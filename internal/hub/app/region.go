package app

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/api"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/platform/region"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// progressFile has the state of the search indexes of a hub on a replica.
const progressFile = "replica.json"

// writingTasks are the tasks that a replica skips, because they write to the database, or need the newest log.
var writingTasks = []string{"check-database", "status-heartbeat", "monitor-installs", "witnesses", "warnings", "job-warnings"}

// OnReplica reports whether the hub is in a further region, and cannot write to its database.
func (h *Hub) OnReplica() bool { return h.Config.Edge.Primary != "" }

// openRegion connects a hub with the other regions.
func (h *Hub) openRegion(ctx context.Context) error {
	if h.OnReplica() {
		return h.openReplica(ctx)
	}

	// Remove the progress file, which would be stale if this hub became a replica again.
	if err := os.Remove(filepath.Join(h.Config.Data, progressFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if !strings.HasPrefix(h.Config.Database, "postgres") {
		return nil
	}

	key, err := h.Store.SetSettingOnce(ctx, region.KeySetting, []byte(rand.Text()))
	if err != nil {
		return err
	}

	h.primary = &region.Primary{Store: h.Store, Key: key, Log: h.Log, Now: Now}

	return nil
}

func (h *Hub) openReplica(ctx context.Context) error {
	c := h.Config

	if _, err := h.Store.Replayed(ctx); err != nil {
		return err
	}

	key, err := h.regional().SetSettingOnce(ctx, region.KeySetting, nil)
	if err != nil {
		return err
	}

	primary, err := url.Parse(strings.TrimRight(c.Edge.Primary, "/"))
	if err != nil {
		return err
	}

	client, err := api.AddressOf(c.TrustedProxies)
	if err != nil {
		return err
	}

	h.replica = region.New(region.Config{
		Store: h.Store, Primary: primary, Transport: primaryTransport(), Key: key, Prefix: c.Prefix, MaxLag: c.Edge.MaxLag, Log: h.Log,
		Now: time.Now, Sleep: core.Sleep, Client: client, NeedsRenewal: h.needsRenewal, Written: h.dropOutdated(), //nolint:forbidigo // A request waits for the replica.
	})
	h.replica.AddJobs(h.Jobs)
	h.progress = region.OpenProgress(filepath.Join(c.Data, progressFile))
	h.parts = append(h.parts, selfcheck.Part{
		Name:  selfcheck.Replica,
		Every: time.Second,
		Check: func(context.Context) error { return h.replica.Problem() },
	})

	h.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "mcphub_replica_lag_seconds", Help: "Time since the replica was last known to have all commits of the primary region.",
	}, func() float64 { return h.replica.Lag().Seconds() }))

	return nil
}

// needsRenewal reports whether a browser's session must be refreshed. Refreshing writes to the database, so the primary must do
// it.
func (h *Hub) needsRenewal(r *http.Request) bool {
	if _, err := r.Cookie(view.RenewCookie); err != nil {
		return false
	}

	access, err := r.Cookie(view.AccessCookie)
	if err == nil {
		_, err = h.Auth.Actor(r.Context(), "Bearer "+access.Value, "")
	}

	return err != nil
}

// dropOutdated returns a function that invalidates the hub's cached responses if there are new events.
func (h *Hub) dropOutdated() func(context.Context) {
	var known atomic.Int64

	return func(ctx context.Context) {
		last, err := h.Store.LastEvent(ctx)
		if err != nil || jobs.ChangedBetween(ctx, h.Store, known.Load(), last) {
			h.Registry.Changed()
		}

		known.Store(last)
	}
}

// joinRegions is the last step of a hub, after all handlers and jobs exist.
func (h *Hub) joinRegions(context.Context) error {
	router, _ := h.Handler.(api.Router)

	switch {
	case h.replica != nil:
		h.Jobs.KeepLocal(writingTasks...)
		h.Handler = routedHandler{h.replica.Wrap(h.Handler), router}
	case h.primary != nil:
		h.Handler = routedHandler{h.primary.Wrap(h.Handler), router}
	}

	return nil
}

type routedHandler struct {
	http.Handler
	api.Router
}

// regionalStore is the store of the services that write during reads. On a replica, the primary region does these writes.
type regionalStore struct {
	*sqlstore.Store

	hub *Hub
}

func (h *Hub) regional() regionalStore { return regionalStore{h.Store, h} }

// SetSettingOnce implements core.Settings.
func (s regionalStore) SetSettingOnce(ctx context.Context, key string, value []byte) ([]byte, error) {
	if !s.hub.OnReplica() {
		return s.Store.SetSettingOnce(ctx, key, value)
	}

	value, err := s.Setting(ctx, key)
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.Unavailable, "the replica does not have the keys of the primary region yet").
			WithHint("start a hub of this release in the primary region first")
	}

	return value, err
}

// AddInstalls implements core.Servers.
func (s regionalStore) AddInstalls(ctx context.Context, counts map[string]int64) error {
	if s.hub.replica == nil {
		return s.Store.AddInstalls(ctx, counts)
	}

	return s.hub.replica.Send(ctx, region.Report{Installs: counts})
}

// AddDownloads implements core.Feedback.
func (s regionalStore) AddDownloads(ctx context.Context, counts map[string]int64) error {
	if s.hub.replica == nil {
		return s.Store.AddDownloads(ctx, counts)
	}

	return s.hub.replica.Send(ctx, region.Report{Downloads: counts})
}

// TouchToken implements core.Tokens.
func (s regionalStore) TouchToken(ctx context.Context, id string, at time.Time) error {
	if s.hub.replica == nil {
		return s.Store.TouchToken(ctx, id, at)
	}

	s.hub.replica.NoteKey(id)

	return nil
}

// indexStore is the store of the search on a replica.
type indexStore struct {
	*sqlstore.Store

	progress *region.Progress
}

// Cursor implements core.Events.
func (s indexStore) Cursor(_ context.Context, index string) (int64, error) {
	return s.progress.Cursor(index), nil
}

// SetCursor implements core.Events.
func (s indexStore) SetCursor(_ context.Context, index string, seq int64) error {
	return s.progress.Advance(index, seq)
}

// Setting implements core.Settings.
func (s indexStore) Setting(ctx context.Context, key string) ([]byte, error) {
	if value := s.progress.Setting(key); value != nil {
		return value, nil
	}

	return s.Store.Setting(ctx, key)
}

// SetSetting implements core.Settings.
func (s indexStore) SetSetting(_ context.Context, key string, value []byte) error {
	return s.progress.SetSetting(key, value)
}
