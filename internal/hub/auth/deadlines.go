package auth

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Deadlines implements core.Deadlines for the API keys of people. Organizations watch those of their service accounts.
func (s *Keys) Deadlines(ctx context.Context, until time.Time) (all []core.Deadline, _ error) {
	keys, err := s.store.ExpiringKeys(ctx, s.now(), until)
	if err != nil {
		return nil, err
	}

	for _, key := range keys {
		holder, err := s.store.Account(ctx, key.AccountID)
		if err != nil {
			return all, err
		}

		if holder.Role == RoleService {
			continue
		}

		all = append(all, core.Deadline{At: key.ExpiresAt, Reminder: core.Reminder{
			ID:    "key-" + key.ID,
			To:    core.Audience{Account: holder.ID},
			Title: "Your API key " + human.Quote(key.Name),
			Text:  "It starts with " + key.Prefix + ". If you still need it, create a new key, and replace this one where you use it.",
			Path:  "/account/keys",
		}})
	}

	return all, nil
}
