package isolated

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/semver"
)

// maxVersions limits the versions in one file.
const maxVersions = 10_000

// chosen is a version to export.
type chosen struct {
	server *core.Server
	*core.Version
	manifest *manifest.Manifest
}

// matching returns the versions that the operator means by NAME, NAME@RANGE, or NAMESPACE/*.
func (s *Service) matching(ctx context.Context, text string) (all []chosen, _ error) {
	namespace, whole := strings.CutSuffix(text, "/*")
	if !whole {
		name, rng := text, ""
		if i := strings.LastIndexByte(text, '@'); i > 0 {
			name, rng = text[:i], text[i+1:]
		}

		parsed, err := core.ParseMirrorName(name)
		if err != nil {
			return nil, err
		}

		return s.fitting(ctx, parsed, rng)
	}

	scope, err := core.ParseScope(namespace)
	if err != nil {
		return nil, err
	}

	for q := (core.ServerQuery{Sort: core.SortName, Limit: 100, Scope: scope}); ; {
		page, err := s.Store.List(ctx, q)
		if err != nil {
			return nil, err
		}

		for _, srv := range page {
			latest, err := s.fitting(ctx, srv.Name, "")
			if err != nil && core.KindOf(err) != core.NotFound {
				return nil, err
			}

			all, q.After = append(all, latest...), &core.ServerAfter{Name: srv.Name}
		}

		if len(page) < q.Limit {
			break
		}
	}

	if len(all) == 0 {
		return nil, core.Errorf(core.NotFound, "the namespace %s has no servers that can be installed", namespace)
	}

	return all, nil
}

// fitting returns the versions in a range that can be installed, the highest first.
func (s *Service) fitting(ctx context.Context, name core.Name, text string) (all []chosen, _ error) {
	srv, err := s.Store.Server(ctx, string(name))
	if err != nil {
		return nil, err
	}

	versions, err := s.Store.Versions(ctx, srv.ID)
	if err != nil {
		return nil, err
	}

	tags := map[string]string{"latest": srv.Latest.Version}
	maps.Copy(tags, srv.DistTags)

	rng, invalid := semver.ParseRange(text)

	for _, v := range versions {
		if v.State.Resolvable() && (v.Version == text || (invalid == nil && rng.Fits(v.Version, tags))) {
			all = append(all, chosen{server: srv, Version: v})
		}
	}

	if len(all) == 0 {
		return nil, core.Errorf(core.NotFound, "%s has no version that can be installed", strings.TrimSuffix(name.String()+"@"+text, "@")).
			WithHint("see its versions with mcpm info %s", name)
	}

	slices.SortStableFunc(all, func(a, b chosen) int { return semver.Compare(b.Version.Version, a.Version.Version) })

	return all, nil
}

// choose returns the named versions, and the highest fitting version of each server that they need.
func (e *export) choose(ctx context.Context) ([]chosen, error) {
	var all []chosen

	seen := map[string]bool{}
	add := func(found []chosen) {
		for _, c := range found {
			if !seen[c.ID] {
				seen[c.ID], all = true, append(all, c)
			}
		}
	}

	for _, text := range e.list.Choice.Servers {
		found, err := e.matching(ctx, text)

		// An increment must still carry the news that all versions were withdrawn.
		if core.KindOf(err) == core.NotFound && !slices.Contains(e.Servers, text) {
			e.warn("%v", err)
		} else if err := e.leaveOut(ctx, text, err); err != nil {
			return nil, err
		}

		add(found)
	}

	for i := 0; i < len(all); i++ {
		if len(all) > maxVersions {
			return nil, core.Errorf(core.TooLarge, "more than %d versions are chosen", maxVersions).WithHint("write several files")
		}

		needs, err := e.complete(ctx, &all[i])
		if err != nil {
			return nil, err
		}

		add(needs)
	}

	return all, nil
}

// complete reads the texts of a version, and returns the versions that it needs.
func (e *export) complete(ctx context.Context, c *chosen) (needs []chosen, err error) {
	if c.Version, err = e.Store.VersionByID(ctx, c.ID); err != nil {
		return nil, err
	}

	if c.manifest, _, err = manifest.Parse(c.Manifest); err != nil {
		return nil, err
	}

	specs, err := core.ParseSpecs(c.manifest.Dependencies)
	if err != nil {
		return nil, err
	}

	for _, id := range slices.Sorted(maps.Keys(specs)) {
		found, err := e.fitting(ctx, specs[id].Name, specs[id].Range)
		if core.KindOf(err) == core.NotFound { // Failing would also keep the recall of that server from the isolated hub.
			e.warn("%s cannot be installed without its dependency: %v", label(c.server.Name, c.Version.Version), err)
			continue
		}

		if err != nil {
			return nil, err
		}

		needs = append(needs, found[0])
	}

	return needs, nil
}
