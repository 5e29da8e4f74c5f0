package approved

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/changelog"
)

// Every machine downloads all versions of an approval, so their count and the length of each version number are limited.
const (
	maxVersions = 100
	maxNumber   = 64
)

const follower = "approved-servers"

// AddJobs registers the jobs that update the versions of each approval. A new version is not approved until they have run.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: follower, Handle: s.handleEvents})

	// Renaming an account renames its servers without an event for each.
	r.Every("approved-names", time.Hour, func(ctx context.Context) error { return s.refresh(ctx, core.Query{}) })
}

// catchUp applies the recalls that the follower has not reached. A failure is only logged, because a machine must get its rules even
// while the database takes no writes.
func (s *Service) catchUp(ctx context.Context) {
	if err := s.applyRecalls(ctx); err != nil {
		s.Notary.Log.WarnContext(ctx, "could not apply the latest recalls to approvals", "error", err)
	}
}

func (s *Service) applyRecalls(ctx context.Context) error {
	cursor, err := s.Store.Cursor(ctx, follower)
	if err != nil {
		return err
	}

	tail := jobs.Tail{Seq: max(cursor, s.caughtUp.Load()), Batch: registry.MaxEvents}
	defer func() { s.caughtUp.Store(tail.Seq) }()

	return tail.Read(ctx, s.Store, func(events []core.Event) error {
		recalls := slices.DeleteFunc(slices.Clone(events), func(e core.Event) bool {
			return e.Action != core.ActionOf(core.Quarantined) && e.Action != core.ActionOf(core.Yanked)
		})

		return s.handleEvents(ctx, recalls)
	})
}

func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	if some, err := entryTable(s).Page(ctx, core.Query{Limit: 1}); len(some) == 0 {
		return err
	}

	ctx = core.SeeingAll(ctx)
	done := map[string]bool{}

	for _, ev := range events {
		id := ev.Subject
		if !strings.HasPrefix(ev.Action, "version.") && ev.Action != core.ActionServerRenamed {
			continue
		}

		if v, err := s.Store.VersionByID(ctx, id); err == nil { // The subject is a version or a server.
			id = v.ServerID
		} else if core.KindOf(err) != core.NotFound {
			return err
		}

		if done[id] {
			continue
		}

		done[id] = true

		if err := s.Refresh(ctx, id); err != nil {
			return err
		}
	}

	return nil
}

// Refresh updates the approvals of a server.
func (s *Service) Refresh(ctx context.Context, serverID string) (err error) {
	for range 5 { // Requests and the follower can apply a recall at the same time.
		err = s.refresh(ctx, core.Query{Where: core.Columns{"server": serverID}})
		if !core.LostRace(err) {
			break
		}
	}

	return err
}

func (s *Service) refresh(ctx context.Context, q core.Query) error {
	for row, err := range entryTable(s).All(ctx, q) {
		if err != nil {
			return err
		}

		before := core.JSON(row.Value)
		if err := s.updateCoverage(ctx, &row.Value); err != nil && core.KindOf(err) != core.NotFound {
			return err
		}

		if slices.Equal(before, core.JSON(row.Value)) {
			continue
		}

		if err := entryTable(s).Save(ctx, row, core.Event{}); err != nil {
			return err
		}

		s.Registry.Changed()
	}

	return nil
}

// updateCoverage sets the names of an approval, and the versions in its range that have no risky change since the reviewed one.
func (s *Service) updateCoverage(ctx context.Context, e *entry) error {
	if e.ServerID == "" {
		return nil
	}

	ctx = core.SeeingAll(ctx)

	srv, err := s.Store.Server(ctx, e.ServerID)
	if err != nil {
		return err
	}

	former, err := s.Registry.FormerNames(ctx, string(srv.Name))
	if err != nil {
		return err
	}

	publisher, err := s.publisherOf(ctx, srv)
	if err != nil {
		return err
	}

	all, err := s.Store.Versions(ctx, srv.ID)
	if err != nil {
		return err
	}

	e.Server = srv.Name.String()
	e.Names = append([]string{string(srv.Name)}, former...)
	e.Recalled = nil

	for _, v := range all {
		if registry.Recalled(v) && len(v.Version) <= maxNumber && len(e.Recalled) < maxVersions {
			e.Recalled = append(e.Recalled, v.Version)
		}
	}

	if err := s.classifyVersions(ctx, e, all, publisher == e.Publisher); err != nil {
		return err
	}

	e.storeStarts(all)

	return nil
}

// classifyVersions splits the versions in the approval's range into approved (Versions) and held (Held). An approval trusts one publisher, so
// it gains no versions after a transfer. It also gains none if the reviewed version is no longer available to compare with.
func (s *Service) classifyVersions(ctx context.Context, e *entry, all []*core.Version, samePublisher bool) error {
	slices.SortFunc(all, func(a, b *core.Version) int {
		return core.CompareVersions(b.Version, b.PublishedAt, a.Version, a.PublishedAt)
	})

	i := slices.IndexFunc(all, func(v *core.Version) bool { return v.Version == e.Version && registry.Available(v) })
	settled := e.Versions

	if i >= 0 && e.Range != e.Version {
		known, err := s.knowsTools(ctx, all[i])
		if err != nil {
			return err
		}

		if e.NoTools && known { // The approved versions were accepted without comparing tools, so check them again.
			settled = nil
		}

		e.NoTools = !known
	}

	e.Versions = nil
	e.Held = nil

	for at, v := range all {
		covered := at == i
		hasRoom := len(v.Version) <= maxNumber && len(e.Versions) < maxVersions
		qualifies := registry.Available(v) && hasRoom && proof.InRange(e.Range, v.Version)

		if !covered && !qualifies {
			continue
		}

		covered = covered || slices.Contains(settled, v.Version)
		if !covered && samePublisher && i >= 0 {
			risks, err := s.risks(ctx, all[i], v)
			if err != nil {
				return err
			}

			covered = len(risks) == 0
		}

		if covered {
			e.Versions = append(e.Versions, v.Version)
		} else if len(e.Held) < maxVersions {
			e.Held = append(e.Held, v.Version)
		}
	}

	return nil
}

// risks returns the changes since the reviewed version that make v need a new approval. A failed comparison counts as a risk.
func (s *Service) risks(ctx context.Context, reviewed, v *core.Version) (changes.List, error) {
	wasDeclared := listsTools(reviewed)
	isDeclared := listsTools(v)

	reviewed, err := s.Registry.WithTools(ctx, reviewed)
	if err != nil {
		return nil, err
	}

	if v, err = s.Registry.WithTools(ctx, v); err != nil {
		return nil, err
	}

	list, unknown, err := changelog.Compare(reviewed, v)
	with := func(text string) (changes.List, error) {
		return append(list.Of(changes.Risky), wire.Change{Class: changes.Risky, Text: text}), nil
	}

	switch {
	case err != nil:
		return with("its manifest cannot be compared")
	case !wasDeclared && reviewed.Seen.By != "" && v.Seen.By == "":
		return with("no scan has seen its tools")
	case !unknown:
		return list.Of(changes.Risky), nil
	case wasDeclared:
		return with("it no longer lists its tools")
	case isDeclared:
		return with("it lists tools, and the reviewed version did not")
	}

	return list.Of(changes.Risky), nil
}

// knowsTools reports whether the manifest, a scan, or a probe of a version says what it offers.
func (s *Service) knowsTools(ctx context.Context, v *core.Version) (bool, error) {
	v, err := s.Registry.WithTools(ctx, v)
	if err != nil {
		return false, err
	}

	return listsTools(v), nil
}

func listsTools(v *core.Version) bool { return v.Facts.Capabilities() > 0 }

// publisherOf returns the ID of the owner of a server's namespace, or "".
func (s *Service) publisherOf(ctx context.Context, srv *core.Server) (string, error) {
	n, err := s.Store.Namespace(ctx, strings.ToLower(srv.Name.Scope()))
	if core.KindOf(err) == core.NotFound {
		return "", nil
	}

	if err != nil {
		return "", err
	}

	return n.AccountID, nil
}
