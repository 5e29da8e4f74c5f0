package registry

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/jobs"
)

// nameList finds servers by a part of their name. A database reads all names for such a search, which takes longer than
// the rest of it.
//
// The list follows the event log, so that it has every server that a response of this hub mentioned. Stores hide servers
// but never delete them, so names are only added.
type nameList struct {
	store interface {
		core.Catalog
		core.Events
	}
	mu    sync.Mutex
	tail  jobs.Tail
	names []named // names is sorted, and nil before the first search. It is replaced, never changed.
}

// named is the name of a server, and the same in lower case.
type named struct {
	name  core.Name
	lower string
}

func compareNames(a, b named) int { return cmp.Compare(a.name, b.name) }

// from returns all names from a name on.
func (l *nameList) from(ctx context.Context, name core.Name) ([]named, error) {
	all, err := l.update(ctx)
	if err != nil {
		return nil, err
	}

	first, _ := slices.BinarySearchFunc(all, named{name: name}, compareNames)

	return all[first:], nil
}

// scopes returns the namespaces in which an actor has a role, as they are written in the names of servers.
func (l *nameList) scopes(ctx context.Context, actor core.Actor) ([]string, error) {
	all, err := l.update(ctx)
	if err != nil {
		return nil, err
	}

	var out []string

	granted := map[string]bool{}

	for _, g := range actor.AllGrants() {
		scope, _, _ := strings.Cut(g.Target, "/")
		granted[strings.ToLower(scope)] = true
	}

	for i := range all {
		scope := all[i].name.Scope()
		if (len(out) == 0 || out[len(out)-1] != scope) && granted[strings.ToLower(scope)] {
			out = append(out, scope)
		}
	}

	return out, nil
}

// firstMatches returns the first n names that contain a text in lower case, and the names after them.
func firstMatches(all []named, text string, n int) (found []core.Name, rest []named) {
	for i := range all {
		if !strings.Contains(all[i].lower, text) {
			continue
		}

		if found = append(found, all[i].name); len(found) == n {
			return found, all[i+1:]
		}
	}

	return found, nil
}

// update adds the servers of new events, and returns all names.
func (l *nameList) update(ctx context.Context) ([]named, error) {
	last, err := l.store.LastEvent(ctx)
	if err != nil {
		return nil, err
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.names == nil {
		names, err := l.store.Names(ctx)
		if err != nil {
			return nil, err
		}

		l.names, l.tail = []named{}, jobs.Tail{Seq: last, Batch: eventsAtOnce}
		l.add(names)
	}

	if l.tail.Seq < last {
		err = l.tail.Read(ctx, l.store, func(events []core.Event) error {
			l.add(namesIn(events))
			return nil
		})
	}

	return l.names, err
}

// eventsAtOnce is how many events are read at once.
const eventsAtOnce = 500

// namesIn returns the names of servers in events, which are about "@acme/db" or "@acme/db 1.0.0".
func namesIn(events []core.Event) []core.Name {
	var out []core.Name

	for _, ev := range events {
		name, _, _ := strings.Cut(ev.Name, " ")
		if strings.Contains(name, "/") && (strings.HasPrefix(ev.Action, "server.") || strings.HasPrefix(ev.Action, "version.")) {
			out = append(out, core.Name(strings.TrimPrefix(name, "@")))
		}
	}

	return out
}

// add adds the names that are missing.
func (l *nameList) add(names []core.Name) {
	var missing []named

	for _, name := range names {
		n := named{name, strings.ToLower(string(name))}
		if _, ok := slices.BinarySearchFunc(l.names, n, compareNames); !ok {
			missing = append(missing, n)
		}
	}

	if len(missing) == 0 {
		return
	}

	all := slices.Concat(l.names, missing)
	slices.SortFunc(all, compareNames)
	l.names = slices.Compact(all)
}

// maxNames is the maximum number of names in a query of the store.
const maxNames = 100

// pageOfSearch returns one page of the versions of servers whose name contains q.Search.
func (s *Service) pageOfSearch(ctx context.Context, q core.CatalogQuery) ([]core.CatalogRow, error) {
	names, err := s.names.from(ctx, q.AfterName)
	if err != nil {
		return nil, err
	}

	var out []core.CatalogRow

	limit, text := q.Limit, strings.ToLower(q.Search)
	q.Search = ""

	for len(out) < limit { // The loop repeats if some servers are hidden.
		q.Limit = limit - len(out)

		if q.Names, names = firstMatches(names, text, min(q.Limit, maxNames)); len(q.Names) == 0 {
			break
		}

		rows, err := s.store.Page(ctx, q)
		if err != nil {
			return nil, err
		}

		out = append(out, rows...)
	}

	return out, nil
}
