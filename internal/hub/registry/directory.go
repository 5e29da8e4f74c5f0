package registry

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/jobs"
)

// Category is a group of servers with the same purpose. Since publishers use different words for categories and
// keywords, each category lists all words that match it.
type Category struct {
	Slug    string
	Label   string
	Icon    string
	Servers int
	words   []string
}

// categories are all categories. Their words are in the form that fold returns.
var categories = []Category{
	{Slug: "data", Label: "Databases", Icon: "database",
		words: []string{"database", "databases", "data", "sql", "postgres", "postgresql", "mysql", "sqlite", "mongodb", "redis", "bigquery",
			"snowflake", "vectordatabase"}},
	{Slug: "development", Label: "Developer tools", Icon: "code",
		words: []string{"development", "developertools", "devtools", "developer", "code", "git", "github", "gitlab", "testing", "debugging",
			"versioncontrol", "softwaredevelopment"}},
	{Slug: "devops", Label: "Cloud and DevOps", Icon: "server",
		words: []string{"devops", "cloud", "aws", "azure", "gcp", "kubernetes", "docker", "terraform", "infrastructure", "systemtools", "iac"}},
	{Slug: "productivity", Label: "Productivity", Icon: "list",
		words: []string{"productivity", "calendar", "tasks", "taskmanagement", "projectmanagement", "notes", "officetools", "professionalapps",
			"notion", "jira"}},
	{Slug: "web", Label: "Web and browsers", Icon: "globe",
		words: []string{"web", "webservices", "browser", "browserautomation", "scraping", "webscraping", "crawler", "websearch", "fetch"}},
	{Slug: "search", Label: "Search", Icon: "search", words: []string{"search", "searchengine", "retrieval", "rag"}},
	{Slug: "knowledge", Label: "Documents", Icon: "book-open",
		words: []string{"knowledge", "knowledgebase", "documentation", "docs", "documents", "markdown", "pdf", "research", "academic", "memory"}},
	{Slug: "communication", Label: "Communication", Icon: "mail",
		words: []string{"communication", "messaging", "mail", "email", "chat", "slack", "discord", "telegram", "social", "socialmedia"}},
	{Slug: "files", Label: "Files and storage", Icon: "folder", words: []string{"files", "filesystem", "storage", "filemanagement", "cloudstorage", "s3"}},
	{Slug: "ai", Label: "AI and models", Icon: "bot", words: []string{"ai", "aiml", "aisystems", "llm", "machinelearning", "ml", "agents",
		"aiagents", "embeddings"}},
	{Slug: "analytics", Label: "Analytics", Icon: "chart-line",
		words: []string{"analytics", "dataanalytics", "datavisualization", "visualization", "charts", "businessintelligence", "statistics"}},
	{Slug: "monitoring", Label: "Monitoring", Icon: "activity",
		words: []string{"monitoring", "observability", "logging", "logs", "metrics", "tracing", "alerting"}},
	{Slug: "security", Label: "Security", Icon: "lock",
		words: []string{"security", "vulnerability", "vulnerabilities", "secrets", "pentesting", "compliance", "authentication"}},
	{Slug: "finance", Label: "Finance", Icon: "wallet",
		words: []string{"finance", "payments", "crypto", "cryptocurrency", "blockchain", "stocks", "trading", "accounting", "costmanagement"}},
	{Slug: "commerce", Label: "Business", Icon: "shopping-cart", words: []string{"business", "commerce", "ecommerce", "crm", "marketing", "sales", "seo"}},
	{Slug: "media", Label: "Media and design", Icon: "image",
		words: []string{"media", "mediacreation", "image", "images", "video", "audio", "music", "design", "figma", "imagegeneration"}},
	{Slug: "places", Label: "Maps and travel", Icon: "compass",
		words: []string{"travel", "maps", "location", "geolocation", "weather", "geospatial", "transport"}},
	{Slug: "home", Label: "Smart home", Icon: "house", words: []string{"iot", "smarthome", "homeautomation", "homeassistant", "hardware", "robotics"}},
}

// fold normalizes spellings: "Dev Tools", "dev-tools" and "devtools" become equal.
func fold(word string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' || r == '_' || r == '&' || r == '/' {
			return -1
		}

		return r
	}, strings.ToLower(word))
}

// CategoryLabel returns the name of the category that a keyword or category of a server belongs to, or "".
func CategoryLabel(word string) string {
	word = fold(word)
	for _, c := range categories {
		if slices.Contains(c.words, word) {
			return c.Label
		}
	}

	return ""
}

// listing is the directory's data about a server.
type listing struct {
	id          string
	name        core.Name
	restriction core.Visibility
	score       int
	installs    int64
	created     time.Time
	updated     time.Time
	categories  []int // categories has indexes into the list of all categories.
	own         bool  // own reports whether the server was published on this hub, so that it may have dependencies.
	dependsOn   []string
}

// Directory is an overview of the catalog: the servers of each category, new servers, and dependents. It is kept in
// memory, updated when it is read, and can be rebuilt at any time.
type Directory struct {
	s          *Service
	mu         sync.Mutex
	byID       map[string]*listing
	newer      time.Time // The directory includes all changes up to newer.
	local      uint64
	seen       int64
	built      time.Time
	took       time.Duration
	categories map[string]int
	newest     []*listing
	best       []*listing
	restricted bool    // restricted reports whether some servers are not public.
	public     outline // public is what everyone sees.
	stale      map[string]bool

	withdrawn []Withdrawal // The oldest withdrawal comes first.
	tail      jobs.Tail
}

// outline is the part of a Directory that a viewer sees.
type outline struct {
	Overview
	lists [][]string // lists has the IDs of each category, the best first.
}

// Overview has the figures of a Directory.
type Overview struct {
	Servers, Versions int64
	NewThisWeek       int
	Categories        []Category // Categories has the categories that are not empty, the largest first.
	Newest            []string   // Newest has server IDs.
}

// NewDirectory returns an empty directory.
func NewDirectory(s *Service) *Directory {
	d := &Directory{s: s, byID: map[string]*listing{}, categories: map[string]int{}, stale: map[string]bool{}}
	for i, u := range categories {
		for _, w := range u.words {
			d.categories[w] = i
		}
	}

	return d
}

// cheap is the maximum duration of a refresh that can run at any time.
const cheap = 50 * time.Millisecond

// refresh reads the changes since the last refresh. Slow refreshes take at most a tenth of the time.
func (d *Directory) refresh(ctx context.Context) error {
	local, seen := d.s.Generation()

	begun := time.Now()
	if !d.built.IsZero() && ((local == d.local && seen == d.seen) || (d.took > cheap && begun.Sub(d.built) < 10*d.took)) {
		return nil
	}

	q := core.ServerQuery{Sort: core.SortUpdated, Limit: 100}

	newest := d.newer
	for {
		rows, err := d.s.store.List(core.SeeingAll(ctx), q)
		if err != nil {
			return err
		}

		known := false
		for _, srv := range rows {
			if known = !srv.UpdatedAt.After(d.newer); known {
				break
			}

			d.put(srv)

			if srv.UpdatedAt.After(newest) {
				newest = srv.UpdatedAt
			}
		}

		if known || len(rows) < q.Limit {
			break
		}

		last := rows[len(rows)-1]
		q.After = &core.ServerAfter{Name: last.Name, Time: last.UpdatedAt}
	}

	d.sort()

	public, err := d.outline(core.SeeingPublic(ctx))
	if err != nil {
		return err
	}

	d.newer, d.local, d.seen, d.public = newest, local, seen, public
	d.built, d.took = begun, time.Since(begun)

	return nil
}

func (d *Directory) put(srv *core.Server) {
	l := &listing{id: srv.ID, name: srv.Name, restriction: srv.Restriction, score: srv.Described(), installs: srv.Installs, created: srv.CreatedAt,
		updated: srv.UpdatedAt, own: !srv.Mirrored()}
	for _, word := range slices.Concat(srv.Categories, srv.Keywords) {
		if i, ok := d.categories[fold(word)]; ok && !slices.Contains(l.categories, i) {
			l.categories = append(l.categories, i)
		}
	}

	if l.own {
		d.stale[l.id] = true
	}

	d.byID[l.id] = l
}

// sort orders the servers by age and by quality.
func (d *Directory) sort() {
	d.newest = slices.SortedFunc(maps.Values(d.byID), func(a, b *listing) int {
		return cmp.Or(b.created.Compare(a.created), cmp.Compare(a.name, b.name))
	})
	d.best = slices.SortedFunc(maps.Values(d.byID), func(a, b *listing) int {
		return cmp.Or(cmp.Compare(b.installs, a.installs), cmp.Compare(b.score, a.score), cmp.Compare(a.name, b.name))
	})
	d.restricted = slices.ContainsFunc(d.best, func(l *listing) bool { return l.restriction != "" })
}

func (l *listing) seenBy(v core.Viewer) bool { return v.Sees(l.name, l.restriction) }

// outline returns the outline for the viewer of a request.
func (d *Directory) outline(ctx context.Context) (o outline, err error) {
	if o.Servers, o.Versions, err = d.s.Counts(ctx); err != nil {
		return o, err
	}

	viewer, now := core.ViewerOf(ctx), d.s.now()

	for _, l := range d.newest {
		if !l.seenBy(viewer) {
			continue
		}

		if now.Sub(l.created) < 7*24*time.Hour {
			o.NewThisWeek++
		}

		if len(o.Newest) < 50 {
			o.Newest = append(o.Newest, l.id)
		}
	}

	o.lists = make([][]string, len(categories))

	for _, l := range d.best {
		for _, i := range l.categories {
			if l.seenBy(viewer) {
				o.lists[i] = append(o.lists[i], l.id)
			}
		}
	}

	for i, u := range categories {
		if u.Servers = len(o.lists[i]); u.Servers > 0 {
			o.Categories = append(o.Categories, u)
		}
	}

	slices.SortStableFunc(o.Categories, func(a, b Category) int { return b.Servers - a.Servers })

	return o, nil
}

// current returns the outline for a request.
func (d *Directory) current(ctx context.Context) (outline, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil || !d.restricted || core.ViewerOf(ctx).Public() {
		return d.public, err
	}

	return d.outline(ctx)
}

// Overview returns the figures.
func (d *Directory) Overview(ctx context.Context) (Overview, error) {
	o, err := d.current(ctx)
	return o.Overview, err
}

// InCategory returns the IDs of the first servers in a category, sorted by installs and then by metadata. It fails with
// NotFound for an unknown category.
func (d *Directory) InCategory(ctx context.Context, slug string, limit int) (Category, []string, error) {
	i := slices.IndexFunc(categories, func(u Category) bool { return u.Slug == slug })
	if i < 0 {
		return Category{}, nil, core.Errorf(core.NotFound, "unknown category %q", slug).WithHint("see /categories for all categories")
	}

	o, err := d.current(ctx)
	if err != nil {
		return Category{}, nil, err
	}

	u, ids := categories[i], o.lists[i]
	u.Servers = len(ids)

	return u, append([]string{}, ids[:min(limit, len(ids))]...), nil // The field Servers counts the others.
}

// Named is the name of a server and the time of its last change.
type Named struct {
	Name    core.Name
	Updated time.Time
}

// Names returns the names of all servers, sorted.
func (d *Directory) Names(ctx context.Context) ([]Named, error) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if err := d.refresh(ctx); err != nil {
		return nil, err
	}

	out := make([]Named, 0, len(d.byID))
	for _, l := range d.byID {
		if l.seenBy(core.ViewerOf(ctx)) {
			out = append(out, Named{l.name, l.updated})
		}
	}

	slices.SortFunc(out, func(a, b Named) int { return strings.Compare(string(a.Name), string(b.Name)) })

	return out, nil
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

		if err != nil {
			continue
		}

		m, _, err := manifest.Parse(v.Manifest)
		if err != nil {
			continue // The manifest was stored before validation became stricter.
		}

		deps, _ := core.ParseSpecs(m.Dependencies) // Old manifests can have invalid dependencies.
		for _, on := range deps {
			d.byID[id].dependsOn = append(d.byID[id].dependsOn, on.Name.Claim())
		}
	}

	for _, l := range d.byID {
		if slices.Contains(l.dependsOn, name.Claim()) && l.seenBy(core.ViewerOf(ctx)) {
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

// These are the limits for withdrawals: how far back the event log is searched, and how many are kept.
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
		for _, state := range []core.State{core.Quarantined, core.Yanked, core.Unpublished} {
			if ev.Action == core.ActionOf(state) {
				name, version, _ := strings.Cut(ev.Name, " ")
				d.withdrawn = append(d.withdrawn, Withdrawal{Name: name, Version: version, State: state, Reason: ev.Reason, At: ev.At})
			}
		}
	}

	d.withdrawn = d.withdrawn[max(0, len(d.withdrawn)-maxWithdrawals):]

	return nil
}
