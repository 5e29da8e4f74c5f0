package web

import (
	"net/http"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
)

func (s *site) keyRoutes(mux router) {
	mux.HandleFunc("GET /account/keys", s.page(s.keys))
	mux.HandleFunc("POST /account/keys", s.page(s.newKey))
	mux.HandleFunc("POST /account/keys/revoke", s.page(s.revokeKey))
}

type keysView struct {
	*accountView
	Keys   []*hub.Token
	Secret string   // of a new key, shown once
	Grants []choice // scopes that can be given to a key; URL is the value
	Name   string   // of the key that was not made
}

func (s *site) keys(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "keys", "API keys")
	if v == nil || err != nil {
		return err
	}

	return s.showKeys(w, r, http.StatusOK, &keysView{accountView: v}, actor)
}

func (s *site) showKeys(w http.ResponseWriter, r *http.Request, status int, v *keysView, actor hub.Actor) error {
	var err error
	if v.Keys, err = s.Auth.Keys(r.Context(), actor); err != nil {
		return err
	}

	for _, c := range []choice{{Label: "Read", URL: "read"}, {Label: "Read and publish", URL: "publish", Selected: true}, {Label: "Full access", URL: "admin"}} {
		if actor.Can(hub.Scope(c.URL)) {
			v.Grants = append(v.Grants, c)
		}
	}

	return s.show(w, r, status, keysPage(v))
}

// keyTTLs are the lifetimes to choose from for a new key.
var keyTTLs = []struct {
	value, label string
	ttl          time.Duration
}{{"30", "30 days", 30 * 24 * time.Hour}, {"90", "90 days", 90 * 24 * time.Hour}, {"365", "1 year", 365 * 24 * time.Hour}, {"0", "No expiration", 0}}

func (s *site) newKey(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.mineView(w, r, "keys", "API keys")
	if frame == nil || err != nil {
		return err
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	ttl := keyTTLs[0].ttl
	for _, t := range keyTTLs {
		if t.value == form.Get("ttl") {
			ttl = t.ttl
		}
	}

	v := &keysView{accountView: frame, Name: strings.TrimSpace(form.Get("name"))}

	_, secret, err := s.Auth.NewKey(r.Context(), actor, v.Name, []hub.Scope{hub.Scope(form.Get("scope"))}, ttl)
	switch kind := hub.KindOf(err); {
	case kind == hub.Invalid || kind == hub.Forbidden:
		v.Problem = err.Error()
		return s.showKeys(w, r, problemStatus[kind], v, actor)
	case err != nil:
		return err
	}

	v.Secret, v.Name = secret, ""

	return s.showKeys(w, r, http.StatusCreated, v, actor)
}

func (s *site) revokeKey(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "keys", "API keys")
	if v == nil || err != nil {
		return err
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	if err := s.Auth.RevokeKey(r.Context(), actor, form.Get("id")); err != nil && hub.KindOf(err) != hub.NotFound {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, "/account/keys")
}
