package registry

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Statistics counts installs and downloads, and keeps what users report to publishers.
type Statistics struct {
	registry *Service
	store    Store
	log      *slog.Logger
	now      func() time.Time

	installs installCounts
}

// counter collects counts by server ID in memory, to avoid one write for each.
type counter struct {
	mu     sync.Mutex
	counts map[string]int64
}

// maxCounted limits the memory between two flushes.
const maxCounted = 10000

func (c *counter) add(serverID string) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.counts == nil {
		c.counts = map[string]int64{}
	}

	if _, ok := c.counts[serverID]; ok || len(c.counts) < maxCounted {
		c.counts[serverID]++
	}
}

func (c *counter) take() map[string]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()

	counts := c.counts
	c.counts = nil

	return counts
}

// installCounts has the installs and downloads that are not stored yet.
type installCounts struct {
	installs, downloads counter

	public, internal anyInstalls
}

// anyInstalls caches whether the servers of an audience have installs.
type anyInstalls struct {
	any  atomic.Bool  // any reports whether the store has installs.
	none atomic.Int64 // none is the Unix time at which the store had no installs.
}

// noneFor is how many seconds the absence of installs is cached, since checking all servers is slow.
const noneFor = 60

// Installed reports whether any server was installed from this hub, or was imported with installs. The answer is cached for all
// viewers, so private servers never count, and internal ones count only for viewers who see them.
func (s *Statistics) Installed(ctx context.Context) (bool, error) {
	known := &s.installs.public
	audience := core.Viewer{Internal: core.ViewerOf(ctx).Internal}
	if audience.Internal {
		known = &s.installs.internal
	}

	if known.any.Load() {
		return true, nil
	}

	now := s.now().Unix()
	if now-known.none.Load() < noneFor {
		return false, nil
	}

	most, err := s.store.List(core.WithViewer(ctx, audience), core.ServerQuery{Sort: core.SortInstalls, Limit: 1})
	if err != nil {
		return false, err
	}

	if len(most) == 0 || most[0].Installs == 0 {
		known.none.Store(now)
		return false, nil
	}

	known.any.Store(true)

	return true, nil
}

// CountInstall counts an install of the server with this ID by a user who enabled analytics.
func (s *Statistics) CountInstall(serverID string) { s.installs.installs.add(serverID) }

// CountDownload counts that mcpm fetched a version of the server with this ID.
func (s *Statistics) CountDownload(serverID string) { s.installs.downloads.add(serverID) }

// writeInstalls stores the counts that were collected since the last call.
func (s *Statistics) writeInstalls(ctx context.Context) (err error) {
	// The counts are no longer in memory during the write, so a shutdown must not interrupt it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
	defer cancel()

	if counts := s.installs.installs.take(); len(counts) > 0 {
		err = s.store.AddInstalls(ctx, counts)
	}

	if counts := s.installs.downloads.take(); len(counts) > 0 {
		err = errors.Join(err, s.store.AddDownloads(ctx, counts))
	}

	return err
}

func (s *Statistics) writeLastInstalls(ctx context.Context) {
	if err := s.writeInstalls(ctx); err != nil {
		s.log.ErrorContext(ctx, "could not save install counts", "error", err)
	}
}

// DownloadsByDay is like InstallsByDay. It fails with Forbidden unless the actor may publish the server.
func (s *Statistics) DownloadsByDay(ctx context.Context, actor core.Actor, srv *core.Server, days int) ([]core.DayCount, error) {
	if err := Permitted(actor, core.MayPublish, string(srv.Name)); err != nil {
		return nil, err
	}

	return s.store.DownloadsByDay(ctx, srv.ID, s.now().AddDate(0, 0, -days))
}

// InstallsByDay returns the installs of a server from this hub on each of the last days, without days that have none.
func (s *Statistics) InstallsByDay(ctx context.Context, serverID string, days int) ([]core.DayCount, error) {
	return s.store.InstallsByDay(ctx, serverID, s.now().AddDate(0, 0, -days))
}

// Trending returns the most installed servers of the last days, at most limit.
func (s *Statistics) Trending(ctx context.Context, days, limit int) ([]*core.Server, error) {
	counts, err := s.store.Trending(ctx, s.now().AddDate(0, 0, -days), limit)
	if err != nil {
		return nil, err
	}

	if len(counts) == 0 {
		return nil, nil
	}

	ids := make([]string, len(counts))
	for i, c := range counts {
		ids[i] = c.ServerID
	}

	return s.registry.Recommendable(ctx, ids)
}
