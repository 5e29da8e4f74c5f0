// Package verdicts finds out what is known about the security of versions, for every command that shows it. It keeps the last
// report of each version, so that a command without a network still has a verdict, with its date.
package verdicts

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
)

// atOnce is the number of concurrent requests.
const atOnce = 8

// Version names a version, and where it comes from.
type Version struct {
	Name     core.Name
	Version  string
	Registry string
	Manifest string // Manifest is the digest of its mcp.json.
}

// Locked returns the version in an entry of a lockfile.
func Locked(id core.Name, e *store.Locked) Version {
	return Version{Name: e.Of(id), Version: e.Version, Registry: e.Registry, Manifest: e.Manifest}
}

// Source has the reports of hubs, and those of the starter catalog.
type Source struct {
	Home     store.Home
	Client   func(hub string) (*wire.Client, error) // Client fails in offline mode.
	Patience time.Duration                          // Patience is how long hubs have to answer.
}

// Reports returns the report of each version, or nil for one without a report. It tells hubs which versions it wants.
func (s Source) Reports(ctx context.Context, versions []Version) []*wire.Security {
	ctx, cancel := context.WithTimeout(ctx, s.Patience)
	defer cancel()

	reports := make([]*wire.Security, len(versions))

	var group errgroup.Group
	group.SetLimit(atOnce)

	for i, v := range versions {
		group.Go(func() error {
			reports[i] = s.report(ctx, v)
			return nil
		})
	}

	_ = group.Wait() // No request fails the others.

	return reports
}

func (s Source) report(ctx context.Context, v Version) *wire.Security {
	if !store.IsHub(v.Registry) {
		return s.kept(v)
	}

	c, err := s.Client(v.Registry)
	if err != nil {
		return s.kept(v)
	}

	report, err := c.Security(ctx, string(v.Name), v.Version)
	if err != nil {
		return s.kept(v)
	}

	s.keep(v, report)

	return report
}

// Unnamed is like Reports, but no hub learns which versions it wants. Hubs only list the verdicts of latest versions, so the
// findings, and the verdicts of older versions, are those that this machine saw last. listed says which verdicts are current.
func (s Source) Unnamed(ctx context.Context, versions []Version) (reports []*wire.Security, listed []bool) {
	ctx, cancel := context.WithTimeout(ctx, s.Patience)
	defer cancel()

	reports = make([]*wire.Security, len(versions))
	listed = make([]bool, len(versions))
	lists := map[string][]wire.SharedVerdict{}

	for i, v := range versions {
		reports[i] = s.kept(v)

		if _, asked := lists[v.Registry]; !asked {
			lists[v.Registry] = s.list(ctx, v.Registry)
		}

		for _, shared := range lists[v.Registry] {
			if shared.Versions[v.Name.String()] == v.Version {
				reports[i] = s.update(v, reports[i], shared.Verdict)
				listed[i] = true
			}
		}
	}

	return reports, listed
}

func (s Source) list(ctx context.Context, registry string) []wire.SharedVerdict {
	if !store.IsHub(registry) {
		return nil
	}

	c, err := s.Client(registry)
	if err != nil {
		return nil
	}

	list, err := c.Verdicts(ctx)
	if err != nil {
		return nil
	}

	return list.Verdicts
}

// update gives a kept report, which may be nil, a newer verdict.
func (s Source) update(v Version, report *wire.Security, verdict core.Verdict) *wire.Security {
	if report == nil {
		report = &wire.Security{Name: v.Name.String(), Version: v.Version}
	}

	if report.Verdict != verdict {
		report.Verdict = verdict
		s.keep(v, report)
	}

	return report
}

func (s Source) path(v Version) string {
	return s.Home.Path("cache", "verdicts", store.ShortHash(v.Registry+" "+string(v.Name)+" "+v.Version)+".json")
}

// kept returns the report that this machine has without asking anyone, or nil.
func (s Source) kept(v Version) *wire.Security {
	if v.Registry == store.Starter {
		return catalog.Scan(v.Manifest)
	}

	var report wire.Security

	err := store.ReadJSON(s.path(v), &report)
	if err != nil {
		return nil
	}

	if report.Version != v.Version {
		return nil
	}

	return &report
}

func (s Source) keep(v Version, report *wire.Security) {
	_ = store.WriteJSON(s.path(v), report, 0o600) // Without the file, the version is not scanned while the hub is away.
}
