package view

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// maxForm bounds the body of a form, in bytes.
const maxForm = 16 << 10

// pastedFields are the fields with a name, address, or code, which people copy from emails and chats.
var pastedFields = []string{
	"user", "email", "code", "token", "who", "to", "owner", "namespace", "member", "holder", "team", "target", "tag", "issuer", "url", "webhook",
}

// Form reads the fields of a form.
func (s *Site) Form(w http.ResponseWriter, r *http.Request) (url.Values, error) {
	r.Body = http.MaxBytesReader(nil, r.Body, maxForm)
	if err := r.ParseForm(); err != nil {
		return nil, core.Errorf(core.Malformed, "cannot read the form").WithHint("reload the page and try again")
	}

	for _, name := range pastedFields {
		for i, value := range r.PostForm[name] {
			r.PostForm[name][i] = input.Pasted(value)
		}
	}

	return r.PostForm, nil
}

// AccountView is what all signed-in pages have.
type AccountView struct {
	*ui.Frame
	Who     *core.Account
	Scopes  []string
	Admin   bool
	Tab     string // Tab selects the page /account/TAB of the menu. Without it, the address does.
	Address string // Address is the path of the page, which differs from that of the request after some forms.
	Problem string
	Errors  FieldErrors
	Paging  Paging
	Names   string // Names has the featured servers, one on each line.
	Saved   bool
	Repeat  bool // A form was not carried out, because the user had to confirm first, and there is no draft of it.

	query url.Values
	nav   []NavEntry
}

// NewAccountView starts a page about the visitor's account. It redirects anonymous visitors to the sign-in page, and returns nil.
func (s *Site) NewAccountView(w http.ResponseWriter, r *http.Request, tab, title string) (*AccountView, core.Actor, error) {
	actor, err := SignedIn(r)
	if err != nil {
		next := r.URL.RequestURI()
		if r.Method != http.MethodGet {
			next = "/account"
		}

		return nil, actor, s.Redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(next))
	}

	v := &AccountView{
		Frame:   s.Frame(r, title, "", ""),
		Tab:     tab,
		Admin:   actor.Admin(),
		Address: r.URL.EscapedPath(),
		query:   r.URL.Query(),
	}
	v.Repeat = v.query.Has(retryParameter) && r.Context().Value(resumedKey{}) == nil

	if v.Who, err = s.Auth.Account(r.Context(), actor); err != nil {
		return nil, actor, err
	}

	if s.Navigation != nil {
		v.nav, err = s.Navigation(r.Context(), actor)
		if err != nil {
			return nil, actor, err
		}
	}

	for _, scope := range actor.Namespaces {
		v.Scopes = append(v.Scopes, strings.TrimSuffix(core.Name(scope+"/x").String(), "/x"))
	}

	return v, actor, nil
}

// ConfirmationFor returns the page on which a user confirms who they are, if an error asks for that, or else "".
func ConfirmationFor(err error, next string) string {
	switch {
	case errors.Is(err, registry.ErrConfirmPasskey):
		return "/login/confirm?passkey=1&next=" + url.QueryEscape(next)
	case errors.Is(err, auth.ErrConfirmPasskey):
		return "/login/confirm?next=" + url.QueryEscape(next) + "&passkey=" + PasskeyOrRecovery
	case errors.Is(err, registry.ErrConfirm), errors.Is(err, auth.ErrConfirm):
		return "/login/confirm?next=" + url.QueryEscape(next)
	}

	return ""
}

// ShowRefusal puts an error that the user can correct on the page, and returns its status. For others, it returns 0.
func (v *AccountView) ShowRefusal(err error) int {
	var e *core.Error
	if !errors.As(err, &e) || !slices.Contains([]core.Kind{core.Invalid, core.Forbidden, core.Exists, core.Conflict}, e.Kind) {
		return 0
	}

	v.Problem = e.Message
	if e.Hint != "" {
		v.Problem += ". " + describe.Sentence(e.Hint)
	}

	return ProblemStatus[e.Kind]
}

// ConfirmOr sends the user to confirm and then to next, if err asks for a confirmation. Otherwise it returns err. A form is not
// sent again, so the page then says that nothing has changed.
func (s *Site) ConfirmOr(w http.ResponseWriter, r *http.Request, err error, next string) error {
	if r.Method == http.MethodPost {
		next = withRetry(next)
	}

	if to := ConfirmationFor(err, next); to != "" {
		return s.Redirect(w, http.StatusSeeOther, to)
	}

	return err
}

// Values of the parameter "passkey" of /login/confirm.
const (
	DemandPasskey     = "1"
	PasskeyOrRecovery = "or-recovery"
)

// OwnPage starts a page about an account, like mineView, and reads its form. Who is not signed in comes back to the whole
// address of a GET. The view is nil if the request was answered.
func (s *Site) OwnPage(w http.ResponseWriter, r *http.Request, tab, title string) (*AccountView, url.Values, error) {
	if Visitor(r).Anonymous() && r.Method == http.MethodGet {
		return nil, nil, s.Redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(r.URL.RequestURI()))
	}

	v, _, err := s.NewAccountView(w, r, tab, title)
	if v == nil || err != nil {
		return nil, nil, err
	}

	if r.Method != http.MethodPost {
		return v, r.URL.Query(), nil
	}

	form, err := s.Form(w, r)
	if err != nil {
		return nil, nil, err
	}

	return v, form, nil
}
