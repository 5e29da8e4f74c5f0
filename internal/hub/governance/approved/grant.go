package approved

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

const (
	// MaxYears is the longest life of an approval.
	MaxYears = 2
	// keptExpired is the number of days that an expired approval stays in its list, so that it can be renewed.
	keptExpired = 90
)

// Grant approves a server, and answers the pending requests that it covers. It renews an approval of the same version, range, and
// teams.
func (s *Service) Grant(ctx context.Context, actor core.Actor, namespace string, g wire.ServerGrant) (*wire.ApprovedServer, error) {
	a, err := s.Notary.Authority(ctx, actor, core.MayApprove, namespace)
	if err != nil {
		return nil, err
	}

	e, err := s.draftApproval(ctx, actor, a, g)
	if err != nil {
		return nil, err
	}

	if err := s.markOwn(ctx, actor, a, e); err != nil {
		return nil, err
	}

	row, err := s.rowFor(ctx, a, e)
	if err != nil {
		return nil, err
	}

	answered, err := s.coveredRequests(ctx, a, &row.Value)
	if err != nil {
		return nil, err
	}

	c := row.Value.change()
	changes := []core.RecordChange{entryTable(s).Saving(row)}

	for _, r := range answered {
		r.Value.Approval = row.Key
		r.Value.Until = e.Until
		c.Requests = append(c.Requests, r.Key)
		changes = append(changes, s.setRequestState(r, wire.RequestApproved, e.Reason))
	}

	if g.Request != "" && !slices.Contains(c.Requests, g.Request) {
		return nil, core.Errorf(core.Conflict, "this approval does not cover the request, or the request is already answered").
			WithHint("include the requested version, and a team of the requester")
	}

	if err := s.write(ctx, actor, ActionGranted, a, c, changes...); err != nil {
		return nil, err
	}

	for _, r := range answered {
		s.notifyRequester(ctx, r, fmt.Sprintf("%s approved %s", a.Source(), r.Value.label()), "The approval lasts until "+e.Until+". "+e.Reason)
	}

	return &row.Value.ApprovedServer, nil
}

func (e *entry) change() Change {
	return Change{
		Approval: e.ID,
		Server:   e.Server,
		Version:  e.Version,
		Range:    e.Range,
		Teams:    e.Teams,
		Until:    e.Until,
		Reason:   e.Reason,
		Own:      e.Own,
	}
}

// draftApproval validates a grant and returns its approval, without storing it.
func (s *Service) draftApproval(ctx context.Context, actor core.Actor, a notary.Authority, g wire.ServerGrant) (*entry, error) {
	t, err := s.Find(ctx, g.Server, g.Version)
	if err != nil {
		return nil, err
	}

	if err := s.checkApprovable(ctx, a.WithOperator(), t); err != nil {
		return nil, err
	}

	g.Server = t.Name.String()
	g.Version = t.Number
	g.Range = cmp.Or(g.Range, t.Number)
	g.Request = ""
	g.Teams = slices.Compact(slices.Sorted(slices.Values(g.Teams)))

	if err := cmp.Or(checkRange(t, g.Range), s.checkUntil(g.Until)); err != nil {
		return nil, err
	}

	if g.Reason, err = checkReason(g.Reason, false); err != nil {
		return nil, err
	}

	e := &entry{ServerID: t.serverID(), Names: []string{g.Server}}
	e.ServerGrant = g
	e.List = a.Source()
	e.By = actor.Name
	e.CreatedAt = s.Now().UTC().Truncate(time.Second)

	if e.TeamIDs, err = s.teamIDs(ctx, actor, a, g.Teams); err != nil {
		return nil, err
	}

	if t.Number != "" {
		e.Versions = []string{t.Number}
	}

	if t.Server == nil {
		return e, nil
	}

	if e.Publisher, err = s.publisherOf(ctx, t.Server); err != nil {
		return nil, err
	}

	return e, s.updateCoverage(ctx, e)
}

// markOwn marks an approval of a server that the approver has requested, or refuses it. Requests that were declined count, too, since
// approvers can decline their own.
func (s *Service) markOwn(ctx context.Context, actor core.Actor, a notary.Authority, e *entry) error {
	own, err := core.Collect(requestTable(s).All(ctx, core.Query{
		Owner: actor.AccountID,
		Where: core.Columns{"list": a.Key, "server": serverKey(e.ServerID, e.Server)},
	}))
	if err != nil {
		return err
	}

	e.Own = slices.ContainsFunc(own, func(r *core.Row[request]) bool { return e.approval().Covers(r.Value.Version) })
	if !e.Own {
		return nil
	}

	rules, err := s.Notary.RulesOf(ctx, a)
	if err != nil {
		return err
	}

	if rules.ForbidSelfApproval {
		return core.Errorf(core.Conflict, "you requested %s yourself, and %s forbids approving your own request", e.Server, a.Source()).
			WithHint("ask another approver")
	}

	return nil
}

func checkRange(t *Target, text string) error {
	r, err := semver.ParseRange(text)
	switch {
	case text == t.Number:
		return nil
	case t.Server == nil:
		return core.Errorf(core.Invalid, "%s cannot have a range: the hub does not have it, and so cannot find risky changes", t.Name).
			WithHint("leave out the range, or publish or import the server")
	case len(text) > core.MaxVersion || (text != "*" && (err != nil || r.Tag() != "")):
		return core.Errorf(core.Invalid, "%.60q is not a range of versions", text).WithHint("examples: ^1.2, >=1.2 <3, *")
	case !proof.InRange(text, t.Number):
		return core.Errorf(core.Invalid, "the range %s does not have the reviewed version %s", text, t.Number).WithHint("review a version in the range")
	}

	return nil
}

func (s *Service) checkUntil(until string) error {
	now := s.Now().UTC()
	first := now.Format(time.DateOnly)
	last := now.AddDate(MaxYears, 0, 0).Format(time.DateOnly)

	if _, err := time.Parse(time.DateOnly, until); err != nil || until < first || until > last {
		return core.Errorf(core.Invalid, "the expiry is %.20q, but must be a day from %s to %s", until, first, last).
			WithHint("give the last day of the approval; in mcpm, with --until")
	}

	return nil
}

// rowFor returns the row of a new approval, or of the one that it renews.
func (s *Service) rowFor(ctx context.Context, a notary.Authority, e *entry) (*core.Row[entry], error) {
	rows, err := entryTable(s).List(ctx, a.Key)
	if err != nil {
		return nil, err
	}

	row := &core.Row[entry]{Key: core.NewID(), Owner: a.Key}

	i := slices.IndexFunc(rows, func(r *core.Row[entry]) bool {
		old := &r.Value

		return serverKey(old.ServerID, old.Server) == serverKey(e.ServerID, e.Server) && old.Version == e.Version && old.Range == e.Range &&
			slices.Equal(old.TeamIDs, e.TeamIDs)
	})
	if i >= 0 {
		row = rows[i]
	} else if len(rows) >= maxApprovals {
		return nil, core.Errorf(core.Conflict, "the list has %d approvals, which is the limit", len(rows)).WithHint("revoke expired ones")
	}

	until, err := time.Parse(time.DateOnly, e.Until)
	e.ID = row.Key
	row.Value = *e
	row.ExpiresAt = until.AddDate(0, 0, keptExpired+1)

	return row, err
}

// coveredRequests returns the pending requests that an approval answers.
func (s *Service) coveredRequests(ctx context.Context, a notary.Authority, e *entry) (answered []*core.Row[request], _ error) {
	for r, err := range requestTable(s).All(ctx, requestsFor(a, e, wire.RequestPending)) {
		if err != nil {
			return nil, err
		}

		teams, err := s.teamsOf(ctx, r.Owner)
		if err != nil {
			return nil, err
		}

		if e.isFor(teams) && e.approval().Covers(r.Value.Version) {
			answered = append(answered, r)
		}
	}

	return answered, nil
}

func requestsFor(a notary.Authority, e *entry, state string) core.Query {
	return core.Query{Where: core.Columns{"list": a.Key, "server": serverKey(e.ServerID, e.Server), "state": state}}
}

// Revoke removes an approval, and notifies those who requested it.
func (s *Service) Revoke(ctx context.Context, actor core.Actor, namespace, id, reason string) error {
	a, err := s.Notary.Authority(ctx, actor, core.MayApprove, namespace)
	if err != nil {
		return err
	}

	row, err := entryTable(s).GetOrNew(ctx, id)
	if err != nil {
		return err
	}

	if row.Owner != a.Key {
		return core.Errorf(core.NotFound, "the list of %s has no approval %.50q", a.Source(), id)
	}

	c := row.Value.change()
	if c.Reason, err = checkReason(reason, true); err != nil {
		return err
	}

	ended, err := core.Collect(requestTable(s).All(ctx, requestsFor(a, &row.Value, wire.RequestApproved)))
	if err != nil {
		return err
	}

	ended = slices.DeleteFunc(ended, func(r *core.Row[request]) bool { return r.Value.Approval != id })
	changes := []core.RecordChange{entryTable(s).Deleting(row)}

	for _, r := range ended {
		r.Value.Until = ""
		changes = append(changes, s.setRequestState(r, wire.RequestRevoked, c.Reason))
	}

	if err := s.write(ctx, actor, ActionRevoked, a, c, changes...); err != nil {
		return err
	}

	for _, r := range ended {
		s.notifyRequester(ctx, r, fmt.Sprintf("%s revoked the approval of %s", a.Source(), r.Value.label()), c.Reason)
	}

	return nil
}
