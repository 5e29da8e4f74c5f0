// Package statuspage has the pages about health: the status pages of the hub and of organizations, the health of a server, and the
// forms for announcements and for the checks of publishers.
package statuspage

import (
	"cmp"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// recentGroups is how many groups of incidents a status page shows before it links to all.
const recentGroups = 10

// Pages serves the pages of this package.
type Pages struct {
	*view.Site

	Uptime *uptime.Service
	Status *status.Service
}

// Routes registers the pages.
func (s *Pages) Routes(mux view.Router) {
	for _, base := range []string{"/status", "/orgs/{org}/status"} {
		mux.HandleFunc("GET "+base, s.Cached(s.overview))
		mux.HandleFunc("GET "+base+"/incidents", s.Cached(s.incidents))
		mux.HandleFunc("GET "+base+"/sla", s.Cached(s.report))
		mux.HandleFunc("GET "+base+"/sla/{month}", s.Cached(s.report))
	}

	s.consoleRoutes(mux)
}

// Path returns the status page of an organization, or of the hub for an empty name.
func Path(org string) string {
	if org == "" {
		return "/status"
	}

	return "/orgs/" + url.PathEscape(org) + "/status"
}

// frame is what the pages of one status have in common.
type frame struct {
	*ui.Frame
	Org, Base string
	Tab       string // Tab is the rest of the path after Base.
	Manage    string // Manage is the page for announcements, if the visitor may use it.
}

func (s *Pages) frameOf(r *http.Request, org, title, tab string) frame {
	f := frame{Org: org, Base: Path(org), Tab: tab}
	f.Frame = s.Frame(r, title+" · "+f.subject(), "Uptime, incidents, and planned maintenance of "+f.subject()+".", f.Base+tab)
	f.Feed = f.Base + ".atom"

	if actor := view.Visitor(r); org == "" && actor.Admin() {
		f.Manage = "/admin/announcements"
	} else if org != "" && actor.May(core.MayMaintain, org) {
		f.Manage = "/orgs/" + org + "/announcements"
	}

	return f
}

func (f frame) subject() string { return cmp.Or(f.Org, "this hub") }

func (f frame) tabs() []view.Choice {
	tabs := []view.Choice{{Label: "Overview"}, {Label: "Incidents", URL: "/incidents"}, {Label: "SLA report", URL: "/sla"}}
	if f.Org == "" {
		tabs = append(tabs, view.Choice{Label: "Incidents of servers", URL: serversTab})
	}

	return tabs
}

const serversTab = "/incidents?type=servers"

type overviewView struct {
	frame
	*status.StatusPage
	Paging        view.Paging
	Current, Past []status.Announcement
	Incidents     []uptime.IncidentGroup
	More          bool // More reports whether there are older incidents.
}

func (s *Pages) overview(w http.ResponseWriter, r *http.Request) error {
	offset := view.OffsetOf(r)

	page, err := s.Status.Page(r.Context(), view.Visitor(r), r.PathValue("org"), offset)
	if err != nil {
		return err
	}

	list, err := s.Status.Incidents(r.Context(), view.Visitor(r), page.Organization, 0)
	if err != nil {
		return err
	}

	groups, more := core.First(list.Groups, recentGroups)
	v := &overviewView{
		frame:      s.frameOf(r, page.Organization, "Status", ""),
		StatusPage: page,
		Paging:     view.PagingOf(r, offset, page.Total),
		Incidents:  groups,
		More:       more > 0 || list.NextOffset > 0,
	}

	for _, a := range page.Announcements {
		if a.Over(s.Now()) {
			v.Past = append(v.Past, a)
		} else {
			v.Current = append(v.Current, a)
		}
	}

	return s.Show(w, r, http.StatusOK, overviewPage(v))
}

// summary returns the kind, the icon, and the text of the notice at the top.
func (v *overviewView) summary() (kind, icon, text string) {
	noun := "server"
	if v.Org == "" {
		noun = "service"
	}

	reported := false
	for _, a := range v.Current {
		reported = reported || a.Kind == status.Report
	}

	switch {
	case v.Failing > 0:
		return "notice-red", "circle-alert", core.Thousands(v.Failing) + " of " + core.Plural(v.Total, noun) + view.Noun(int64(v.Failing), " is", " are") + " down."
	case reported:
		return "notice-amber", "triangle-alert", "An incident is in progress."
	case v.Total == 0:
		return "", "info", "There are no servers yet."
	case v.Unknown > 0:
		return "", "info", "No outage is known. The state of " + core.Thousands(v.Unknown) + " of " + core.Plural(v.Total, noun) + " is unknown."
	}

	return "notice-green", "check", "All " + noun + "s are working."
}

// pagingOf describes a page of incidents, whose total is not counted.
func pagingOf(r *http.Request, list *uptime.IncidentList) view.Paging {
	return view.PagingOf(r, view.OffsetOf(r), max(view.OffsetOf(r), list.NextOffset)+1)
}

func (s *Pages) incidents(w http.ResponseWriter, r *http.Request) (err error) {
	var list *uptime.IncidentList

	org := r.PathValue("org")
	tab := "/incidents"

	if org == "" && r.URL.Query().Get("type") == "servers" {
		tab = serversTab
		list, err = s.Status.ServerIncidents(r.Context(), view.OffsetOf(r))
	} else {
		list, err = s.Status.Incidents(r.Context(), view.Visitor(r), org, view.OffsetOf(r))
	}

	if err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, incidentsPage(s.frameOf(r, org, "Incidents", tab), list.Groups, pagingOf(r, list)))
}

type reportView struct {
	frame
	*status.SLAReport
	Heading string
	Months  []view.Choice
	Paging  view.Paging
}

func (s *Pages) report(w http.ResponseWriter, r *http.Request) error {
	report, err := s.Status.Report(r.Context(), view.Visitor(r), r.PathValue("org"), r.PathValue("month"), view.OffsetOf(r))
	if err != nil {
		return err
	}

	v := &reportView{
		frame:     s.frameOf(r, report.Organization, "SLA report", "/sla"),
		SLAReport: report,
		Paging:    view.PagingOf(r, view.OffsetOf(r), report.TotalServers),
	}

	for _, month := range s.Status.Months() {
		id := month.Format(status.MonthLayout)
		v.Months = append(v.Months, view.Choice{
			Label:    month.Format("Jan 2006"),
			URL:      v.Base + "/sla/" + id,
			Selected: id == report.Month,
		})

		if id == report.Month {
			v.Heading = month.Format("January 2006")
		}
	}

	return s.Show(w, r, http.StatusOK, reportPage(v))
}

// Activity is the tab of a server with its uptime and incidents.
type Activity struct {
	*wire.HealthReport
	Site      *ui.Site
	Times     view.Chart
	Incidents []uptime.IncidentGroup
	Paging    view.Paging
	Manage    string // Manage is the page for the publisher's check, if the visitor may use it.
	Status    string // Status is the status page of the publisher, if it has one.
}

// Activity reads the tab of a server.
func (s *Pages) Activity(r *http.Request, srv *core.Server) (*Activity, error) {
	health, err := s.Uptime.Health(r.Context(), srv, view.ChartDays)
	if err != nil {
		return nil, err
	}

	list, err := s.Uptime.IncidentsOf(r.Context(), srv, view.OffsetOf(r))
	if err != nil {
		return nil, err
	}

	var times []core.DayCount

	for _, d := range health.Days {
		day, _ := time.Parse(time.DateOnly, d.Day) // The service has formatted it.
		times = append(times, core.DayCount{Day: day, Count: d.MeanMillis})
	}

	a := &Activity{
		HealthReport: health,
		Site:         s.UI,
		Times:        view.NewChart(times, view.ChartDays, s.Now()),
		Incidents:    list.Groups,
		Paging:       pagingOf(r, list),
	}

	if !srv.Mirrored() && health.Source != uptime.FromScan && view.Visitor(r).May(core.MayMaintain, string(srv.Name)) {
		a.Manage = view.ManagePath(srv.Name) + "/health"
	}

	if s.Status.Exists(r.Context(), srv.Name.Scope()) {
		a.Status = Path(srv.Name.Scope())
	}

	return a, nil
}
