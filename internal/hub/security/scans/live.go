package scans

import (
	"context"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
)

// liveState has the flagged changes of a server at all its addresses.
type liveState struct {
	Changes   []liveChange `json:"changes,omitempty"`
	Unhandled bool         `json:"unhandled,omitempty"` // The score and the case do not reflect the changes yet.
	NeedsScan bool         `json:"needsScan,omitempty"`
	ScannedAt time.Time    `json:"scannedAt,omitzero"` // ScannedAt is when a change last started a scan.
}

// liveListing is what the last probe of an address saw.
type liveListing struct {
	Capabilities []core.Capability `json:"capabilities"`
	VersionID    string            `json:"versionId"` // VersionID is the version that was the latest then.
}

// liveTable has the ID of a server as key. Its rows have no owner, because a transfer of the server would delete them.
func liveTable(s *Service) core.Table[liveState] {
	return core.Table[liveState]{Store: s.Store, Kind: "flagged changes"}
}

// liveListingTable has the ID of a server as key.
func liveListingTable(s *Service) core.Table[liveListing] {
	return core.Table[liveListing]{Store: s.Store, Kind: "checked listing"}
}

// Probed checks the tools and prompts that a probe saw at an entry of the latest version. A flagged change gets into the reports of
// all versions with that address, opens a case, and starts a scan.
func (s *Service) Probed(ctx context.Context, v *core.Version, entry string, list []core.Capability) error {
	row, err := liveTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return err
	}

	last, err := liveListingTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return err
	}

	now := s.Now().UTC().Truncate(time.Second)
	current := liveListing{Capabilities: list, VersionID: v.ID}
	differs := string(core.JSON(last.Value)) != string(core.JSON(current))
	state := &row.Value
	before := string(core.JSON(state.Changes))

	if differs {
		m, _, err := manifest.Parse(v.Manifest)
		if err != nil {
			return err
		}

		seen := sighting{address: uptime.Addresses(m)[entry], list: list, at: now}
		state.Changes = seen.update(state.Changes, seen.flagged(v, last.Value))
	}

	state.Changes = slices.DeleteFunc(state.Changes, func(c liveChange) bool { return c.expired(now) })
	changed := string(core.JSON(state.Changes)) != before

	if changed {
		state.Unhandled = true
		state.NeedsScan = true
	}

	// A change that still holds must outlast the expiry of its row.
	if changed || (len(state.Changes) > 0 && row.ExpiresAt.Sub(now) < riskyTime) {
		row.ExpiresAt = now.AddDate(0, 0, changelog.KeptDays)
		if err := liveTable(s).Save(ctx, row, core.Event{}); err != nil {
			return err
		}
	}

	if err := s.actOnChanges(ctx, v); err != nil {
		return err
	}

	if !differs {
		return nil
	}

	last.Owner = v.ServerID
	last.Value = current

	if err := liveListingTable(s).Save(ctx, last, core.Event{}); err != nil {
		return err
	}

	return s.Rate(ctx, v.ServerID)
}

// actOnChanges updates the score and the case, and starts at most one scan an hour. The next probe repeats what fails.
func (s *Service) actOnChanges(ctx context.Context, v *core.Version) error {
	row, err := liveTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return err
	}

	state := &row.Value
	scanIsDue := state.NeedsScan && s.Now().Sub(state.ScannedAt) >= freshTime

	if !state.Unhandled && !scanIsDue {
		return nil
	}

	defer s.Registry.Changed()

	if err := s.Rate(ctx, v.ServerID); err != nil {
		return err
	}

	found, err := s.LiveFindings(ctx, v)
	if err != nil {
		return err
	}

	if err := s.Moderation.FlagChanges(ctx, v, found); err != nil {
		return err
	}

	if scanIsDue {
		if err := s.enqueue(ctx, v.ID, request{}, core.Event{}); err != nil {
			return err
		}

		state.NeedsScan = false
		state.ScannedAt = s.Now()
	}

	state.Unhandled = false

	return liveTable(s).Save(ctx, row, core.Event{})
}

// changesOf returns the flagged changes at the addresses of a version, including those that a moderator has dismissed.
func (s *Service) changesOf(ctx context.Context, v *core.Version) ([]liveChange, error) {
	if !slices.Contains(v.Facts.PackageTypes, core.RemotePackage) {
		return nil, nil
	}

	row, err := liveTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return nil, err
	}

	if len(row.Value.Changes) == 0 {
		return nil, nil
	}

	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return nil, err
	}

	used := map[string]bool{}
	for _, address := range uptime.Addresses(m) {
		used[address] = true
	}

	declared := manifest.CapabilitiesOf(m)

	return slices.DeleteFunc(row.Value.Changes, func(c liveChange) bool { return !used[c.Address] || c.powerIsIn(declared) }), nil
}

// noteProbedText completes the check of texts if a scan could not ask a remote server, but a probe has checked what it lists.
func (s *Service) noteProbedText(ctx context.Context, v *core.Version, r *findings.Report) error {
	i := slices.IndexFunc(r.Results, func(result findings.Result) bool { return result.Check == "text" && result.Status == findings.NotRun })
	if i < 0 || !slices.Equal(v.Facts.PackageTypes, []string{core.RemotePackage}) {
		return nil
	}

	last, err := liveListingTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return err
	}

	if last.Value.VersionID == v.ID && len(last.Value.Capabilities) > 0 {
		r.Results[i].Status = findings.Completed
		r.Results[i].Reason = ""
	}

	return nil
}

// addLive adds the flagged changes of a remote server to the report of a version.
func (s *Service) addLive(ctx context.Context, v *core.Version, r *findings.Report) error {
	all, err := s.changesOf(ctx, v)
	if err != nil {
		return err
	}

	if len(all) == 0 {
		return nil
	}

	dismissed, err := s.Moderation.Cleared(ctx, v.ServerID)
	if err != nil {
		return err
	}

	var found []findings.Finding

	for _, c := range all {
		for i := range r.Results { // The scan that a change starts finds the same text, without the earlier one.
			r.Results[i].Findings = slices.DeleteFunc(r.Results[i].Findings, c.isRepeatedBy)
		}

		if !dismissed(c.Finding) && !dismissed(c.current()) {
			found = append(found, c.current())
		}
	}

	addResult(r, findings.LiveCheck, findings.Text, found...)

	return nil
}

// LiveFindings returns the flagged changes that count against a version, which the caller may see. A nil Service has none.
func (s *Service) LiveFindings(ctx context.Context, v *core.Version) ([]findings.Finding, error) {
	if s == nil {
		return nil, nil
	}

	var r findings.Report

	if err := s.addLive(ctx, v, &r); err != nil {
		return nil, err
	}

	if err := s.applyExceptions(ctx, v, &r, nil); err != nil {
		return nil, err
	}

	return slices.DeleteFunc(r.Findings(), func(f findings.Finding) bool { return !f.Counts() }), nil
}
