package view

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// Console is a page on which signed-in people change things. Each action is a form that is sent to PATH/NAME, and leads back to
// the page.
type Console struct {
	Path    string
	Show    func(*ConsoleRequest) (templ.Component, error)
	Actions map[string]ConsoleAction

	// FormsAbove sends the forms to the parent of Path instead, for pages that were split off from it.
	FormsAbove bool

	// Leaves lets an action lead to another site, with ConsoleRequest.Away.
	Leaves bool

	// Moved returns the current address of a page that has moved, or "". It may be nil.
	Moved func(*ConsoleRequest) string
}

// ConsoleAction handles one form.
type ConsoleAction struct {
	Run     func(*ConsoleRequest) error
	Confirm bool // Confirm makes the user verify their identity again, for actions that cannot be undone or that grant access.
}

type ConsoleRequest struct {
	*AccountView
	*http.Request
	Actor core.Actor
	Ctx   context.Context
	Here  string // Here is the path of the page.
	Next  string // Next is where an action leads.
	Away  string // Away replaces Next with the URL of another site.
	Hint  string // Hint belongs to Problem.

	// Secret is set by an action that has created a secret. The page is then rendered directly instead of after a redirect, because a
	// URL must not contain the secret.
	Secret string

	// Step is set by an action that leads to a further question instead of changing something. It is shown in place of the page.
	Step templ.Component

	forms string // forms is the path below which the actions are.
}

func (c *ConsoleRequest) Field(name string) string { return strings.TrimSpace(c.PostForm.Get(name)) }

// Days returns the number in a field of RowDays, or 0 if it is empty.
func (c *ConsoleRequest) Days(name string) (int, error) {
	const most = 3650

	days, err := strconv.Atoi(cmp.Or(c.Field(name), "0"))
	if err != nil || days < 0 || days > most {
		return 0, core.Errorf(core.Invalid, "%.20q is not a number of days between 1 and %d", c.Field(name), most).WithHint("leave it empty for no limit")
	}

	return days, nil
}

// Action returns the address of a form.
func (c *ConsoleRequest) Action(name string) templ.SafeURL { return c.To(c.forms + "/" + name) }

// ListAction is like Action for a form in a list. It leads back to the same page of the list, with the same filters.
func (c *ConsoleRequest) ListAction(name string) templ.SafeURL {
	return templ.SafeURL(strings.TrimSuffix(string(c.Action(name))+"?"+c.keptQuery().Encode(), "?"))
}

func (c *ConsoleRequest) May(p core.Permission, target string) bool { return c.Actor.May(p, target) }

// Titled sets the title and the tab of the page.
func (c *ConsoleRequest) Titled(title, tab string) { c.Title, c.Tab = title, tab }

// Console registers a page and its forms.
func (s *Site) Console(mux Router, page Console) {
	forms := page.Path
	below := ""
	if page.FormsAbove {
		forms = path.Dir(page.Path)
		below = "/" + path.Base(page.Path)
	}

	mux.HandleFunc("GET "+page.Path, s.Page(func(w http.ResponseWriter, r *http.Request) error {
		c, err := s.consoleRequest(w, r, strings.TrimSuffix(r.URL.EscapedPath(), below), below)
		if c == nil {
			return err
		}

		to, err := s.renamedTo(c)
		switch {
		case err != nil:
			return err
		case to != "":
			return s.Redirect(w, http.StatusFound, to)
		case page.Moved != nil && page.Moved(c) != "":
			return s.Redirect(w, http.StatusFound, page.Moved(c))
		}

		c.Saved = r.URL.Query().Has("saved")

		return s.showConsole(w, c, page, http.StatusOK)
	}))

	for name, action := range page.Actions {
		mux.HandleFunc("POST "+forms+"/"+name, s.Page(func(w http.ResponseWriter, r *http.Request) error {
			c, err := s.consoleRequest(w, r, strings.TrimSuffix(r.URL.EscapedPath(), "/"+name), below)
			if c == nil {
				return err
			}

			return s.act(w, c, page, action)
		}))
	}
}

// consoleRequest returns nil if it has asked the visitor to sign in.
func (s *Site) consoleRequest(w http.ResponseWriter, r *http.Request, forms, below string) (*ConsoleRequest, error) {
	v, actor, err := s.NewAccountView(w, r, "", "")
	if v == nil || err != nil {
		return nil, err
	}

	v.Address = forms + below
	next := strings.TrimSuffix(v.Address+"?saved&"+v.keptQuery().Encode(), "&")

	return &ConsoleRequest{
		AccountView: v,
		Request:     r,
		Actor:       actor,
		Ctx:         r.Context(),
		Here:        v.Address,
		Next:        next,
		forms:       forms,
	}, nil
}

// renamedTo returns the current address of a page about an organization, namespace, or server that was renamed, or "". Only those who
// can read it learn the new name.
func (s *Site) renamedTo(c *ConsoleRequest) (string, error) {
	name := cmp.Or(c.PathValue("org"), c.Target())
	if c.PathValue("org") == "" && !strings.HasPrefix(c.Here, "/manage/") {
		return "", nil
	}

	current, err := s.Registry.CurrentName(c.Ctx, name)
	if err != nil {
		return "", err
	}

	if strings.EqualFold(current, name) || !c.May(core.MayRead, current) {
		return "", nil
	}

	// The name follows /orgs, /endpoints, or /manage.
	parts := strings.Split(c.Here, "/")
	for i, part := range strings.Split(current, "/") {
		parts[2+i] = url.PathEscape(part)
	}

	return strings.TrimSuffix(strings.Join(parts, "/")+"?"+c.URL.RawQuery, "?"), nil
}

func (s *Site) showConsole(w http.ResponseWriter, c *ConsoleRequest, page Console, status int) error {
	content, err := page.Show(c)
	if err != nil {
		return err
	}

	if page.Leaves {
		AllowFormsToLeave(w)
	}

	return s.Show(w, c.Request, status, content)
}

func (s *Site) act(w http.ResponseWriter, c *ConsoleRequest, page Console, action ConsoleAction) error {
	if _, err := s.Form(w, c.Request); err != nil {
		return err
	}

	if action.Confirm {
		if _, err := s.Auth.Factors.ConfirmedAccount(c.Ctx, c.Actor); err != nil {
			return s.ConfirmOr(w, c.Request, err, c.again())
		}
	}

	err := action.Run(c)
	if err == nil && c.Step != nil {
		Unchanged(w)
		return s.Show(w, c.Request, http.StatusOK, c.Step)
	}

	if err == nil && c.Secret != "" {
		c.PostForm = nil // The fields start empty again.
		return s.showConsole(w, c, page, http.StatusCreated)
	}

	if err == nil && c.Away != "" {
		Unchanged(w)
		http.Redirect(w, c.Request, c.Away, http.StatusSeeOther)

		return nil
	}

	if err == nil {
		return s.Redirect(w, http.StatusSeeOther, c.Next)
	}

	if errors.Is(err, registry.ErrConfirmPasskey) {
		return s.ConfirmOr(w, c.Request, err, c.again())
	}

	e, ok := errors.AsType[*core.Error](err)
	aboutInput := ok && slices.Contains([]core.Kind{core.Invalid, core.Exists, core.Conflict, core.NotFound}, e.Kind)
	if !aboutInput {
		return err
	}

	c.Problem = e.Message
	c.Hint = e.Hint
	c.Secret = ""

	return s.showConsole(w, c, page, ProblemStatus[e.Kind])
}

// again returns the page of a form with its filters.
func (c *ConsoleRequest) again() string {
	return strings.TrimSuffix(c.Here+"?"+c.keptQuery().Encode(), "?")
}

// TypedAgain returns an error unless a form repeats the name of what it deletes.
func (c *ConsoleRequest) TypedAgain(name string) error {
	if !strings.EqualFold(strings.TrimPrefix(c.Field("again"), "@"), name) {
		return core.Errorf(core.Invalid, "nothing was deleted").WithHint("type %s to confirm", name)
	}

	return nil
}

// visit identifies the visitor, and lets the request see the servers that they can.
func (s *Site) visit(w http.ResponseWriter, r *http.Request) *http.Request {
	known := s.identify(w, r)
	if !Visitor(known).InPerson() { // Keys and the tokens of applications are not cookies.
		return r
	}

	return known.WithContext(core.WithViewer(known.Context(), Visitor(known).Viewer()))
}

// ForVisitor identifies the visitor for a handler that serves files instead of pages.
func (s *Site) ForVisitor(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { next(w, s.visit(w, r)) }
}

// CachingFor returns a Cache-Control header that keeps restricted content out of shared caches.
func CachingFor(r *http.Request, age string) string {
	if core.ViewerOf(r.Context()).Public() {
		return "public, max-age=" + age
	}

	return "private, max-age=" + age
}

func Words[T ~string](values []T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = string(v)
	}

	return out
}

// ManagePath returns the page on which a server is managed.
func ManagePath(name core.Name) string {
	return "/manage" + strings.TrimPrefix(ui.ServerPath(name), "/servers")
}

// ShownScope returns "@acme" or "com.acme".
func ShownScope(scope string) string { return strings.TrimSuffix(core.Name(scope+"/x").String(), "/x") }

// EditAdvisoriesPath returns the page on which the advisories of a server are written.
func EditAdvisoriesPath(name core.Name) string { return ManagePath(name) + "/advisories" }

// Target returns the namespace or server in the path.
func (c *ConsoleRequest) Target() string {
	return strings.TrimSuffix(ServerName(c.Request), "/")
}
