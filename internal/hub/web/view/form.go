package view

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"
)

type resumedKey struct{}

// answerTo runs the function of a page, and gives all forms of the site two properties: sending one twice acts once, and one that is
// refused or interrupted comes back with what was typed. Handlers and templates need no code for this.
func (s *Site) answerTo(h http.Header, r *http.Request, fn PageFunc) *answer {
	if sub := s.submissionOf(r); sub != nil {
		a := s.answerToForm(h, r, sub, fn)
		s.addStamps(a, r, stamp{Page: sub.Page, Resumed: sub.Resumed})

		return a
	}

	d := s.storedDraft(r)
	if d != nil {
		r = r.WithContext(context.WithValue(r.Context(), resumedKey{}, true))
	}

	a := s.render(h, r, fn)

	if d != nil && !d.fill(r.Context(), a, resumedNotice()) {
		d.addSpareForm(r.Context(), a, resumedNotice())
	}

	st := stamp{Resumed: d != nil}
	if r.Method == http.MethodGet {
		st.Page = pageAddress(r.URL)
	}

	s.addStamps(a, r, st)

	return a
}

func (s *Site) answerToForm(h http.Header, r *http.Request, sub *submission, fn PageFunc) *answer {
	a := s.once(h, r, sub, fn)

	detour := s.detourOf(a, r, sub)

	switch {
	case detour != "":
		s.interrupt(a, r, sub, detour)
	case a.status >= http.StatusBadRequest:
		s.refuse(a, r, sub)
	case sub.Resumed && !a.unchanged:
		s.dropDraft(context.WithoutCancel(r.Context()), sub)
	}

	return a
}

// detourOf returns the page on which the sender of a form must first sign in or confirm, or "".
func (s *Site) detourOf(a *answer, r *http.Request, sub *submission) string {
	if sub.Account == "" || strings.HasPrefix(r.URL.Path, "/login") {
		return ""
	}

	location := strings.TrimPrefix(a.header.Get("Location"), s.Prefix)
	if strings.HasPrefix(location, "/login/confirm?") {
		return location
	}

	if !Visitor(r).Anonymous() {
		return ""
	}

	if strings.HasPrefix(location, "/login?next=") {
		return location
	}

	if a.problem != "" && (a.status == http.StatusUnauthorized || a.status == http.StatusNotFound) { // A private server needs a session.
		return "/login"
	}

	return ""
}

// interrupt lets a detour end at the form.
func (s *Site) interrupt(a *answer, r *http.Request, sub *submission, detour string) {
	to, err := url.Parse(detour)
	if err != nil {
		return
	}

	next := s.storeDraft(r, sub)
	if next == "" {
		return
	}

	query := to.Query()
	query.Set("next", next)

	a.body.Reset()
	a.status = http.StatusSeeOther
	a.header.Set("Location", s.Prefix+to.Path+"?"+query.Encode())
}

// refuse shows a refused form with its values. In place of an error page, it shows the form's own page with the error.
func (s *Site) refuse(a *answer, r *http.Request, sub *submission) {
	ctx := r.Context()
	d := s.draftOf(r, sub)

	if d.fill(ctx, a, templ.NopComponent) || !d.hasText() {
		return
	}

	if a.problem != "" {
		own := s.ownPage(r, sub)
		if own.status == http.StatusOK && d.fill(ctx, own, refusedNotice(a.problem)) {
			a.replaceBody(own.body.Bytes())
			a.header.Set("Content-Security-Policy", own.header.Get("Content-Security-Policy"))

			return
		}
	}

	d.addSpareForm(ctx, a, templ.NopComponent)
}

// ownPage renders the page from which a form was sent. The status is 0 if that is not possible.
func (s *Site) ownPage(r *http.Request, sub *submission) *answer {
	a := &answer{header: http.Header{}, body: new(bytes.Buffer)}

	address, err := url.ParseRequestURI(sub.Page)
	if err != nil {
		return a
	}

	get := r.Clone(r.Context())
	get.Method = http.MethodGet
	get.URL = address
	get.Body = http.NoBody
	get.Form = nil
	get.PostForm = nil
	get.Header.Del("Accept-Encoding")

	s.Pages.ServeHTTP(a, get)

	return a
}
