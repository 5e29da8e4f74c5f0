package recalls

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// Finding is an advisory or a quarantine that affects a locked server.
type Finding struct {
	osv.Record
	Server  core.Name
	Locked  *store.Locked
	Hub     string   // Hub is the URL of the hub that has the record.
	Package *Package // Package is nil if it is about the server itself.
	Path    []string // Path holds the packages that lead to it, and its own name.
	Lost    bool     // The hub no longer lists this recall of a server, but has not lifted it.

	Remedy    osv.Remedy
	Exception *findings.Exception // Exception accepts the finding, unless it has expired. It may be nil.
}

// Affected returns the version that is affected: that of the package, or else that of the server.
func (f *Finding) Affected() string {
	if f.Package != nil {
		return f.Package.Version
	}

	return f.Locked.Version
}

// Page returns the address of a page with details.
func (f *Finding) Page() string {
	switch {
	case f.Package != nil:
		return "https://osv.dev/vulnerability/" + f.ID
	case f.Quarantined:
		return f.Hub + "/servers/" + f.Name + "/versions"
	}

	return f.Hub + "/security/advisories/" + f.ID
}

// Auditor compares locked servers with the advisories stored on this machine, without a network. It is not safe for concurrent
// use.
type Auditor struct {
	Home     store.Home
	Settings *store.Settings
	NoHub    bool // NoHub means that the default hub is consulted only for servers that were locked from it.
	WithOSV  bool // WithOSV also uses the stored answers of OSV, which record the packages that were checked.

	Exceptions []findings.Exception // Exceptions are the user's own.
	Now        func() time.Time     // Now is nil if no exception applies, not even one of a hub.

	hubs  map[string]*source
	asked map[string]time.Time
}

// NewAuditor returns an auditor without making a request. If no hub is configured, the default hub is consulted only if it has
// sent a list of recalls before.
func NewAuditor(h store.Home, s *store.Settings) *Auditor {
	a := &Auditor{Home: h, Settings: s}

	if !s.Configured() {
		state := Of(h, s.Registry).State()
		a.NoHub = !state.HasList()
	}

	return a
}

// source has the open databases of a hub.
type source struct {
	Cache
	recalls, held, extract, whole *osv.Database // The databases are nil if this machine lacks them.

	state *State // state is nil until a finding needs the exceptions of the hub.
	err   error
}

// Close closes the databases. Afterwards, they are opened again when they are needed.
func (a *Auditor) Close() {
	for _, s := range a.hubs {
		for _, db := range []*osv.Database{s.recalls, s.held, s.extract, s.whole} {
			if db != nil {
				db.Close()
			}
		}
	}

	a.hubs = nil
	a.asked = nil
}

func (a *Auditor) source(url string) *source {
	if s := a.hubs[url]; s != nil {
		return s
	}

	s := &source{Cache: Of(a.Home, url)}
	open := func(name string) *osv.Database {
		db, err := osv.Open(s.path(name))
		if err != nil && core.KindOf(err) != core.NotFound {
			s.err = err
		}

		return db
	}

	s.recalls = open(recallsFile)
	s.held = open(heldFile)
	s.extract = open(extractFile)
	s.whole = open(databaseFile)

	if a.hubs == nil {
		a.hubs = map[string]*source{}
	}

	a.hubs[url] = s

	return s
}

// Hubs returns the hubs whose advisories apply to a server. ofServer has the hub in the lockfile and the one in the settings,
// which may be a mirror. ofPackages has the same hubs, followed by the default hub.
func (a *Auditor) Hubs(id core.Name, e *store.Locked) (ofServer, ofPackages []string) {
	add := func(urls []string, url string) []string {
		url = strings.TrimRight(url, "/")
		absentDefault := a.NoHub && url == a.Settings.Registry && url != e.Registry

		if !store.IsHub(url) || absentDefault || slices.Contains(urls, url) {
			return urls
		}

		return append(slices.Clip(urls), url)
	}

	if name := e.Of(id); !name.Unlisted() {
		ofServer = add(add(nil, e.Registry), a.Settings.RegistryFor(name))
	}

	return ofServer, add(ofServer, a.Settings.Registry)
}

// Asked returns the hubs that mcpm may contact about a server: the one in the settings, and others that have answered before. The
// rest are left out, because the lockfile of a cloned repository could name any address.
func (a *Auditor) Asked(id core.Name, e *store.Locked) []string {
	_, all := a.Hubs(id, e)

	return slices.DeleteFunc(all, func(url string) bool {
		if url == strings.TrimRight(a.Settings.RegistryFor(e.Of(id)), "/") {
			return false
		}

		state := Of(a.Home, url).State()

		return !state.HasList()
	})
}

// Result is what is known about a server.
type Result struct {
	Findings []Finding // Findings has recalls first, and the others by severity.
	Accepted []Finding // Accepted has the findings with an exception, which are not among the others.
	Packages int       // Packages says how many were compared.
	Packed   int       // Packed says how many of the packages are packed into the bundle.

	Listed    bool           // A list of recalls covers the server, or no hub has the server.
	OfHub     bool           // OfHub means that a hub's advisories apply to the server itself.
	Unchecked map[string]int // Unchecked counts, by ecosystem, the packages for which no complete database exists.
	Opaque    bool           // The server has an image or an archive, whose content is not in the lockfile.
	Unread    error          // Unread says why the packages that are packed into the bundle are unknown.
	Unordered []string       // Unordered holds the packages that have advisories, and a version that cannot be compared with them.
	AsOf      time.Time      // AsOf is the date of the oldest database that its packages were compared with.
}

// Partial reports whether the server or one of its packages could not be compared with advisories.
func (r *Result) Partial() bool {
	return !r.Listed || len(r.Unchecked) > 0 || len(r.Unordered) > 0 || r.Unread != nil
}

// Recalls returns the findings that stop the server.
func (r *Result) Recalls() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return !f.Recalls() })
}

// Check returns the findings about a server. If a database is damaged, it returns an error along with the findings from the other
// databases.
func (a *Auditor) Check(id core.Name, e *store.Locked) (*Result, error) {
	ofServer, ofPackages := a.Hubs(id, e)
	r := &Result{Listed: len(ofServer) == 0, OfHub: len(ofServer) > 0, Unchecked: map[string]int{}}

	// Without a hub, the stored answers of OSV apply, so malware that an earlier audit found stays blocked.
	if a.WithOSV || !a.Settings.Configured() || a.Settings.Registry == store.None {
		ofPackages = append(ofPackages, OSV)
	}

	var failed error

	for _, url := range ofServer {
		s := a.source(url)
		r.Listed = r.Listed || s.recalls != nil

		for lost, records := range s.aboutServer(e.Of(id), e.Manifest) {
			for _, record := range osv.Affecting(records, e.Version) {
				if !slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.ID == record.ID && (f.Recalls() || !record.Recalls()) }) {
					r.Findings = append(r.Findings, Finding{Record: record, Server: id, Locked: e, Hub: url, Lost: lost == 1})
				}
			}
		}
	}

	if len(r.Findings) > 0 {
		upgrades := osv.UpgradesFrom(e.Version, a.AboutServer(id, e))
		for i := range r.Findings {
			r.Findings[i].Remedy = upgrades.For(&r.Findings[i].Record)
		}
	}

	seen := map[[4]string]bool{}

	for i := range e.Artifacts {
		art := &e.Artifacts[i]
		r.Opaque = r.Opaque || hasUnlistedPackages(art)

		if ecosystems[art.Type] == "" {
			continue
		}

		t, ok := treeOf(art)
		if !ok {
			failed = core.Errorf(core.Integrity, "the locked packages of %s are damaged", id).WithHint("restore mcpm-lock.json from version control")
		}

		a.checkTree(r, t, ofPackages, Finding{Server: id, Locked: e}, seen)
	}

	packed, err := PackedIn(a.Home, e)
	r.Unread = err
	r.Packed = len(packed)
	a.checkTree(r, &tree{packages: packed}, ofPackages, Finding{Server: id, Locked: e}, seen)

	for _, url := range ofPackages {
		failed = cmp.Or(failed, a.source(url).err)
	}

	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return urgency(&b) - urgency(&a) })
	a.accept(r, ofPackages)

	return r, failed
}

// hasUnlistedPackages reports whether an artifact has packages that the lockfile does not list.
func hasUnlistedPackages(art *store.Artifact) bool {
	if ecosystems[art.Type] != "" {
		return art.Tree == nil
	}

	return art.Type != "bundle" && art.Type != core.RemotePackage
}

func urgency(f *Finding) int {
	if f.Recalls() {
		return core.Critical.Rank() + 1
	}

	return f.Risk().Rank()
}

// checkTree adds the findings about some packages. seen has those that the result has already.
func (a *Auditor) checkTree(r *Result, t *tree, hubs []string, about Finding, seen map[[4]string]bool) {
	r.Packages += len(t.packages)

	ofHubs := map[string]time.Time{}

	for i := range t.packages {
		p := &t.packages[i]

		date, known := ofHubs[p.Ecosystem]
		if !known {
			date = a.newestDatabaseDate(hubs, p.Ecosystem)
			ofHubs[p.Ecosystem] = date
		}

		if answered := a.osvAnsweredAt(p); answered.After(date) {
			date = answered
		}

		if date.IsZero() {
			r.Unchecked[p.Ecosystem]++
		} else if r.AsOf.IsZero() || date.Before(r.AsOf) {
			r.AsOf = date
		}

		records := a.About(hubs, p.Ecosystem, p.Name)

		if len(records) > 0 {
			if _, valid := osv.Compare(p.Ecosystem, p.Version, p.Version); !valid {
				r.Unordered = append(r.Unordered, osv.Label(p.Ecosystem, p.Name, p.Version))
			}
		}

		affecting := osv.Affecting(records, p.Version)
		if len(affecting) == 0 {
			continue
		}

		upgrades := osv.UpgradesFrom(p.Version, records)

		for _, record := range affecting {
			if key := [4]string{p.Ecosystem, p.Name, p.Version, record.ID}; !seen[key] {
				seen[key] = true
				about.Remedy = upgrades.For(&record)
				about.Record = record
				about.Package = p
				about.Path = t.pathTo(p)
				r.Findings = append(r.Findings, about)
			}
		}
	}
}

// osvAnsweredAt returns when OSV was asked about a package, or zero.
func (a *Auditor) osvAnsweredAt(p *Package) time.Time {
	if !a.WithOSV || a.source(OSV).extract == nil {
		return time.Time{}
	}

	if a.asked == nil {
		a.asked = a.source(OSV).asked()
	}

	return a.asked[askedKey(p.Ecosystem, p.Name, p.Version)]
}

// newestDatabaseDate returns the newest date of an ecosystem in the hubs' complete databases, or zero if none covers it.
func (a *Auditor) newestDatabaseDate(hubs []string, ecosystem string) (date time.Time) {
	for _, url := range hubs {
		if whole := a.source(url).whole; whole != nil && whole.DateOf(ecosystem).After(date) {
			date = whole.DateOf(ecosystem)
		}
	}

	return date
}

// About returns the records of some hubs about a package.
func (a *Auditor) About(hubs []string, ecosystem, name string) (out []osv.Record) {
	for _, url := range hubs {
		s := a.source(url)

		for _, db := range [...]*osv.Database{s.recalls, s.extract, s.whole} {
			out = append(out, s.lookup(db, ecosystem, name)...)
		}

		out = append(out, s.inForce(s.lookup(s.held, ecosystem, name), "")...)
	}

	return out
}

// AboutServer returns the records about all versions of a locked server. Of a private one, only those that affect the locked
// version are known.
func (a *Auditor) AboutServer(id core.Name, e *store.Locked) (out []osv.Record) {
	hubs, _ := a.Hubs(id, e)
	for _, url := range hubs {
		both := a.source(url).aboutServer(e.Of(id), e.Manifest)
		out = append(append(out, both[0]...), osv.Affecting(both[1], e.Version)...)
	}

	return out
}

// aboutServer returns the records in the current list, and the held recalls.
func (s *source) aboutServer(name core.Name, manifestDigest string) [2][]osv.Record {
	return [...][]osv.Record{s.serverIn(s.recalls, name, manifestDigest), s.inForce(s.serverIn(s.held, name, manifestDigest), manifestDigest)}
}

func (s *source) serverIn(db *osv.Database, name core.Name, manifestDigest string) []osv.Record {
	out := s.lookup(db, osv.MCP, name.String())

	for _, sealed := range s.lookup(db, osv.Sealed, osv.SealedName(manifestDigest)) {
		if r, ok := osv.Unseal(manifestDigest, sealed); ok {
			out = append(out, r)
		}
	}

	return out
}

func (s *source) lookup(db *osv.Database, ecosystem, name string) []osv.Record {
	if db == nil {
		return nil
	}

	records, err := db.Lookup(ecosystem, name)
	if err != nil && s.err == nil {
		s.err = err
	}

	return records
}

// Any reports whether this machine has anything from any hub.
func Any(h store.Home) bool {
	_, err := os.Stat(Dir(h))
	return !errors.Is(err, os.ErrNotExist)
}
