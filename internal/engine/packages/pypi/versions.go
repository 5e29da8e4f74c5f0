package pypi

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/format/pep508"
)

// Release is a version that the index offers.
type Release struct {
	Version string
	Yanked  bool
	TooNew  bool // TooNew means that the version was published after the allowed time.
}

// Releases returns the versions of a project: final ones before prereleases, and the highest first.
func (e *Engine) Releases(ctx context.Context, name string) ([]Release, error) {
	p, err := e.begin().indexes.project(ctx, pep508.Normalize(name))
	if err != nil {
		return nil, err
	}

	var list []Release

	for _, r := range p.releases {
		late := !slices.ContainsFunc(r.wheels, func(f *file) bool { return !f.late })
		list = append(list, Release{Version: r.version.String(), Yanked: r.yanked, TooNew: late && len(r.wheels) > 0})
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

// Supports reports whether an interpreter is among versions such as ">=3.12".
func Supports(python wheel.Python, versions string) bool {
	t, err := newTarget(python)
	return err == nil && t.supports(versions)
}
