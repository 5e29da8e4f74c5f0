package publish

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/permissions"
)

// compareVersions warns if the project's own version is another one, as after npm version.
func (o *publishOptions) compareVersions(p *release) {
	own := project.Read(p.project.Dir)
	if own.About.Version == "" || own.About.Version == p.manifest.Version || !p.manifest.NeedsBundle() {
		return
	}

	o.IO.Warnf("%s has the version %s, but mcp.json has %s, which is published", own.File, progress.Clean(own.About.Version), p.manifest.Version)
}

// checkWithHub refuses a version that needs servers that its users could not install, and shows what changed.
func (o *publishOptions) checkWithHub(ctx context.Context, c *wire.Client, p *release) error {
	specs, _ := core.ParseSpecs(p.manifest.Dependencies)

	for _, spec := range specs {
		rng, err := semver.ParseRange(spec.Range)
		if err != nil || spec.Name.Unlisted() || (o.members.Any() && o.dryRun) { // Other members would be published first.
			continue
		}

		offer, err := o.Versions(nil).Offer(ctx, spec.Name)
		if core.KindOf(err) == core.NotFound || (err == nil && len(resolve.Matching(offer, rng)) == 0) {
			return app.No(core.Errorf(core.Invalid, "%s needs %s %s, which the hub does not have", p.name, spec.Name, spec.Range).
				WithHint("publish it first, or correct \"dependencies\" in mcp.json"))
		}
	}

	o.since(ctx, c, p)

	return nil
}

// since shows what changed since the latest published version, and suggests a version number.
func (o *publishOptions) since(ctx context.Context, c *wire.Client, p *release) {
	s, err := c.Server(ctx, string(p.name))
	if err != nil || s.LatestVersion == nil {
		return // This may be the first version, and the upload reports connection errors.
	}

	if p.there = s.LatestVersion.Version.Version == p.manifest.Version; p.there {
		return
	}

	old, _, err := manifest.Parse(s.LatestVersion.Manifest)
	if err != nil {
		return
	}

	var parts []string

	list, fits := changes.Versions(old, p.manifest), "patch"

	for _, l := range slices.Concat(permissions.CapabilityChanges(old, p.manifest),
		permissions.PermissionChanges(old, p.manifest), permissions.SystemChanges(old, p.manifest)) {
		parts = append(parts, l.Mark+" "+l.Text)
		if l.Mark == "+" || l.Mark == "~" {
			fits = "minor"
		}
	}

	breaking := list.Of(changes.Breaking)
	if len(breaking) > 0 {
		fits = "major"
	}

	if len(parts) == 0 && len(list) > 0 {
		parts = []string{list.Summary(3)}
	}

	if len(parts) == 0 {
		same, _ := permissions.SameTools(p.manifest)
		parts = []string{same + ", same permissions"}
	}

	if len(parts) > 4 {
		parts = append(parts[:4], fmt.Sprintf("and %d more", len(parts)-4))
	}

	was := s.LatestVersion.Version.Version
	o.step("since "+was, "%s (suggested: %s version)", strings.Join(parts, ", "), fits)

	if len(breaking) > 0 && changes.Compatible(was, p.manifest.Version) {
		o.IO.Warnf("projects with ^%s get %s as a compatible update, but %s; consider a new major version",
			was, p.manifest.Version, progress.Clean(breaking.Summary(5)))
	}
}
