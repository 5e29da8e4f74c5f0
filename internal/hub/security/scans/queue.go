package scans

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const (
	scanKind = "scan"

	// jobTime limits a scan together with the search for attestations and the rebuild.
	jobTime = 5 * scanTime

	// freshTime is how long after a scan only maintainers can request another one.
	freshTime = time.Hour
)

// RequestRate limits the scans that one account asks for.
var RequestRate = core.Rate{Limit: 30, Window: time.Hour}

// request is the payload of a scan job.
type request struct {
	Reuse bool `json:"reuse,omitempty"` // Reuse is set if the stored report is new, so that only the steps after the scan are left.

	Background bool `json:"background,omitempty"` // Background is set if the scan counts for the budget, and has the lowest priority.
}

// Request asks for a scan of a version that the actor can see. It does nothing if others than its maintainers ask, and the last
// scan is less than an hour old.
func (s *Service) Request(ctx context.Context, actor core.Actor, ref, version string) (*core.Version, error) {
	if actor.Anonymous() {
		return nil, core.Errorf(core.Unauthenticated, "requesting a scan requires an account").WithHint("sign in: mcpm login")
	}

	v, err := s.Registry.Version(ctx, ref, cmp.Or(version, "latest"))
	if err != nil {
		return nil, err
	}

	last, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	if s.Now().Sub(last.Value.ScannedAt) < freshTime && !actor.May(core.MayPublish, string(v.Name)) {
		return v, nil
	}

	defer s.Registry.Changed()

	return v, s.enqueue(ctx, v.ID, request{}, actor.Event("security.scan_requested", v.ServerID, v.Name.String()+" "+v.Version))
}

// enqueue queues the scan of a version and appends ev, unless the scan is queued already.
func (s *Service) enqueue(ctx context.Context, id string, r request, ev core.Event) error {
	queued, err := jobs.IsQueued(ctx, s.Store, scanKind, id)
	if err != nil {
		return err
	}

	if queued {
		return nil
	}

	defer s.runner.Wake(scanKind)

	return s.Store.WriteRecords(ctx, ev, jobs.Enqueue(scanKind, id, id, r, s.Now()))
}

func (s *Service) scanJob(ctx context.Context, job *core.Job) error {
	var r request
	if err := json.Unmarshal(job.Payload, &r); err != nil {
		return err
	}

	if r.Background {
		ctx = context.WithValue(ctx, background{}, true)
	}

	return s.rescan(ctx, job.Subject, r.Reuse && job.Attempts == 1)
}

// rescan scans a stored version, and acts on the result. It returns jobs.ErrTryLater if the version is held because of a
// temporary failure.
func (s *Service) rescan(ctx context.Context, id string, reuse bool) error {
	ctx, cancel := context.WithTimeout(ctx, jobTime)
	defer cancel()
	defer s.Registry.Changed()

	v, err := s.Store.VersionByID(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	if v.State != core.InReview && v.State != core.Quarantined && !v.State.Fetchable() { //nolint:forbidigo // Recalled versions are scanned, too.
		return nil
	}

	r, err := s.reportFor(ctx, v, reuse)
	if err != nil {
		return err
	}

	// The state of the version may have changed during the scan.
	if v, err = s.Store.VersionByID(ctx, id); err != nil {
		return err
	}

	retry, err := s.actOnReport(ctx, v, r)
	if err == nil && retry {
		return jobs.ErrTryLater
	}

	if err != nil {
		return err
	}

	if !v.State.Visible() {
		return nil
	}

	if s.Started != nil {
		if err := s.Started(ctx, v, r.Start, r.ScannedAt); err != nil {
			return err
		}
	}

	if err := s.updateVulnerabilities(ctx, v, r); err != nil {
		return err
	}

	if !s.runsFullScans() {
		return nil
	}

	attestErr := s.attest(ctx, v)
	rebuildErr := s.Notary.Rebuild(ctx, v)

	if err := errors.Join(attestErr, rebuildErr); err != nil && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "could not check where a version comes from", "server", v.Name, "version", v.Version, "error", err)
	}

	return s.Rate(ctx, v.ServerID)
}

func (s *Service) reportFor(ctx context.Context, v *core.Version, reuse bool) (*storedReport, error) {
	known, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	if reuse && known.Revision > 0 {
		// The report is from the scan before publishing. The upload form and other clients do not show its findings, so they are sent
		// now.
		s.notifyMaintainers(ctx, v, known.Value.Findings())
		return &known.Value, nil
	}

	if known.Value.Carried && known.Value.Full { // A full report from another hub is kept, because a scan on this isolated hub would know less.
		_, err := s.refresh(ctx, &known.Value)
		return &known.Value, err
	}

	r, err := s.scan(ctx, v, s.runsFullScans())
	if err == nil && ctx.Value(background{}) != nil {
		err = s.charge(ctx, r.Cost)
	}

	if err != nil {
		return nil, err
	}

	lastReadFiles := known.Value.Full && known.Value.Count > 0
	if s.Offline && lastReadFiles && r.Count == 0 { // This offline scan could not download the packages, so the earlier report is kept.
		if _, err := s.refresh(ctx, &known.Value); err != nil {
			return nil, err
		}

		return &known.Value, reportTable(s).Save(ctx, known, core.Event{})
	}

	newFindings, err := s.saveReport(ctx, v, r)
	if err == nil {
		s.notifyMaintainers(ctx, v, newFindings)
	}

	return r, err
}

// handleEvents creates alerts, and requests scans of new versions and of those that new advisories affect.
func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	for _, ev := range events {
		// The nightly scans cover old events, except for versions in review.
		if s.Now().Sub(ev.At) > nightlyAge && ev.Action != core.ActionOf(core.InReview) {
			continue
		}

		if err := s.Alerts.Note(ctx, ev); err != nil {
			return err
		}

		if err := errors.Join(s.afterChange(ctx, ev), s.afterException(ctx, ev), s.afterDecision(ctx, ev)); err != nil {
			return err
		}
	}

	if slices.ContainsFunc(events, func(ev core.Event) bool { return strings.HasPrefix(ev.Action, "osv.") }) {
		return errors.Join(s.reconsiderFlagged(ctx), s.eachServer(ctx, s.applyNewAdvisories))
	}

	return nil
}

// afterChange handles a change of a version's state: it requests the scan of a new version, and updates the score of its server.
// Imported versions wait for the nightly scans, since a catalog has thousands.
func (s *Service) afterChange(ctx context.Context, ev core.Event) error {
	var before, after struct {
		VersionID string
		State     core.State
	}

	if ev.Action == actionCarried {
		return s.Rate(ctx, ev.Subject)
	}

	if !strings.HasPrefix(ev.Action, "version.") || json.Unmarshal(ev.After, &after) != nil {
		return nil
	}

	if after.State != core.InReview && !after.State.Visible() {
		return nil
	}

	_ = json.Unmarshal(ev.Before, &before) // An imported version has no earlier state.

	if before.State.Pending() {
		if err := s.enqueue(ctx, after.VersionID, request{Reuse: true}, core.Event{}); err != nil {
			return err
		}
	}

	v, err := s.Store.VersionByID(ctx, after.VersionID)
	if err == nil && v.State.Visible() {
		err = s.Rate(ctx, v.ServerID)
	}

	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}
