package web

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/governance/rules"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// RulesPages show and change the rules of an organization or of the hub. Both share handlers, since the hub's path just has no {org}.
type RulesPages struct {
	*view.Site

	Rules      *rules.Service
	Notary     *notary.Service
	Approved   *approved.Service
	Exceptions *exceptions.Service
}

// formerRulesPages has the pages of earlier releases, and what follows the path of the rules now.
var formerRulesPages = map[string]string{
	"/policy":            "",
	"/configuration":     "",
	"/approved":          "",
	"/approved/review":   "/review",
	"/approved/settings": "/settings",
	"/exceptions":        "/exception",
}

// Routes implements view.Feature.
func (s *RulesPages) Routes(mux view.Router) {
	for _, path := range []string{approved.Path(""), approved.Path("{org}")} {
		s.Console(mux, view.Console{Path: path, Show: s.show, Actions: map[string]view.ConsoleAction{
			"preview": {Run: s.preview},
			"save":    {Run: s.save},
			"code":    {Run: s.replaceCode},
			"revoke":  {Run: s.revoke},
			"remove":  {Run: s.removeException},
		}})
		s.Console(mux, view.Console{Path: path + "/json", Show: s.editor})
		s.Console(mux, view.Console{Path: path + "/history", Show: s.history})

		for former, below := range formerRulesPages {
			mux.HandleFunc("GET "+strings.TrimSuffix(path, "/rules")+former, s.Page(func(w http.ResponseWriter, r *http.Request) error {
				to := approved.Path(url.PathEscape(r.PathValue("org"))) + below
				return s.Redirect(w, http.StatusMovedPermanently, address(to, r.URL.Query()))
			}))
		}
	}
}

func rulesPath(c *view.ConsoleRequest) string {
	return approved.Path(url.PathEscape(c.PathValue("org")))
}

type rulesView struct {
	Lines     []string // Lines describe the rules to those who cannot change them.
	Enforced  bool     // The rules require approval.
	Decides   bool
	Approvals view.Rows[wire.ApprovedServer]
	Requests  view.Rows[wire.ServerRequest]

	// The rest is only for those who can change the rules.
	Manages    bool
	Current    *wire.Rules
	Preset     string
	Narrowed   bool
	Form       url.Values
	Exceptions view.Rows[wire.StoredException]
	Hub        string
}

// show renders the page of the rules, or the step of a change that a form has led to.
func (s *RulesPages) show(c *view.ConsoleRequest) (templ.Component, error) {
	if c.PostForm.Has("rules") {
		return s.editor(c)
	}

	org := c.PathValue("org")

	a, err := s.Notary.Reader(c.Ctx, c.Actor, org)
	if err != nil {
		return nil, err
	}

	current, err := s.Notary.RulesOf(c.Ctx, a)
	if err != nil {
		return nil, err
	}

	v := &rulesView{
		Lines:    current.Lines(),
		Enforced: current.RequiresApproval(),
		Decides:  org == "" || c.May(core.MayApprove, org),
		Manages:  c.Actor.Admin() || (org != "" && c.May(core.MayManage, org)),
		Hub:      s.BaseURL,
	}

	if err := s.addApprovals(c, v); err != nil {
		return nil, err
	}

	if v.Manages {
		if err := s.addForm(c, v); err != nil {
			return nil, err
		}
	}

	c.Titled("Rules", "")

	return rulesPage(c, v), nil
}

func (s *RulesPages) addApprovals(c *view.ConsoleRequest, v *rulesView) error {
	org := c.PathValue("org")

	list, err := s.Approved.List(c.Ctx, c.Actor, org)
	if err != nil {
		return err
	}

	v.Approvals = view.Listing[wire.ApprovedServer]{
		Noun:   "approval",
		Search: "Server, team, or reason",
		Text: func(a wire.ApprovedServer) string {
			return strings.Join(append([]string{a.Server, a.Reason, a.By}, a.Teams...), " ")
		},
		Filters: []view.Filter[wire.ApprovedServer]{
			view.FilterIf("expired", "Status", func(a wire.ApprovedServer) bool { return hasExpired(a, c.Now()) }, [3]string{"Any status", "Expired", "Active"}),
		},
	}.Of(c.AccountView, list.Approvals)

	requests := view.Listing[wire.ServerRequest]{
		Name:   "requests",
		Noun:   "pending request",
		Order:  "newest first",
		Search: "Server or person",
		Text:   requestText,
	}
	v.Requests, err = requests.Read(c.AccountView, func(offset, limit int) ([]wire.ServerRequest, error) {
		return s.Approved.Pending(c.Ctx, c.Actor, org, offset, limit)
	})

	return err
}

func (s *RulesPages) addForm(c *view.ConsoleRequest, v *rulesView) error {
	d, err := s.Notary.Edit(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return err
	}

	form, err := rules.FormOf(d.Current)
	if err != nil {
		return err
	}

	all, err := s.Exceptions.List(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return err
	}

	v.Current = d.Shown()
	v.Preset = form.Preset
	v.Narrowed = d.Current.Narrowed()
	v.Exceptions = exceptionRows(c, "exceptions", all)

	v.Form = valuesOfForm(form)
	if c.PostForm.Has("denied") { // The form was refused, so it keeps what was typed.
		v.Form = c.PostForm
	}

	return nil
}

func valuesOfForm(f rules.Form) url.Values {
	values := url.Values{
		"preset":    {f.Preset},
		"denied":    {strings.Join(f.Denied, "\n")},
		"age":       {f.ReleaseAge},
		"collector": {f.Collector},
		"approvers": {f.ApproversOf},
	}

	if f.ForbidSelfApproval {
		values.Set("two-people", "on")
	}

	return values
}

func formOfValues(c *view.ConsoleRequest) rules.Form {
	f := rules.Form{
		Preset:             c.Field("preset"),
		ReleaseAge:         c.Field("age"),
		Collector:          c.Field("collector"),
		ApproversOf:        strings.TrimPrefix(c.Field("approvers"), "@"),
		ForbidSelfApproval: c.PostForm.Has("two-people"),
	}

	for name := range strings.FieldsSeq(c.Field("denied")) {
		f.Denied = append(f.Denied, strings.TrimSuffix(name, ","))
	}

	return f
}

// changeOf returns the change that one of the forms asks for: the one with presets, the JSON, or a button of the history.
func (s *RulesPages) changeOf(c *view.ConsoleRequest) (wire.RulesChange, error) {
	change := wire.RulesChange{Rules: []byte(c.Field("rules")), Comment: c.Field("comment")}
	change.Restore, _ = strconv.ParseInt(c.Field("restore"), 10, 64)

	if after, err := strconv.ParseInt(c.Field("after"), 10, 64); err == nil {
		change.After = &after
	}

	if !c.PostForm.Has("denied") {
		return change, nil
	}

	d, err := s.Notary.Edit(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return change, err
	}

	change.Rules, err = formOfValues(c).Apply(d.Current)

	return change, err
}

func (s *RulesPages) preview(c *view.ConsoleRequest) error {
	change, err := s.changeOf(c)
	if err != nil {
		return err
	}

	effect, err := s.Rules.Preview(c.Ctx, c.Actor, c.PathValue("org"), change)
	if err != nil {
		return err
	}

	c.Titled("Review the change", "")
	c.Step = rulesPreviewPage(c, change, effect)

	return nil
}

func (s *RulesPages) save(c *view.ConsoleRequest) error {
	change, err := s.changeOf(c)
	if err != nil {
		return err
	}

	_, err = s.Notary.SetRules(c.Ctx, c.Actor, c.PathValue("org"), change)

	return err
}

func (s *RulesPages) editor(c *view.ConsoleRequest) (templ.Component, error) {
	d, err := s.Notary.Edit(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	text := indentedRules(d.Shown().Rules)
	if c.PostForm.Has("rules") { // The form was refused, so it keeps the text.
		text = c.Field("rules")
	}

	c.Titled("Rules as JSON", "")

	return rulesEditorPage(c, d.Revision(), text), nil
}

func indentedRules(document json.RawMessage) string {
	var text bytes.Buffer

	_ = json.Indent(&text, document, "", "  ") // Stored rules are valid.

	return strings.NewReplacer(`\u003c`, "<", `\u003e`, ">").Replace(text.String()) // Version ranges contain < and >.
}

func enrollmentFile(hub string, code proof.Code) string {
	return indentedRules(core.JSON(proof.Enrollment{Hub: hub, Code: code}))
}

var rulesHistory = view.Listing[wire.RulesEntry]{
	Noun:   "change",
	First:  "Choose a preset under Rules.",
	Order:  "newest first",
	Search: "Author, server, or rule",
	Text: func(e wire.RulesEntry) string {
		return strings.Join([]string{e.Author, e.Summary, e.Comment, strings.Join(e.Added, " "), strings.Join(e.Removed, " ")}, " ")
	},
	Filters: []view.Filter[wire.RulesEntry]{
		view.FilterIf("revisions", "Kind", func(e wire.RulesEntry) bool { return e.Revision != 0 }, [3]string{"All changes", "Revisions", "Approvals and findings"}),
	},
}

func (s *RulesPages) history(c *view.ConsoleRequest) (templ.Component, error) {
	d, err := s.Notary.Edit(c.Ctx, c.Actor, c.PathValue("org"))
	if err != nil {
		return nil, err
	}

	rows, err := rulesHistory.Read(c.AccountView, func(offset, limit int) ([]wire.RulesEntry, error) {
		return s.Rules.History(c.Ctx, c.Actor, c.PathValue("org"), offset, limit)
	})

	c.Titled("History of the rules", "")

	return rulesHistoryPage(c, d.Revision(), rows), err
}

func (s *RulesPages) replaceCode(c *view.ConsoleRequest) error {
	replace := s.Notary.RotateCode
	if c.Field("disconnect") != "" {
		replace = s.Notary.ReplaceCode
	}

	_, err := replace(c.Ctx, c.Actor, c.PathValue("org"))

	return err
}

func (s *RulesPages) revoke(c *view.ConsoleRequest) error {
	return s.Approved.Revoke(c.Ctx, c.Actor, c.PathValue("org"), c.Field("id"), c.Field("reason"))
}

func (s *RulesPages) removeException(c *view.ConsoleRequest) error {
	return s.Exceptions.Remove(c.Ctx, c.Actor, c.PathValue("org"), c.Field("key"))
}
