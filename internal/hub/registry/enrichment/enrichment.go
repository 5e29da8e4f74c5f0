// Package enrichment collects what a manifest does not say about a server: the readme and the dependencies of its package, the tools
// that it listed in probes and scans, and the figures of its repository. It keeps the summary of each server up to date with them.
package enrichment

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
)

// Store is the part of the store that the service uses.
type Store interface {
	core.Servers
	core.Versions
	core.Matches
	core.Records
	core.Summaries
}

// Service collects profiles. A nil Service has none.
type Service struct {
	Store    Store
	Packages *contents.Packages
	GitHub   *GitHub // GitHub is nil if the hub does not ask it.
	Changed  func()  // Changed tells caches that a page is out of date.
	Now      func() time.Time
	Log      *slog.Logger
}

// Profile is what is known about a version besides its manifest. Each part can be empty.
type Profile struct {
	Package    contents.Package
	Examples   []manifest.Example // Examples has the calls that worked in a scan.
	Repository Repository
	Requests   []manifest.Example // Requests has the examples that come with the starter catalog.

	listings listings
}

// packageTable has the ID of a version as key.
func packageTable(s *Service) core.Table[contents.Package] {
	return core.Table[contents.Package]{Store: s.Store, Kind: "package profile"}
}

// Of returns the profile of a version, which the caller may see.
func (s *Service) Of(ctx context.Context, srv *core.Server, v *core.Version) (p Profile, err error) {
	if s == nil {
		return p, nil
	}

	if shipped := shippedFor(srv, v); shipped.Package.Name != "" {
		p.Package = shipped.Package
		p.Requests = shipped.Requests
	} else if p.Package, err = valueOf(ctx, packageTable(s), v.ID); err != nil {
		return p, err
	}

	if p.listings, err = s.listingsOf(ctx, v); err != nil {
		return p, err
	}

	p.Examples = p.listings.Examples

	if name := s.GitHub.nameOf(srv); name != "" {
		p.Repository, err = valueOf(ctx, repositoryTable(s), name)
	}

	return p, err
}

func valueOf[T any](ctx context.Context, table core.Table[T], key string) (value T, err error) {
	row, err := table.GetOrNew(ctx, key)
	if err != nil {
		return value, err
	}

	return row.Value, nil
}

// Complete returns a copy of a version with the readme that it lacks, and with the capabilities of WithTools.
func (p Profile) Complete(v *core.Version) *core.Version {
	full := p.listings.applyTo(v)
	if full.Readme == "" {
		full.Readme = p.Package.Readme
	}

	return full
}

// save stores a part of a profile, and updates the summary.
func save[T any](ctx context.Context, s *Service, table core.Table[T], v *core.Version, value T) error {
	row, err := table.GetOrNew(ctx, v.ID)
	if err != nil {
		return err
	}

	row.Value = value
	if err := table.Save(ctx, row, core.Event{}); err != nil {
		return err
	}

	s.Changed()

	_, err = s.summarize(ctx, []string{v.ServerID})

	return err
}

const packageJob = "package-profile"

// AddJobs registers the background work.
func (s *Service) AddJobs(r *jobs.Runner) {
	r.Follow(jobs.Follower{Name: "profiles", Handle: s.follow})
	r.AddQueue(jobs.Queue{Kind: packageJob, Handle: s.readPackage, Retries: jobs.Backoff(time.Hour, 2, 6)})

	if s.GitHub != nil {
		r.AddTask(jobs.Task{Name: "repositories", Every: 10 * time.Minute, Delay: time.Minute, Run: s.readRepositories})
	}
}

// batch is how many servers the store reads at once.
const batch = 100

// follow summarizes the servers with a new latest version, and has their packages read.
func (s *Service) follow(ctx context.Context, events []core.Event) error {
	var servers, versions []string

	for _, e := range events {
		if state, ok := strings.CutPrefix(e.Action, "version."); ok && core.State(state).Visible() {
			versions = append(versions, e.Subject)
			servers = append(servers, e.Subject) // The subject of an import is the server.
		} else if e.Action == core.ActionServerCreated || e.Action == core.ActionServerUpdated {
			servers = append(servers, e.Subject)
		}
	}

	for part := range slices.Chunk(versions, batch) {
		owners, err := s.Store.Owners(ctx, part)
		if err != nil {
			return err
		}

		for _, id := range owners {
			servers = append(servers, id)
		}
	}

	slices.Sort(servers)

	for part := range slices.Chunk(slices.Compact(servers), batch) {
		unread, err := s.summarize(ctx, part)
		if err == nil && len(unread) > 0 {
			err = s.Store.WriteRecords(ctx, core.Event{}, unread...)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// summarize updates the summaries of at most 100 servers. It returns the jobs for those whose package has not been read.
func (s *Service) summarize(ctx context.Context, ids []string) (unread []core.RecordChange, err error) {
	ctx = core.SeeingAll(ctx)

	servers, err := s.Store.ServersByID(ctx, ids)
	if err != nil {
		return nil, err
	}

	for _, srv := range slices.DeleteFunc(servers, func(srv *core.Server) bool { return srv.Latest.VersionID == "" }) {
		v, err := s.Store.VersionByID(ctx, srv.Latest.VersionID)
		if err != nil {
			return nil, err
		}

		p, err := s.Of(ctx, srv, v)
		if err != nil {
			return nil, err
		}

		if p.Package.Name == "" && s.Packages.Main(v) != "" {
			unread = append(unread, jobs.Enqueue(packageJob, v.ID, v.ID, nil, s.Now()))
		}

		// A change of any version resets the numbers to those of the manifest, and a server that becomes public hides its probes.
		full := p.Complete(v)
		counted := full.Facts.Tools == srv.Latest.Tools && full.Facts.Prompts == srv.Latest.Prompts && full.Facts.Resources == srv.Latest.Resources &&
			full.Facts.Skills == srv.Latest.Skills

		if !counted {
			if err := s.storeOffered(ctx, full); err != nil {
				return nil, err
			}

			s.Changed()
		}

		if now := p.summary(srv, v); now.Tokens != srv.Tokens || now.Archived != srv.Archived || !now.ReleasedAt.Equal(srv.ReleasedAt) {
			ev := core.System("").Event(core.ActionServerSummarized, srv.ID, srv.Name.String())
			if err := s.Store.SetSummary(ctx, srv.ID, v.ID, now, ev); err != nil {
				return nil, err
			}

			s.Changed()
		}
	}

	return unread, nil
}

func (p Profile) summary(srv *core.Server, v *core.Version) core.Summary {
	sum := core.Summary{Tokens: core.ToolTokens(p.Complete(v).Capabilities), ReleasedAt: v.ReleasedAt(srv.Origin)}
	if sum.ReleasedAt.IsZero() {
		sum.ReleasedAt = p.Package.ReleasedAt.Truncate(time.Second)
	}

	// Besides GitHub's flag and a deprecated package, two more signs count: catalogs write "(archived)" in the title, and the old
	// reference servers live in servers-archived.
	sum.Archived = p.Repository.Archived || p.Package.Deprecated != "" || strings.HasSuffix(strings.ToLower(srv.Title), "(archived)") ||
		strings.HasPrefix(core.RepositoryKey(srv.Repository), "https://github.com/modelcontextprotocol/servers-archived")

	return sum
}

func (s *Service) readPackage(ctx context.Context, job *core.Job) error {
	v, err := s.Store.VersionByID(ctx, job.Subject)
	if core.KindOf(err) == core.NotFound {
		return nil
	} else if err != nil {
		return err
	}

	about, err := s.Packages.Describe(ctx, v)

	kind := core.KindOf(err)
	switch {
	case err == nil:
		return save(ctx, s, packageTable(s), v, *about)
	case kind == core.NotFound || kind == core.Conflict: // Another attempt would get the same answer.
		return nil
	}

	return err
}
