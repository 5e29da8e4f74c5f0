package notary

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
)

// AuthorityWith returns the authority with a key. It fails with NotFound if its account was deleted.
func (s *Service) AuthorityWith(ctx context.Context, key string) (Authority, error) {
	if key == operatorKey {
		return Operator(), nil
	}

	account, err := s.Store.Account(ctx, key)
	if err != nil {
		return Authority{}, err
	}

	return Authority{Key: account.ID, Namespace: account.Name}, nil
}

// RulesPath returns the page of its rules.
func (a Authority) RulesPath() string {
	if a.Namespace == "" {
		return "/admin/rules"
	}

	return "/orgs/" + a.Namespace + "/rules"
}

// Deadlines implements core.Deadlines for the exceptions from rules.
func (s *Service) Deadlines(ctx context.Context, _ time.Time) (all []core.Deadline, _ error) {
	current, err := s.Store.KeysOfKind(ctx, rulesTable(s).Kind)
	if err != nil {
		return nil, err
	}

	released, err := s.Store.KeysOfKind(ctx, policyTable(s).Kind)
	if err != nil {
		return nil, err
	}

	for _, key := range slices.Compact(slices.Sorted(slices.Values(append(current, released...)))) {
		a, err := s.AuthorityWith(ctx, key)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return all, err
		}

		rules, err := s.RulesOf(ctx, a)
		if err != nil {
			return all, err
		}

		for _, e := range rules.AllExceptions() {
			all = append(all, core.Deadline{At: core.EndOfDay(e.Until), Reminder: core.Reminder{
				ID:    "exception-" + strings.TrimPrefix(digest.SHA256(core.JSON([]any{key, e})), "sha256:"),
				To:    core.Responsible(core.MayManage, a.Namespace),
				Title: "The exception from " + e.Rule + " for " + strings.TrimSpace(e.Server+" "+e.Version),
				Text:  "The rule of " + a.Source() + " applies again after that. If you still need the exception, give it a later day.",
				Path:  a.RulesPath(),
			}})
		}
	}

	return all, nil
}
