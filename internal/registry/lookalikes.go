package registry

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/scan/lookalike"
)

// A server is popular if it is among the maxPopular most installed ones, and has at least popularInstalls.
const (
	popularInstalls = 100
	maxPopular      = 1000
	popularKept     = 5 * time.Minute
)

// popularNames caches the names of popular servers.
type popularNames struct {
	mu    sync.Mutex
	names []hub.Name
	read  time.Time
}

// mostInstalled returns the names of popular public servers.
func (s *Service) mostInstalled(ctx context.Context) ([]hub.Name, error) {
	p := &s.popular

	p.mu.Lock()
	defer p.mu.Unlock()

	if s.now().Sub(p.read) < popularKept {
		return p.names, nil
	}

	var names []hub.Name

	for q := (hub.ServerQuery{Sort: hub.SortInstalls, Limit: 100}); len(names) < maxPopular; {
		page, err := s.store.List(hub.SeeingPublic(ctx), q)
		if err != nil {
			return nil, err
		}

		page = slices.DeleteFunc(page, func(srv *hub.Server) bool { return srv.Installs < popularInstalls })
		for _, srv := range page {
			names, q.After = append(names, srv.Name), &hub.ServerAfter{Name: srv.Name, Number: srv.Installs}
		}

		if len(page) < q.Limit {
			break
		}
	}

	p.names, p.read = names, s.now()

	return names, nil
}

// resembled returns a popular name of another owner that a new name could be mistaken for, or "".
func (s *Service) resembled(ctx context.Context, name hub.Name) (hub.Name, error) {
	popular, err := s.mostInstalled(ctx)
	if err != nil {
		return "", err
	}

	// A word that a popular server uses is no typo of another one.
	known := slices.ContainsFunc(popular, func(p hub.Name) bool { return lookalike.Bare(p.Base()) == lookalike.Bare(name.Base()) })

	for _, other := range popular {
		if strings.EqualFold(name.Scope(), other.Scope()) || !lookalike.Imitates(name, other) && (known || !lookalike.Misspells(name.Base(), other.Base())) {
			continue
		}

		same, err := s.sameOwner(ctx, name, other)
		if err != nil {
			return "", err
		}

		if !same {
			return other, nil
		}
	}

	return "", nil
}

func (s *Service) sameOwner(ctx context.Context, a, b hub.Name) (bool, error) {
	var owners [2]string

	for i, name := range []hub.Name{a, b} {
		n, err := s.store.Namespace(ctx, strings.ToLower(name.Scope()))
		if hub.KindOf(err) == hub.NotFound {
			return false, nil
		}

		if err != nil {
			return false, err
		}

		owners[i] = n.AccountID
	}

	return owners[0] == owners[1], nil
}
