package moderation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
)

const (
	keptReports  = 50
	keptEvidence = 20
	keptCleared  = 1000
)

// Report reports a version to the moderators, by default the latest. It needs no account. Malware that a trusted reporter
// reports is quarantined at once.
func (s *Service) Report(ctx context.Context, actor core.Actor, ref, version string, r Report) (err error) {
	if !slices.Contains(Categories, r.Category) {
		return core.Errorf(core.Invalid, "unknown category %.50q", r.Category).WithHint("use %s", strings.Join(Categories, ", "))
	}

	if r.Message, err = checkText("message", r.Message, MaxText); err != nil {
		return err
	}

	v, err := s.Registry.Version(ctx, ref, cmp.Or(version, "latest"))
	if err != nil {
		return err
	}

	role, err := s.roleOf(ctx, actor)
	if err != nil {
		return err
	}

	r.At = s.Now()
	r.Trusted = role != ""
	if actor.HasAccount() {
		r.By = actor.Name
	}

	// There is no event: the audit log of an organization would tell the publisher who reported.
	c, err := s.update(core.SeeingAll(ctx), v, func(c *Case) (core.Event, error) {
		c.reopen()
		c.Reports, c.More = withReport(c.Reports, c.More, r)

		return core.Event{}, nil
	})
	if err != nil {
		return err
	}

	if !r.Trusted {
		return nil
	}

	// Once a moderator has approved a version, a report no longer quarantines it automatically.
	if d := c.Decision(); r.Category == Malware && (d == nil || d.Action != Approve) {
		err = s.quarantine(core.SeeingAll(ctx), v, "a trusted reporter reported malware")
	}

	// The moderators are notified even if the quarantine failed.
	return errors.Join(err, s.notifyModerators(ctx, c, "A trusted reporter reported "+r.Category+"."))
}

// withReport adds a report to those of a case. more is the number of reports that were not kept.
func withReport(reports []Report, more int, r Report) ([]Report, int) {
	if len(reports) == keptReports {
		i := slices.IndexFunc(reports, func(old Report) bool { return !old.Trusted })
		reports = slices.Delete(reports, max(i, 0), max(i, 0)+1)
		more++
	}

	return append(reports, r), more
}

// Flag puts a version into the queue because of a scan. Strong evidence quarantines a published version until a moderator
// decides. It does nothing if the case has this trouble already.
func (s *Service) Flag(ctx context.Context, v *core.Version, trouble string, evidence []findings.Finding) error {
	row, err := caseTable(s).Get(ctx, v.ID)
	if err != nil && core.KindOf(err) != core.NotFound {
		return err
	}

	known := row != nil && row.Value.Trouble == trouble

	if !known {
		c, err := s.update(ctx, v, func(c *Case) (core.Event, error) {
			c.reopen()
			c.Trouble = trouble
			c.Evidence = evidence[:min(len(evidence), keptEvidence)] //nolint:gocritic // The case links to the whole scan.

			return core.Event{}, nil
		})
		if err != nil {
			return err
		}

		if v.State == core.InReview {
			s.notifyPublisher(ctx, v, c, c.Label()+" waits for a moderator", trouble)
		}

		if err := s.notifyModerators(ctx, c, trouble); err != nil {
			return err
		}
	}

	// Quarantine needs strong evidence. A known case is skipped if it has a decision; without one, an earlier run was interrupted
	// before the quarantine.
	if !slices.ContainsFunc(evidence, findings.Finding.Strong) || (known && row.Value.Decision() != nil) {
		return nil
	}

	return s.quarantine(ctx, v, trouble)
}

// Unflag takes a version that waits for publication out of the queue, because a later scan passed, and releases it.
func (s *Service) Unflag(ctx context.Context, v *core.Version) error {
	switch _, err := caseTable(s).Get(ctx, v.ID); {
	case core.KindOf(err) == core.NotFound:
		return s.Registry.Approvals.Flag(ctx, core.System(""), v.ID, "")
	case err != nil:
		return err
	}

	_, err := s.executeDecision(ctx, core.System(""), v, Step{Action: Approve, Reason: "a later scan passed", By: "the hub"})

	return err
}

// EachFlagged calls fn for the versions that wait for a moderator only because of what a scan found.
func (s *Service) EachFlagged(ctx context.Context, fn func(*core.Version, []findings.Finding) error) error {
	rows, err := core.Collect(caseTable(s).All(ctx, core.Query{Where: core.Columns{"lane": urgentLane}, OrderBy: "since"}))
	if err != nil {
		return err
	}

	for _, row := range rows {
		c := &row.Value
		d := c.Decision()
		upheldByModerator := d != nil && d.ByID != "" && d.Action != Approve

		if len(c.Evidence) == 0 || len(c.Reports) > 0 || len(c.Changes) > 0 || upheldByModerator {
			continue
		}

		v, err := s.Store.VersionByID(ctx, c.ID)
		if err == nil {
			err = fn(v, c.Evidence)
		}

		if err != nil && core.KindOf(err) != core.NotFound {
			return err
		}
	}

	return nil
}

// Release closes the case of a published version whose evidence no longer counts, and ends its automatic quarantine.
func (s *Service) Release(ctx context.Context, v *core.Version) error {
	_, err := s.executeDecision(ctx, core.System(""), v, Step{
		Action: Approve,
		Reason: "its evidence was withdrawn, or accepted by the operator",
		By:     "the hub",
	})
	return err
}

// acceptMalware adds an exception for each entry about malware that a moderator has overruled. Without it, mcpm would keep refusing
// the package.
func (s *Service) acceptMalware(ctx context.Context, actor core.Actor, c *Case, step Step) error {
	service := &exceptions.Service{Store: s.Store, Registry: s.Registry, Now: s.Now}

	for _, f := range c.Evidence {
		if !f.Malicious || f.Advisory == "" || f.Package == "" {
			continue
		}

		e := findings.Exception{
			ID:      f.Advisory,
			Package: f.Package,
			Reason:  core.Plain(step.Reason),
			Until:   step.At.UTC().AddDate(1, 0, 0).Format(time.DateOnly),
		}
		if err := service.Overrule(ctx, actor, c.ServerID, c.Name, e); err != nil {
			return err
		}
	}

	return nil
}

// quarantine is the automatic decision. The case stays in the queue.
func (s *Service) quarantine(ctx context.Context, v *core.Version, reason string) error {
	if !v.State.CanBecome(core.Quarantined) {
		return nil
	}

	_, err := s.executeDecision(ctx, core.System(""), v, Step{Action: Quarantine, Reason: reason, By: "the hub"})

	return err
}

// clearedTable has the findings that a moderator found harmless, by server.
func clearedTable(s *Service) core.Table[[]string] {
	return core.Table[[]string]{Store: s.Store, Kind: "cleared findings"}
}

// fingerprint is the same for a finding in later versions, even if it moves within its file.
func fingerprint(f findings.Finding) string {
	sum := sha256.Sum256(core.JSON([]string{f.Rule, f.File, f.Tool, f.Host, f.Package, f.Advisory, f.Excerpt, f.Message}))
	return hex.EncodeToString(sum[:16])
}

// Cleared returns a function that reports whether a moderator has approved a server despite a finding.
func (s *Service) Cleared(ctx context.Context, serverID string) (func(findings.Finding) bool, error) {
	row, err := clearedTable(s).Get(ctx, serverID)
	if core.KindOf(err) == core.NotFound {
		row = &core.Row[[]string]{}
		err = nil
	}

	return func(f findings.Finding) bool { return len(row.Value) > 0 && slices.Contains(row.Value, fingerprint(f)) }, err
}

func (s *Service) clearFindings(ctx context.Context, c *Case) error {
	row, err := clearedTable(s).Get(ctx, c.ServerID)
	if core.KindOf(err) == core.NotFound {
		row = &core.Row[[]string]{Key: c.ServerID, Owner: c.ServerID}
		err = nil // The server owns the row, so a transfer deletes it.
	}

	if err != nil {
		return err
	}

	live, err := s.liveChanges(ctx, c)
	if err != nil {
		return err
	}

	harmless := slices.Concat(c.Evidence, c.Changes, live)
	if len(harmless) == 0 {
		return nil
	}

	for _, f := range harmless {
		row.Value = append(row.Value, fingerprint(f))
	}

	row.Value = row.Value[max(0, len(row.Value)-keptCleared):]

	return clearedTable(s).Save(ctx, row, core.Event{})
}
