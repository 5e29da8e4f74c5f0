package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

// console is a page on which signed-in people change things. Each action is a form that is sent to PATH/NAME, and leads back to
// the page.
type console struct {
	path    string // pattern
	show    func(*consoleRequest) (templ.Component, error)
	actions map[string]consoleAction
}

// consoleAction is what a form does.
type consoleAction struct {
	run     func(*consoleRequest) error
	confirm bool // it cannot be undone, or gives access, so a browser that was left open is not enough
}

// consoleRequest is a request for a console.
type consoleRequest struct {
	*accountView
	*http.Request
	actor core.Actor
	ctx   context.Context
	here  string // path of the page
	next  string // where an action leads
	hint  string // for the problem
}

func (c *consoleRequest) field(name string) string { return strings.TrimSpace(c.PostForm.Get(name)) }

// action returns the address of a form.
func (c *consoleRequest) action(name string) templ.SafeURL { return c.To(c.here + "/" + name) }

func (c *consoleRequest) may(p core.Permission, target string) bool { return c.actor.May(p, target) }

// titled sets the title and the tab of the page.
func (c *consoleRequest) titled(title, tab string) { c.Title, c.Tab = title, tab }

func (s *site) console(mux router, page console) {
	mux.HandleFunc("GET "+page.path, s.page(func(w http.ResponseWriter, r *http.Request) error {
		c, err := s.consoleRequest(w, r, r.URL.EscapedPath())
		if c == nil {
			return err
		}

		c.Saved = r.URL.Query().Has("saved")

		return s.showConsole(w, c, page, http.StatusOK)
	}))

	for name, action := range page.actions {
		mux.HandleFunc("POST "+page.path+"/"+name, s.page(func(w http.ResponseWriter, r *http.Request) error {
			c, err := s.consoleRequest(w, r, strings.TrimSuffix(r.URL.EscapedPath(), "/"+name))
			if c == nil {
				return err
			}

			return s.act(w, c, page, action)
		}))
	}
}

// consoleRequest returns nil if it has asked the visitor to sign in.
func (s *site) consoleRequest(w http.ResponseWriter, r *http.Request, here string) (*consoleRequest, error) {
	v, actor, err := s.mineView(w, r, "", "")
	if v == nil || err != nil {
		return nil, err
	}

	return &consoleRequest{accountView: v, Request: r, actor: actor, ctx: r.Context(), here: here, next: here + "?saved"}, nil
}

func (s *site) showConsole(w http.ResponseWriter, c *consoleRequest, page console, status int) error {
	content, err := page.show(c)
	if err != nil {
		return err
	}

	return s.show(w, c.Request, status, content)
}

func (s *site) act(w http.ResponseWriter, c *consoleRequest, page console, action consoleAction) error {
	if _, err := s.form(w, c.Request); err != nil {
		return err
	}

	if action.confirm {
		if _, err := s.Auth.ConfirmedAccount(c.ctx, c.actor); err != nil {
			return s.confirmOr(w, err, c.here)
		}
	}

	err := action.run(c)
	if err == nil {
		return s.redirect(w, http.StatusSeeOther, c.next)
	}

	if errors.Is(err, registry.ErrConfirmPasskey) {
		return s.redirect(w, http.StatusSeeOther, "/login/confirm?passkey=1&next="+url.QueryEscape(c.here))
	}

	e, ok := errors.AsType[*core.Error](err)
	if !ok || e.Kind != core.Invalid && e.Kind != core.Exists && e.Kind != core.Conflict && e.Kind != core.NotFound {
		return err
	}

	c.Problem, c.hint = e.Message, e.Hint

	return s.showConsole(w, c, page, problemStatus[e.Kind])
}

// typedAgain returns an error unless a form repeats the name of what it deletes.
func (c *consoleRequest) typedAgain(name string) error {
	if !strings.EqualFold(strings.TrimPrefix(c.field("again"), "@"), name) {
		return core.Errorf(core.Invalid, "nothing was deleted").WithHint("type %s to confirm", name)
	}

	return nil
}

// visit finds out who is asking, and lets the request see the servers that they can.
func (s *site) visit(w http.ResponseWriter, r *http.Request) *http.Request {
	known := s.identify(w, r)
	if !visitorOf(known).InPerson() { // keys and the tokens of applications are not cookies
		return r
	}

	return known.WithContext(core.WithViewer(known.Context(), visitorOf(known).Viewer()))
}

// forVisitor serves what is no page, but depends on the visitor.
func (s *site) forVisitor(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { next(w, s.visit(w, r)) }
}

// cachingFor returns a Cache-Control header that keeps what a visitor may see from shared caches.
func cachingFor(r *http.Request, age string) string {
	if core.ViewerOf(r.Context()).Public() {
		return "public, max-age=" + age
	}

	return "private, max-age=" + age
}

func words[T ~string](values []T) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = string(v)
	}

	return out
}

// managePath returns the page on which a server is managed.
func managePath(name core.Name) string {
	return "/manage" + strings.TrimPrefix(ui.ServerPath(name), "/servers")
}

// shownScope returns "@acme" or "com.acme".
func shownScope(scope string) string { return strings.TrimSuffix(core.Name(scope+"/x").String(), "/x") }
