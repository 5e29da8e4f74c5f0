package registry

import (
	"context"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// nameList keeps all server names in memory, to find servers by a part of their name. A database would have to read every
// name for each such search.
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
	names *nameTable // names is nil before the first search. It is replaced, never changed.
}

// nameTable holds sorted names in one string. One string is much faster to search than many, and has no pointers for the garbage
// collector to follow.
type nameTable struct {
	text, lower string  // text has a line for each name, and lower has the same in lower case.
	starts      []int32 // starts has the position of each line, and the length of the text.
}

func (t *nameTable) count() int { return len(t.starts) - 1 }

func (t *nameTable) name(i int) core.Name { return core.Name(t.text[t.starts[i] : t.starts[i+1]-1]) }

// position returns the index at which a name is, or would be inserted.
func (t *nameTable) position(name core.Name) int {
	return sort.Search(t.count(), func(i int) bool { return t.name(i) >= name })
}

// matches returns up to n names that contain the lower-case text, starting at the index from. It also returns the index at which
// to continue.
func (t *nameTable) matches(from int, text string, n int) (found []core.Name, next int) {
	for len(found) < n && from < t.count() {
		at := strings.Index(t.lower[t.starts[from]:], text)
		if at < 0 {
			return found, t.count()
		}

		from, _ = slices.BinarySearch(t.starts, t.starts[from]+int32(at)+1)
		found = append(found, t.name(from-1))
	}

	return found, from
}

// with returns a table with the names added. It does not change t.
func (t *nameTable) with(names []core.Name) *nameTable {
	names = slices.DeleteFunc(names, func(name core.Name) bool {
		i := t.position(name)
		return strings.ContainsFunc(string(name), notInNames) || (i < t.count() && t.name(i) == name)
	})
	if len(names) == 0 {
		return t
	}

	slices.Sort(names)

	var (
		b      strings.Builder
		copied int32
	)

	for _, name := range slices.Compact(names) {
		end := t.starts[t.position(name)]
		b.WriteString(t.text[copied:end])
		b.WriteString(string(name) + "\n")

		copied = end
	}

	next := &nameTable{text: b.String() + t.text[copied:], starts: make([]int32, 1, len(t.starts)+len(names))}
	next.lower = strings.ToLower(next.text)

	for line := range strings.Lines(next.text) {
		next.starts = append(next.starts, next.starts[len(next.starts)-1]+int32(len(line)))
	}

	return next
}

// notInNames reports whether a character cannot be in the table: spaces, control characters, and non-ASCII characters, whose
// length could change in lower case.
func notInNames(r rune) bool { return r <= ' ' || r > '~' }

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

	last := ""

	for i := range all.count() {
		if scope := all.name(i).Scope(); scope != last && granted[all.lower[all.starts[i]:][:len(scope)]] {
			out = append(out, scope)
			last = scope
		}
	}

	return out, nil
}

// update adds the servers of new events, and returns all names.
func (l *nameList) update(ctx context.Context) (*nameTable, error) {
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

		l.names = (&nameTable{starts: []int32{0}}).with(names)
		l.tail = jobs.Tail{Seq: last, Batch: eventsAtOnce}
	}

	if l.tail.Seq < last {
		err = l.tail.Read(ctx, l.store, func(events []core.Event) error {
			l.names = l.names.with(namesIn(events))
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

// maxNames is the maximum number of names in a query of the store.
const maxNames = 100

// pageOfSearch returns one page of the versions of servers whose name contains q.Search.
func (s *Service) pageOfSearch(ctx context.Context, q core.CatalogQuery, unwanted func(core.Name) bool) ([]core.CatalogRow, error) {
	limit := q.Limit
	text := strings.ToLower(q.Search)
	if strings.ContainsFunc(text, notInNames) {
		return nil, nil
	}

	names, err := s.names.update(ctx)
	if err != nil {
		return nil, err
	}

	var out []core.CatalogRow

	next := names.position(q.AfterName)
	q.Search = ""

	for len(out) < limit { // The loop repeats if some servers are hidden.
		q.Limit = limit - len(out)

		q.Names, next = names.matches(next, text, min(q.Limit, maxNames))
		if len(q.Names) == 0 {
			break
		}

		if unwanted != nil {
			q.Names = slices.DeleteFunc(q.Names, unwanted)
		}

		if len(q.Names) == 0 {
			continue
		}

		rows, err := s.store.Page(ctx, q)
		if err != nil {
			return nil, err
		}

		out = append(out, rows...)
	}

	return out, nil
}
