package ownership

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Deadlines implements core.Deadlines for the keys of service accounts, and for keys that become too old for an organization.
func (s *Service) Deadlines(ctx context.Context, _ time.Time) (all []core.Deadline, _ error) {
	for account, err := range core.AllAccounts(ctx, s.Store, core.AccountQuery{Role: core.RoleOrganization}) {
		if err != nil {
			return all, err
		}

		found, err := s.deadlinesOf(ctx, account.Name)
		if err != nil {
			return all, err
		}

		all = append(all, found...)
	}

	return all, nil
}

func (s *Service) deadlinesOf(ctx context.Context, name string) (all []core.Deadline, _ error) {
	o, err := s.organization(ctx, name)
	if err != nil {
		return nil, err
	}

	rules, err := s.Rules(ctx, core.System(""), o)
	if err != nil {
		return nil, err
	}

	for _, m := range o.Members {
		if !IsServiceAccount(m.Name) && rules.MaxKeyDays == 0 {
			continue
		}

		keys, err := s.Auth.Keys.ListOf(ctx, m.AccountID)
		if err != nil {
			return nil, err
		}

		for _, key := range keys {
			end := EndOf(key, rules)

			switch {
			case IsServiceAccount(m.Name):
				all = append(all, core.Deadline{At: end, Reminder: core.Reminder{
					ID:    "key-" + key.ID,
					To:    core.Responsible(core.MayManage, o.Name),
					Title: "The key " + human.Quote(key.Name) + " of " + m.Name,
					Text:  "It starts with " + key.Prefix + ". If a program still uses it, create a new key, and replace this one there.",
					Path:  "/orgs/" + o.Name + "/credentials",
				}})
			case !end.Equal(key.ExpiresAt):
				all = append(all, core.Deadline{At: end, Reminder: core.Reminder{
					ID:    "key-" + key.ID + "-" + o.ID,
					To:    core.Audience{Account: m.AccountID},
					Title: "The access of your API key " + human.Quote(key.Name) + " to " + o.Name,
					Text:  o.Name + " accepts keys for " + core.Plural(rules.MaxKeyDays, "day") + ". If you use this one there, create a new key.",
					Path:  "/account/keys",
				}})
			}
		}
	}

	return all, nil
}

// EndOf returns when a key stops working in an organization with some rules, or the zero time for never.
func EndOf(key *core.Token, rules auth.Rules) time.Time {
	end := key.CreatedAt.Add(rules.MaxKeyLife())
	if rules.MaxKeyDays > 0 && (key.ExpiresAt.IsZero() || key.ExpiresAt.After(end)) {
		return end
	}

	return key.ExpiresAt
}
