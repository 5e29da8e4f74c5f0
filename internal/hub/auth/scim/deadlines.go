package scim

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// noticeTime is how long before its end CheckTokens reports a token.
const noticeTime = 7 * 24 * time.Hour

// Deadlines implements core.Deadlines for tokens.
func (s *Service) Deadlines(ctx context.Context, _ time.Time) (all []core.Deadline, _ error) {
	rows, err := core.Collect(tokenTable(s).All(ctx, core.Query{}))
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		all = append(all, core.Deadline{At: row.Value.Expires, Reminder: core.Reminder{
			ID:    "scim-" + row.Value.ID,
			To:    core.Audience{Admins: true},
			Title: "A SCIM token of " + row.Value.Provider,
			Text:  "Its ID is " + row.Value.ID + ". Without a valid token, people who leave keep their access. Create a new one, and enter it at the provider.",
			Path:  "/admin/provisioning",
		}})
	}

	return all, nil
}

// CheckTokens fails if all tokens of a provider expire soon. Its message is public.
func (s *Service) CheckTokens(ctx context.Context) error {
	rows, err := core.Collect(tokenTable(s).All(ctx, core.Query{}))
	if err != nil {
		return err
	}

	for _, row := range rows {
		lasts := func(other *core.Row[Token]) bool {
			t := other.Value
			return t.Provider == row.Value.Provider && (t.Expires.IsZero() || t.Expires.Sub(s.Now()) > noticeTime)
		}

		if !slices.ContainsFunc(rows, lasts) {
			return core.Errorf(core.Unavailable, "the SCIM token of a provider expires within 7 days").
				WithHint("create a new one: mcphub admin scim token %s", row.Value.Provider)
		}
	}

	return nil
}
