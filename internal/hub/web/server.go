package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/registry/enrichment"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/runtime/playground"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
	"github.com/mcphub/mcphub/internal/hub/web/social"
	"github.com/mcphub/mcphub/internal/hub/web/statuspage"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// ServerPages are the tabs of a server. They show what each service knows about it, and leave out those that are nil.
type ServerPages struct {
	*view.Site

	Security   *scans.Service
	Advisories *advisories.Service
	Approved   *approved.Service
	Changes    *changelog.Service
	Profiles   *enrichment.Service
	Packages   *contents.Packages
	Pictures   *pictures.Store
	Health     *statuspage.Pages
	Social     *social.Pages

	Playground *playground.Service
	TryAnyone  bool // TryAnyone opens the playground to visitors without an account.

	kept kept
}

// Routes implements view.Feature.
func (s *ServerPages) Routes(mux view.Router) {
	s.kept = newKept()

	mux.HandleFunc("GET /servers/{ref}", s.Page(s.anyServer))
	mux.HandleFunc("GET /servers/{scope}/{name}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/{tab}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/{tab}", s.Cached(s.server))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/try/{tool}", s.Page(s.try))
	mux.HandleFunc("POST /servers/{scope}/{name}/v/{version}/try/{tool}", s.Page(s.try))
	mux.HandleFunc("GET /servers/{scope}/{name}/v/{version}/pictures/{picture}", s.ForVisitor(s.picture))
	mux.HandleFunc("GET /servers/{scope}/{name}/icon", s.ForVisitor(s.icon))
	mux.HandleFunc("GET /servers/{scope}/{name}/compare", s.Cached(s.compare))
}

// serverView is everything the pages of one server show.
type serverView struct {
	*ui.Frame
	Server     *core.Server
	Version    *core.Version
	Manifest   *manifest.Manifest
	Profile    enrichment.Profile
	Flagged    []findings.Finding // Flagged has the changes of a remote server. It is only set on the overview.
	Count      int
	Versions   []*core.Version // Versions is only set on pages that list versions. The newest comes first, or the highest for a mirrored server.
	Exact      bool            // Exact reports whether the address names the version.
	Tab        string
	Base       string // Base is the path of the overview.
	Asks       []describe.Ask
	Inputs     []describe.Input
	Ways       []describe.Way
	Host       hostView
	Direct     *directWay // Direct is nil if the server only starts through mcpm.
	Readme     markdown.Page
	Usage      wire.Metrics
	Hidden     int // Hidden counts the invisible characters in descriptions.
	Links      linkView
	History    historyView
	Related    []*core.Server
	Also       []*core.Server // Also has the entries of other catalogs for the same package.
	Find       string         // Find filters the list of tools.
	Reference  bool           // Reference shows their requests instead.
	Quality    core.Quality
	Installs   view.Chart
	Build      *core.Build // Build is nil unless a trusted publisher uploaded the version.
	Scan       *scanView   // Scan is nil on a hub without scans.
	Rating     core.Rating // Rating is only set on the overview.
	Files      *filesView
	Activity   *statuspage.Activity
	Social     social.Head
	Downloads  int64
	Refusal    string   // Refusal says why rules refuse the version for the visitor, whatever is approved.
	Unapproved []string // Unapproved names those whose approval the visitor lacks.
	Playable   bool     // Playable reports whether visitors can try the tools.
	Declined   string   // Declined says why they cannot, unless the playground is off.
	Followable bool     // Followable reports whether the hub sends notifications.
	Following  bool
	Manages    bool // Manages reports whether the visitor can publish or maintain the server.
	Removable  bool // Removable reports whether the visitor can remove this imported server.

	Maintenance *wire.Maintenance // Maintenance is only set on the overview.

	SecurityPages []string // SecurityPages is only set on those pages.
}

// load reads the server and version of an address. It answers itself, and returns nil, when the address is spelled
// otherwise than the name.
func (s *ServerPages) load(w http.ResponseWriter, r *http.Request) (*serverView, error) {
	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return nil, err
	}

	if spelled := r.PathValue("scope") + "/" + r.PathValue("name"); spelled != srv.Name.String() {
		_, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.EscapedPath(), "/servers/"), "/")
		_, rest, _ = strings.Cut(rest, "/")

		target := ui.ServerPath(srv.Name)
		if rest != "" {
			target += "/" + rest
		}

		if r.URL.RawQuery != "" {
			target += "?" + r.URL.RawQuery
		}

		return nil, s.Redirect(w, http.StatusMovedPermanently, target)
	}

	v := &serverView{Server: srv, Base: ui.ServerPath(srv.Name), Tab: r.PathValue("tab"), Followable: s.Security != nil}

	number := r.PathValue("version")
	v.Exact = number != ""
	if !v.Exact {
		number = "latest"
	}

	if v.Version, err = s.Registry.VersionOf(r.Context(), srv, number); err != nil {
		return nil, err
	}

	if v.Exact {
		v.Base = ui.VersionPath(srv.Name, number)
	}

	if v.Manifest, err = s.kept.manifest(v.Version); err != nil {
		return nil, err
	}

	if v.Profile, err = s.Profiles.Of(r.Context(), srv, v.Version); err != nil {
		return nil, err
	}

	v.Version = v.Profile.Complete(v.Version)

	if v.Version.Version != srv.Latest.Version {
		then := manifest.AtVersion(*srv, v.Manifest)
		v.Server = &then
	}

	return v, nil
}

// open is like load, and adds what serverFrame shows.
func (s *ServerPages) open(w http.ResponseWriter, r *http.Request, tab string) (*serverView, error) {
	v, err := s.load(w, r)
	if v == nil || err != nil {
		return nil, err
	}

	v.Tab = tab
	if err := s.count(r, v); err != nil {
		return nil, err
	}

	v.Frame = s.Frame(r, s.titleOf(v), v.Server.Description, v.tabPath(v.Tab))
	v.Section = "browse"
	v.Image = ui.ServerPath(v.Server.Name) + "/card.png"
	v.Feed = ui.ServerPath(v.Server.Name) + "/versions.atom"
	v.Asks = describe.Asks(v.Manifest)
	v.Inputs = describe.Inputs(v.Manifest)
	v.Ways = describe.Ways(v.Manifest)
	v.Hidden = hiddenIn(v.Version.Capabilities)
	v.Social = s.Social.HeadOf(r, v.Server)
	v.Following = s.follows(r, v.Server)
	v.Manages = !v.Server.Mirrored() && view.Visitor(r).May(core.MayStage, string(v.Server.Name))
	v.Removable = v.Server.Mirrored() && v.Server.Latest.State.Resolvable() && view.Visitor(r).Admin()

	v.SecurityPages, err = s.securityPagesOf(r.Context(), v)
	if err != nil {
		return nil, err
	}

	return v, nil
}

// server shows one of the tabs of a server.
func (s *ServerPages) server(w http.ResponseWriter, r *http.Request) error {
	if page, moved := formerPages[r.PathValue("tab")]; moved {
		to := strings.TrimSuffix(path.Dir(r.URL.EscapedPath())+"/"+page, "/")
		if !strings.Contains(page, "?") {
			to = address(to, r.URL.Query())
		}

		return s.Redirect(w, http.StatusMovedPermanently, to)
	}

	if !slices.Contains(ownPages, r.PathValue("tab")) {
		return s.NotFound(w, r)
	}

	v, err := s.open(w, r, r.PathValue("tab"))
	if v == nil || err != nil {
		return err
	}

	switch v.Tab {
	case "":
		v.Data = s.structured(v)
		v.Readme = s.keptReadme(r.Context(), v)

		if v.Rating, err = s.keptRating(r.Context(), v.Server, v.Version); err != nil {
			return err
		}

		if v.Flagged, err = s.Security.LiveFindings(r.Context(), v.Version); err != nil {
			return err
		}

		if s.Health != nil {
			v.Maintenance, err = s.Health.Uptime.MaintenanceOf(r.Context(), v.Server)
			if err != nil {
				return err
			}
		}

		if err := s.applyRules(r.Context(), view.Visitor(r), v); err != nil {
			return err
		}

		if v.Also, err = s.Search.Listings(r.Context(), v.Server); err != nil {
			return err
		}

		origin, _, err := s.Registry.Approvals.Submission(r.Context(), v.Version)
		if err != nil {
			return err
		}

		v.Build = origin.Build
		v.Direct = directWayOf(v)
		v.Host = hostViewOf(r, v)

		if v.Related, err = s.Search.Related(r.Context(), v.Server, 5); err != nil {
			s.Log.WarnContext(r.Context(), "related servers", "error", err) // The page is useful without them.
		}

		cdn.Shows(w.Header(), slices.Concat(v.Also, v.Related)...)
	case "capabilities":
		v.Find = view.CleanQuery(r.URL.Query().Get("q"))
		v.Reference = r.URL.RawQuery == referenceQuery

		if s.Playground != nil {
			v.Declined = declined(v.Manifest, v.Version)
			v.Playable = v.Declined == ""
		}
	case "security":
		if v.Scan, err = s.scanView(r.Context(), view.Visitor(r), v.Server, v.Version); err != nil {
			return err
		}
	case "files":
		v.Files, err = s.files(r, v.Version)
	case "activity":
		err = s.loadHealthAndMetrics(r, v)
	case "versions":
		v.History, err = history(r, s.Changes, v.Server)
	case "dependencies":
		v.Links, err = s.links(r, v)
	}

	if err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, serverPage(v))
}

// count reads the versions for pages that list them. For other pages, it only counts them.
func (s *ServerPages) count(r *http.Request, v *serverView) (err error) {
	if !slices.Contains([]string{"capabilities", "security", "versions"}, v.Tab) {
		n, err := s.Registry.CountVersions(r.Context(), v.Server)
		if err != nil {
			return err
		}

		v.Count = int(n)

		return nil
	}

	v.Versions, err = s.versions(r, v.Server)
	if err != nil {
		return err
	}

	v.Count = len(v.Versions)

	return nil
}

func (s *ServerPages) titleOf(v *serverView) string {
	t := ui.DisplayTitle(v.Server)
	if v.Exact {
		t += " " + v.Version.Version
	}

	if v.Tab != "" {
		t = pageTitles[v.Tab] + " · " + t
	}

	return t
}

func (v *serverView) repository() (address, subfolder string) {
	if v.Manifest.Repository == nil {
		return v.Server.Repository, ""
	}

	return v.Manifest.Repository.URL, v.Manifest.Repository.Subfolder
}

// installable reports whether mcpm can install this version: it has something that can be locked and started, or brings others.
func (v *serverView) installable() bool {
	f := v.Version.Facts
	return v.Server.Latest.State.Resolvable() && ((len(f.PackageTypes) > 0 && !f.Unstartable()) || len(v.Manifest.Dependencies) > 0)
}

// undeclared reports whether an imported server runs on the user's machine without saying what it needs there.
func (v *serverView) undeclared() bool {
	local := slices.ContainsFunc(v.Version.Facts.PackageTypes, func(kind string) bool { return kind != core.RemotePackage })
	return local && v.Server.Mirrored() && v.Server.Origin != "starter" && v.Manifest.Permissions == nil
}

// released reports whether the date of a version is that of its release, and not of an import or a catalog.
func (v *serverView) released(version *core.Version) bool {
	return !version.ReleasedAt(v.Server.Origin).IsZero()
}

// releasedAt returns when this version or its package was released, or the zero time.
func (v *serverView) releasedAt() time.Time {
	return cmp.Or(v.Version.ReleasedAt(v.Server.Origin), v.Profile.Package.ReleasedAt)
}

// install returns the command that installs this version.
func (v *serverView) install() string { return "mcpm install " + v.installed() }

// installed returns the argument for mcpm install: this version, or the latest one if this one was withdrawn.
func (v *serverView) installed() string {
	if v.Exact && v.Version.State.Resolvable() {
		return v.Server.Name.String() + "@" + v.Version.Version
	}

	return v.Server.Name.String()
}

// required returns the names of the settings without which the server does not work.
func (v *serverView) required() []string {
	var out []string

	for _, in := range v.Inputs {
		if in.Required {
			out = append(out, in.Name)
		}
	}

	return out
}

// ofType returns the capabilities of one type that have the words of the filter.
func (v *serverView) ofType(t core.CapabilityType) []core.Capability {
	var out []core.Capability

	for _, c := range v.Version.Capabilities {
		text := strings.ToLower(c.Name + " " + c.Title + " " + c.Description)
		if c.Type == t && !slices.ContainsFunc(strings.Fields(strings.ToLower(v.Find)), func(word string) bool { return !strings.Contains(text, word) }) {
			out = append(out, c)
		}
	}

	return out
}

// versions returns the versions of a server, newest publication first. When a copy was made says nothing of what came
// after what: those of a mirrored server come by their numbers.
func (s *ServerPages) versions(r *http.Request, srv *core.Server) ([]*core.Version, error) {
	list, err := s.Registry.VersionsOf(r.Context(), srv)
	if err != nil {
		return nil, err
	}

	if srv.Mirrored() {
		slices.SortStableFunc(list, func(a, b *core.Version) int { return compareVersions(b, a) })
	}

	return list, nil
}

func compareVersions(a, b *core.Version) int {
	// SemVer ignores build metadata, so the date decides.
	return cmp.Or(core.CompareVersions(a.Version, a.PublishedAt, b.Version, b.PublishedAt), a.PublishedAt.Compare(b.PublishedAt))
}

// before is the next lower version, nil when there is none.
func (v *serverView) before(version *core.Version) *core.Version {
	var out *core.Version
	for _, other := range v.Versions {
		if other.State != core.Unpublished && compareVersions(other, version) < 0 && (out == nil || compareVersions(other, out) > 0) {
			out = other
		}
	}

	return out
}

func (v *serverView) comparePath(from, to string) string {
	return ui.ServerPath(v.Server.Name) + "/compare?" + url.Values{"from": {from}, "to": {to}}.Encode()
}

// tagsOf returns the dist-tags of a version, sorted.
func (v *serverView) tagsOf(version string) []string {
	var out []string

	for tag, of := range v.Server.DistTags {
		if of == version && tag != "latest" {
			out = append(out, tag)
		}
	}

	slices.Sort(out)

	return out
}

func hiddenIn(list []core.Capability) int {
	n := 0
	for _, c := range list {
		n += markdown.Hidden(c.Description) + markdown.Hidden(c.Name) + markdown.Hidden(c.Title)
		if !markdown.JSONMayHide(string(c.Schema)) {
			continue
		}

		for _, f := range capability.Fields(c.Schema) {
			n += markdown.Hidden(f.Name) + markdown.Hidden(f.Meaning)
		}
	}

	return n
}

// structured returns the JSON-LD of a server, for search engines.
func (s *ServerPages) structured(v *serverView) any {
	d := map[string]any{"@context": "https://schema.org", "@type": "SoftwareApplication",
		"name": ui.DisplayTitle(v.Server), "alternateName": v.Server.Name.String(),
		"description": core.Plain(v.Server.Description), "applicationCategory": "DeveloperApplication", "softwareVersion": v.Version.Version,
		"url": s.BaseURL + ui.ServerPath(v.Server.Name)}
	if at := v.releasedAt(); !at.IsZero() {
		d["dateModified"] = at.UTC().Format("2006-01-02")
	}

	if v.Server.License != "" {
		d["license"] = v.Server.License
	}

	if v.Server.Repository != "" {
		d["codeRepository"] = v.Server.Repository
	}

	return d
}

// anyServer sends an address with a UUID, an escaped name or a namespace to its page.
func (s *ServerPages) anyServer(w http.ResponseWriter, r *http.Request) error {
	ref := r.PathValue("ref")

	srv, err := s.Registry.Server(r.Context(), ref)
	switch {
	case err == nil:
		return s.Redirect(w, http.StatusMovedPermanently, ui.ServerPath(srv.Name))
	case core.KindOf(err) == core.NotFound && !strings.Contains(ref, "/"):
		return s.Redirect(w, http.StatusFound, "/publishers/"+url.PathEscape(ref))
	}

	return err
}

// applyRules adds what the rules say about a version for a visitor. Visitors who are not signed in share a cached page.
func (s *ServerPages) applyRules(ctx context.Context, actor core.Actor, v *serverView) error {
	if s.Approved == nil || !actor.HasAccount() || !registry.Available(v.Version) {
		return nil
	}

	t := &approved.Target{Name: v.Server.Name, Number: v.Version.Version, Server: v.Server, Version: v.Version}

	judges, err := s.Approved.JudgesOver(ctx, actor, t)
	if err != nil {
		return err
	}

	for _, j := range judges {
		decision, err := j.Decide(ctx, t)
		if err != nil {
			return err
		}

		if obstacle := decision.Obstacle(); obstacle != nil {
			v.Refusal = obstacle.String()
		}

		if decision.Unapproved() {
			v.Unapproved = append(v.Unapproved, j.Authority.Source())
		}
	}

	return nil
}

// OpenTab starts a tab that another package fills. It returns nil if it has answered the request.
func (s *ServerPages) OpenTab(w http.ResponseWriter, r *http.Request, tab string) (*social.Tab, error) {
	v, err := s.open(w, r, tab)
	if v == nil || err != nil {
		return nil, err
	}

	return &social.Tab{Frame: v.Frame, Around: serverFrame(v), Server: v.Server, Version: v.Version.Version}, nil
}
