package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/svg"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const (
	atomType = "application/atom+xml; charset=utf-8"
	xmlType  = "application/xml; charset=utf-8"
	svgType  = "image/svg+xml"
)

// Feeds serves content for programs: Atom feeds, sitemaps, badges, and preview images.
type Feeds struct {
	*view.Site

	Changes  *changelog.Service // Changes may be nil.
	Security *scans.Service     // Security may be nil.
	Docs     *DocsPages
}

// Routes implements view.Feature.
func (s *Feeds) Routes(mux view.Router) {
	mux.HandleFunc("GET /feed.atom", s.Cached(s.changesFeed))
	mux.HandleFunc("GET /feeds/{feed}", s.Cached(s.feed))
	mux.HandleFunc("GET /sitemap.xml", s.Cached(s.sitemapIndex))
	mux.HandleFunc("GET /sitemaps/{part}", s.Cached(s.sitemap))
	mux.HandleFunc("GET /robots.txt", s.Cached(s.robots))
	mux.HandleFunc("GET /opensearch.xml", s.Cached(s.openSearch))
	mux.HandleFunc("GET /card.png", s.Cached(s.homeCard))
	mux.HandleFunc("GET /servers/{scope}/{name}/card.png", s.Cached(s.serverCard))
	mux.HandleFunc("GET /servers/{scope}/{name}/versions.atom", s.Cached(s.versionsFeed))
	mux.HandleFunc("GET /servers/{scope}/{name}/changes.atom", s.Cached(s.serverHistoryFeed))
	mux.HandleFunc("GET /servers/{scope}/{name}/badge/{kind}", s.Cached(s.badge))
	mux.HandleFunc("GET /favicon.ico", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, cmp.Or(s.UI.Brand.Logo, s.UI.Asset("mark.svg")), http.StatusFound)
	})
}

// atomFeed is a feed as RFC 4287 writes it.
type atomFeed struct {
	XMLName  xml.Name    `xml:"http://www.w3.org/2005/Atom feed"`
	Title    string      `xml:"title"`
	Subtitle string      `xml:"subtitle,omitempty"`
	ID       string      `xml:"id"`
	Updated  string      `xml:"updated"`
	Author   atomAuthor  `xml:"author"`
	Links    []atomLink  `xml:"link"`
	Entries  []atomEntry `xml:"entry"`
}

type atomAuthor struct {
	Name string `xml:"name"`
}

type atomLink struct {
	Rel  string `xml:"rel,attr"`
	Type string `xml:"type,attr,omitempty"`
	Href string `xml:"href,attr"`
}

type atomEntry struct {
	Title   string   `xml:"title"`
	ID      string   `xml:"id"`
	Updated string   `xml:"updated"`
	Link    atomLink `xml:"link"`
	Summary string   `xml:"summary"`
}

// feedSize is how many entries a feed of the latest changes has. Other feeds have pages (RFC 5005).
const feedSize = 50

func feedOf(s *view.Site, title, self, page string, entries []atomEntry) atomFeed {
	f := atomFeed{
		Title:   title,
		ID:      s.BaseURL + self,
		Author:  atomAuthor{Name: s.UI.HubName()},
		Entries: entries,
		Updated: time.Unix(0, 0).UTC().Format(time.RFC3339),
		Links: []atomLink{{
			Rel:  "self",
			Type: "application/atom+xml",
			Href: s.BaseURL + self,
		}, {
			Rel:  "alternate",
			Type: "text/html",
			Href: s.BaseURL + page,
		}},
	}
	for _, e := range entries {
		f.Updated = max(f.Updated, e.Updated)
	}

	return f
}

func marshalXML(v any) ([]byte, error) {
	var b bytes.Buffer
	b.WriteString(xml.Header)
	err := xml.NewEncoder(&b).Encode(v)
	b.WriteByte('\n')

	return b.Bytes(), err
}

func (s *Feeds) entry(srv *core.Server, at time.Time) atomEntry {
	link := s.BaseURL + ui.ServerPath(srv.Name)

	return atomEntry{
		Title:   srv.Name.String() + " " + srv.Latest.Version,
		ID:      link + "#" + srv.Latest.Version,
		Updated: at.UTC().Format(time.RFC3339),
		Link:    atomLink{Rel: "alternate", Type: "text/html", Href: link},
		Summary: core.Plain(srv.Description),
	}
}

func (s *Feeds) changesFeed(w http.ResponseWriter, r *http.Request) error {
	servers, err := s.Registry.Servers(r.Context(), core.ServerQuery{Sort: core.SortUpdated, Limit: feedSize})
	if err != nil {
		return err
	}

	var entries []atomEntry
	for _, srv := range slices.DeleteFunc(servers, (*core.Server).Withdrawn) {
		entries = append(entries, s.entry(srv, srv.UpdatedAt))
	}

	return sendLatest(s.Site, w, "Recently updated on "+s.UI.HubName(), "/feed.atom", "/servers?sort=updated", entries)
}

// feed serves the feeds below /feeds.
func (s *Feeds) feed(w http.ResponseWriter, r *http.Request) error {
	var entries []atomEntry

	switch r.PathValue("feed") {
	case "new.atom":
		o, err := s.Registry.Directory().Overview(r.Context())
		if err != nil {
			return err
		}

		servers, err := s.Registry.Recommendable(r.Context(), o.Newest)
		if err != nil {
			return err
		}

		for _, srv := range servers {
			e := s.entry(srv, srv.CreatedAt)
			e.Title = srv.Name.String()
			e.ID = s.BaseURL + ui.ServerPath(srv.Name)
			entries = append(entries, e)
		}

		return sendLatest(s.Site, w, "New servers on "+s.UI.HubName(), "/feeds/new.atom", "/", entries)
	case "inbox.atom":
		return s.inboxFeed(w, r)
	case "changes.atom":
		return s.historyFeed(w, r, nil, "Changes of servers on "+s.UI.HubName(), "/feeds/changes.atom", "/servers?sort=updated")
	case "security.atom":
		list, err := s.Registry.Directory().Withdrawals(r.Context(), feedSize)
		if err != nil {
			return err
		}

		for _, wd := range list {
			link := s.BaseURL + namePath(wd.Name) + "/versions"
			entries = append(entries, atomEntry{
				Title:   wd.Name + " " + wd.Version + " was " + string(wd.State),
				ID:      link + "#" + wd.Version + "-" + string(wd.State) + "-" + strconv.FormatInt(wd.At.Unix(), 10),
				Updated: wd.At.UTC().Format(time.RFC3339),
				Link:    atomLink{Rel: "alternate", Type: "text/html", Href: link},
				Summary: describe.Sentence(wd.Reason),
			})
		}

		return sendLatest(s.Site, w, "Withdrawn versions on "+s.UI.HubName(), "/feeds/security.atom", "/security", entries)
	}

	return s.NotFound(w, r)
}

// sendLatest sends a feed that only has the latest entries, and says so.
func sendLatest(s *view.Site, w http.ResponseWriter, title, self, page string, entries []atomEntry) error {
	f := feedOf(s, title, self, page, entries)
	f.Subtitle = "Only the latest entries, at most " + strconv.Itoa(feedSize) + "."

	return sendAtom(s, w, f)
}

// sendFeed sends the requested page of all entries.
func sendFeed(s *view.Site, w http.ResponseWriter, r *http.Request, title, self, page string, all []atomEntry) error {
	entries, p := view.Paged(r, all)
	return sendFeedPage(s, w, title, self, page, entries, p)
}

func sendFeedPage(s *view.Site, w http.ResponseWriter, title, self, page string, entries []atomEntry, p view.Paging) error {
	f := feedOf(s, title, self, page, entries)
	if p.Next != "" {
		f.Links = append(f.Links, atomLink{Rel: "next", Type: "application/atom+xml", Href: s.BaseURL + self + p.Next})
	}

	return sendAtom(s, w, f)
}

func sendAtom(s *view.Site, w http.ResponseWriter, f atomFeed) error {
	b, err := marshalXML(f)
	if err != nil {
		return err
	}

	return s.Write(w, atomType, b)
}

func (s *Feeds) versionsFeed(w http.ResponseWriter, r *http.Request) error {
	srv, versions, err := s.Registry.Versions(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	var entries []atomEntry

	for _, v := range versions {
		link := s.BaseURL + ui.VersionPath(srv.Name, v.Version)

		e := atomEntry{
			Title:   srv.Name.String() + " " + v.Version,
			ID:      link,
			Updated: v.UpdatedAt.UTC().Format(time.RFC3339),
			Link:    atomLink{Rel: "alternate", Type: "text/html", Href: link},
			Summary: core.Plain(srv.Description),
		}
		if v.State != core.Published {
			e.Title += " (" + string(v.State) + ")"
			e.Summary = describe.Sentence(v.Message)
		}

		entries = append(entries, e)
	}

	path := ui.ServerPath(srv.Name)

	return sendFeed(s.Site, w, r, "Versions of "+srv.Name.String(), path+"/versions.atom", path+"/versions", entries)
}

// mapSize is how many addresses one site map has; the protocol allows 50,000.
const mapSize = 10_000

type siteMap struct {
	XMLName xml.Name   `xml:"http://www.sitemaps.org/schemas/sitemap/0.9 urlset"`
	URLs    []mapEntry `xml:"url"`
}

type mapIndex struct {
	XMLName xml.Name   `xml:"http://www.sitemaps.org/schemas/sitemap/0.9 sitemapindex"`
	Maps    []mapEntry `xml:"sitemap"`
}

type mapEntry struct {
	Loc     string `xml:"loc"`
	LastMod string `xml:"lastmod,omitempty"`
}

func (s *Feeds) sitemapIndex(w http.ResponseWriter, r *http.Request) error {
	_, total, err := s.Registry.Directory().Names(r.Context(), 0, 0)
	if err != nil {
		return err
	}

	idx := mapIndex{Maps: []mapEntry{{Loc: s.BaseURL + "/sitemaps/pages.xml"}}}
	for i := 0; i*mapSize < total; i++ {
		idx.Maps = append(idx.Maps, mapEntry{Loc: fmt.Sprintf("%s/sitemaps/%d.xml", s.BaseURL, i+1)})
	}

	b, err := marshalXML(idx)
	if err != nil {
		return err
	}

	return s.Write(w, xmlType, b)
}

func (s *Feeds) sitemap(w http.ResponseWriter, r *http.Request) error {
	part := strings.TrimSuffix(r.PathValue("part"), ".xml")

	var m siteMap

	if part == "pages" {
		paths := []string{"/", "/servers", "/categories", "/capabilities", "/start", "/docs", "/security"}
		for _, p := range s.Docs.manual().pages {
			paths = append(paths, "/docs/"+p.Slug)
		}

		for _, p := range paths {
			m.URLs = append(m.URLs, mapEntry{Loc: s.BaseURL + p})
		}
	} else {
		n, err := strconv.ParseUint(part, 10, 16)
		if err != nil || n == 0 {
			return s.NotFound(w, r)
		}

		names, _, err := s.Registry.Directory().Names(r.Context(), (int(n)-1)*mapSize, mapSize)
		if err != nil {
			return err
		}

		if len(names) == 0 {
			return s.NotFound(w, r)
		}

		for _, x := range names {
			m.URLs = append(m.URLs, mapEntry{Loc: s.BaseURL + ui.ServerPath(x.Name), LastMod: x.Updated.UTC().Format("2006-01-02")})
		}
	}

	b, err := marshalXML(m)
	if err != nil {
		return err
	}

	return s.Write(w, xmlType, b)
}

func (s *Feeds) robots(w http.ResponseWriter, _ *http.Request) error {
	p := s.Prefix

	return s.Write(w, "text/plain; charset=utf-8", []byte("User-agent: *\nDisallow: "+p+"/search\nDisallow: "+p+
		"/suggest\nDisallow: "+p+"/account\nDisallow: "+p+"/login\nDisallow: "+p+"/api/\nDisallow: "+p+
		"/servers/*package=\nSitemap: "+s.BaseURL+"/sitemap.xml\n"))
}

func (s *Feeds) openSearch(w http.ResponseWriter, _ *http.Request) error {
	type address struct {
		Type     string `xml:"type,attr"`
		Template string `xml:"template,attr"`
	}

	b, err := marshalXML(struct {
		XMLName xml.Name `xml:"http://a9.com/-/spec/opensearch/1.1/ OpenSearchDescription"`
		Name    string   `xml:"ShortName"`
		Text    string   `xml:"Description"`
		URL     address  `xml:"Url"`
	}{
		Name: s.UI.HubName(),
		Text: "MCP servers on " + strings.TrimPrefix(strings.TrimPrefix(s.BaseURL, "https://"), "http://"),
		URL:  address{"text/html", s.BaseURL + "/search?q={searchTerms}"},
	})
	if err != nil {
		return err
	}

	return s.Write(w, "application/opensearchdescription+xml", b)
}

func (s *Feeds) homeCard(w http.ResponseWriter, _ *http.Request) error {
	b, err := svg.PNG(svg.Card{
		Title: "Find the right MCP server.",
		Text:  "Know what it does before it runs. Install it with one command.",
		Facts: []string{strings.TrimPrefix(strings.TrimPrefix(s.BaseURL, "https://"), "http://")},
	})
	if err != nil {
		return err
	}

	return s.Write(w, view.PNGType, b)
}

func (s *Feeds) serverCard(w http.ResponseWriter, r *http.Request) error {
	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	drawn := *srv
	if !svg.Drawable(srv.Title) {
		drawn.Title = ""
	}

	if !svg.Drawable(srv.Description) {
		drawn.Description = ""
	}

	c := svg.Card{
		Title:    ui.DisplayTitle(&drawn),
		Name:     srv.Name.String(),
		Text:     core.Plain(drawn.Description),
		Initials: ui.Letter(&drawn),
		Hue:      ui.Hue(srv.Name),
	}
	if label := ui.VersionLabel(srv.Latest.Version); label == srv.Latest.Version {
		c.Facts = append(c.Facts, "version "+label)
	}

	if srv.Latest.Tools > 0 {
		c.Facts = append(c.Facts, core.Plural(srv.Latest.Tools, "tool"))
	}

	if srv.License != "" {
		c.Facts = append(c.Facts, srv.License)
	}

	b, err := svg.PNG(c)
	if err != nil {
		return err
	}

	return s.Write(w, view.PNGType, b)
}

// badge serves an SVG badge for a readme.
func (s *Feeds) badge(w http.ResponseWriter, r *http.Request) error {
	srv, err := s.Registry.Server(r.Context(), view.ServerName(r))
	if err != nil {
		return err
	}

	var b []byte

	switch r.PathValue("kind") {
	case "version.svg":
		kind := map[core.State]string{core.Deprecated: "amber", core.Yanked: "amber", core.Quarantined: "red", core.Unpublished: "red"}[srv.Latest.State]

		label := ui.VersionLabel(srv.Latest.Version)
		if label == srv.Latest.Version {
			label = "v" + strings.TrimPrefix(label, "v")
		}

		b = svg.Badge("mcphub", label, kind)
	case "tools.svg":
		b = svg.Badge("tools", strconv.Itoa(srv.Latest.Tools), "")
	case "installs.svg":
		b = svg.Badge("installs", ui.Number(srv.Installs), "")
	case "security.svg":
		b = svg.Badge("security", strings.ToLower(srv.Security.Label()), srv.Security.Verdict.Level.Color())
	case "score.svg":
		b = svg.Badge("metadata", strconv.Itoa(srv.Described())+"%", "")
	default:
		return s.NotFound(w, r)
	}

	return s.Write(w, svgType, b)
}

func (s *Feeds) inboxFeed(w http.ResponseWriter, r *http.Request) error {
	if s.Security == nil {
		return s.NotFound(w, r)
	}

	query := r.URL.Query()

	items, paging, err := view.ReadPage(r, func(ctx context.Context, offset, limit int) ([]alerts.Item, error) {
		return s.Security.Alerts.Feed(ctx, query.Get("account"), query.Get("key"), core.Query{Offset: offset, Limit: limit})
	})
	if err != nil {
		return err
	}

	var entries []atomEntry

	for _, item := range items {
		a := item.Alert
		entries = append(entries, atomEntry{
			Title:   a.Title,
			ID:      s.BaseURL + "/account/inbox#alert-" + a.ID,
			Updated: a.At.Format(time.RFC3339),
			Link:    atomLink{Rel: "alternate", Type: "text/html", Href: s.BaseURL + a.Path},
			Summary: core.Plain(a.Text),
		})
	}

	w.Header().Set("Cache-Control", view.NoStore)

	return sendFeedPage(s.Site, w, "Your inbox on "+s.UI.HubName(), "/feeds/inbox.atom", "/account/inbox", entries, paging)
}
