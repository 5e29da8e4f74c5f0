package web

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
)

const auditPageSize = 50

// auditPath returns the audit log of an account or namespace. No server is called "-".
func auditPath(of string) string { return "/manage/" + of + "/-/audit" }

func (s *site) auditRoutes(mux router) {
	for _, path := range []string{"/admin/audit", auditPath("{scope}")} {
		s.console(mux, console{path: path, show: s.auditLog})
		mux.HandleFunc("GET "+path+".jsonl", s.forVisitor(s.exportAuditLog))
	}
}

// auditQuery reads the filters. Days are in UTC, and both count.
func auditQuery(r *http.Request, limit int) (q core.EventQuery, err error) {
	values := r.URL.Query()
	q.Text, q.Limit = cleanQuery(values.Get("q")), limit
	q.Before, _ = strconv.ParseInt(values.Get("before"), 10, 64) // else the first page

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

func (s *site) auditLog(c *consoleRequest) (templ.Component, error) {
	q, err := auditQuery(c.Request, auditPageSize)
	if err != nil {
		return nil, err
	}

	of := c.PathValue("scope")

	events, err := s.Registry.AuditLog(c.ctx, c.actor, of, q)
	if err != nil {
		return nil, err
	}

	given := c.URL.Query()
	filters := url.Values{"q": {q.Text}, "from": {given.Get("from")}, "to": {given.Get("to")}}
	table := auditTable(c, events, filters)

	if of == "" {
		c.titled("Administration", "")
		return auditPage(c, "Your account", "/account", adminTabs, table), nil
	}

	c.titled("Audit log", "")

	return auditPage(c, shownScope(of), "/manage/"+url.PathEscape(of), nil, table), nil
}

// exportAuditLog writes all matching events as JSON lines, newest first. It streams them, since there can be millions.
func (s *site) exportAuditLog(w http.ResponseWriter, r *http.Request) {
	q, err := auditQuery(r, registry.MaxEvents)
	events, other := s.Registry.AuditLog(r.Context(), visitorOf(r), r.PathValue("scope"), q)

	if err = cmp.Or(other, err); err != nil {
		h := w.Header()
		h.Set("Cache-Control", noStore)

		a := s.draw(h, r, func(http.ResponseWriter, *http.Request) error { return err })
		defer a.free()

		s.send(w, r, h.Get("Content-Type"), a.status, a.body.Bytes(), nil)

		return
	}

	for name, value := range map[string]string{"Content-Type": "application/jsonl", "Cache-Control": noStore, "X-Content-Type-Options": "nosniff",
		"Content-Disposition": `attachment; filename="audit.jsonl"`} {
		w.Header().Set(name, value)
	}

	for lines := json.NewEncoder(w); len(events) > 0; {
		for _, e := range events {
			if lines.Encode(wire.NewAuditEvent(e)) != nil {
				return // the browser is gone
			}
		}

		q.Before = events[len(events)-1].Seq
		if events, err = s.Registry.AuditLog(r.Context(), visitorOf(r), r.PathValue("scope"), q); err != nil {
			s.Log.ErrorContext(r.Context(), "the export of the audit log ended early", "error", err)
			panic(http.ErrAbortHandler) // a shortened file must not look complete
		}
	}
}
