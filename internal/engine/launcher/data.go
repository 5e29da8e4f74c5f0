package launcher

import (
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// withData adds the directories that keep what a server saves outside of its permitted paths. mcpm never deletes them.
// They do not depend on the version, and each alias has its own.
func (ln *Launcher) withData(at sandboxpolicy.Machine, p store.Project, name core.Name, m *manifest.Manifest, o Options) sandboxpolicy.Machine {
	h, err := ln.Home()
	if err != nil || o.Ephemeral { // If Home fails, the launch reports that error later.
		return at
	}

	if o.Tenant != nil { // These names do not depend on where the runner keeps its files.
		own := store.Home{Dir: o.Tenant.Saved}
		at.Private = WorkDir(own, "", name, core.Name(m.Name))
		at.Kept = DataDir(own, store.Project{}, name, core.Name(m.Name))

		return at
	}

	if o.locked != nil { // A server of another branch was not in the lockfile when its project was moved.
		if err := FollowFiles(h, p, name, o.locked.Of(name)); err != nil {
			ln.Report.Warnf("cannot move the files that %s saved before its project was moved: %v", name, err)
		}
	}

	at.Private = ln.workDir(h, p, at.Workspace, name, core.Name(m.Name), o)
	if o.Packed == nil { // A packed project keeps no data, so authors and scans see the first start of a new user.
		at.Kept = DataDir(h, p, name, core.Name(m.Name))
	}

	if o.locked != nil && o.Chosen == nil { // An installation reports these files itself, when it finishes.
		ReportLeftFiles(ln.Report, h, p, name, o.locked.Of(name))
	}

	return at
}

func ownDir(h store.Home, kind, shown, key string) string {
	sum := sha256.Sum256([]byte(key))
	return filepath.Join(h.Dir, kind, core.Nickname(shown)+"-"+hex.EncodeToString(sum[:6]))
}

// DataDir returns the directory with the home directory, the temporary directories, and the volumes of a server in a
// sandbox. of is the server or package behind the name.
func DataDir(h store.Home, p store.Project, name, of core.Name) string {
	source := ""
	if name.IsAlias() {
		source = Source(of)
	}

	return ownDir(h, "data", string(name), p.Dir+"\x00"+string(name)+"\x00"+source)
}

// WorkDir returns where a server keeps files that it saves with relative paths, if it does not work in the project.
// Earlier releases gave all aliases of a package one directory, which stays in use while it has files.
func WorkDir(h store.Home, workspace string, name, of core.Name) string {
	shared := ownDir(h, "work", string(of), workspace+"\x00"+string(of))
	if !name.IsAlias() {
		return shared
	}

	own := ownDir(h, "work", string(name), workspace+"\x00"+Source(of)+"\x00"+string(name))
	if _, err := os.Stat(own); err != nil && HasFiles(shared) {
		return shared
	}

	return own
}

// workDir is WorkDir for a start in a workspace. A server for all projects has one directory, wherever it starts. Earlier releases
// gave it a directory per workspace, and such a directory stays in use if it has files from those releases.
func (ln *Launcher) workDir(h store.Home, p store.Project, workspace string, name, of core.Name, o Options) string {
	dir := WorkDir(h, workspace, name, of)
	if !p.Global || workspace == ln.UserHome || ln.savedEarlier(h, workspace, dir, name, of, o) {
		return dir
	}

	return WorkDir(h, ln.UserHome, name, of)
}

// HasFiles reports whether a directory contains a file that is not empty.
func HasFiles(dir string) bool { return hasFile(dir, func(fs.FileInfo) bool { return true }) }

// hasFile is HasFiles for the files that match.
func hasFile(dir string, match func(fs.FileInfo) bool) (found bool) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error { // A missing directory has none.
		if err != nil {
			return nil
		}

		if !d.Type().IsRegular() {
			return nil
		}

		if info, err := d.Info(); err == nil && info.Size() > 0 && match(info) {
			found = true
			return fs.SkipAll
		}

		return nil
	})

	return found
}

// Saved returns the directories of mcpm in which a server has saved files.
func (ln *Launcher) Saved(h store.Home, p store.Project, name, of core.Name) []string {
	workspace := p.Dir
	if p.Global {
		workspace = ln.UserHome
	}

	return slices.DeleteFunc(ownDirs(h, p, workspace, name, of), func(dir string) bool { return !HasFiles(dir) })
}

func ownDirs(h store.Home, p store.Project, workspace string, name, of core.Name) []string {
	spelled := of
	if !of.Unlisted() {
		spelled = core.Name(of.String())
	}

	return []string{DataDir(h, p, name, spelled), WorkDir(h, workspace, name, spelled)}
}

// Source returns a text that is the same for all versions of a server. The names of images, archives, and repositories
// contain their version.
func Source(name core.Name) string {
	kind, id := name.Package()
	switch kind {
	case core.OCIPackage:
		id, _, _ = strings.Cut(id, "@")
		if i := strings.LastIndexByte(id, ':'); i > strings.LastIndexByte(id, '/') {
			id = id[:i]
		}

		return kind + ":" + id
	case core.GitPackage:
		git := core.ParseGitSource(id)
		return kind + ":" + git.URL + "#" + git.Dir
	case core.PyPIPackage:
		project, _, _ := strings.Cut(id, "[")
		return kind + ":" + project
	case core.MCPBPackage:
		return kind + ":" + core.Nickname(string(name))
	}

	return strings.TrimPrefix(string(name), "@")
}

// placeDefaults makes the relative default paths of a package absolute. Otherwise the server would resolve them against its own
// files.
func (ln *Launcher) placeDefaults(inputs []values.Input, vars map[string]string, p store.Project, name core.Name, m *manifest.Manifest, o Options) {
	for _, in := range inputs {
		if o.Bundle == "" && vars[in.Name] == "" && in.Type == "filepath" && filepath.IsLocal(in.Default) && !strings.HasPrefix(in.Default, "${") {
			vars[in.Name] = ln.placeDefault(in, p, name, m, o)
		}
	}
}

// placeDefault returns the absolute path for a relative default. It is normally in the project. It is in the server's own
// directory if the server is installed for all projects, or if the sandbox would otherwise have to expose the home directory or /.
func (ln *Launcher) placeDefault(in values.Input, p store.Project, name core.Name, m *manifest.Manifest, o Options) string {
	workspace := ln.workspaceOf(p, o)
	here := filepath.Join(workspace, in.Default)

	h, err := ln.Home()
	if err != nil { // If Home fails, the launch reports that error later.
		return here
	}

	dir := WorkDir(h, ln.UserHome, name, core.Name(m.Name))
	own := filepath.Join(dir, in.Default)

	switch {
	case o.Confined && ln.Wide(workspace):
		if p.Global {
			ln.earlierData(h, name, o) // Create the record now, so that files saved after this start are not attributed to an earlier release.
		}
	case !p.Global || here == workspace:
		return here
	case ln.savedEarlier(h, workspace, here, name, core.Name(m.Name), o):
		if !o.checkOnly && HasFiles(own) {
			ln.Report.Warnf("%s uses %s here, and %s elsewhere. To use one file everywhere: mcpm config -g %[1]s --set %[4]s=FILE", name, here, own, in.Name)
		}

		return here
	}

	if !o.checkOnly {
		_ = os.MkdirAll(dir, 0o700) // The start reports a missing directory.
	}

	return own
}
