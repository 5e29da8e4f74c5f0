package web

import (
	"archive/zip"
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/web/markdown"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// AdvisoryConfig configures the pages in this file.
type AdvisoryConfig struct {
	Advisories *advisories.Service // nil for none
}

const (
	advisoriesPath   = "/security/advisories"
	advisoryPageSize = 50
)

// editAdvisoriesPath returns the page on which the advisories of a server are written.
func editAdvisoriesPath(name core.Name) string { return managePath(name) + "/advisories" }

func (s *site) advisoryRoutes(mux router) {
	if s.Advisories == nil {
		return
	}

	mux.HandleFunc("GET "+advisoriesPath, s.kept(s.advisoryIndex))
	mux.HandleFunc("GET "+advisoriesPath+".atom", s.kept(s.advisoryFeed))
	mux.HandleFunc("GET "+advisoriesPath+".zip", s.kept(s.advisoryArchive))
	mux.HandleFunc("GET "+advisoriesPath+"/{advisory}", s.kept(s.advisory))

	service := s.Advisories

	s.console(mux, console{path: "/manage/{scope}/{name}/advisories", show: s.manageAdvisories, actions: map[string]consoleAction{
		"create": {run: func(c *consoleRequest) error {
			a, err := service.Create(c.ctx, c.actor, c.target(), advisoryIn(c.PostForm))
			if err == nil {
				c.next = c.here + "/" + a.ID + "?saved"
			}

			return err
		}},
	}})

	s.console(mux, console{path: "/manage/{scope}/{name}/advisories/{advisory}", show: s.editAdvisory, actions: map[string]consoleAction{
		"save": {run: func(c *consoleRequest) error {
			_, err := service.Update(c.ctx, c.actor, c.target(), c.PathValue("advisory"), advisoryIn(c.PostForm))
			return err
		}},
		"publish": {confirm: true, run: func(c *consoleRequest) error {
			_, err := service.Publish(c.ctx, c.actor, c.target(), c.PathValue("advisory"))
			return err
		}},
		"withdraw": {confirm: true, run: func(c *consoleRequest) error {
			_, err := service.Withdraw(c.ctx, c.actor, c.target(), c.PathValue("advisory"), c.field("reason"))
			return err
		}},
		"delete": {run: func(c *consoleRequest) error {
			c.next = c.here[:strings.LastIndexByte(c.here, '/')] + "?saved"
			return service.Delete(c.ctx, c.actor, c.target(), c.PathValue("advisory"))
		}},
	}})
}

// advisoryIn reads the form of an advisory.
func advisoryIn(form url.Values) advisories.Content {
	return advisories.Content{
		Summary: form.Get("summary"), Details: form.Get("details"), Severity: core.Risk(form.Get("severity")), CVSS: form.Get("cvss"),
		Affected: strings.Split(form.Get("affected"), "\n"), Aliases: listed(form.Get("aliases")), References: strings.Fields(form.Get("references")),
		Malicious: form.Has("malicious"),
	}
}

// advisoryForm returns the values of the form: those that were refused, or else those of some content.
func advisoryForm(c *consoleRequest, a advisories.Content) url.Values {
	if c.PostForm.Has("summary") {
		return c.PostForm
	}

	form := url.Values{"summary": {a.Summary}, "details": {a.Details}, "severity": {string(a.Severity)}, "cvss": {a.CVSS},
		"affected": {strings.Join(a.Affected, "\n")}, "aliases": {strings.Join(a.Aliases, ", ")}, "references": {strings.Join(a.References, "\n")}}
	if a.Malicious {
		form.Set("malicious", "on")
	}

	return form
}

func (s *site) manageAdvisories(c *consoleRequest) (templ.Component, error) {
	srv, err := s.Advisories.Maintained(c.ctx, c.actor, c.target())
	if err != nil {
		return nil, err
	}

	all, err := s.Advisories.Of(c.ctx, c.actor, srv)
	c.titled("Advisories", "")

	return manageAdvisoriesPage(c, srv, all), err
}

func (s *site) editAdvisory(c *consoleRequest) (templ.Component, error) {
	srv, err := s.Advisories.Maintained(c.ctx, c.actor, c.target())
	if err != nil {
		return nil, err
	}

	a, err := s.Advisories.Get(c.ctx, c.actor, c.PathValue("advisory"))
	if err != nil || a.ServerID != srv.ID {
		return nil, cmp.Or[error](err, core.Errorf(core.NotFound, "%s has no such advisory", srv.Name))
	}

	c.titled(a.ID, "")

	return editAdvisoryPage(c, a), nil
}

func (s *site) advisoryIndex(w http.ResponseWriter, r *http.Request) error {
	all, err := s.Advisories.Newest(r.Context(), 0)
	if err != nil {
		return err
	}

	after, next := r.URL.Query().Get("after"), ""

	all = all[1+slices.IndexFunc(all, func(a *advisories.Advisory) bool { return a.ID == after }):]
	if len(all) > advisoryPageSize {
		all, next = all[:advisoryPageSize], all[advisoryPageSize-1].ID
	}

	frame := s.frame(r, "Security advisories", "Known vulnerabilities and malware in the servers on this hub.", advisoriesPath)

	return s.show(w, r, http.StatusOK, advisoriesPage(frame, all, next))
}

type advisoryView struct {
	*ui.Frame
	Advisory *advisories.Advisory
	Details  string // HTML
	Editable bool
}

func (s *site) advisory(w http.ResponseWriter, r *http.Request) error {
	id, asOSV := strings.CutSuffix(r.PathValue("advisory"), ".json")
	actor, _ := signedIn(r) // others see no drafts

	a, err := s.Advisories.Get(r.Context(), actor, id)
	if err != nil {
		return err
	}

	if asOSV {
		text, err := json.MarshalIndent(s.Advisories.OSV(a), "", "  ")
		return cmp.Or(err, s.write(w, "application/json", append(text, '\n')))
	}

	return s.show(w, r, http.StatusOK, advisoryPage(&advisoryView{
		Frame: s.frame(r, a.ID+": "+a.Summary, a.Summary, a.Path()), Advisory: a, Editable: actor.May(core.MayMaintain, string(a.Server)),
		Details: markdown.Render(a.Details, markdown.Options{Prefix: "details-", Shift: 1}).HTML,
	}))
}

func (s *site) advisoryFeed(w http.ResponseWriter, r *http.Request) error {
	all, err := s.Advisories.Newest(r.Context(), 0)
	if err != nil {
		return err
	}

	slices.SortStableFunc(all, func(a, b *advisories.Advisory) int { return b.ModifiedAt.Compare(a.ModifiedAt) })

	var entries []atomEntry

	for _, a := range all {
		link := s.BaseURL + a.Path()
		entries = append(entries, atomEntry{Title: a.Server.String() + ": " + a.Summary + " (" + advisoryWord(a) + ")", ID: link,
			Updated: a.ModifiedAt.UTC().Format(time.RFC3339), Link: atomLink{Rel: "alternate", Type: "text/html", Href: link},
			Summary: a.ID + " affects " + strings.Join(a.Affected, ", ") + ". " + oneLine(cmp.Or(a.Reason, core.WithoutMarkup(a.Details)), 500)})
	}

	return s.sendFeed(w, r, "Security advisories on mcphub", advisoriesPath+".atom", advisoriesPath, entries)
}

// advisoryArchive sends all advisories in the layout of OSV's exports.
func (s *site) advisoryArchive(w http.ResponseWriter, r *http.Request) error {
	all, err := s.Advisories.Newest(r.Context(), 0)
	if err != nil {
		return err
	}

	w.Header().Set("Content-Type", "application/zip")
	archive := zip.NewWriter(w)

	for _, a := range all {
		f, err := archive.CreateHeader(&zip.FileHeader{Name: a.ID + ".json", Method: zip.Deflate, Modified: a.ModifiedAt})
		if err == nil {
			_, err = f.Write(core.JSON(s.Advisories.OSV(a)))
		}

		if err != nil {
			return err
		}
	}

	return archive.Close()
}

// advisoryWord says what matters most about an advisory.
func advisoryWord(a *advisories.Advisory) string {
	switch {
	case a.State == advisories.Withdrawn:
		return "withdrawn"
	case a.Malicious:
		return "malware"
	}

	return string(a.Severity)
}

var advisoryColors = map[string]string{"malware": "badge-red", "critical": "badge-red", "high": "badge-red", "medium": "badge-amber"}
