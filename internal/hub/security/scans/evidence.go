package scans

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// addResult adds evidence that is not from a scan. Without findings, it would count as a check that has passed.
func addResult(r *findings.Report, check string, group findings.Group, found ...findings.Finding) {
	if len(found) > 0 {
		r.Results = append(r.Results, findings.NewResult(check, group, found))
	}
}

// addAdvisories adds the advisories that this hub has about a version itself.
func (s *Service) addAdvisories(ctx context.Context, v *core.Version, r *findings.Report) error {
	if s.Advisories == nil {
		return nil
	}

	found, err := s.Advisories(ctx, v)
	if err != nil {
		return err
	}

	addResult(r, findings.AdvisoryCheck, findings.Code, found...)

	return nil
}

// addDecisions adds recalls, and what moderators decided. No exception covers these.
func (s *Service) addDecisions(ctx context.Context, v *core.Version, r *findings.Report) error {
	if err := s.acceptCleared(ctx, v, r); err != nil {
		return err
	}

	if registry.Recalled(v) {
		addResult(r, findings.RecallCheck, findings.Malware, findings.Finding{
			Rule:       "recall/version",
			Severity:   core.Critical,
			Confidence: findings.Certain,
			Malicious:  true,
			Message:    "This version is recalled. " + v.Message,
			SeenAt:     changedAt(v),
		})

		return nil
	}

	rejected, err := s.Moderation.Rejected(ctx, v)
	if err != nil {
		return err
	}

	if rejected {
		addResult(r, findings.ModerationCheck, findings.Malware, findings.Finding{
			Rule:       "moderation/withdrawn",
			Severity:   core.High,
			Confidence: findings.Certain,
			Message:    "A moderator withdrew this version. " + v.Message,
			SeenAt:     changedAt(v),
		})
	}

	return nil
}

func changedAt(v *core.Version) time.Time { return v.StatusChangedAt.UTC().Truncate(time.Second) }

// acceptCleared marks the signs of malice that a moderator found harmless. An approval repairs no flaw, so those still count.
func (s *Service) acceptCleared(ctx context.Context, v *core.Version, r *findings.Report) error {
	cleared, err := s.Moderation.Cleared(ctx, v.ServerID)
	if err != nil {
		return err
	}

	for _, result := range r.Results {
		for i, f := range result.Findings {
			if f.Malicious && f.Counts() && cleared(f) {
				result.Findings[i].Exception = &findings.Exception{ID: f.Rule, Source: findings.ByOperator, Reason: "a moderator found it harmless"}
			}
		}
	}

	return nil
}
