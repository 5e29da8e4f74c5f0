package installcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
)

// beyond is a version that is newer than the range in mcp.json.
type beyond struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	Range   string `json:"range"` // the range that excludes it

	Member string `json:"member,omitempty"`

	dev  bool
	flag string
}

// askLatest returns the named servers, or all in mcp.json, whose latest version is newer than their range. It skips
// ranges that already allow it, such as one for prereleases.
func (pl *plan) askLatest(ctx context.Context, refs []app.Ref) (map[*part]map[core.Name]string, error) {
	named, err := pl.direct(pl.on)
	if err != nil {
		return nil, err
	}

	for _, r := range refs {
		if !slices.Contains(named, r.Name) {
			return nil, notInstalled(pl, "update --latest", r.Name)
		}

		if rng := pl.solver.Overrides[r.Name]; rng != "" {
			return nil, core.Errorf(core.Conflict, "%s is fixed to %s by \"overrides\" in mcp.json", r.Name, rng).
				WithHint("change \"overrides\", then run mcpm update %s", r.Name)
		}
	}

	ask := map[*part]map[core.Name]string{}

	for _, pt := range pl.on {
		want, _, err := pt.wanted()
		if err != nil {
			return nil, err
		}

		ask[pt] = map[core.Name]string{}

		for id, spec := range want {
			if pl.solver.Overrides[id] != "" || !among(refs, id) {
				continue
			}

			fits, err := pl.provider.Best(ctx, spec.Name, spec.Range)
			if err != nil {
				return nil, err
			}

			latest, err := pl.provider.Best(ctx, spec.Name, "latest")
			if err != nil {
				return nil, err
			}

			if pl.provider.Newer(ctx, spec.Name, latest, fits) {
				ask[pt][id] = "latest"
			}
		}
	}

	return ask, nil
}

// together removes servers from ask whose latest version conflicts with others, one by one in order of their names, so
// that one server does not block all updates. An update of that server alone explains the conflict.
func (pl *plan) together(ctx context.Context, fresh map[core.Name]bool, ask map[*part]map[core.Name]string) error {
	if _, err := pl.resolve(ctx, fresh, ask); core.KindOf(err) != core.Conflict {
		return err
	}

	for _, pt := range pl.on {
		all := ask[pt]

		ask[pt] = map[core.Name]string{}
		for _, id := range slices.SortedFunc(maps.Keys(all), app.CompareNames) {
			ask[pt][id] = all[id]
			if _, err := pl.resolve(ctx, fresh, ask); core.KindOf(err) == core.Conflict {
				delete(ask[pt], id)
			} else if err != nil {
				return err
			}
		}
	}

	return nil
}

// among reports whether a server was named, or no server was.
func among(refs []app.Ref, name core.Name) bool {
	return len(refs) == 0 || slices.ContainsFunc(refs, func(r app.Ref) bool { return r.Name == name })
}

// widen changes the ranges of the servers in ask to allow the chosen versions, in the same style: an exact version
// stays exact.
func (pl *plan) widen(ask map[*part]map[core.Name]string) error {
	for _, pt := range pl.on {
		want, dev, err := pt.wanted()
		if err != nil {
			return err
		}

		for _, c := range pl.solution {
			if _, ok := ask[pt][c.ID()]; ok {
				pt.edits = append(pt.edits, newEdit(c.ID(), c.Name, rangeLike(want[c.ID()].Range, c.Version), dev[c.ID()]))
			}
		}
	}

	return nil
}

// rangeLike returns a range for a version in the style of the old range.
func rangeLike(old, version string) string {
	_, exact := core.ParseVersion(strings.TrimSpace(old))
	switch _, err := core.ParseVersion(version); {
	case exact == nil:
		return version
	case err == nil && strings.HasPrefix(strings.TrimSpace(old), "~"):
		return "~" + version
	}

	latest, _ := semver.ParseRange("latest") // always valid

	return latest.Save(version)
}

// lookBeyond finds latest versions outside of the ranges in mcp.json. The hub's answers are cached by now, so this is
// cheap. Errors are ignored, because the update itself worked.
func (pl *plan) lookBeyond(ctx context.Context, refs []app.Ref) {
	for _, pt := range pl.on {
		want, dev, err := pt.wanted()
		if err != nil {
			return
		}

		for _, c := range pl.solution {
			spec, ok := want[c.ID()]
			rng := spec.Range

			r, err := semver.ParseRange(rng)
			if !ok || err != nil || r.Tag() != "" || pl.solver.Overrides[c.ID()] != "" || !among(refs, c.ID()) {
				continue
			}

			latest, err := pl.provider.Best(ctx, c.Name, "latest")
			if err == nil && pl.provider.Newer(ctx, c.Name, latest, c.Version) && !r.Fits(latest, nil) {
				pl.beyond = append(pl.beyond, beyond{c.ID().String(), progress.Clean(latest), rng, pt.Member, dev[c.ID()], pt.Flag()})
			}
		}
	}
}

// tellBeyond prints how to install them.
func (pl *plan) tellBeyond(a *app.App, latest bool) {
	flags := ""
	if pl.owner.Global {
		flags = " -g"
	}

	for _, b := range pl.beyond {
		f := flags + b.flag
		if b.dev {
			f += " -D"
		}

		if latest { // --latest tried it
			a.IO.Notef("%s was not updated: %s conflicts with other servers. For details, run mcpm update%s %s --latest\n", b.Name, b.Version, flags+b.flag, b.Name)
			continue
		}

		a.IO.Notef("%s\n", fmt.Sprintf("%s %s is available, outside the range %s. To install it: mcpm install%s %s@%s", b.Name, b.Version, b.Range, f, b.Name, rangeLike("", b.Version)))
	}
}
