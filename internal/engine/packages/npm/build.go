package npm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// Programs are the programs of this machine that scripts need. Those that are missing are "".
type Programs struct {
	Node    string // Node is the absolute path, like the others.
	NodeGyp string // NodeGyp is the script of node-gyp.
	Python  string
	Headers string // Headers is the directory that has include/node/node.h.
}

// run runs the scripts of a package at its place in the tree, in a copy of its directory: files in the tree are shared
// with other packages, so they must not change.
func (e *Engine) run(ctx context.Context, s *scripted, b *contentstore.Builder) (pack *contentstore.Pack, err error) {
	p, err := e.Programs(ctx)
	if err != nil {
		return nil, err
	}

	if err := s.checkPrograms(p); err != nil {
		return nil, err
	}

	dir, err := e.Build.NewDir()
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	if err := os.Chmod(b.Dir(), 0o755); err != nil { //nolint:gosec // the user of the sandbox may be another one
		return nil, err
	}

	home := filepath.Join(b.Dir(), filepath.FromSlash(s.at))
	original := filepath.Join(b.Dir(), ".original")
	bin := filepath.Join(dir, "bin")
	if err := atomicfile.Move(home, original); err != nil {
		return nil, err
	}

	defer func() {
		if back := errors.Join(os.RemoveAll(home), atomicfile.Move(original, home)); err == nil {
			err = back
		}
	}()

	if err := errors.Join(copyFiles(original, home), os.Mkdir(bin, 0o755)); err != nil { //nolint:gosec // the user of the sandbox may be another one
		return nil, err
	}

	gyp := fmt.Sprintf("#!/bin/sh\nexec %s %s \"$@\"\n", shell.QuotePOSIX(p.Node), shell.QuotePOSIX(p.NodeGyp))
	if err := errors.Join(os.WriteFile(filepath.Join(bin, "node-gyp"), []byte(gyp), 0o755), os.Symlink(p.Node, filepath.Join(bin, "node"))); err != nil { //nolint:gosec // a program
		return nil, err
	}

	job := build.Job{Package: s.source, Dir: home, Write: dir, Change: home, Read: []string{b.Dir()}, Env: s.environment(p, home)}

	for at := s.at; at != "."; at = path.Dir(at) {
		if path.Base(at) == "node_modules" {
			job.Path = append(job.Path, filepath.Join(b.Dir(), filepath.FromSlash(at), ".bin"))
		}
	}

	job.Path = append([]string{filepath.Join(home, "node_modules", ".bin"), bin}, job.Path...)

	job.Read = append(job.Read, build.Installation(p.Node, e.Build.Home)...)
	if s.gyp {
		job.Read = append(job.Read, build.Installation(p.Python, e.Build.Home)...)
		job.Read = append(job.Read, path.Join(p.NodeGyp, "../../../.."))
		job.Read = append(job.Read, filepath.Join(p.Headers, "include", "node")) // The installation may be only the program.
	}

	for _, name := range []string{"preinstall", "install", "postinstall"} {
		if s.scripts[name] == "" {
			continue
		}

		event := job
		event.Command = []string{"/bin/sh", "-c", s.scripts[name]}
		event.Env = append(event.Env, "npm_lifecycle_event="+name, "npm_lifecycle_script="+s.scripts[name])

		if err := e.Build.Run(ctx, event); err != nil {
			return nil, err
		}
	}

	if found, err := e.Host.hasNativeAddon(home); s.gyp && (err != nil || !found) {
		return nil, errors.Join(err, core.Errorf(core.Invalid, "%s cannot be built: its install scripts compiled nothing", s.source).
			WithHint("use another version or another server"))
	}

	return e.take(s, home, original)
}

// checkPrograms returns an error if this machine lacks a program that the scripts need.
func (s *scripted) checkPrograms(p Programs) error {
	wrong := func(what, hint string) error {
		return core.Errorf(core.NotFound, "%s cannot be built: it needs %s", s.source, what).WithHint("%s", hint)
	}

	switch {
	case p.Node == "":
		return wrong("Node.js", "install it and try again")
	case !s.gyp:
		return nil
	case p.NodeGyp == "":
		return wrong("node-gyp", "install npm, which contains it")
	case p.Headers == "":
		return wrong("the header files of Node.js", "install Node.js from its own packages or with a version manager; on Debian and Ubuntu, the package libnode-dev")
	case p.Python == "":
		return wrong("Python 3", "install it and try again")
	}

	return nil
}

// environment returns the variables that npm sets for scripts, except those that describe the user.
func (s *scripted) environment(p Programs, home string) []string {
	headers := ""
	if p.Headers != "" {
		headers = filepath.Join(p.Headers, "include")
	}

	return []string{
		"CPATH=" + headers, "npm_package_name=" + s.source.Name, "npm_package_version=" + s.source.Version, "npm_package_json=" + filepath.Join(home, "package.json"),
		"npm_node_execpath=" + p.Node, "NODE=" + p.Node, "INIT_CWD=" + home,
		"npm_config_node_gyp=" + p.NodeGyp, "npm_config_nodedir=" + p.Headers, "npm_config_python=" + p.Python, "PYTHON=" + p.Python,
		"JOBS=max", "npm_config_build_from_source=true", // Otherwise many scripts first try to download compiled files.
	}
}

// copyFiles copies a directory without its links, which archives do not have.
func copyFiles(from, to string) error {
	return filepath.WalkDir(from, func(at string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		rel, err := filepath.Rel(from, at)
		if err != nil {
			return err
		}

		target := filepath.Join(to, rel)

		switch {
		case d.IsDir():
			return os.Mkdir(target, 0o755) //nolint:gosec // the user of the sandbox may be another one
		case !d.Type().IsRegular():
			return nil
		}

		text, err := os.ReadFile(at)
		if err != nil {
			return err
		}

		info, err := d.Info()
		if err != nil {
			return err
		}

		return os.WriteFile(target, text, info.Mode().Perm()|0o600)
	})
}
