package launcher

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/skillserver"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// useSkillServer starts this program for a bundle of skills. It replaces all arguments, so that a manifest cannot run other
// commands of mcpm or of the hub.
func useSkillServer(s *transport.Server, bundle string) (err error) {
	if s.Command != manifest.SkillsCommand {
		return nil
	}

	if bundle == "" {
		return core.Errorf(core.Invalid, "the command %s needs a bundle", s.Command).
			WithHint(`set "args" to %s in mcp.json`, core.JSON(manifest.SkillsEntry().Args))
	}

	s.Command, s.Args, err = skillserver.Command(bundle)

	return err
}
