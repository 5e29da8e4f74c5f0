package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Causes of errors for users who must first prove again who they are.
var (
	ErrConfirm        = errors.New("confirmation needed")
	ErrConfirmPasskey = errors.New("confirmation with a passkey needed")
)

// errRejected is the cause of the error for a version that was rejected instead of released.
var errRejected = errors.New("rejected")

// Approvals holds versions for review, and publishes or rejects them when someone has decided.
type Approvals struct {
	registry *Service
	store    Store
	log      *slog.Logger
	now      func() time.Time
	baseURL  string
}

// Review is a version that waits for approval.
type Review struct {
	Version *core.Version
	Hold    Hold
	Origin  Origin
}

// ForAdmin reports whether the actor is an administrator and the name of the version still needs approval.
func (r *Review) ForAdmin(actor core.Actor) bool { return r.Hold.Resembles != "" && actor.Admin() }

// Waiting returns the versions in review that the actor may maintain, the oldest first.
func (s *Approvals) Waiting(ctx context.Context, actor core.Actor) ([]*Review, error) {
	rows, err := s.holdsFor(ctx, actor)
	if err != nil {
		return nil, err
	}

	var out []*Review

	for _, row := range rows {
		r, err := s.reviewOf(ctx, actor, row)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		out = append(out, r)
	}

	return out, nil
}

// holdsFor returns the holds in the namespaces in which the actor has a role, the oldest first.
func (s *Approvals) holdsFor(ctx context.Context, actor core.Actor) (rows []*core.Row[Hold], err error) {
	namespaces := map[string]bool{}
	all := actor.Admin()

	for _, grant := range actor.AllGrants() {
		namespace, _, _ := strings.Cut(strings.ToLower(grant.Target), "/")
		namespaces[namespace] = true
		all = all || strings.HasSuffix(namespace, ".*")
	}

	if all {
		return core.Collect(holdTable(s.store).All(ctx, core.Query{}))
	}

	for namespace := range namespaces {
		more, err := holdTable(s.store).List(ctx, namespace)
		if err != nil {
			return nil, err
		}

		rows = append(rows, more...)
	}

	slices.SortStableFunc(rows, func(a, b *core.Row[Hold]) int { return a.CreatedAt.Compare(b.CreatedAt) })

	return rows, nil
}

// Review returns a version in review by its ID. It fails with NotFound unless the actor may maintain its server.
func (s *Approvals) Review(ctx context.Context, actor core.Actor, id string) (*Review, error) {
	r, _, err := s.review(ctx, actor, id)
	return r, err
}

func (s *Approvals) review(ctx context.Context, actor core.Actor, id string) (*Review, *core.Row[Hold], error) {
	var r *Review

	row, err := holdTable(s.store).Get(ctx, id)
	if err == nil {
		r, err = s.reviewOf(ctx, actor, row)
	}

	if core.KindOf(err) == core.NotFound {
		return nil, nil, noReviewError()
	}

	return r, row, err
}

func noReviewError() error {
	return core.Errorf(core.NotFound, "this version does not wait for your approval").
		WithHint("it may be approved or rejected already, or you are not a maintainer of its server")
}

func (s *Approvals) reviewOf(ctx context.Context, actor core.Actor, row *core.Row[Hold]) (*Review, error) {
	v, err := s.store.VersionByID(ctx, row.Key)
	if err != nil {
		return nil, err
	}

	if v.State != core.InReview || !actor.May(core.MayMaintain, string(v.Name)) {
		return nil, noReviewError()
	}

	origin, _, err := s.Submission(ctx, v)

	return &Review{Version: v, Hold: row.Value, Origin: origin}, err
}

// Confirmed fails unless the user has just proved who they are. path is the page on which they can.
func (s *Approvals) Confirmed(actor core.Actor, least core.Factor, path string) error {
	switch {
	case actor.Confirmed(least, s.now()):
		return nil
	case least == core.PasskeyFactor:
		return core.Errorf(core.Forbidden, "this action requires confirmation with a passkey").WithHint("open %s%s", s.baseURL, path).
			WithCause(ErrConfirmPasskey)
	}

	return core.Errorf(core.Forbidden, "this action requires a recent sign-in").WithHint("open %s%s", s.baseURL, path).WithCause(ErrConfirm)
}

// Approve gives one approval to a version in review. An administrator approves the name, and a maintainer with a passkey approves
// the content. The version is published when no approval is missing.
func (s *Approvals) Approve(ctx context.Context, actor core.Actor, id string) (*core.Version, error) {
	r, row, err := s.review(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	v := r.Version
	if err := s.registry.Authorize(ctx, actor, core.MayMaintain, string(v.Name)); err != nil {
		return nil, err
	}

	action := "version.approved"
	factor := core.PasskeyFactor

	switch {
	case r.ForAdmin(actor):
		action = ActionNameApproved
		factor = core.OneFactor
		row.Value.Resembles = ""
	case r.Hold.Staged:
		row.Value.Staged = false
		row.Value.ApprovedBy = actor.AccountID
	case r.Hold.Flagged != "":
		return nil, core.Errorf(core.Forbidden, "%s is held: %s", label(v.Name, v.Version), r.Hold.Flagged).WithHint("a scan or a moderator must release it")
	default:
		return nil, core.Errorf(core.Forbidden, "only an administrator can approve the name %s", v.Name).WithHint("the administrators have been notified")
	}

	if err := s.Confirmed(actor, factor, ReviewPath(id)); err != nil {
		return nil, err
	}

	if err := s.renewApproval(ctx, v, &row.Value); err != nil {
		return nil, err
	}

	if row.Value.isWaiting() {
		ev := s.registry.event(actor, action, v.ServerID, label(v.Name, v.Version))
		ev.Before = core.JSON(r.Hold)
		ev.After = core.JSON(row.Value)

		if err := holdTable(s.store).Save(ctx, row, ev); err != nil {
			return nil, err
		}

		s.registry.NotifyOfDecision(ctx, v, core.Notice{Subject: ev.Name + " has one of its approvals",
			Text: fmt.Sprintf("%s approved %s. It is not published yet: %s.", actor.Name, ev.Name, row.Value.lastStep().Reason)})

		return v, nil
	}

	return s.release(ctx, actor, r)
}

// renewApproval makes a version wait again if its approver is no longer a maintainer.
func (s *Approvals) renewApproval(ctx context.Context, v *core.Version, h *Hold) error {
	if h.ApprovedBy == "" {
		return nil
	}

	gone, err := Lapsed(s.registry.Entitled(ctx, h.ApprovedBy, core.MayMaintain, string(v.Name)))
	if err != nil {
		return err
	}

	if gone {
		h.Staged = true
		h.ApprovedBy = ""
	}

	return nil
}

// lapsedMark starts the message of a version whose uploader lost the right to publish it.
const lapsedMark = "rejected because "

// release publishes an approved version. The checks run again, since an image can be deleted while a version waits.
func (s *Approvals) release(ctx context.Context, actor core.Actor, r *Review) (*core.Version, error) {
	if verdict, err := s.uploaderLapsed(ctx, r.Version); err != nil {
		return nil, err
	} else if verdict != nil {
		message := truncateMessage(lapsedMark + verdict.Message)
		stored := truncateMessage(lapsedMark + rejectionMessage(verdict))

		if _, err := s.decide(ctx, actor, r, core.Transition{Message: stored, Steps: []core.Step{{To: core.Rejected, Reason: stored}}}); err != nil {
			return nil, err
		}

		return nil, core.Errorf(core.Conflict, "%s was %s", label(r.Version.Name, r.Version.Version), message).WithHint("%s", verdict.Hint).
			WithCause(errRejected)
	}

	work := &Work{Version: r.Version}

	_, verdict, err := s.registry.Publishing.runStages(ctx, work)
	if err != nil {
		return nil, err
	}

	if verdict != nil {
		return nil, core.Errorf(core.Conflict, "%s no longer passes the checks: %s", label(r.Version.Name, r.Version.Version), verdict.Message).
			WithHint("reject it, and upload it again")
	}

	srv, err := s.registry.Publishing.facts(ctx, work)
	if err != nil {
		return nil, err
	}

	return s.decide(ctx, actor, r, core.Transition{Server: srv, Steps: []core.Step{{To: core.Published, Reason: "approved by " + actor.Name}}})
}

// Reject rejects a version in review. Its number can be used again.
func (s *Approvals) Reject(ctx context.Context, actor core.Actor, id, reason string) (*core.Version, error) {
	r, err := s.Review(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	if err := s.registry.Authorize(ctx, actor, core.MayMaintain, string(r.Version.Name)); err != nil {
		return nil, err
	}

	if err := checkMessage(reason); err != nil {
		return nil, err
	}

	message := truncateMessage("rejected by " + actor.Name + reasonSuffix(strings.TrimSpace(core.Plain(reason))))

	return s.decide(ctx, actor, r, core.Transition{Message: message, Steps: []core.Step{{To: core.Rejected, Reason: message}}})
}

// decide ends a review. Of two decisions at the same time, one fails with Conflict.
func (s *Approvals) decide(ctx context.Context, actor core.Actor, r *Review, t core.Transition) (*core.Version, error) {
	what := label(r.Version.Name, r.Version.Version)
	t.VersionID = r.Version.ID
	t.From = core.InReview
	t.Event = s.registry.event(actor, "", r.Version.ID, what)

	v, err := s.store.Transition(ctx, t)
	if err != nil {
		return nil, err
	}

	ctx = context.WithoutCancel(ctx)

	s.registry.Changed()
	s.afterChecks(ctx, v, r.Origin, &r.Hold)

	// A caller that uses Announced sends its own notice, but that notice does not cover a rejection because the uploader lost the
	// right to publish.
	if ctx.Value(announcedKey{}) == nil || strings.HasPrefix(t.Message, lapsedMark) {
		s.registry.NotifyOfDecision(ctx, v, core.Notice{Subject: fmt.Sprintf("%s was %s", what, v.State), Text: what + " was " + t.Steps[0].Reason + "."})
	}

	return v, nil
}

// Baseline returns the version that users get today instead of one in review, or nil for a first version.
func (s *Approvals) Baseline(ctx context.Context, r *Review) (*core.Version, error) {
	v, err := s.store.Version(ctx, r.Version.ServerID, "latest", false)
	if core.KindOf(err) == core.NotFound || (err == nil && v.State == core.Unpublished) {
		return nil, nil
	}

	return v, err
}

// uploaderLapsed returns the verdict on a stored version whose uploader may no longer upload it, or nil.
func (s *Approvals) uploaderLapsed(ctx context.Context, v *core.Version) (*core.Error, error) {
	err := s.registry.Entitled(ctx, v.PublishedBy, core.MayStage, string(v.Name))
	if core.KindOf(err) != core.Forbidden {
		return nil, err
	}

	return core.Errorf(core.Conflict, "its uploader can no longer publish %s: %v", v.Name, err).WithHint("upload it again with another account"), nil
}
