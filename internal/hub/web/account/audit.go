package account

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const auditPageSize = 50

// auditPath returns the audit log of an account or namespace. No server is called "-".
func auditPath(of string) string { return "/manage/" + of + "/-/audit" }

func (s *Pages) auditRoutes(mux view.Router) {
	for _, path := range []string{"/admin/audit", auditPath("{scope}")} {
		s.Console(mux, view.Console{Path: path, Show: s.auditLog})
		mux.HandleFunc("GET "+path+".jsonl", s.ForVisitor(s.exportAuditLog))
	}
}

// auditQuery reads the filters. Days are in UTC, and both count.
func auditQuery(r *http.Request, limit int) (q core.EventQuery, err error) {
	values := r.URL.Query()
	q.Text, q.Limit = view.CleanQuery(values.Get("q")), limit
	q.Before, _ = strconv.ParseInt(values.Get("before"), 10, 64) // An invalid number selects the first page.

	for name, day := range map[string]*time.Time{"from": &q.Since, "to": &q.Until} {
		if text := values.Get(name); text != "" {
			if *day, err = time.Parse(time.DateOnly, text); err != nil {
				return q, core.Errorf(core.Invalid, "%.20q is not a day", text).WithHint("write it as 2026-12-31")
			}
		}
	}

	if !q.Until.IsZero() {
		q.Until = q.Until.AddDate(0, 0, 1)
	}

	return q, nil
}

func (s *Pages) auditLog(c *view.ConsoleRequest) (templ.Component, error) {
	q, err := auditQuery(c.Request, auditPageSize)
	if err != nil {
		return nil, err
	}

	of := c.PathValue("scope")

	events, err := s.Registry.AuditLog(c.Ctx, c.Actor, of, q)
	if err != nil {
		return nil, err
	}

	given := c.URL.Query()
	filters := url.Values{"q": {q.Text}, "from": {given.Get("from")}, "to": {given.Get("to")}}
	table := auditTable(c, events, filters)

	if of == "" {
		c.Titled("Administration", "")
		return auditPage(c, "Your account", "/account", view.AdminTabs, table), nil
	}

	c.Titled("Audit log", "")

	return auditPage(c, view.ShownScope(of), "/manage/"+url.PathEscape(of), nil, table), nil
}

// exportAuditLog writes all matching events as JSON lines, newest first. It streams them, since there can be millions.
func (s *Pages) exportAuditLog(w http.ResponseWriter, r *http.Request) {
	q, err := auditQuery(r, registry.MaxEvents)
	events, other := s.Registry.AuditLog(r.Context(), view.Visitor(r), r.PathValue("scope"), q)

	if err = cmp.Or(other, err); err != nil {
		s.Fail(w, r, err)
		return
	}

	for name, value := range map[string]string{"Content-Type": "application/jsonl", "Cache-Control": view.NoStore, "X-Content-Type-Options": "nosniff",
		"Content-Disposition": `attachment; filename="audit.jsonl"`} {
		w.Header().Set(name, value)
	}

	for lines := json.NewEncoder(w); len(events) > 0; {
		for _, e := range events {
			if lines.Encode(wire.NewAuditEvent(e)) != nil {
				return // The browser is gone.
			}
		}

		q.Before = events[len(events)-1].Seq
		if events, err = s.Registry.AuditLog(r.Context(), view.Visitor(r), r.PathValue("scope"), q); err != nil {
			s.Log.ErrorContext(r.Context(), "the export of the audit log ended early", "error", err)
			panic(http.ErrAbortHandler) // A shortened file must not look complete.
		}
	}
}
