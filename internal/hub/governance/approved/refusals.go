package approved

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// judgedVersions is how many of an approval's highest versions a list judges, besides the reviewed one. Each takes several queries.
const judgedVersions = 3

// addRefusals notes in each approval why its versions cannot run.
func (s *Service) addRefusals(ctx context.Context, a notary.Authority, rows []*core.Row[entry]) error {
	byTeams := map[string]Judges{}

	for _, row := range rows {
		e := &row.Value

		teams := strings.Join(e.TeamIDs, " ")
		if byTeams[teams] == nil {
			judges, err := s.judgesOfTeams(ctx, a.WithOperator(), e.TeamIDs, "")
			if err != nil {
				return err
			}

			byTeams[teams] = judges
		}

		refusals, err := s.refusalsOf(ctx, a, byTeams[teams], e)
		if err != nil {
			return err
		}

		e.Refusals = append(e.withdrawals(), refusals...)
	}

	return nil
}

func (e *entry) withdrawals() (reasons []string) {
	for _, version := range e.Recalled {
		if version == e.Version || proof.InRange(e.Range, version) {
			reasons = append(reasons, version+" was recalled")
		}
	}

	if !e.approval().Covers(e.Version) && !slices.Contains(e.Recalled, e.Version) {
		reasons = append(reasons, e.Version+" is no longer available")
	}

	return reasons
}

func (s *Service) refusalsOf(ctx context.Context, a notary.Authority, judges Judges, e *entry) (reasons []string, _ error) {
	versions, _ := core.First(slices.Clone(e.Versions), judgedVersions) // The manual names this limit.
	if e.approval().Covers(e.Version) && !slices.Contains(versions, e.Version) {
		versions = append(versions, e.Version)
	}

	for _, version := range versions {
		t, err := s.Named(ctx, e.Server, version)
		if err != nil {
			return nil, err
		}

		v, err := judges.obstacle(ctx, a, t)
		if err != nil {
			return nil, err
		}

		if v != nil {
			reasons = append(reasons, cmp.Or(version, "it")+" is refused: "+v.String())
		}
	}

	return reasons, nil
}

// obstacle returns a refusal that an approval by an authority does not lift, or nil.
func (all Judges) obstacle(ctx context.Context, approver notary.Authority, t *Target) (*proof.Violation, error) {
	for _, j := range all.Enforcing() {
		d, err := j.Decide(ctx, t)
		if err != nil {
			return nil, err
		}

		if v := d.Obstacle(); v != nil {
			return v, nil
		}

		if j.Authority != approver && !d.Allowed() {
			v := d.Refusals[0]
			v.Why = "the hub has not approved it for the same people" // The usual text is about the reader.

			return &v, nil
		}
	}

	return nil, nil
}
