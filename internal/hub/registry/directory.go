package registry

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
	"github.com/mcphub/mcphub/internal/format/catalogs"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/lib/strtable"
)

// listing is the directory's data about a server.
type listing struct {
	id          string
	name        core.Name
	restriction core.Visibility
	created     time.Time
	updated     time.Time
	categories  []string
	titleKey    string
	appeal      int
	own         bool // own reports whether the server was published on this hub, so that it may have dependencies.
	replaced    bool
}

// Directory is an overview of the catalog: the servers of each category, new servers, and dependents. It is kept in
// memory, updated when it is read, and can be rebuilt at any time.
type Directory struct {
	s              *Service
	mu             sync.Mutex
	byID           map[string]*listing
	newer          time.Time // The directory includes all changes up to newer.
	stamp          uint64
	seen           int64
	built          time.Time
	newest, byName order
	byTitle        order
	byAppeal       order
	restricted     bool     // restricted reports whether some servers are not public.
	public         Overview // public is what everyone sees.
	stale          map[string]bool
	dependsOn      map[string][]string // dependsOn has the claims of the dependencies of servers, by ID.

	withdrawn []Withdrawal // The oldest withdrawal comes first.
	tail      jobs.Tail
}

// order keeps the listings sorted.
type order struct {
	list    []*listing
	compare func(a, b *listing) int
}

// update removes the listings that were replaced, and merges new ones in. Sorting all again would take too long for a request.
func (o *order) update(added []*listing) {
	slices.SortFunc(added, o.compare)

	kept := slices.DeleteFunc(o.list, func(l *listing) bool { return l.replaced })
	merged := make([]*listing, 0, len(o.list)+len(added))

	for _, l := range added {
		i, _ := slices.BinarySearchFunc(kept, l, o.compare)
		merged = append(append(merged, kept[:i]...), l)
		kept = kept[i:]
	}

	o.list = append(merged, kept...)
}

// Category is a category with the number of its servers.
type Category struct {
	core.Category
	Servers int
}

// Overview has the figures of the part of a Directory that a viewer sees.
type Overview struct {
	Servers, Versions int64
	NewThisWeek       int
	Categories        []Category // Categories has the categories that are not empty, the largest first.
	Newest            []string   // Newest has server IDs.
}

// NewDirectory returns an empty directory.
func NewDirectory(s *Service) *Directory {
	d := &Directory{s: s, byID: map[string]*listing{}, stale: map[string]bool{}, dependsOn: map[string][]string{}}
	d.newest.compare = func(a, b *listing) int { return cmp.Or(b.created.Compare(a.created), cmp.Compare(a.name, b.name)) }
	d.byName.compare = func(a, b *listing) int { return cmp.Compare(a.name, b.name) }
	d.byTitle.compare = func(a, b *listing) int { return cmp.Compare(a.titleKey, b.titleKey) }
	d.byAppeal.compare = func(a, b *listing) int {
		return cmp.Or(cmp.Compare(b.appeal, a.appeal), cmp.Compare(a.titleKey, b.titleKey))
	}

	return d
}

// outlineAge is how long the outline is used if no server changes. Its counts of a large catalog arrive later than the change.
const outlineAge = 30 * time.Second

// refresh reads the changes since the last refresh.
func (d *Directory) refresh(ctx context.Context) error {
	stamp, seen := d.s.Generation()

	old := d.s.now().Sub(d.built) > outlineAge
	if !old && stamp == d.stamp && seen == d.seen {
		return nil
	}

	added, err := d.changed(core.SeeingAll(ctx))
	if err != nil {
		return err
	}

	if len(added) > 0 {
		d.put(added)
	}

	if old || d.built.IsZero() || len(d.byID) < alwaysOutlined {
		public, err := d.outline(core.SeeingPublic(ctx))
		if err != nil {
			return err
		}

		d.public = public
		d.built = d.s.now()
	}

	d.stamp = stamp
	d.seen = seen

	return nil
}

// alwaysOutlined is the catalog size below which every change updates the counts at once, even the removal of a server, which
// changed does not report.
const alwaysOutlined = 5000

// changed returns the servers that changed since the last refresh, the latest first.
func (d *Directory) changed(ctx context.Context) (added []*listing, _ error) {
	for q := (core.ServerQuery{Sort: core.SortUpdated, Limit: 100}); ; { //nolint:gocritic // The loop reads the next page.
		rows, err := d.s.store.List(ctx, q)
		if err != nil {
			return added, err
		}

		if len(rows) == 0 {
			return added, nil
		}

		for _, srv := range rows {
			if !srv.UpdatedAt.After(d.newer) {
				return added, nil
			}

			added = append(added, d.listingOf(srv))
			q.After = &core.ServerAfter{Name: srv.Name, Time: srv.UpdatedAt}
		}
	}
}

func (d *Directory) listingOf(srv *core.Server) *listing {
	l := &listing{
		id:          srv.ID,
		name:        srv.Name,
		restriction: srv.Restriction,
		created:     srv.CreatedAt,
		updated:     srv.UpdatedAt,
		own:         !srv.Mirrored(),
		titleKey:    analysis.TitleKey(srv.Title, srv.Name),
		appeal:      catalogs.Appeal(srv),
	}
	strtable.Pack(&l.id, (*string)(&l.name), &l.titleKey)

	if !srv.Withdrawn() { // The page of a category leaves those out.
		l.categories = srv.Uses()
	}

	return l
}

func (d *Directory) put(added []*listing) {
	d.newer = added[0].updated
	d.built = time.Time{}

	for _, l := range added {
		if before := d.byID[l.id]; before != nil {
			before.replaced = true
		}

		if l.own {
			d.stale[l.id] = true
		}

		d.byID[l.id] = l
	}

	for _, o := range []*order{&d.newest, &d.byName, &d.byTitle, &d.byAppeal} {
		o.update(added)
	}

	d.restricted = slices.ContainsFunc(d.byName.list, func(l *listing) bool { return l.restriction != "" })
}

func (l *listing) seenBy(v core.Viewer) bool { return v.Sees(l.name, l.restriction) }

// outline returns the outline for the viewer of a request.
func (d *Directory) outline(ctx context.Context) (o Overview, err error) {
	if o.Servers, o.Versions, err = d.s.Counts(ctx); err != nil {
		return o, err
	}

	viewer := core.ViewerOf(ctx)
	now := d.s.now()

	for _, l := range d.newest.list {
		if !l.seenBy(viewer) {
			continue
		}

		isNew := now.Sub(l.created) < 7*24*time.Hour
		if isNew {
			o.NewThisWeek++
		}

		if len(o.Newest) < 50 {
			o.Newest = append(o.Newest, l.id)
		} else if !isNew {
			break
		}
	}

	counts := map[string]int{}

	for _, l := range d.byName.list {
		for _, slug := range l.categories {
			if l.seenBy(viewer) {
				counts[slug]++
			}
		}
	}

	for _, c := range core.Categories {
		if counts[c.Slug] > 0 {
			o.Categories = append(o.Categories, Category{Category: c, Servers: counts[c.Slug]})
		}
	}

	slices.SortStableFunc(o.Categories, func(a, b Category) int { return b.Servers - a.Servers })

	return o, nil
}

// Overview returns the figures for the viewer.
func (d *Directory) Overview(ctx context.Context) (Overview, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil {
		return d.public, err
	}

	if !d.restricted || core.ViewerOf(ctx).Public() {
		return d.public, nil
	}

	return d.outline(ctx)
}

// Named is the name of a server and the time of its last change.
type Named struct {
	Name    core.Name
	Updated time.Time
}

// Names returns a part of the sorted names of all servers, and their number.
func (d *Directory) Names(ctx context.Context, offset, limit int) (names []Named, total int, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil {
		return nil, 0, err
	}

	viewer := core.ViewerOf(ctx)

	for _, l := range d.byName.list {
		if d.restricted && !l.seenBy(viewer) {
			continue
		}

		if total >= offset && len(names) < limit {
			names = append(names, Named{l.name, l.updated})
		}

		total++
	}

	return names, total, nil
}

// readAtOnce is the maximum number of manifests that one call of Dependents reads.
const readAtOnce = 500

// Dependents returns the sorted names of the servers whose latest version depends on name. It also reports whether it
// has checked all servers, which takes several calls on large hubs.
func (d *Directory) Dependents(ctx context.Context, name core.Name) (names []core.Name, complete bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil {
		return nil, false, err
	}

	read := 0
	for id := range d.stale {
		read++

		if read > readAtOnce {
			break
		}

		v, err := d.s.store.Version(ctx, id, "latest", false)
		if err != nil && core.KindOf(err) != core.NotFound {
			return nil, false, err
		}

		delete(d.stale, id)
		delete(d.dependsOn, id)

		if err != nil {
			continue
		}

		m, _, err := manifest.Parse(v.Manifest)
		if err != nil {
			continue // The manifest was stored before validation became stricter.
		}

		deps, _ := core.ParseSpecs(m.Dependencies) // Old manifests can have invalid dependencies.
		for _, on := range deps {
			d.dependsOn[id] = append(d.dependsOn[id], on.Name.Claim())
		}
	}

	claim := name.Claim()

	for id, claims := range d.dependsOn {
		if l := d.byID[id]; l != nil && slices.Contains(claims, claim) && l.seenBy(core.ViewerOf(ctx)) {
			names = append(names, l.name)
		}
	}

	slices.Sort(names)

	return names, len(d.stale) == 0, nil
}

// Withdrawal is a version that its owner or an administrator withdrew.
type Withdrawal struct {
	Name    string // Name is a name such as "@acme/db".
	Version string
	State   core.State
	Reason  string
	At      time.Time
}

// Limits for withdrawals: how far back the event log is searched, and how many are kept.
const (
	recentEvents   = 5000
	maxWithdrawals = 200
)

// Withdrawals returns the latest versions that were quarantined, yanked or unpublished, newest first.
func (d *Directory) Withdrawals(ctx context.Context, limit int) ([]Withdrawal, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	last, err := d.s.store.LastEvent(ctx)
	if err != nil {
		return nil, err
	}

	d.tail = jobs.Tail{Seq: max(d.tail.Seq, last-recentEvents), Batch: recentEvents}

	if d.tail.Seq < last {
		if err := d.tail.Read(ctx, d.s.store, d.addWithdrawals); err != nil {
			return nil, err
		}
	}

	var out []Withdrawal

	for _, w := range slices.Backward(d.withdrawn) {
		if len(out) == limit {
			break
		}

		_, err := d.s.store.Server(ctx, strings.TrimPrefix(w.Name, "@"))
		if err == nil {
			out = append(out, w)
		} else if core.KindOf(err) != core.NotFound { // NotFound means that the viewer cannot see the server.
			return nil, err
		}
	}

	return out, nil
}

func (d *Directory) addWithdrawals(events []core.Event) error {
	for _, ev := range events {
		if ev.Action == core.ActionOf(core.Published) || ev.Action == core.ActionOf(core.Deprecated) { // The withdrawal was reversed.
			d.withdrawn = slices.DeleteFunc(d.withdrawn, func(w Withdrawal) bool { return w.Name+" "+w.Version == ev.Name })
		}

		for _, state := range []core.State{core.Quarantined, core.Yanked, core.Unpublished} {
			if ev.Action == core.ActionOf(state) {
				name, version, _ := strings.Cut(ev.Name, " ")
				d.withdrawn = append(d.withdrawn, Withdrawal{
					Name:    name,
					Version: version,
					State:   state,
					Reason:  ev.Reason,
					At:      ev.At,
				})
			}
		}
	}

	d.withdrawn = d.withdrawn[max(0, len(d.withdrawn)-maxWithdrawals):]

	return nil
}
