package registry

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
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
	known := slices.ContainsFunc(popular, func(p hub.Name) bool { return bare(p.Base()) == bare(name.Base()) })

	for _, other := range popular {
		if strings.EqualFold(name.Scope(), other.Scope()) || !imitates(name, other) && (known || !misspells(name.Base(), other.Base())) {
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

// imitates reports whether a name in another namespace looks like a popular one: its namespace or its whole name reads the
// same, or both parts are close.
func imitates(name, popular hub.Name) bool {
	if skeleton(name.Scope()) == skeleton(popular.Scope()) || skeleton(string(name)) == skeleton(string(popular)) {
		return true
	}

	return near(brand(name.Scope()), brand(popular.Scope())) && near(name.Base(), popular.Base())
}

// misspells reports whether the part after the slash is a typo of a popular one. The same word is none, since many publish a
// server named postgres, and neither is another ending such as a plural or a number.
func misspells(base, popular string) bool {
	const shortest = 8 // shorter words are often one letter apart

	a, b := bare(base), bare(popular)
	if stem := func(s string) string { return strings.TrimRight(s, "s0123456789") }; stem(a) == stem(b) {
		return false
	}

	return skeleton(a) == skeleton(b) || len(b) >= shortest && oneEdit(a, b)
}

func near(a, b string) bool {
	const shortest = 4

	a, b = skeleton(a), skeleton(b)

	return a == b || len(b) >= shortest && oneEdit(a, b)
}

func oneEdit(a, b string) bool {
	return max(len(a)-len(b), len(b)-len(a)) <= 1 && hub.EditDistance(a, b) == 1
}

// brand returns the part of a namespace that people recognize: "acme" for io.github.acme and com.acme.
func brand(namespace string) string {
	namespace = strings.ToLower(namespace)
	if login, ok := strings.CutPrefix(namespace, "io.github."); ok {
		return login
	}

	if _, rest, ok := strings.Cut(namespace, "."); ok {
		return rest
	}

	return namespace
}

var (
	separators  = strings.NewReplacer("-", "", "_", "", ".", "", "/", "")
	confusables = strings.NewReplacer("0", "o", "1", "l", "i", "l", "5", "s", "rn", "m", "vv", "w")
)

// bare returns a word in lower case without separators.
func bare(s string) string { return separators.Replace(strings.ToLower(s)) }

// skeleton is the same for words that look alike. Names only have ASCII characters.
func skeleton(s string) string { return confusables.Replace(bare(s)) }
