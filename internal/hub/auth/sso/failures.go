package sso

import (
	"context"
	"errors"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// refused adds a refusal to the audit log, and returns it. user is nil if the provider named none. Outages are not refusals.
func (s *Service) refused(ctx context.Context, p *Provider, user *profile, err error) error {
	e, ok := errors.AsType[*core.Error](err)
	if !ok || e.Kind == core.Unavailable {
		return err
	}

	f := auth.Failure{Method: p.ID, Reason: human.Shorten(core.Plain(e.Message), 200)}

	if user != nil {
		if row, err := identityTable(s).Get(ctx, p.key(user)); err == nil {
			f.Account, _ = s.Store.Account(ctx, row.Owner) // Without it, the event names no account.
		}
	}

	s.Auth.RecordFailure(ctx, f)

	return err
}
