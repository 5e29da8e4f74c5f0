package scans

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Policy says which versions wait for a moderator instead of being published. Those with strong evidence of malware always do.
type Policy struct {
	Hold          core.Risk // Hold is the lowest severity of a proven finding that holds a version, or "".
	Require       []string  // Require has the checks that must have run, if they apply.
	Everything    bool      // Everything reports whether versions without a bundle wait for their full scan, too.
	AllowFailures bool      // AllowFailures publishes a version although a check failed or the advisories are outdated.

	// AllowOutdated publishes a version although the advisories are outdated. It is for hubs that may just have no network.
	AllowOutdated bool
}

// ruling is what the policy makes of a report.
type ruling struct {
	hold       string             // hold is why the version must not be published, or "".
	retry      bool               // retry reports whether another scan may lift the hold.
	evidence   []findings.Finding // evidence has the findings that caused the hold.
	suspicious []findings.Finding // suspicious has the findings that a moderator should see in any case.
}

func (s *Service) judge(ctx context.Context, v *core.Version, r *storedReport) (ruling, error) {
	cleared, err := s.Moderation.Cleared(ctx, v.ServerID)
	if err != nil {
		return ruling{}, err
	}

	accepted := findings.Report{Results: slices.Clone(r.Results)}
	if err := s.applyExceptions(ctx, v, &accepted, nil); err != nil {
		return ruling{}, err
	}

	var out ruling

	for _, f := range slices.DeleteFunc(accepted.Findings(), cleared) {
		if f.Capability || acceptedByOperator(f) {
			continue
		}

		if f.Strong() || s.Policy.holds(f) {
			out.evidence = append(out.evidence, f)
		}

		if f.Malicious && f.Severity.Rank() >= core.High.Rank() {
			out.suspicious = append(out.suspicious, f)
		}
	}

	if len(out.evidence) > 0 {
		out.hold = summarize(out.evidence)
		return out, nil
	}

	if out.hold, err = s.repeatsRecalled(ctx, v); err != nil {
		return out, err
	}

	if out.hold != "" {
		return out, nil
	}

	out.hold = s.Policy.whyIncomplete(r)
	out.retry = out.hold != ""

	return out, nil
}

func (p Policy) holds(f findings.Finding) bool {
	return p.Hold != "" && f.List == findings.Proven && f.Severity.Rank() >= p.Hold.Rank()
}

// summarize names the worst of some findings.
func summarize(findings []findings.Finding) string {
	text := fmt.Sprintf("the scan found %s: %s", findings[0].Rule, findings[0].Message)
	if len(findings) > 1 {
		text += fmt.Sprintf(" (and %d more)", len(findings)-1)
	}

	return text
}

// whyIncomplete returns why a report does not cover what the policy asks for, or "".
func (p Policy) whyIncomplete(r *storedReport) string {
	for _, result := range r.Results {
		required := slices.Contains(p.Require, result.Check)

		switch {
		case result.Status == findings.Failed && (required || !p.AllowFailures):
			return fmt.Sprintf("the check %s failed: %s", result.Check, result.Reason)
		case result.Status != findings.NotRun:
		case required:
			return fmt.Sprintf("this hub requires the check %s, which did not run: %s", result.Check, result.Reason)
		case r.Outdated && result.Group == findings.Dependencies && !p.AllowFailures && !p.AllowOutdated:
			return "the advisories of this hub are outdated"
		}
	}

	return ""
}

// beforePublishing is the publishing stage that scans a version. Clients of the official API expect a version without a bundle to
// be published within their request, so such a version only gets the quick checks here, and its full scan is queued afterwards.
func (s *Service) beforePublishing(ctx context.Context, w *registry.Work) error {
	v := w.Version
	if v.State == core.InReview {
		return nil // The stages run again on approval. The version was scanned before, and its hold records the result.
	}

	waits := s.runsFullScans() && v.Bundle == nil && (s.Policy.Everything || len(s.Policy.Require) > 0)

	r, err := s.scan(ctx, v, s.runsFullScans() && v.Bundle != nil)
	if err == nil && v.Bundle != nil {
		_, err = s.saveReport(ctx, v, r)
	}

	if err != nil {
		// The kind of the error is dropped, because an error with a kind would reject the version instead of causing a retry.
		return fmt.Errorf("scan: %s", err.Error())
	}

	judged, err := s.judge(ctx, v, r)
	if err != nil {
		return err
	}

	w.Flag = judged.hold

	if waits && len(judged.evidence) == 0 {
		w.Flag = findings.Awaited
	}

	return nil
}

// actOnReport updates the hold, the score, and the moderation case of a version from its stored report. It is safe to repeat.
func (s *Service) actOnReport(ctx context.Context, v *core.Version, r *storedReport) (retry bool, err error) {
	judged, err := s.judge(ctx, v, r)
	if err != nil {
		return false, err
	}

	if v.State == core.InReview {
		return judged.retry, s.actInReview(ctx, v, judged)
	}

	if err := s.Rate(ctx, v.ServerID); err != nil {
		return false, err
	}

	if len(judged.suspicious) == 0 || !v.State.Fetchable() { //nolint:forbidigo // It judges a scan.
		return false, nil
	}

	return false, s.Moderation.Flag(ctx, v, summarize(judged.suspicious), judged.suspicious)
}

func (s *Service) actInReview(ctx context.Context, v *core.Version, judged ruling) error {
	_, hold, err := s.Registry.Approvals.Submission(ctx, v)

	switch {
	case err != nil || hold == nil || (judged.hold == "" && hold.Flagged == ""):
		return err
	case judged.hold == "":
		return s.Moderation.Unflag(ctx, v)
	}

	if err := s.Registry.Approvals.Flag(ctx, core.System(""), v.ID, judged.hold); err != nil {
		return err
	}

	return s.Moderation.Flag(ctx, v, judged.hold, judged.evidence)
}
