// Package changelog records how servers change: from version to version, and for remote servers also between versions.
package changelog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const (
	// maxChanges limits the changes in one record. The most important come first, and the others are counted.
	maxChanges = 500

	// newsAge is how long a change is worth a notification. Older ones come from an import, or from before the history existed.
	newsAge = 7 * 24 * time.Hour
)

// Store is the part of the store that the service uses.
type Store interface {
	core.Records
	core.Servers
	core.Versions
}

// Service keeps the history.
type Service struct {
	Store   Store
	Now     func() time.Time
	Changed func() // Changed invalidates cached pages.

	// WithTools returns a version with the tools that it really offers.
	WithTools func(context.Context, *core.Version) (*core.Version, error)
}

// recordTable has the server as owner. The key is the ID of a version, or a new one for a change between versions.
func recordTable(s *Service) core.Table[wire.ChangeRecord] {
	return core.Table[wire.ChangeRecord]{
		Store: s.Store,
		Kind:  "change",
		Name:  "changes",
		Columns: func(r wire.ChangeRecord) core.Columns {
			return core.Columns{"happened_at": r.At}
		},
	}
}

// AddJobs registers the follower. It starts with the first event, so a hub that is upgraded gets the history of its versions.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: "changes", Handle: s.handleEvents})
}

func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	ctx = core.SeeingAll(ctx)
	known := map[string][]*core.Version{} // An import has many events for one server.

	for _, ev := range events {
		state, ok := strings.CutPrefix(ev.Action, "version.")
		if !ok || !slices.Contains([]core.State{core.Published, core.Deprecated, core.Yanked, core.Unpublished}, core.State(state)) {
			continue
		}

		serverID, err := s.serverOf(ctx, ev)
		if err == nil && known[serverID] == nil {
			known[serverID], err = s.Store.Versions(ctx, serverID)
		}

		if err == nil {
			err = s.recordVersion(ctx, known[serverID], ev.Name[strings.LastIndexByte(ev.Name, ' ')+1:])
		}

		if err != nil && core.KindOf(err) != core.NotFound {
			return err
		}
	}

	return nil
}

// serverOf returns the ID of the server of an event, whose subject is the server for imports, and otherwise the version.
func (s *Service) serverOf(ctx context.Context, ev core.Event) (string, error) {
	v, err := s.Store.VersionByID(ctx, ev.Subject)
	if core.KindOf(err) == core.NotFound {
		return ev.Subject, nil
	}

	if err != nil {
		return "", err
	}

	return v.ServerID, nil
}

// previousVersion returns the highest version below next that users could have installed, or nil. Prereleases count only if next is one.
func previousVersion(all []*core.Version, next *core.Version) (found *core.Version) {
	order := func(a, b *core.Version) int {
		return core.CompareVersions(a.Version, a.PublishedAt, b.Version, b.PublishedAt)
	}
	early := func(v *core.Version) bool { return strings.Contains(strings.Split(v.Version, "+")[0], "-") }

	for _, v := range all {
		usable := v.State != core.Unpublished && v.State != core.Quarantined && (!early(v) || early(next))
		if usable && order(v, next) < 0 && (found == nil || order(v, found) > 0) {
			found = v
		}
	}

	return found
}

// Compare returns the changes between two versions: in their manifests, and in the tools that the hub saw. It reports whether their tools are unknown.
func Compare(old, new *core.Version) (list changes.List, unknown bool, err error) {
	was, _, err := manifest.Parse(old.Manifest)
	if err != nil {
		return nil, false, err
	}

	is, _, err := manifest.Parse(new.Manifest)
	if err != nil {
		return nil, false, err
	}

	if old.Mirrored && was.Permissions == nil { // Most catalogs do not list permissions, so do not report the new version's permissions as added.
		was.Permissions = is.Permissions
	}

	list = changes.Versions(was, is)
	before := toolsOf(old, was)
	after := toolsOf(new, is)
	unknown = len(before) == 0 || len(after) == 0

	if !unknown && (old.Seen.By != "" || new.Seen.By != "") {
		list = list.With(changes.Capabilities(before, after))
	}

	return list, unknown, nil
}

func toolsOf(v *core.Version, m *manifest.Manifest) []core.Capability {
	if v.Seen.By != "" {
		return v.Capabilities
	}

	return manifest.CapabilitiesOf(m)
}

// Scanned adds to the records of a version and of its successors what follows from the tools that a scan has just seen.
func (s *Service) Scanned(ctx context.Context, scanned *core.Version) error {
	ctx = core.SeeingAll(ctx)

	all, err := s.Store.Versions(ctx, scanned.ServerID)
	if err != nil {
		return err
	}

	for _, v := range all {
		if core.CompareVersions(v.Version, v.PublishedAt, scanned.Version, scanned.PublishedAt) < 0 {
			continue
		}

		old := previousVersion(all, v)
		if old == nil || (v.ID != scanned.ID && old.ID != scanned.ID) {
			continue
		}

		if err := s.recordVersion(ctx, all, v.Version); err != nil {
			return err
		}
	}

	return nil
}

// withScannedTools leaves out what probes saw, since Listed records its changes.
func (s *Service) withScannedTools(ctx context.Context, v *core.Version) (*core.Version, error) {
	full, err := s.WithTools(ctx, v)
	if err != nil {
		return nil, err
	}

	if full.Seen.By == core.SeenByProbe {
		return v, nil
	}

	return full, nil
}

func (s *Service) recordVersion(ctx context.Context, all []*core.Version, number string) error {
	i := slices.IndexFunc(all, func(v *core.Version) bool { return v.Version == number })
	if i < 0 || len(all) < 2 {
		return nil
	}

	v := all[i]
	old := previousVersion(all, all[i])

	row, err := recordTable(s).GetOrNew(ctx, v.ID)

	switch {
	case err != nil:
		return err
	case v.State == core.Unpublished && row.Revision > 0:
		return recordTable(s).Delete(ctx, row, core.Event{})
	case v.State == core.Unpublished || old == nil:
		return nil
	case row.Revision > 0 && (row.Value.From != old.Version || row.Value.More > 0):
		return nil
	}

	if old, err = s.withScannedTools(ctx, old); err != nil {
		return err
	}

	if v, err = s.withScannedTools(ctx, v); err != nil {
		return err
	}

	found, unknown, err := Compare(old, v)
	if err != nil {
		return nil //nolint:nilerr // A manifest that cannot be read must not stop the history of other servers.
	}

	known := changes.List(row.Value.Changes)
	list := known.With(found)
	unknown = unknown && (row.Revision == 0 || row.Value.Unknown)

	if len(list) == 0 || (len(list) == len(known) && unknown == row.Value.Unknown) {
		return nil
	}

	row.Owner = v.ServerID
	row.Value = wire.ChangeRecord{At: v.PublishedAt.UTC(), From: old.Version, Version: v.Version, Unknown: unknown, Changes: known}

	return s.save(ctx, row, v.Name, list)
}

// save stores a record, together with the event that tells followers of a risky change, and with other rows.
func (s *Service) save(ctx context.Context, row *core.Row[wire.ChangeRecord], name core.Name, list changes.List, others ...core.RecordChange) error {
	r := &row.Value
	hasNewRisk := len(list.Of(changes.Risky)) > len(changes.List(r.Changes).Of(changes.Risky))

	r.ID = row.Key
	r.Class = list.Class()
	r.Changes, r.More = core.First(list, maxChanges)

	var ev core.Event

	if hasNewRisk && s.Now().Sub(r.At) < newsAge {
		when := "In version " + r.Version
		if r.From == "" {
			when = "Without a new version"
		}

		ev = core.System("changes").Event(core.ActionServerRisky, row.Owner, name.String())
		ev.Reason = fmt.Sprintf("%s, %s.", when, list.Of(changes.Risky).Summary(3))
	}

	defer s.Changed()

	return s.Store.WriteRecords(ctx, ev, append(others, recordTable(s).Saving(row))...)
}

// History returns a page of the records of a server, the newest first. With a nil server, they are of all that the viewer can see.
func (s *Service) History(ctx context.Context, srv *core.Server, q core.Query) (page []wire.ChangeRecord, last core.Cursor, err error) {
	q.Visible = true
	q.OrderBy = "happened_at"
	q.Descending = true
	servers := map[string]*core.Server{}

	if srv != nil {
		q.Owner = srv.ID
		q.Visible = false
		servers[srv.ID] = srv
	}

	rows, err := recordTable(s).Page(ctx, q)

	for _, row := range rows {
		if servers[row.Owner] == nil {
			if servers[row.Owner], err = s.Store.Server(ctx, row.Owner); err != nil {
				return nil, last, err
			}
		}

		row.Value.Server = servers[row.Owner].Name.String() // The name may have changed since.
		page = append(page, row.Value)
		last = row.Cursor
	}

	return page, last, err
}

// Breaks returns the breaking changes of an upload whose version number promises compatibility, and the version compared with.
func (s *Service) Breaks(ctx context.Context, v *core.Version) (changes.List, string, error) {
	all, err := s.Store.Versions(core.SeeingAll(ctx), v.ServerID)
	if err != nil && core.KindOf(err) != core.NotFound {
		return nil, "", err
	}

	// Skip yanked versions: one that was yanked for a breaking change must not become the baseline.
	old := previousVersion(slices.DeleteFunc(all, func(v *core.Version) bool { return !v.State.Resolvable() }), v)
	if old == nil || !changes.Compatible(old.Version, v.Version) {
		return nil, "", nil
	}

	list, unknown, err := Compare(old, v)
	if err != nil {
		return nil, "", err
	}

	if unknown && old.Facts.Capabilities() > 0 {
		list = append(list, wire.Change{Class: changes.Breaking, Text: "it no longer lists its tools"})
	}

	return list.Of(changes.Breaking), old.Version, nil
}
