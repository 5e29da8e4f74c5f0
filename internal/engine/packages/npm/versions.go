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
	TooNew     bool      // TooNew means that the version was published after the allowed time.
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
			list = append(list, Release{Version: version, Deprecated: bool(m.Deprecated), TooNew: !p.oldEnough(version, r.by), Published: p.Time[version]})
		}
	}

	return p.Tags, list, nil
}
