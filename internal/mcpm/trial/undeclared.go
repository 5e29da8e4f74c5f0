package trial

import (
	"context"
	"maps"
	"os"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// ProposeForEntry returns the permissions for an entry of the official registry, whose format has no place for them. It
// returns nil if the entry starts no npm or PyPI package, or seems to need nothing. The manifest stays as it is, since the
// lockfile has its digest.
func (t *Trial) ProposeForEntry(ctx context.Context, name core.Name, entry *manifest.Manifest, e *store.Locked) (*manifest.Permissions, error) {
	key, spec, err := t.Launcher.Packages.Entry(entry, "")
	if err != nil {
		return nil, err
	}

	if spec.Package == nil || !slices.Contains([]string{model.RegistryTypeNPM, model.RegistryTypePyPI}, spec.Package.RegistryType) {
		return nil, nil
	}

	if err := t.download(ctx, entry, e); err != nil {
		return nil, err
	}

	m := *entry
	pkg := *spec.Package
	m.Servers = maps.Clone(entry.Servers)
	spec.Package = &pkg
	m.Servers[key] = spec

	ev, err := t.readCode(core.Name(pkg.RegistryType+":"+pkg.Identifier), &m, e)
	if err != nil {
		return nil, err
	}

	if err := t.propose(ctx, name, ev, &m, e); err != nil {
		return nil, err
	}

	if m.Permissions == nil {
		return nil, nil
	}

	// Directories are only created for permissions in a manifest, so missing ones are dropped. The server then saves in its
	// private home directory.
	at := Place{Dir: t.Launcher.Workspace(t.Project), Workspace: t.Launcher.Workspace(t.Project), Home: t.Launcher.UserHome}
	m.Permissions.Filesystem = slices.DeleteFunc(m.Permissions.Filesystem, func(f manifest.PathPermission) bool {
		_, err := os.Stat(at.absolute(f.Path))
		return err != nil
	})

	return unionPermissions(nil, *m.Permissions), nil
}
