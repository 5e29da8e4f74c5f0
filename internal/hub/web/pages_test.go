package web_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/web"
	"github.com/mcphub/mcphub/internal/hub/web/signin"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// lamp has a page with a button, and one that panics.
type lamp struct {
	*view.Site
	presses int
}

func (l *lamp) Routes(mux view.Router) {
	mux.HandleFunc("GET /broken", l.Cached(func(http.ResponseWriter, *http.Request) error { panic("okapi") }))
	mux.HandleFunc("GET /lamp", l.Cached(func(http.ResponseWriter, *http.Request) error { return nil }))
	mux.HandleFunc("POST /lamp/switch", l.Page(func(w http.ResponseWriter, r *http.Request) error {
		if view.Visitor(r).Anonymous() {
			return l.PressAfterSignIn(w, r)
		}

		if r.PostFormValue("on") != "" {
			l.presses++
		}

		return l.Redirect(w, http.StatusSeeOther, "/lamp")
	}))
}

func (s *site) serveLamp() *lamp {
	l := &lamp{Site: view.NewSite(s.config.Config, "1.2.3")}
	s.handler = web.New(l.Site, l, &signin.Pages{Site: l.Site})

	return l
}

func TestPanicShowsAPage(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	s.serveLamp()

	page := s.page("GET", "/broken", nil, http.StatusInternalServerError)
	has(t, "a panic", page, "Something went wrong")
	hasNot(t, "a panic", page, "okapi")
}

func TestButtonActsOnceAfterSignIn(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	l := s.serveLamp()
	s.send("POST", "/lamp/switch", url.Values{"later": {"1"}})
	s.send("GET", "/lamp", nil)
	s.makeAccount("dana", core.RoleUser)
	s.signIn("dana")
	s.send("GET", "/lamp", nil)
	s.send("GET", "/lamp", nil)

	if l.presses != 1 {
		t.Errorf("the button acted %d times", l.presses)
	}
}
