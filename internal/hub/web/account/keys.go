package account

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// KeyPages manage a person's API keys.
type KeyPages struct {
	*view.Site
}

// Routes implements view.Feature.
func (s *KeyPages) Routes(mux view.Router) {
	mux.HandleFunc("GET /account/keys", s.Page(s.keys))
	mux.HandleFunc("POST /account/keys", s.Page(s.newKey))
	mux.HandleFunc("POST /account/keys/revoke", s.Page(s.revokeKey))
}

type keysView struct {
	*view.AccountView
	Keys   view.Rows[*core.Token]
	Secret string        // Secret is the secret of a new key, which is shown once.
	Grants []view.Choice // Grants lists the scopes that a key can get; the URL of each is its value.
	Form   url.Values    // Form has the fields of a refused form, or of a key that is renewed.
	Renews bool
}

func (s *KeyPages) keys(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "keys", "API keys")
	if v == nil || err != nil {
		return err
	}

	return s.showKeys(w, r, http.StatusOK, &keysView{AccountView: v}, actor)
}

func (s *KeyPages) showKeys(w http.ResponseWriter, r *http.Request, status int, v *keysView, actor core.Actor) error {
	keys, err := s.Auth.Keys.List(r.Context(), actor)
	if err != nil {
		return err
	}

	v.Keys = view.Listing[*core.Token]{
		Noun:   "key",
		Order:  "newest first",
		Search: "Name or start of the key",
		Text:   func(k *core.Token) string { return k.Name + " " + k.Prefix },
		Filters: []view.Filter[*core.Token]{{Name: "state", Label: "Status", Options: []view.Option[*core.Token]{
			{Label: "All keys"}, {
				Value: "expiring",
				Label: "Expiring soon",
				Keep:  func(k *core.Token) bool { return expiring(k, s.Now()) },
			},
			{Value: "unused", Label: "Never used", Keep: func(k *core.Token) bool { return k.LastUsed.IsZero() }},
		}}},
	}.Of(v.AccountView, keys)

	for _, k := range keys {
		if k.ID == r.URL.Query().Get("renew") {
			v.Form = formOfKey(k)
			v.Renews = true
		}
	}

	for _, c := range []view.Choice{
		{Label: "Read", URL: "read"}, {Label: "Read and publish", URL: "publish"}, {Label: "Full access", URL: "admin"},
	} {
		if actor.Can(core.Scope(c.URL)) {
			c.Selected = c.URL == cmp.Or(v.Form.Get("scope"), "publish")
			v.Grants = append(v.Grants, c)
		}
	}

	return s.Show(w, r, status, keysPage(v))
}

// formOfKey returns the fields that create a key with the same name, permissions, and limits.
func formOfKey(k *core.Token) url.Values {
	form := url.Values{"name": {k.Name}}

	for _, scope := range core.Scopes {
		if slices.Contains(k.Scopes, scope) {
			form.Set("scope", string(scope))
		}
	}

	if l := k.Limit; l != nil {
		form.Set("targets", strings.Join(l.Targets, ", "))
		form.Set("addresses", strings.Join(l.Addresses, ", "))
		form["action"] = view.Words(l.Actions)

		if slices.Contains(l.Actions, core.MayRead) && len(l.Actions) == 1 { // The form has no such action, and without one it allows all.
			form.Set("scope", string(core.ScopeRead))
		}
	}

	return form
}

// keyTTLs are the lifetimes to choose from for a new key.
var keyTTLs = []struct {
	value, label string
	ttl          time.Duration
}{{"30", "30 days", 30 * 24 * time.Hour}, {"90", "90 days", 90 * 24 * time.Hour}, {"365", "1 year", 365 * 24 * time.Hour}, {"0", "No expiration", 0}}

func (s *KeyPages) newKey(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.NewAccountView(w, r, "keys", "API keys")
	if frame == nil || err != nil {
		return err
	}

	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	ttl := keyTTLs[0].ttl
	for _, t := range keyTTLs {
		if t.value == form.Get("ttl") {
			ttl = t.ttl
		}
	}

	v := &keysView{AccountView: frame, Form: form}

	key := auth.KeyRequest{
		Name:   strings.TrimSpace(form.Get("name")),
		Scopes: []core.Scope{core.Scope(form.Get("scope"))},
		TTL:    ttl,
		Limit:  core.Limit{Targets: view.SplitList(form.Get("targets")), Addresses: view.SplitList(form.Get("addresses"))},
	}
	for _, action := range form["action"] {
		key.Limit.Actions = append(key.Limit.Actions, core.Permission(action))
	}

	_, secret, err := s.Auth.Keys.Create(r.Context(), actor, key)
	kind := core.KindOf(err)
	switch {
	case kind == core.Invalid || kind == core.Forbidden:
		v.Problem = err.Error()
		return s.showKeys(w, r, view.ProblemStatus[kind], v, actor)
	case err != nil:
		return err
	}

	v.Secret = secret
	v.Form = nil

	return s.showKeys(w, r, http.StatusCreated, v, actor)
}

// keyActions are the actions to which a key can be limited; URL is the value.
var keyActions = []view.Choice{
	{Label: "Stage versions", URL: "stage"}, {Label: "Publish versions", URL: "publish"}, {Label: "Deprecate, yank, and tag", URL: "maintain"},
	{Label: "Manage access", URL: "manage"}, {Label: "Read the audit log", URL: "audit"},
	{Label: "Approve servers", URL: "approve"},
}

// limitLines describes the limit of a key, which may be nil.
func limitLines(l *core.Limit) []string {
	if l == nil {
		return nil
	}

	var lines, actions []string

	for _, p := range l.Actions {
		actions = append(actions, string(p))
	}

	add := func(label string, values []string) {
		if len(values) > 0 {
			lines = append(lines, label+strings.Join(values, ", "))
		}
	}

	add("Only to ", actions)
	add("Only for ", l.Targets)
	add("Only from ", l.Addresses)

	return lines
}

func (s *KeyPages) revokeKey(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "keys", "API keys")
	if v == nil || err != nil {
		return err
	}

	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	if err := s.Auth.Keys.Revoke(r.Context(), actor, form.Get("id")); err != nil && core.KindOf(err) != core.NotFound {
		return err
	}

	return s.Redirect(w, http.StatusSeeOther, "/account/keys")
}
