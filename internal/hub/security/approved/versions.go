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
	"github.com/mcphub/mcphub/internal/hub/changelog"
	"github.com/mcphub/mcphub/internal/hub/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// These limit the versions of one approval besides the reviewed one, since every machine gets all of them.
const (
	maxVersions = 100
	maxNumber   = 64
)

// AddJobs keeps the versions of the approvals current. Until then, a new version is not approved.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: "approved-servers", Handle: s.handleEvents})

	// Renaming an account renames its servers without an event for each.
	r.Every("approved-names", time.Hour, func(ctx context.Context) error { return s.refresh(ctx, core.Query{}) })
}

func (s *Service) handleEvents(ctx context.Context, events []core.Event) error {
	if some, err := s.entries().Page(ctx, core.Query{Limit: 1}); len(some) == 0 {
		return err
	}

	ctx, done := core.SeeingAll(ctx), map[string]bool{}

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

		if err := s.refresh(ctx, core.Query{Where: core.Columns{"server": id}}); err != nil {
			return err
		}
	}

	return nil
}

func (s *Service) refresh(ctx context.Context, q core.Query) error {
	for row, err := range s.entries().All(ctx, q) {
		if err != nil {
			return err
		}

		before := core.JSON(row.Value)
		if err := s.cover(ctx, &row.Value); err != nil && core.KindOf(err) != core.NotFound {
			return err
		}

		if slices.Equal(before, core.JSON(row.Value)) {
			continue
		}

		if err := s.entries().Save(ctx, row, core.Event{}); err != nil {
			return err
		}

		s.Registry.Changed()
	}

	return nil
}

// cover sets the names of an approval, and the versions in its range that have no risky change since the reviewed one.
func (s *Service) cover(ctx context.Context, e *entry) error {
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

	e.Server, e.Names = srv.Name.String(), append([]string{string(srv.Name)}, former...)
	e.Versions, e.Held = e.sort(all, publisher == e.Publisher)
	e.Recalled = nil

	for _, v := range all {
		if v.Version == e.Version {
			e.NoTools = e.Range != e.Version && !listsTools(v)
		}

		if registry.Recalled(v) && len(v.Version) <= maxNumber && len(e.Recalled) < maxVersions {
			e.Recalled = append(e.Recalled, v.Version)
		}
	}

	return nil
}

// sort divides the versions in the range. An approval trusts a publisher, so after a transfer it gains no version. Neither does it
// without the reviewed version to compare with.
func (e *entry) sort(all []*core.Version, samePublisher bool) (covered, held []string) {
	slices.SortFunc(all, func(a, b *core.Version) int {
		return core.CompareVersions(b.Version, b.PublishedAt, a.Version, a.PublishedAt)
	})

	i := slices.IndexFunc(all, func(v *core.Version) bool { return v.Version == e.Version && registry.Available(v) })

	for at, v := range all {
		switch {
		case at == i:
			covered = append(covered, v.Version)
		case !registry.Available(v) || len(v.Version) > maxNumber || !proof.InRange(e.Range, v.Version) || len(covered) >= maxVersions:
		case slices.Contains(e.Versions, v.Version) || (samePublisher && i >= 0 && len(Risks(all[i], v)) == 0):
			covered = append(covered, v.Version)
		case len(held) < maxVersions:
			held = append(held, v.Version)
		}
	}

	return covered, held
}

// Risks returns the changes since a reviewed version for which another needs approval again. What cannot be compared is one.
func Risks(reviewed, v *core.Version) changes.List {
	list, unknown, err := changelog.Compare(reviewed, v)

	switch {
	case err != nil:
		list = append(list, wire.Change{Class: changes.Risky, Text: "its manifest cannot be compared"})
	case unknown && listsTools(reviewed):
		list = append(list, wire.Change{Class: changes.Risky, Text: "it no longer lists its tools"})
	case unknown && listsTools(v):
		list = append(list, wire.Change{Class: changes.Risky, Text: "it lists tools, and the reviewed version did not"})
	}

	return list.Of(changes.Risky)
}

func listsTools(v *core.Version) bool { return v.Facts.Tools+v.Facts.Prompts+v.Facts.Resources > 0 }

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
