package account

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/ownership"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func (s *Pages) dashboardRoutes(mux view.Router) {
	mux.HandleFunc("GET /account/servers", s.Page(s.mine))
	mux.HandleFunc("GET /account/featured", s.Page(s.featured))
	mux.HandleFunc("POST /account/featured", s.Page(s.feature))
}

func (s *Pages) mine(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "servers", "Your servers")
	if v == nil || err != nil {
		return err
	}

	if v.Servers, err = s.Registry.Mine(r.Context(), actor); err != nil {
		return err
	}

	v.Feedback = make([]registry.Feedback, len(v.Servers))

	for i, srv := range v.Servers {
		if !actor.May(core.MayPublish, string(srv.Name)) {
			continue
		}

		if v.Feedback[i], err = s.Registry.Feedback(r.Context(), actor, srv); err != nil {
			return err
		}
	}

	alerts, err := s.alerts(r.Context(), actor, v)
	if err != nil {
		return err
	}

	v.Servers, v.Paging = view.Paged(r, v.Servers) // Paging comes after the alerts, which cover all servers.
	v.Feedback = v.Feedback[v.Paging.From:v.Paging.To]

	return s.Show(w, r, http.StatusOK, minePage(v, alerts, s.Usage.Totals(r.Context(), v.Servers)))
}

// expiresSoon is how long before its end a key is mentioned.
const expiresSoon = 7 * 24 * time.Hour

// alerts returns the problems that a publisher should look at, each with its page.
func (s *Pages) alerts(ctx context.Context, actor core.Actor, v *view.AccountView) (alerts []view.Choice, err error) {
	add := func(path, text string) { alerts = append(alerts, view.Choice{Label: text, URL: path}) }

	for i, srv := range v.Servers {
		if srv.Latest.State == core.Quarantined {
			add(view.ManagePath(srv.Name), srv.Name.String()+" "+srv.Latest.Version+" is quarantined")
		}

		reports := slices.DeleteFunc(slices.Clone(v.Feedback[i].Reports), func(r core.Report) bool { return r.Version != srv.Latest.Version })
		if len(reports) > 0 {
			add(ui.ServerPath(srv.Name)+"/report", core.Plural(len(reports), "report")+" about "+srv.Name.String()+" "+srv.Latest.Version)
		}
	}

	reviews, err := s.Registry.Reviews(ctx, actor)
	if err != nil {
		return nil, err
	}

	if len(reviews) > 0 {
		add("/account/approvals", "Waiting for approval: "+core.Plural(len(reviews), "version"))
	}

	offers, _, err := s.Ownership.Offers(ctx, actor)
	if err != nil {
		return nil, err
	}

	for _, o := range offers {
		add(ownership.OffersPath, o.By+" asks: "+offerWords(o))
	}

	keys, err := s.Auth.Keys(ctx, actor)
	for _, k := range keys {
		if !k.ExpiresAt.IsZero() && k.ExpiresAt.Sub(s.Now()) < expiresSoon {
			add("/account/keys", "The API key "+k.Name+" expires on "+k.ExpiresAt.UTC().Format("January 2"))
		}
	}

	return alerts, err
}

func (s *Pages) featured(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "featured", "Featured servers")
	if v == nil || err != nil {
		return err
	}

	if !actor.Admin() {
		return core.Errorf(core.Forbidden, "only administrators can change featured servers")
	}

	list, err := s.Registry.Featured(r.Context())
	if err != nil {
		return err
	}

	for _, srv := range list {
		v.Names += srv.Name.String() + "\n"
	}

	v.Saved = r.URL.Query().Has("saved")

	return s.Show(w, r, http.StatusOK, featuredPage(v))
}

func (s *Pages) feature(w http.ResponseWriter, r *http.Request) error {
	v, actor, err := s.NewAccountView(w, r, "featured", "Featured servers")
	if v == nil || err != nil {
		return err
	}

	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	v.Names = form.Get("names")
	if err := s.Registry.Feature(r.Context(), actor, strings.Fields(v.Names)); core.KindOf(err) == core.Invalid {
		v.Problem, v.Errors = view.FormErrors(err)
		return s.Show(w, r, http.StatusUnprocessableEntity, featuredPage(v))
	} else if err != nil {
		return err
	}

	return s.Redirect(w, http.StatusSeeOther, "/account/featured?saved")
}

// maxFeatured is how many servers can be featured.
const maxFeatured = registry.MaxFeatured
