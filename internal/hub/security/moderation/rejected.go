package moderation

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
)

// Rejected reports whether a version is yanked because a moderator rejected it.
func (s *Service) Rejected(ctx context.Context, v *core.Version) (bool, error) {
	if v.State != core.Yanked {
		return false, nil
	}

	row, err := caseTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return false, err
	}

	decision := row.Value.Decision()

	return decision != nil && decision.Action == Reject, nil
}
