package view

import (
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"
)

// pressCookie has the action of a button that waits for sign-in. A parameter would let any link press the button.
const (
	pressCookie  = "mcphub_press"
	pressPurpose = "pressed button"
	pressTime    = 15 * time.Minute
)

// PressAfterSignIn answers a visitor without a session who has sent a form to PAGE/ACTION. If it came from a SignedOutButton, the site
// sends "on=1" to that action when they return to the page.
func (s *Site) PressAfterSignIn(w http.ResponseWriter, r *http.Request) error {
	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	if form.Has("later") {
		s.SetCookie(w, pressCookie, s.Auth.Encrypt(pressPurpose, r.URL.Path), pressTime)
	}

	return s.Redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(path.Dir(r.URL.EscapedPath())))
}

// finishPress reports whether it has answered the request with the action of a waiting button.
func (s *Site) finishPress(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodGet || !Visitor(r).InPerson() {
		return false
	}

	cookie, err := r.Cookie(pressCookie)
	if err != nil {
		return false
	}

	action, valid := s.Auth.Decrypt(pressPurpose, cookie.Value)
	if !valid || path.Dir(action) != r.URL.Path {
		return false
	}

	post := r.Clone(r.Context())
	post.Method = http.MethodPost
	post.URL = &url.URL{Path: action}
	post.Body = io.NopCloser(strings.NewReader("on=1"))
	post.Header.Set("Content-Type", "application/x-www-form-urlencoded")

	s.SetCookie(w, pressCookie, "", -1)
	s.Pages.ServeHTTP(w, post)

	return true
}
