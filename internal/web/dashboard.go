package web

import (
	"net/http"
	"strings"

	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/registry"
)

func (s *site) dashboardRoutes(mux router) {
	mux.HandleFunc("GET /account/servers", s.page(s.mine))
	mux.HandleFunc("GET /account/featured", s.page(s.featured))
	mux.HandleFunc("POST /account/featured", s.page(s.feature))
}

func (s *site) mine(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "servers", "Your servers")
	if v == nil || err != nil {
		return err
	}

	if v.Servers, err = s.Registry.Mine(r.Context(), actor); err != nil {
		return err
	}

	v.Feedback = make([]registry.Feedback, len(v.Servers))

	for i, srv := range v.Servers {
		if v.Feedback[i], err = s.Registry.Feedback(r.Context(), actor, srv); err != nil {
			return err
		}
	}

	return s.show(w, r, http.StatusOK, minePage(v))
}

func (s *site) featured(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "featured", "Featured servers")
	if v == nil || err != nil {
		return err
	}

	if !actor.Admin() {
		return hub.Errorf(hub.Forbidden, "only administrators can change featured servers")
	}

	list, err := s.Registry.Featured(r.Context())
	if err != nil {
		return err
	}

	for _, srv := range list {
		v.Names += srv.Name.String() + "\n"
	}

	v.Saved = r.URL.Query().Has("saved")

	return s.show(w, r, http.StatusOK, featuredPage(v))
}

func (s *site) feature(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.mineView(w, r, "featured", "Featured servers")
	if v == nil || err != nil {
		return err
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	v.Names = form.Get("names")
	if err := s.Registry.Feature(r.Context(), actor, strings.Fields(v.Names)); hub.KindOf(err) == hub.Invalid {
		v.Problem, v.Errors = formErrors(err)
		return s.show(w, r, http.StatusUnprocessableEntity, featuredPage(v))
	} else if err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, "/account/featured?saved")
}

// maxFeatured is how many servers can be featured.
const maxFeatured = registry.MaxFeatured
