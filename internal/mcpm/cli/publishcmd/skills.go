package publishcmd

import (
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/draft"
)

// declareSkills lists the bundle's skills in the published manifest, so that authors need not update digests in mcp.json.
func (p *release) declareSkills() error {
	for _, key := range slices.Sorted(maps.Keys(p.manifest.Servers)) {
		spec := p.manifest.Servers[key]
		if spec.Command != manifest.SkillsCommand {
			continue
		}

		if args := manifest.SkillsEntry().Args; !slices.Equal(spec.Args, args) {
			return core.Errorf(core.Invalid, "servers.%s: %s only serves the folder %s", key, spec.Command, skillserver.Dir).
				WithHint(`set "args" to %s`, core.JSON(args))
		}

		folder, err := p.readSkills()
		if err != nil {
			return err
		}

		spec.Capabilities = manifest.Declare(folder.Capabilities())
		p.manifest.Servers[key] = spec
		p.canonical = p.manifest.Canonical()
		p.replaced = p.canonical

		if err := draft.Errors(p.manifest.Validate(manifest.ForPublish)); err != nil {
			return err
		}
	}

	return nil
}

func (p *release) readSkills() (*skillserver.Folder, error) {
	files, err := p.packer.Files(p.manifest)
	if err != nil {
		return nil, err
	}

	var paths []string
	for _, f := range files {
		paths = append(paths, f.Path)
	}

	return skillserver.Read(os.DirFS(p.project.Dir), paths)
}

// refusePlugin explains the mcp.json of Agent Plugins, which shares only its name with ours.
func refusePlugin(m *manifest.Manifest) error {
	if len(m.Servers) > 0 || !strings.Contains(m.Schema, "://agent-plugins.org/") {
		return nil
	}

	return core.Errorf(core.Invalid, "this mcp.json is in the Agent Plugins format, which mcpm cannot publish").
		WithHint("copy the plugin's server or its skills folder to a new directory, then: mcpm init -C DIR")
}
