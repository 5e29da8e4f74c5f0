package pypi

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/format/pep508"
)

// Release is a version that the index offers.
type Release struct {
	Version  string
	Yanked   bool
	TooNew   error // TooNew says why the version is not allowed yet, or is nil.
	Lockable bool  // Lockable means that the version may stay in a lockfile, even if it is too new to be chosen.
}

// Releases returns the versions of a project: final ones before prereleases, and the highest first.
func (e *Engine) Releases(ctx context.Context, name string) ([]Release, error) {
	p, err := e.begin().indexes.project(ctx, pep508.Normalize(name))
	if err != nil {
		return nil, err
	}

	var list []Release

	for _, r := range p.releases {
		release := Release{Version: r.version.String(), Yanked: r.yanked}
		if !slices.ContainsFunc(append([]*file{r.first()}, r.wheels...), func(f *file) bool { return !f.late && f.heldBy == "" }) {
			release.TooNew, release.Lockable = tooNew(p, r), !r.first().late
		}

		list = append(list, release)
	}

	return list, nil
}

// RequiresPython returns the versions of Python that a release supports, or "" if the index does not say.
func (e *Engine) RequiresPython(ctx context.Context, name, version string) string {
	p, err := e.begin().indexes.project(ctx, pep508.Normalize(name))
	if err != nil {
		return ""
	}

	for _, r := range p.releases {
		if r.version.String() == version {
			return r.first().python
		}
	}

	return ""
}
