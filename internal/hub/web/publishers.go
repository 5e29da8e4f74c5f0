package web

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/federation"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
)

// PublishingConfig configures publishing from CI.
type PublishingConfig struct {
	Trusted *federation.Service // nil for no pages about trusted publishers and namespaces
}

func (s *site) publisherRoutes(mux router) {
	mux.HandleFunc("GET /account/approvals", s.page(s.approvals))
	mux.HandleFunc("GET /account/approvals/{id}", s.page(s.approval))
	mux.HandleFunc("POST /account/approvals/{id}/approve", s.page(s.approveVersion))
	mux.HandleFunc("POST /account/approvals/{id}/reject", s.page(s.rejectVersion))

	if s.Trusted == nil {
		return
	}

	mux.HandleFunc("GET /account/publishing", s.page(s.publishing))
	mux.HandleFunc("POST /account/publishing/publishers", s.page(s.publishingForm(s.addPublisher)))
	mux.HandleFunc("POST /account/publishing/publishers/remove", s.page(s.publishingForm(s.removePublisher)))
	mux.HandleFunc("POST /account/publishing/issuers", s.page(s.publishingForm(s.addIssuer)))
	mux.HandleFunc("POST /account/publishing/issuers/remove", s.page(s.publishingForm(s.removeIssuer)))
	mux.HandleFunc("POST /account/publishing/staging", s.page(s.publishingForm(s.requireStaging)))
	mux.HandleFunc("GET /account/namespaces", s.page(s.ownNamespaces))
	mux.HandleFunc("POST /account/namespaces", s.page(s.verifyNamespace))
}

type publishingView struct {
	*accountView
	Publishers []*federation.Publisher
	Rules      []*federation.Settings
	Issuers    []federation.Issuer // of the hub and of the namespaces
	Form       url.Values          // that was refused
}

func (s *site) publishing(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.mineView(w, r, "publishing", "Publishing")
	if frame == nil || err != nil {
		return err
	}

	return s.showPublishing(w, r, http.StatusOK, &publishingView{accountView: frame, Form: r.URL.Query()}, actor)
}

func (s *site) showPublishing(w http.ResponseWriter, r *http.Request, status int, v *publishingView, actor core.Actor) (err error) {
	if v.Publishers, err = s.Trusted.Publishers(r.Context(), actor, ""); err != nil {
		return err
	}

	if v.Rules, err = s.Trusted.AllSettings(r.Context(), actor); err != nil {
		return err
	}

	v.Issuers = slices.Clone(s.Trusted.Issuers)

	for _, rules := range v.Rules {
		for _, i := range rules.Issuers {
			if !slices.Contains(v.Issuers, i) {
				v.Issuers = append(v.Issuers, i)
			}
		}
	}

	return s.show(w, r, status, publishingPage(v))
}

// publishingForm handles a form of the page, which shows why a change was refused.
func (s *site) publishingForm(change func(*http.Request, core.Actor, url.Values) error) pageFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		frame, actor, err := s.mineView(w, r, "publishing", "Publishing")
		if frame == nil || err != nil {
			return err
		}

		form, err := s.form(w, r)
		if err != nil {
			return err
		}

		err = change(r, actor, form)
		if to := confirmationFor(err, "/account/publishing"); to != "" {
			return s.redirect(w, http.StatusSeeOther, to)
		}

		if status := frame.showRefusal(err); status != 0 {
			return s.showPublishing(w, r, status, &publishingView{accountView: frame, Form: form}, actor)
		}

		if err != nil {
			return err
		}

		return s.redirect(w, http.StatusSeeOther, "/account/publishing")
	}
}

// confirmationFor returns the page on which a user confirms who they are, if an error asks for that, or else "".
func confirmationFor(err error, next string) string {
	switch {
	case errors.Is(err, registry.ErrConfirmPasskey):
		return "/login/confirm?passkey=1&next=" + url.QueryEscape(next)
	case errors.Is(err, registry.ErrConfirm):
		return "/login/confirm?next=" + url.QueryEscape(next)
	}

	return ""
}

// showRefusal puts an error that the user can correct on the page, and returns its status. For others, it returns 0.
func (v *accountView) showRefusal(err error) int {
	var e *core.Error
	if !errors.As(err, &e) || !slices.Contains([]core.Kind{core.Invalid, core.Forbidden, core.Exists, core.Conflict}, e.Kind) {
		return 0
	}

	v.Problem = e.Message
	if e.Hint != "" {
		v.Problem += ". " + describe.Sentence(e.Hint)
	}

	return problemStatus[e.Kind]
}

func (s *site) addPublisher(r *http.Request, actor core.Actor, form url.Values) error {
	field := func(name string) string { return strings.TrimSpace(form.Get(name)) }

	p := federation.Publisher{Server: core.Name(field("server")), Issuer: federation.Issuer{URL: field("issuer")}, Repository: field("repository"),
		RepositoryID: field("repository-id"), OwnerID: field("owner-id"), Workflow: field("workflow"), Environment: field("environment"),
		Claims: map[string]string{}, StageOnly: form.Has("stage-only")}
	for _, pair := range listed(field("claims")) {
		name, value, _ := strings.Cut(pair, "=")
		p.Claims[name] = value
	}

	_, err := s.Trusted.AddPublisher(r.Context(), actor, p)

	return err
}

func (s *site) removePublisher(r *http.Request, actor core.Actor, form url.Values) error {
	return s.Trusted.RemovePublisher(r.Context(), actor, form.Get("id"))
}

func (s *site) addIssuer(r *http.Request, actor core.Actor, form url.Values) error {
	return s.Trusted.AddIssuer(r.Context(), actor, form.Get("namespace"), federation.Issuer{Kind: federation.Kind(form.Get("kind")), URL: strings.TrimSpace(form.Get("url"))})
}

func (s *site) removeIssuer(r *http.Request, actor core.Actor, form url.Values) error {
	return s.Trusted.RemoveIssuer(r.Context(), actor, form.Get("namespace"), form.Get("issuer"))
}

func (s *site) requireStaging(r *http.Request, actor core.Actor, form url.Values) error {
	return s.Registry.RequireStaging(r.Context(), actor, form.Get("namespace"), form.Get("required") != "false")
}

// issuerKinds are the labels of the kinds of issuers.
var issuerKinds = map[federation.Kind]string{federation.GitHub: "GitHub Actions", federation.GitLab: "GitLab CI", federation.Generic: "OpenID Connect"}

func issuerLabel(i federation.Issuer) string {
	return issuerKinds[i.Kind] + " (" + strings.TrimPrefix(i.URL, "https://") + ")"
}
