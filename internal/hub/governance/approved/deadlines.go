package approved

import (
	"context"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Deadlines implements core.Deadlines for approvals.
func (s *Service) Deadlines(ctx context.Context, until time.Time) (all []core.Deadline, _ error) {
	hubApprovers, err := s.Notary.HubApprovers(ctx)
	if err != nil {
		return nil, err
	}

	for row, err := range entryTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return all, err
		}

		end := core.EndOfDay(row.Value.Until)
		if end.After(until) {
			continue
		}

		a, err := s.Notary.AuthorityWith(ctx, row.Owner)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return all, err
		}

		to := core.Responsible(core.MayApprove, a.Namespace)
		if to.Admins {
			to.Target = hubApprovers
		}

		all = append(all, core.Deadline{At: end, Reminder: core.Reminder{
			ID:    "approval-" + row.Key,
			To:    to,
			Title: "The approval of " + strings.TrimSpace(row.Value.Server+" "+row.Value.Version) + " by " + a.Source(),
			Text:  "Where the rules require approval, mcpm refuses the server after that. To keep it, approve it again.",
			Path:  a.RulesPath(),
		}})
	}

	return all, nil
}
