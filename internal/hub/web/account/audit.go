package account

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

const auditPageSize = 50

// AuditPages show and export the audit log.
type AuditPages struct {
	*view.Site
}

// Routes implements view.Feature.
func (s *AuditPages) Routes(mux view.Router) {
	for _, path := range []string{"/admin/audit", "/orgs/{org}/audit", auditPath("{scope}")} {
		s.Console(mux, view.Console{Path: path, Show: s.auditLog})
		mux.HandleFunc("GET "+path+".jsonl", s.ForVisitor(s.exportAuditLog))
	}
}

// auditPath returns the audit log of an account or namespace. No server is called "-".
func auditPath(of string) string { return "/manage/" + of + "/-/audit" }

// auditListing has topics whose values are the start of their actions.
var auditListing = view.Listing[core.Event]{Noun: "event", Search: "Search events", Filters: []view.Filter[core.Event]{
	{Name: "topic", Label: "Topic", Options: []view.Option[core.Event]{
		{Label: "All topics"}, {Value: "account", Label: "Accounts"}, {Value: "advisory", Label: "Advisories"}, {Value: "approval", Label: "Approvals"},
		{Value: "signin", Label: "Failed sign-ins"}, {Value: "token", Label: "Keys"}, {Value: "machine", Label: "Machines"},
		{Value: "member", Label: "Members"}, {Value: "moderation", Label: "Moderation"}, {Value: "namespace", Label: "Namespaces"},
		{Value: "scim", Label: "Provisioning"}, {Value: "configuration", Label: "Rules"}, {Value: "policy", Label: "Rules: exceptions"},
		{Value: "server", Label: "Servers"}, {Value: "share", Label: "Shares"},
		{Value: "session", Label: "Sign-ins"}, {Value: "team", Label: "Teams"}, {Value: "version", Label: "Versions"},
	}},
	{Name: "from", Label: "From"}, {Name: "to", Label: "To"},
}}

// auditOf returns the account or namespace whose log a request reads, or "" for the hub.
func auditOf(r *http.Request) string { return cmp.Or(r.PathValue("org"), r.PathValue("scope")) }

// inTopic reports whether an event has the topic that a request asks for. The store only searches for text.
func inTopic(r *http.Request, e core.Event) bool { return strings.HasPrefix(e.Action, topicOf(r)) }

// topicOf returns the start of the actions that a request asks for.
func topicOf(r *http.Request) string {
	for _, o := range auditListing.Filters[0].Options {
		if o.Value != "" && o.Value == r.URL.Query().Get("topic") {
			return o.Value + "."
		}
	}

	return ""
}

// auditQuery reads the filters. Days are in UTC, and both count.
func auditQuery(r *http.Request, limit int) (q core.EventQuery, err error) {
	values := r.URL.Query()
	q.Text = cmp.Or(view.CleanQuery(values.Get("q")), topicOf(r))
	q.InDetails = values.Get("q") != ""
	q.Limit = limit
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

func (s *AuditPages) auditLog(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Audit log", "")

	q, err := auditQuery(c.Request, auditPageSize+1)
	if err != nil {
		return nil, err
	}

	if topicOf(c.Request) != "" {
		q.Limit = registry.MaxEvents
	}

	found, err := s.Registry.Oversight.AuditLog(c.Ctx, c.Actor, auditOf(c.Request), q)
	if err != nil {
		return nil, err
	}

	events, more := core.First(slices.DeleteFunc(slices.Clone(found), func(e core.Event) bool { return !inTopic(c.Request, e) }), auditPageSize)
	list := auditListing.Start(c.AccountView)
	older := ""

	switch {
	case more > 0:
		older = digits(events[len(events)-1].Seq)
	case len(found) == q.Limit:
		older = digits(found[len(found)-1].Seq)
	}

	list.Continued(len(events), "Newest first", "before", older)

	filters := url.Values{}
	parent := view.Choice{}
	for _, name := range []string{"q", "topic", "from", "to"} {
		filters.Set(name, c.URL.Query().Get(name))
	}

	if scope := c.PathValue("scope"); scope != "" {
		parent = view.Choice{Label: view.ShownScope(c.Target()), URL: "/manage/" + url.PathEscape(scope)}
	}

	return auditPage(c, parent, view.Rows[core.Event]{List: list, Items: events}, filters), nil
}

// exportAuditLog writes all matching events as JSON lines, newest first. It streams them, since there can be millions.
func (s *AuditPages) exportAuditLog(w http.ResponseWriter, r *http.Request) {
	q, err := auditQuery(r, registry.MaxEvents)
	events, other := s.Registry.Oversight.AuditLog(r.Context(), view.Visitor(r), auditOf(r), q)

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
			if inTopic(r, e) && lines.Encode(wire.NewAuditEvent(e)) != nil {
				return // The browser is gone.
			}
		}

		q.Before = events[len(events)-1].Seq
		if events, err = s.Registry.Oversight.AuditLog(r.Context(), view.Visitor(r), auditOf(r), q); err != nil {
			s.Log.ErrorContext(r.Context(), "the export of the audit log ended early", "error", err)
			panic(http.ErrAbortHandler) // A shortened file must not look complete.
		}
	}
}
