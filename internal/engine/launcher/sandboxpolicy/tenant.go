package sandboxpolicy

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Tenant is a user of a machine that hosts servers for many. Neither the user nor the owner of the project may grant anything of
// that machine.
type Tenant struct {
	Store string // Store is the directory with the locked files.
	Saved string // Saved replaces MCPM_HOME as the place of the files that servers save.

	// CheckFilled fails if the values in a rule, such as "${DATABASE_URL}", may not grant these hosts.
	CheckFilled func(rule string, hosts []string) error
}

// ErrHostedImage refuses a container for a tenant.
var ErrHostedImage = core.Errorf(core.Forbidden, "container images cannot be hosted").WithHint("run the image yourself, and add it as a remote server")

// tenantGrants are the kinds of permissions that mean something without a machine of one's own.
var tenantGrants = []string{"net", "read", "write", "memory", "subprocess"}

// tenantMounts returns the mounts for the permissions of a tenant's server. A path in the project grants the whole project: a server
// could replace that path with a link to the files of another tenant, but it cannot replace the project's directory.
func (at Machine) tenantMounts(p manifest.Permissions, grants Grants) ([]sandbox.Mount, error) {
	for _, g := range grants {
		kind, _, _ := strings.Cut(g, "=")
		if !slices.Contains(tenantGrants, kind) {
			return nil, core.Errorf(core.Forbidden, "a hosted server cannot have the permission %s", g).WithHint("%s --remove %s", at.Allow, shell.Quote(g))
		}
	}

	var project sandbox.Mount

	for _, f := range p.Filesystem {
		path := at.machinePath(f.Path)

		switch {
		case paths.Within(at.Workspace, path):
			project.Path = at.Workspace
			project.Write = project.Write || f.Access == "write"
			createInside(at.Workspace, path)
		case paths.Within(at.Home, path), f.Path == "/tmp": // Each server has its own.
		default:
			return nil, core.Errorf(core.Forbidden, "a hosted server cannot %s %s, a path of the machine", f.Access, f.Path).
				WithHint("use a path in the project, such as ./notes")
		}
	}

	if project.Path == "" {
		return nil, nil
	}

	return []sandbox.Mount{project}, nil
}

// createInside creates the directory for a path without following links out of dir. If it cannot, the server reports what is missing.
func createInside(dir, path string) {
	if LikeFile(path) {
		path = filepath.Dir(path)
	}

	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close()

	rest, below := paths.Below(dir, path)
	if !below {
		return
	}

	if err := root.MkdirAll(rest, 0o755); err != nil {
		return
	}

	for ; filepath.IsLocal(rest) && rest != "."; rest = filepath.Dir(rest) {
		_ = sandbox.HandOverIn(root, rest)
	}
}

// CheckProgram refuses a path as the command of a tenant's server, unless it is a locked file: the sandbox shows a program and what
// is around it. t may be nil.
func (t *Tenant) CheckProgram(command string) error {
	if t == nil || command == "" || filepath.Base(command) == command {
		return nil
	}

	if command == filepath.Clean(command) && paths.Within(t.Store, command) {
		return nil
	}

	return core.Errorf(core.Forbidden, "a hosted server cannot start %s", command).WithHint("name a program on PATH, such as node")
}
