package sqlstore

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	largeCatalog = 5000 // From largeCatalog public servers on, counting them takes too long for a request.
	tallyAge     = 30 * time.Second
	tallyTimeout = 5 * time.Minute

	// Only capabilities of at least minCommon servers are kept, so an old tally says nothing about a server that has become private.
	minCommon = 5
	maxCommon = 20_000
)

// tally has the counts of all public servers.
type tally struct {
	servers, versions int64
	common            []core.CapabilityCount // common is in the order of CountCapabilities.
}

// tallies keeps the counts of a large catalog. A request gets the last ones, and starts to replace them if they are old.
type tallies struct {
	mu       sync.Mutex
	last     *tally // last is nil while the catalog is small.
	due      time.Time
	counting bool
}

// lastTally returns nil if requests must count by themselves.
func (s *Store) lastTally() *tally {
	t := &s.tallies

	t.mu.Lock()
	defer t.mu.Unlock()

	if t.last != nil && !t.counting && s.now().After(t.due) {
		t.counting = true

		go s.recount()
	}

	return t.last
}

// noteSize starts to keep tallies when a request has found that the catalog is large.
func (s *Store) noteSize(servers int64) {
	t := &s.tallies

	t.mu.Lock()
	defer t.mu.Unlock()

	if servers >= largeCatalog && t.last == nil && !t.counting && s.now().After(t.due) {
		t.counting = true

		go s.recount()
	}
}

// recount replaces the tally, and takes at most a twentieth of the time. After a failure, the old one stays.
func (s *Store) recount() {
	ctx, cancel := context.WithTimeout(core.SeeingPublic(context.Background()), tallyTimeout)
	defer cancel()

	began, next := s.now(), new(tally)

	var err error
	if next.servers, next.versions, err = s.countServers(ctx, "TRUE"); err == nil {
		next.common, err = s.countCapabilities(ctx, core.CapabilityQuery{Limit: maxCommon})
		next.common = slices.DeleteFunc(next.common, func(c core.CapabilityCount) bool { return c.Servers < minCommon })
	}

	t := &s.tallies

	t.mu.Lock()
	defer t.mu.Unlock()

	t.counting, t.due = false, s.now().Add(max(tallyAge, 20*s.now().Sub(began)))
	if err == nil {
		t.last = next
	}
}

// CountServers implements core.Servers.
func (s *Store) CountServers(ctx context.Context) (servers, versions int64, err error) {
	public := s.lastTally()
	if public == nil {
		servers, versions, err = s.countServers(ctx, "TRUE")
		s.noteSize(servers)

		return servers, versions, err
	}

	if !core.ViewerOf(ctx).Public() {
		servers, versions, err = s.countServers(ctx, "name IN (SELECT r.name FROM servers r WHERE r.restriction <> '')")
	}

	return public.servers + servers, public.versions + versions, err
}

// CountCapabilities implements core.Capabilities. In a large catalog, the counts of common ones leave out restricted servers.
func (s *Store) CountCapabilities(ctx context.Context, q core.CapabilityQuery) ([]core.CapabilityCount, error) {
	public := s.lastTally()
	if public == nil || q.Limit < 1 {
		return s.countCapabilities(ctx, q)
	}

	var page []core.CapabilityCount

	for _, c := range public.common {
		if (q.Type != "" && c.Type != q.Type) || !strings.HasPrefix(c.Name, q.Prefix) {
			continue
		}

		if a := q.After; a != nil && cmp.Or(cmp.Compare(a.Servers, c.Servers), cmp.Compare(c.Type, a.Type), cmp.Compare(c.Name, a.Name)) <= 0 {
			continue
		}

		if page = append(page, c); len(page) == q.Limit {
			return page, nil
		}
	}

	return s.countCapabilities(ctx, q)
}
