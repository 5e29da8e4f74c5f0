package oversight

import (
	"cmp"
	"net/http"
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) reportRoutes(mux view.Router, base string) {
	s.Console(mux, view.Console{Path: base + "/reports", Show: s.reports, Actions: map[string]view.ConsoleAction{
		"create": {Run: s.createReport}, "schedule": {Run: s.schedule}, "delete": {Run: s.deleteReport, Confirm: true},
	}})
	mux.HandleFunc("GET "+base+"/reports/{report}/{format}", s.ForVisitor(s.reportFile))
}

var reportListing = view.Listing[compliance.ReportSummary]{
	Noun:   "report",
	First:  "Choose a period to make the first.",
	Order:  "newest first",
	Search: "Day or author",
	Text:   func(r compliance.ReportSummary) string { return r.From + " " + r.To + " " + r.CreatedBy },
	Filters: []view.Filter[compliance.ReportSummary]{
		view.FilterIf("scheduled", "Kind", func(r compliance.ReportSummary) bool { return r.CreatedBy == "" }, [3]string{"All reports", "Scheduled", "On demand"}),
	},
}

func (s *Pages) reports(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Compliance reports", "")

	all, err := s.Compliance.List(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	root, _, err := s.Compliance.Notary.Roots(c.Ctx)
	if err != nil {
		return nil, err
	}

	// The form suggests the current quarter, and keeps what it was refused with.
	period := compliance.Period{
		From: cmp.Or(c.Field("from"), compliance.PeriodAt("quarterly", c.Now()).From), To: cmp.Or(c.Field("to"), c.Now().UTC().Format(time.DateOnly)),
	}

	return reportsPage(c, period, all.Schedule, root.Origin, reportListing.Of(c.AccountView, all.Reports)), nil
}

func (s *Pages) createReport(c *view.ConsoleRequest) error {
	_, err := s.Compliance.Create(c.Ctx, c.Actor, c.PathValue("org"), compliance.Period{From: c.Field("from"), To: c.Field("to")})
	return err
}

func (s *Pages) schedule(c *view.ConsoleRequest) error {
	return s.Compliance.SetSchedule(c.Ctx, c.Actor, c.PathValue("org"), c.Field("schedule"))
}

func (s *Pages) deleteReport(c *view.ConsoleRequest) error {
	return s.Compliance.Delete(c.Ctx, c.Actor, c.PathValue("org"), c.Field("report"))
}

func (s *Pages) reportFile(w http.ResponseWriter, r *http.Request) {
	f, err := s.Compliance.File(r.Context(), view.Visitor(r), r.PathValue("org"), r.PathValue("report"), r.PathValue("format"))
	if err != nil {
		s.Fail(w, r, err)
		return
	}

	for name, value := range map[string]string{
		"Content-Type": f.Type, "Content-Disposition": f.Disposition, "Content-Security-Policy": compliance.PagePolicy,
		"Cache-Control": view.NoStore, "X-Content-Type-Options": "nosniff",
	} {
		w.Header().Set(name, value)
	}

	_, _ = w.Write(f.Content) // The browser is gone.
}
