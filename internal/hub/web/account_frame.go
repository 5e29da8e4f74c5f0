package web

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// maxForm bounds the body of a form, in bytes.
const maxForm = 16 << 10

// pastedFields are the fields with a name, address, or code, which people copy from emails and chats.
var pastedFields = []string{"user", "email", "code", "token", "who", "to", "owner", "namespace", "member", "holder", "team", "target", "tag", "issuer", "url", "webhook"}

// form reads the fields of a form.
func (s *site) form(w http.ResponseWriter, r *http.Request) (url.Values, error) {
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

type accountView struct {
	*ui.Frame
	Who      *core.Account
	Scopes   []string // namespaces
	Admin    bool
	Tab      string
	Problem  string
	Errors   fieldErrors
	Servers  []*core.Server
	Feedback []registry.Feedback // for each of them
	Paging   paging
	Names    string // featured, one a line
	Saved    bool
}

// mineView starts a page about the account of who is signed in; who is not is asked to.
func (s *site) mineView(w http.ResponseWriter, r *http.Request, tab, title string) (*accountView, core.Actor, error) {
	actor, err := signedIn(r)
	if err != nil {
		next := r.URL.Path
		if r.Method != http.MethodGet {
			next = "/account"
		}

		return nil, actor, s.redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(next))
	}

	v := &accountView{Frame: s.frame(r, title, "", ""), Tab: tab, Admin: actor.Admin()}
	if v.Who, err = s.Auth.Account(r.Context(), actor); err != nil {
		return nil, actor, err
	}

	for _, scope := range actor.Namespaces {
		v.Scopes = append(v.Scopes, strings.TrimSuffix(core.Name(scope+"/x").String(), "/x"))
	}

	return v, actor, nil
}

// accountTabs are the pages of an account.
var accountTabs = []choice{
	{Label: "Security", URL: "security"}, {Label: "Servers", URL: "servers"}, {Label: "Approvals", URL: "approvals"},
	{Label: "Publishing", URL: "publishing"}, {Label: "API keys", URL: "keys"}, {Label: "Namespaces", URL: "namespaces"},
	{Label: "Organizations", URL: "organizations"}, {Label: "Connections", URL: "connections"}, {Label: "Alerts", URL: "alerts"},
	{Label: "Moderation", URL: "moderation"},
}
