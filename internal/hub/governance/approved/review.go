package approved

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Review is what an approver needs to decide, besides the facts of the version.
type Review struct {
	*Target                      // Target is nil if the server of a request cannot be shown.
	Request  *wire.ServerRequest // Request is nil if the review is not for a request.
	Teams    []string            // The requester's teams that this list can refer to.
	Own      bool                // The reviewer made the request.
	Disabled bool                // The requester's account is disabled.
	NoTools  bool                // The version's tools are unknown, so later versions cannot be compared with it.
	Obstacle string              // Why the version cannot be approved, or "".
	Since    string              // Since is the version of the last approval, or "".
	Earlier  []string            // Earlier has the teams of the last approval.
	Risks    changes.List        // Risks has the risky changes since then.
}

// Review collects the facts for a decision about a request or, if requestID is "", about a version.
func (s *Service) Review(ctx context.Context, actor core.Actor, namespace, requestID, server, version string) (*Review, error) {
	a, err := s.Notary.Authority(ctx, actor, core.MayApprove, namespace)
	if err != nil {
		return nil, err
	}

	r := &Review{}

	if requestID != "" {
		row, err := s.requestIn(ctx, a, requestID)
		if err != nil {
			return nil, err
		}

		r.Request = &row.Value.ServerRequest
		server = row.Value.Server
		version = row.Value.Version
		if r.Teams, err = s.teamNames(ctx, a, row.Owner); err != nil {
			return nil, err
		}

		requester, err := s.Store.Account(ctx, row.Owner)
		if err != nil {
			return nil, err
		}

		r.Disabled = requester.Disabled
		r.Own = requester.ID == actor.AccountID
	}

	r.Target, err = s.Find(ctx, server, version)
	if cannotBeShown(err) { // The request can still be declined.
		r.Obstacle = err.Error()
		return r, nil
	}

	if err != nil {
		return nil, err
	}

	rules, err := s.Notary.RulesOf(ctx, a)
	if err != nil {
		return nil, err
	}

	err = s.checkApprovable(ctx, a.WithOperator(), r.Target)

	switch {
	case core.KindOf(err) == core.Conflict:
		r.Obstacle = err.Error()
	case err != nil:
		return nil, err
	case r.Own && rules.ForbidSelfApproval:
		r.Obstacle = "it is your own request, so another approver must decide"
	}

	return r, s.compareWithLastApproval(ctx, a, r)
}

// Suggested returns the teams to preselect in the form, so that approving for everyone is a deliberate choice.
func (r *Review) Suggested() []string {
	if r.Request == nil || slices.ContainsFunc(r.Teams, func(team string) bool { return slices.Contains(r.Earlier, team) }) {
		return r.Earlier
	}

	return r.Teams
}

func (s *Service) teamNames(ctx context.Context, a notary.Authority, accountID string) (names []string, _ error) {
	all, err := s.Store.MembershipsOf(ctx, accountID)
	if err != nil {
		return nil, err
	}

	for _, m := range all {
		switch {
		case m.Team() == "":
		case a.Namespace == "":
			names = append(names, m.Organization+"/"+m.Team())
		case strings.HasPrefix(m.GroupID, a.Key+"/"):
			names = append(names, m.Team())
		}
	}

	return names, nil
}

func (s *Service) compareWithLastApproval(ctx context.Context, a notary.Authority, r *Review) error {
	if r.Server == nil {
		return nil
	}

	known, err := s.knowsTools(ctx, r.Version)
	if err != nil {
		return err
	}

	r.NoTools = !known

	last, err := entryTable(s).Page(ctx, core.Query{
		Owner:      a.Key,
		Where:      core.Columns{"server": r.Server.ID},
		Descending: true,
		Limit:      1,
	})
	if len(last) == 0 {
		return err
	}

	r.Earlier = last[0].Value.Teams
	if last[0].Value.Version == r.Number {
		return nil
	}

	reviewed, err := s.Registry.VersionOf(ctx, r.Server, last[0].Value.Version)
	if kind := core.KindOf(err); kind == core.NotFound || kind == core.Gone {
		return nil
	}

	if err == nil {
		r.Since = reviewed.Version
		r.Risks, err = s.risks(ctx, reviewed, r.Version)
	}

	return err
}
