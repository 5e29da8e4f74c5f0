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
)

const (
	leaseTime   = 5 * scanTime // also for the rebuild
	maxAttempts = 5
	freshTime   = time.Hour // within which only maintainers can ask for another scan
	cursorName  = "security"
)

// RequestRate limits the scans that one account asks for.
var RequestRate = core.Rate{Limit: 30, Window: time.Hour}

// request is a version that waits for its scan.
type request struct {
	Due      time.Time `json:"due,omitzero"` // also the end of a worker's lease
	Attempts int       `json:"attempts,omitempty"`
	Reuse    bool      `json:"reuse,omitempty"` // its report is new, so only the rest is left
}

func (s *Service) requests() core.Table[request] {
	return core.Table[request]{Store: s.Store, Kind: "scan request"}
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

	last, err := row(ctx, s.reports(), v.ID)
	if err != nil || s.Now().Sub(last.Value.ScannedAt) < freshTime && !actor.May(core.MayPublish, string(v.Name)) {
		return v, err
	}

	defer s.Registry.Changed()

	return v, s.enqueue(ctx, v.ID, request{}, actor.Event("security.scan_requested", v.ServerID, v.Name.String()+" "+v.Version))
}

func (s *Service) enqueue(ctx context.Context, id string, r request, ev core.Event) error {
	if err := s.requests().Save(ctx, &core.Row[request]{Key: id, Value: r}, ev); err != nil && !raced(err) {
		return err
	}

	select {
	case s.wake <- struct{}{}:
	default:
	}

	return nil
}

// Waiting returns how many versions wait for a scan.
func (s *Service) Waiting(ctx context.Context) (int, error) {
	rows, err := s.requests().List(ctx, "")
	return len(rows), err
}

// ScanRequested scans the version that has waited longest, and reports whether there was one.
func (s *Service) ScanRequested(ctx context.Context) (bool, error) {
	rows, err := s.requests().List(ctx, "")

	for _, r := range rows {
		if r.Value.Due.After(s.Now()) {
			continue
		}

		reuse := r.Value.Reuse
		r.Value = request{Due: s.Now().Add(leaseTime), Attempts: r.Value.Attempts + 1}

		if err := s.requests().Save(ctx, r, core.Event{}); raced(err) {
			continue
		} else if err != nil {
			return false, err
		}

		retry, err := s.rescan(ctx, r.Key, reuse)

		return true, errors.Join(err, s.finish(ctx, r, retry || err != nil))
	}

	return false, err
}

func (s *Service) finish(ctx context.Context, r *core.Row[request], retry bool) error {
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	defer s.Registry.Changed()

	switch {
	case ctx.Err() != nil: // the hub stops, and the next one goes on at once
		r.Value = request{Attempts: r.Value.Attempts - 1}
	case retry && r.Value.Attempts < maxAttempts:
		r.Value.Due = s.Now().Add(time.Minute << (2 * (r.Value.Attempts - 1)))
	default:
		return s.requests().Delete(end, r, core.Event{})
	}

	return s.requests().Save(end, r, core.Event{})
}

// rescan scans a stored version, and acts on the result. retry says that it is held for something that may pass.
func (s *Service) rescan(ctx context.Context, id string, reuse bool) (retry bool, err error) {
	v, err := s.Store.VersionByID(ctx, id)
	if core.KindOf(err) == core.NotFound || err == nil && v.State != core.InReview && !v.State.Fetchable() && v.State != core.Quarantined {
		return false, nil
	}

	if err != nil {
		return false, err
	}

	r, err := s.reportFor(ctx, v, reuse)
	if err != nil {
		return false, err
	}

	if v, err = s.Store.VersionByID(ctx, id); err != nil { // a scan takes a while
		return false, err
	}

	if retry, err = s.act(ctx, v, r); err != nil || !v.State.Visible() {
		return retry, err
	}

	if err := s.remember(ctx, v, r); err != nil || !s.full() {
		return false, err
	}

	if err := cmp.Or(s.Notary.Attest(ctx, v), s.Notary.Rebuild(ctx, v)); err != nil && ctx.Err() == nil {
		s.Log.WarnContext(ctx, "could not check where a version comes from", "server", v.Name, "version", v.Version, "error", err)
	}

	return false, s.rate(ctx, v.ServerID)
}

func (s *Service) reportFor(ctx context.Context, v *core.Version, reuse bool) (*stored, error) {
	if known, err := row(ctx, s.reports(), v.ID); err != nil {
		return nil, err
	} else if reuse && known.Revision > 0 {
		s.tell(ctx, v, known.Value.Findings()) // the upload form and other clients do not show them
		return &known.Value, nil
	}

	r, err := s.scan(ctx, v, s.full())
	if err != nil {
		return nil, err
	}

	news, err := s.keep(ctx, v, r)
	if err == nil {
		s.tell(ctx, v, news)
	}

	return r, err
}

// Follow handles the next events, and reports whether there were some. Every step can be repeated, so several hubs may do so.
func (s *Service) Follow(ctx context.Context) (bool, error) {
	seq, err := s.Store.Cursor(ctx, cursorName)
	if err != nil {
		return false, err
	}

	events, err := s.Store.EventsAfter(ctx, seq, 200)
	if err != nil || len(events) == 0 {
		return false, err
	}

	for _, ev := range events {
		// Old events are no news, and the nightly scans cover them. Those leave out versions in review.
		if s.Now().Sub(ev.At) > nightlyAge && ev.Action != core.ActionOf(core.InReview) {
			continue
		}

		if err := cmp.Or(s.Alerts.Note(ctx, ev), s.afterChange(ctx, ev)); err != nil {
			return false, err
		}
	}

	if slices.ContainsFunc(events, func(ev core.Event) bool { return strings.HasPrefix(ev.Action, "osv.") }) {
		if err := s.eachServer(ctx, s.compareAgain); err != nil {
			return false, err
		}
	}

	return true, s.Store.SetCursor(ctx, cursorName, events[len(events)-1].Seq)
}

// afterChange has new versions scanned, and keeps the score of a server that of its latest version. Imported versions wait for
// the night, since a catalog has thousands.
func (s *Service) afterChange(ctx context.Context, ev core.Event) error {
	var before, after struct {
		VersionID string
		State     core.State
	}

	if !strings.HasPrefix(ev.Action, "version.") || json.Unmarshal(ev.After, &after) != nil || after.State != core.InReview && !after.State.Visible() {
		return nil
	}

	_ = json.Unmarshal(ev.Before, &before) // imports have none

	if before.State.Pending() {
		if err := s.enqueue(ctx, after.VersionID, request{Reuse: true}, core.Event{}); err != nil {
			return err
		}
	}

	v, err := s.Store.VersionByID(ctx, after.VersionID)
	if err == nil && v.State.Visible() {
		err = s.rate(ctx, v.ServerID)
	}

	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}
