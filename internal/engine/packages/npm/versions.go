package npm

import (
	"context"
	"maps"
	"slices"
	"time"
)

// Release is a version that the registry offers.
type Release struct {
	Version    string
	Deprecated bool
	TooNew     error     // TooNew says why the version is not allowed yet, or is nil.
	Lockable   bool      // The version may stay in a lockfile, even if it is too new to be chosen.
	Published  time.Time // Published is zero if it was not asked for.
}

// Releases returns the tags and versions of a package, sorted by name.
func (e *Engine) Releases(ctx context.Context, name string) (tags map[string]string, list []Release, err error) {
	r := e.registry(name)

	p, err := r.packument(ctx, name)
	if err != nil {
		return nil, nil, err
	}

	for _, version := range slices.Sorted(maps.Keys(p.Versions)) {
		if m := p.manifest(version); m != nil {
			release := Release{Version: version, Deprecated: bool(m.Deprecated), Published: p.Time[version]}
			if !p.oldEnough(version, r.by) {
				release.TooNew = p.tooNew(version, r.by.strictest(name))
				release.Lockable = p.oldEnough(version, preferences{before: r.by.before})
			}

			list = append(list, release)
		}
	}

	return p.Tags, list, nil
}
