package moderation

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// FlagChanges puts a version into the queue because probes saw its remote server change. The case keeps the texts, also if the
// server reverts them. It notifies moderators of the first change, and of the first proven one.
func (s *Service) FlagChanges(ctx context.Context, v *core.Version, found []findings.Finding) error {
	if len(found) == 0 {
		return nil
	}

	isNews := false

	c, err := s.update(ctx, v, func(c *Case) (core.Event, error) {
		isNews = false

		if c.Status == Decided && len(withChanges(c.Changes, found, sameText)) == len(c.Changes) {
			return core.Event{}, nil
		}

		if c.Status == Decided { // The decision was about the earlier texts.
			c.Changes = nil
		}

		isNews = len(c.Changes) == 0 || (slices.ContainsFunc(found, isProven) && !slices.ContainsFunc(c.Changes, isProven))

		c.reopen()
		c.Changes, _ = core.First(withChanges(c.Changes, found, sameRule), keptEvidence)

		return core.Event{}, nil
	})
	if err != nil {
		return err
	}

	if !isNews {
		return nil
	}

	return s.notifyModerators(ctx, c, c.changesSummary())
}

func isProven(f findings.Finding) bool { return f.List == findings.Proven }

func sameText(a, b findings.Finding) bool {
	return a.Rule == b.Rule && a.Tool == b.Tool && a.Excerpt == b.Excerpt
}

func sameRule(a, b findings.Finding) bool {
	return a.Rule == b.Rule && a.Tool == b.Tool && (isProven(a) || !isProven(b))
}

// withChanges adds the changes that are not known yet. Proven ones come first.
func withChanges(known, more []findings.Finding, same func(known, other findings.Finding) bool) []findings.Finding {
	all := slices.Clone(known)

	for _, f := range more {
		if !slices.ContainsFunc(known, func(k findings.Finding) bool { return same(k, f) }) {
			all = append(all, f)
		}
	}

	others := slices.DeleteFunc(slices.Clone(all), isProven)
	proven := slices.DeleteFunc(all, func(f findings.Finding) bool { return !isProven(f) })

	return append(proven, others...)
}

// liveChanges returns the flagged changes that count against the version of a case now.
func (s *Service) liveChanges(ctx context.Context, c *Case) ([]findings.Finding, error) {
	if s.Live == nil {
		return nil, nil
	}

	ctx = core.SeeingAll(ctx)

	v, err := s.Store.VersionByID(ctx, c.ID)
	if core.KindOf(err) == core.NotFound {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	return s.Live(ctx, v)
}

func (c *Case) changesSummary() string {
	if len(c.Changes) == 0 {
		return ""
	}

	return "The remote server changed " + c.Changes[0].Tool + ". " + c.Changes[0].Message
}
