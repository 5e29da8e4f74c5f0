package registry

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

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

	any  atomic.Bool  // the store has installs
	none atomic.Int64 // when the store had none, in Unix seconds
}

// noneFor is how many seconds the absence of installs is cached, since checking all servers is slow.
const noneFor = 60

// Installed reports whether any server was installed from this hub, or was imported with installs.
func (s *Service) Installed(ctx context.Context) (bool, error) {
	if s.installs.any.Load() {
		return true, nil
	}

	now := s.now().Unix()
	if now-s.installs.none.Load() < noneFor {
		return false, nil
	}

	most, err := s.store.List(ctx, core.ServerQuery{Sort: core.SortInstalls, Limit: 1})
	if err != nil {
		return false, err
	}

	if len(most) == 0 || most[0].Installs == 0 {
		s.installs.none.Store(now)
		return false, nil
	}

	s.installs.any.Store(true)

	return true, nil
}

// CountInstall counts an install of the server with this ID by a user who enabled analytics.
func (s *Service) CountInstall(serverID string) { s.installs.installs.add(serverID) }

// CountDownload counts that mcpm fetched a version of the server with this ID.
func (s *Service) CountDownload(serverID string) { s.installs.downloads.add(serverID) }

// flushInstalls writes the counts every few seconds and before it returns.
func (s *Service) flushInstalls(ctx context.Context) {
	tick := time.NewTicker(5 * time.Second)
	defer tick.Stop()

	for {
		select {
		case <-tick.C:
			s.writeInstalls(ctx)
		case <-ctx.Done():
			end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
			defer cancel()

			s.writeInstalls(end)

			return
		}
	}
}

func (s *Service) writeInstalls(ctx context.Context) {
	if counts := s.installs.installs.take(); len(counts) > 0 {
		if err := s.store.AddInstalls(ctx, counts); err != nil {
			s.log.Error("could not save install counts", "servers", len(counts), "error", err)
		}
	}

	if counts := s.installs.downloads.take(); len(counts) > 0 {
		if err := s.store.AddDownloads(ctx, counts); err != nil {
			s.log.Error("could not save download counts", "servers", len(counts), "error", err)
		}
	}
}
