package web

import (
	"net/url"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// ExceptionPages manage the accepted findings and advisories.
type ExceptionPages struct {
	*view.Site

	Exceptions *exceptions.Service
}

// Routes implements view.Feature.
func (s *ExceptionPages) Routes(mux view.Router) {
	for path, target := range map[string]func(*view.ConsoleRequest) string{
		"/admin/rules/exception":            func(*view.ConsoleRequest) string { return "" },
		"/orgs/{org}/rules/exception":       func(c *view.ConsoleRequest) string { return c.PathValue("org") },
		"/manage/{scope}/{name}/exceptions": (*view.ConsoleRequest).Target,
	} {
		actions := map[string]view.ConsoleAction{"add": {Run: func(c *view.ConsoleRequest) error { return s.add(c, target(c)) }}}
		if strings.HasPrefix(path, "/manage/") { // The others are listed with the rules.
			actions["remove"] = view.ConsoleAction{Run: func(c *view.ConsoleRequest) error {
				return s.Exceptions.Remove(c.Ctx, c.Actor, target(c), c.Field("key"))
			}}
		}

		s.Console(mux, view.Console{
			Path:    path,
			Show:    func(c *view.ConsoleRequest) (templ.Component, error) { return s.exceptions(c, target(c)) },
			Actions: actions,
		})
	}
}

func (s *ExceptionPages) add(c *view.ConsoleRequest, target string) error {
	if !strings.Contains(target, "/") {
		c.Next = rulesPath(c) + "?saved"
	}

	_, err := s.Exceptions.Add(c.Ctx, c.Actor, target, findings.Exception{
		ID:      c.Field("id"),
		Server:  c.Field("server"),
		Package: c.Field("package"),
		File:    c.Field("file"),
		Tool:    c.Field("tool"),
		Host:    c.Field("host"),
		Reason:  c.Field("reason"),
		Until:   c.Field("until"),
	})

	return err
}

// exceptionsView is the page with the exceptions of a server, an organization, or the hub.
type exceptionsView struct {
	Help      string
	OneServer bool
	All       view.Rows[wire.StoredException]
	Form      url.Values
}

func (s *ExceptionPages) exceptions(c *view.ConsoleRequest, target string) (templ.Component, error) {
	all, err := s.Exceptions.List(c.Ctx, c.Actor, target)
	if err != nil {
		return nil, err
	}

	c.Titled("Add an exception", "")

	v := &exceptionsView{All: exceptionRows(c, "", all), Form: c.PostForm, OneServer: strings.Contains(target, "/")}
	if len(v.Form) == 0 { // A link on the Security tab fills in the finding.
		v.Form = c.URL.Query()
	}

	switch {
	case v.OneServer:
		c.Titled("Exceptions", "")

		v.Help = "Users see your reason next to the finding. It still counts for the score, and in their audits."
	case target != "":
		v.Help = "For your private servers, an accepted finding costs no points. For the others, users see your reason, and the finding still counts."
	default:
		v.Help = "An accepted finding stays visible, but costs no points and holds no version. mcpm applies those for advisories too."
	}

	return exceptionsPage(c, v), nil
}

func exceptionRows(c *view.ConsoleRequest, name string, all []wire.StoredException) view.Rows[wire.StoredException] {
	return view.Listing[wire.StoredException]{
		Name:   name,
		Noun:   "exception",
		Search: "Rule, finding, or server",
		Text: func(e wire.StoredException) string {
			return strings.Join([]string{e.ID, limitsOf(e.Exception, false), e.Reason, e.By}, " ")
		},
		Filters: []view.Filter[wire.StoredException]{{
			Name:  "state",
			Label: "Status",
			Options: []view.Option[wire.StoredException]{
				{Label: "Any status"},
				{Value: "active", Label: "Active", Keep: func(e wire.StoredException) bool { return !hasEnded(e, c.Now()) }},
				{Value: "expired", Label: "Expired", Keep: func(e wire.StoredException) bool { return hasEnded(e, c.Now()) }},
			},
		}},
	}.Of(c.AccountView, all)
}

// hasEnded reports whether an exception has expired. One from a rule may have no last day.
func hasEnded(e wire.StoredException, now time.Time) bool { return e.Until != "" && e.Expired(now) }

// limitsOf describes the server, file, package, host, or tool that an exception is limited to.
func limitsOf(e findings.Exception, oneServer bool) string {
	where := findings.Finding{File: e.File, Package: e.Package, Host: e.Host, Tool: e.Tool}.Where()
	if oneServer || e.Server == "" {
		return where
	}

	return strings.TrimSuffix(e.Server+", "+where, ", ")
}

// acceptPath returns the form with which a visitor can accept a finding, or "".
func acceptPath(actor core.Actor, name core.Name, f findings.Finding) string {
	query := url.Values{"id": {f.Rule}, "file": {f.File}, "tool": {f.Tool}, "host": {f.Host}, "package": {f.Package}}
	if f.Advisory != "" {
		query = url.Values{"id": {f.Advisory}, "package": {f.Package}}
	}

	switch {
	case !f.Counts() || f.Check() == findings.RecallCheck || f.Check() == findings.ModerationCheck:
	case actor.Admin():
		query.Set("server", name.String())
		return "/admin/rules/exception?" + query.Encode()
	case f.Exception == nil && actor.May(core.MayMaintain, string(name)):
		return view.ManagePath(name) + "/exceptions?" + query.Encode() + "#add"
	}

	return ""
}
