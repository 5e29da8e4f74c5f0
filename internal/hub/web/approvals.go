package web

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/ui"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// ApprovalPages let maintainers and administrators decide about versions in review.
type ApprovalPages struct {
	*view.Site

	Security *scans.Service     // Security may be nil.
	Packages *contents.Packages // Packages may be nil.
}

// Routes implements view.Feature.
func (s *ApprovalPages) Routes(mux view.Router) {
	mux.HandleFunc("GET /account/approvals", s.Page(s.approvals))
	mux.HandleFunc("GET /account/approvals/{id}", s.Page(s.approval))
	mux.HandleFunc("POST /account/approvals/{id}/approve", s.Page(s.approveVersion))
	mux.HandleFunc("POST /account/approvals/{id}/reject", s.Page(s.rejectVersion))
}

type approvalsView struct {
	*view.AccountView
	Reviews view.Rows[*registry.Review]
}

var reviewListing = view.Listing[*registry.Review]{
	Noun:   "version",
	Order:  "oldest first",
	Search: "Server, version, or uploader",
	Text: func(r *registry.Review) string {
		return r.Version.Name.String() + " " + r.Version.Version + " " + r.Hold.By
	},
	Filters: []view.Filter[*registry.Review]{{Name: "for", Label: "Waits for", Options: []view.Option[*registry.Review]{
		{Label: "Waits for anyone"},
		{Value: "maintainer", Label: "Maintainer", Keep: func(r *registry.Review) bool { return r.Hold.Staged }},
		{Value: "moderator", Label: "Scan or moderator", Keep: func(r *registry.Review) bool { return r.Hold.Flagged != "" }},
		{Value: "administrator", Label: "Administrator", Keep: func(r *registry.Review) bool { return r.Hold.Resembles != "" }},
	}}},
}

// approvalView is a version in review, with its changes since the latest one.
type approvalView struct {
	*view.AccountView
	*registry.Review
	Changes  *compareView
	First    bool
	Hosts    []lineChange
	Files    *diffView
	Rating   core.Rating
	Findings []findings.Finding
	Manifest string
	OfName   bool   // OfName reports whether the visitor approves the name instead of the content.
	Confirm  string // Confirm is the page on which the visitor must confirm first, or "".
}

func (s *ApprovalPages) approvals(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.NewAccountView(w, r, "approvals", "Pending versions")
	if frame == nil || err != nil {
		return err
	}

	reviews, err := s.Registry.Approvals.Waiting(r.Context(), actor)
	if err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, approvalsPage(&approvalsView{frame, reviewListing.Of(frame, reviews)}))
}

func (s *ApprovalPages) approval(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.NewAccountView(w, r, "approvals", "Pending versions")
	if frame == nil || err != nil {
		return err
	}

	review, err := s.Registry.Approvals.Review(r.Context(), actor, r.PathValue("id"))
	if err != nil {
		return err
	}

	v := &approvalView{AccountView: frame, Review: review, OfName: review.ForAdmin(actor)}
	if !v.OfName && !actor.Confirmed(core.PasskeyFactor, s.Now()) {
		v.Confirm = view.ConfirmationFor(registry.ErrConfirmPasskey, registry.ReviewPath(review.Version.ID))
	}

	old, err := s.Registry.Approvals.Baseline(r.Context(), review)
	if err != nil {
		return err
	}

	if err := s.compareWith(r.Context(), r, v, old); err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, approvalPage(v))
}

// compareWith compares a version with an earlier one, which may be nil. Everything in a first version is new.
func (s *ApprovalPages) compareWith(ctx context.Context, r *http.Request, v *approvalView, old *core.Version) (err error) {
	if v.Findings, err = s.Security.Findings(ctx, v.Review.Version); err != nil {
		return err
	}

	v.Findings, _ = findings.Split(v.Findings)

	if v.Rating, err = s.Security.Rating(ctx, v.Review.Version); err != nil {
		return err
	}

	here := strings.TrimSuffix(r.URL.EscapedPath(), "/decide") // A form with a mistake shows the page again.
	if v.Files, err = diff(ctx, s.Site, s.Packages, r, here, old, v.Review.Version, v.Findings); err != nil {
		return err
	}

	v.First = old == nil
	if v.First {
		old = &core.Version{Manifest: []byte("{}")}
	}

	v.Changes = &compareView{}
	if v.Changes.Old, err = s.Registry.WithTools(ctx, old); err != nil {
		return err
	}

	if v.Changes.New, err = s.Registry.WithTools(ctx, v.Review.Version); err != nil {
		return err
	}

	if err := v.Changes.fill(); err != nil {
		return err
	}

	var hosts [2][]string

	for i, version := range []*core.Version{old, v.Review.Version} {
		m, _, err := manifest.Parse(version.Manifest)
		if err != nil {
			return err
		}

		hosts[i] = contactedHosts(m)
	}

	v.Hosts = lineChanges(hosts[0], hosts[1])
	v.Manifest = string(contents.Manifest(v.Review.Version))

	if v.First {
		v.Changes.Asks = slices.DeleteFunc(v.Changes.Asks, func(l lineChange) bool { return l.Kind == capability.Removed })
	}

	return nil
}

// contactedHosts returns the addresses of a remote server, and those that a local one may connect to.
func contactedHosts(m *manifest.Manifest) []string {
	var out []string
	if m.Permissions != nil && m.Permissions.Network != nil {
		out = manifest.HostsInWords(m.Permissions.Network.Outbound)
	}

	for _, spec := range m.Servers {
		if spec.Remote != nil {
			out = append(out, spec.Remote.URL)
		}

		if spec.URL != "" {
			out = append(out, spec.URL)
		}
	}

	slices.Sort(out)

	return slices.Compact(out)
}

// uploadFacts returns labels and values that say who built a version.
func uploadFacts(r *registry.Review) [][2]string {
	facts := [][2]string{{"Uploaded by", r.Hold.By}, {"Dist-tag", r.Origin.Tag}}

	if b := r.Origin.Build; b != nil {
		facts = append(facts, [][2]string{{"Issuer", b.Issuer},
			{"Repository", cmp.Or(b.Repository, b.Subject)}, {"Workflow", b.Workflow}, {"Environment", b.Environment},
			{"Ref", b.Ref}, {"Commit", b.Commit}, {"Run", b.Run}, {"Started by", b.Actor}, {"Runner", b.Runner}}...)
	}

	if b := r.Version.Bundle; b != nil {
		facts = append(facts, [2]string{"Bundle", b.Digest})
	}

	return slices.DeleteFunc(facts, func(f [2]string) bool { return f[1] == "" })
}

func (s *ApprovalPages) approveVersion(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.NewAccountView(w, r, "approvals", "Pending versions")
	if frame == nil || err != nil {
		return err
	}

	v, err := s.Registry.Approvals.Approve(r.Context(), actor, r.PathValue("id"))
	if err != nil {
		return s.ConfirmOr(w, r, err, registry.ReviewPath(r.PathValue("id")))
	}

	if v.State == core.InReview {
		return s.Redirect(w, http.StatusSeeOther, "/account/approvals")
	}

	return s.Redirect(w, http.StatusSeeOther, ui.ServerPath(v.Name))
}

func (s *ApprovalPages) rejectVersion(w http.ResponseWriter, r *http.Request) error {
	frame, actor, err := s.NewAccountView(w, r, "approvals", "Pending versions")
	if frame == nil || err != nil {
		return err
	}

	form, err := s.Form(w, r)
	if err != nil {
		return err
	}

	if _, err := s.Registry.Approvals.Reject(r.Context(), actor, r.PathValue("id"), form.Get("reason")); err != nil {
		return err
	}

	return s.Redirect(w, http.StatusSeeOther, "/account/approvals")
}
