package prepare

import (
	"context"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// Directory returns the server in a directory as mcpm publish would pack it. It runs no build, since that would have the
// user's rights. If it cannot be packed, all files in the directory count.
func (p *Preparer) Directory(ctx context.Context, dir string) (*Subject, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}

	m, _, err := store.ReadManifest(store.Project{Dir: dir})
	if err != nil {
		return nil, err
	}

	if m == nil || len(m.Servers) == 0 {
		found := project.Read(dir)
		if found.File == "" {
			return nil, core.Errorf(core.NotFound, "%s has no mcp.json, package.json, pyproject.toml, or go.mod that describes a server", dir).
				WithHint("to scan an installed server: mcpm scan NAME; to describe your own: mcpm init")
		}

		m = &found.About
		if found.Start.Command != "" {
			m.Servers = map[string]manifest.ServerSpec{"default": found.Start}
		}
	}

	s := &Subject{Manifest: m, Source: dir}
	if _, built, _ := project.ImageEntry(m); len(m.Servers) > 0 && !m.NeedsBundle() && !built { // mcpm publish reports the error.
		if project.Read(dir).File == "" { // There is only an mcp.json, and reading that is no check of code.
			s.Source = ""
		}

		return s, nil
	}

	packer := &project.Packer{Machine: p.Packages.Machine, Packages: p.Packages, Report: p.Packages.Report}
	packer.Dir = dir

	s.Bundle = dir

	if !project.Installable(m) {
		return s, nil
	}

	packed, err := packer.Try(ctx, m)
	if err != nil {
		s.Gaps = []findings.Gap{{Kind: findings.Lock, Reason: "it could not be packed with its dependencies: " + err.Error()}}
		return s, ctx.Err()
	}

	s.Bundle = packed.Bundle
	s.Locked = packed.Locked

	return s, nil
}
