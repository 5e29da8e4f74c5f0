package web

import (
	"net/http"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
)

type reportView struct {
	*ui.Frame
	Server           *core.Server
	Feedback         *registry.Feedback // for its publisher; nil for others
	Message, Problem string
	Sent             bool
}

// reportView starts the page on which users report problems, and publishers read them.
func (s *site) reportView(r *http.Request) (*reportView, error) {
	srv, err := s.Registry.Server(r.Context(), nameOf(r))
	if err != nil {
		return nil, err
	}

	v := &reportView{Frame: s.frame(r, "Report a problem", "", ""), Server: srv, Sent: r.URL.Query().Has("sent")}

	f, err := s.Registry.Feedback(r.Context(), visitorOf(r), srv)
	if kind := core.KindOf(err); kind == core.Forbidden || kind == core.Unauthenticated {
		return v, nil
	}

	v.Title, v.Feedback = "Reports", &f

	return v, err
}

func (s *site) reportForm(w http.ResponseWriter, r *http.Request) error {
	v, err := s.reportView(r)
	if err != nil {
		return err
	}

	return s.show(w, r, http.StatusOK, reportPage(v))
}

func (s *site) report(w http.ResponseWriter, r *http.Request) error {
	v, err := s.reportView(r)
	if err != nil {
		return err
	}

	form, err := s.form(w, r)
	if err != nil {
		return err
	}

	if s.Limiter != nil && !s.Limiter.Allow(r.Context(), "report:"+s.caller(r), registry.ReportRate).OK {
		return core.Errorf(core.RateLimited, "too many reports from your address").WithHint("try again in a few minutes")
	}

	v.Message = form.Get("message")

	err = s.Registry.Report(r.Context(), v.Server.ID, core.Report{Message: v.Message})
	if core.KindOf(err) == core.Invalid {
		v.Problem, _ = formErrors(err)
		return s.show(w, r, http.StatusUnprocessableEntity, reportPage(v))
	}

	if err != nil {
		return err
	}

	return s.redirect(w, http.StatusSeeOther, ui.ServerPath(v.Server.Name)+"/report?sent")
}
