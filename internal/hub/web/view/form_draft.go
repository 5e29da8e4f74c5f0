package view

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
)

const (
	draftPurpose = "form draft"
	draftTime    = time.Hour

	// stampTime is how long after it was shown a form can store a draft without a session.
	stampTime = 30 * 24 * time.Hour
)

// draftRate bounds the drafts of one account.
var draftRate = core.Rate{Limit: 60, Window: draftTime}

// draft is a form that was not carried out, without its passwords.
type draft struct {
	Action string
	Fields url.Values
	Typed  []string
}

func (s *Site) draftOf(r *http.Request, sub *submission) *draft {
	d := &draft{Action: s.Prefix + r.URL.RequestURI(), Fields: maps.Clone(sub.fields), Typed: sub.Typed}
	for _, name := range sub.Secret {
		d.Fields.Del(name)
	}

	return d
}

func (d *draft) hasText() bool {
	return slices.ContainsFunc(d.Typed, func(name string) bool { return strings.Join(d.Fields[name], "") != "" })
}

// draftTable has the encrypted drafts of people who are signing in or confirming, one for each page.
func draftTable(s *Site) core.Table[string] {
	return core.Table[string]{Store: s.Records, Kind: "form draft"}
}

func draftKey(account, page string) string { return digestOf(account + " " + page) }

// storeDraft keeps a form for the account to which it was shown. It returns the page that shows it again, or "".
func (s *Site) storeDraft(r *http.Request, sub *submission) string {
	ctx := r.Context()

	if sub.Account == "" || sub.Page == "" || s.Now().Sub(sub.At) > stampTime {
		return ""
	}

	if s.Limiter != nil && !s.Limiter.Allow(ctx, "drafts:"+sub.Account, draftRate).OK {
		return ""
	}

	row, err := draftTable(s).GetOrNew(ctx, draftKey(sub.Account, sub.Page))
	if err != nil {
		s.Log.WarnContext(ctx, "cannot read a draft", "error", err)
		return ""
	}

	row.Owner = sub.Account
	row.Value = s.Auth.Encrypt(draftPurpose, string(core.JSON(s.draftOf(r, sub))))
	row.ExpiresAt = s.Now().Add(draftTime)

	err = draftTable(s).Save(ctx, row, core.Event{})
	if err != nil && !core.LostRace(err) { // The other half of a double click has stored the same.
		s.Log.WarnContext(ctx, "cannot store a draft", "error", err)
		return ""
	}

	return withRetry(sub.Page)
}

// KeepForm stores the form of a visitor whose session has ended. It returns the page to open after signing in, or "".
func (s *Site) KeepForm(r *http.Request) string {
	sub := s.submissionOf(r)
	if sub == nil {
		return ""
	}

	return s.storeDraft(r, sub)
}

// storedDraft returns the draft to which a visitor returns, or nil.
func (s *Site) storedDraft(r *http.Request) *draft {
	if s.Records == nil || r.Method != http.MethodGet || !Visitor(r).InPerson() || !r.URL.Query().Has(retryParameter) {
		return nil
	}

	row, err := draftTable(s).GetOrNew(r.Context(), draftKey(Visitor(r).AccountID, pageAddress(r.URL)))
	if err != nil {
		s.Log.WarnContext(r.Context(), "cannot read a draft", "error", err)
		return nil
	}

	var d draft

	text, _ := s.Auth.Decrypt(draftPurpose, row.Value) // An empty text is not JSON.
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		return nil
	}

	return &d
}

func (s *Site) dropDraft(ctx context.Context, sub *submission) {
	_, err := draftTable(s).Take(ctx, draftKey(sub.Account, sub.Page), core.Event{})
	if err != nil && core.KindOf(err) != core.NotFound {
		s.Log.WarnContext(ctx, "cannot delete a draft", "error", err)
	}
}

// fill puts a draft into its form, below a notice. It reports whether the page has that form.
func (d *draft) fill(ctx context.Context, a *answer, notice templ.Component) bool {
	page := a.body.Bytes()

	for _, f := range postForms(page) {
		if f.sends(d) {
			a.replaceBody(slices.Concat(withOpenDetails(page[:f.start]), f.filled(d.Fields, markupOf(ctx, notice)), page[f.end:]))
			return true
		}
	}

	return false
}

// addSpareForm adds a form with the draft to the end of a page that lacks its own.
func (d *draft) addSpareForm(ctx context.Context, a *answer, notice templ.Component) {
	before, after, found := bytes.Cut(a.body.Bytes(), []byte("</main>"))
	if found {
		a.replaceBody(slices.Concat(before, []byte(markupOf(ctx, spareForm(d, notice))+"</main>"), after))
	}
}

func markupOf(ctx context.Context, part templ.Component) string {
	var b strings.Builder

	_ = part.Render(context.WithoutCancel(ctx), &b) // Writing to memory does not fail.

	return b.String()
}
