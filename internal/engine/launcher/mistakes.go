package launcher

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// RunnerOf returns what starts a script in dir that was given as a program: "node" for server.mjs. It is "" for programs, and for
// files that are not there.
func RunnerOf(dir, command string) string {
	runner := map[string]string{".js": "node", ".mjs": "node", ".cjs": "node", ".py": "python3"}[filepath.Ext(command)]
	if runner == "" || !filepath.IsLocal(command) {
		return ""
	}

	info, err := os.Stat(filepath.Join(dir, command))
	if err != nil {
		return ""
	}

	startsItself := strings.ContainsAny(command, `/\`) && info.Mode()&0o111 != 0
	if startsItself || !info.Mode().IsRegular() {
		return ""
	}

	return runner
}

// StartError explains an error of starting a server: to its author, what is wrong with the command; to others, that the
// publisher has to correct it. Other errors stay as they are.
func (in *Installed) StartError(s *transport.Server, err error) error {
	if e, ok := errors.AsType[*core.Error](err); ok && in.Packed != nil && s != nil {
		stripStorePaths(e, s)
	}

	if e, ok := errors.AsType[*core.Error](err); ok && e.Kind == core.Unavailable {
		in.nameServer(e, s)

		in.outages.nameHosts(e)
		e.Hint = cmp.Or(in.Guess(e), in.guessReadOnlyDir(s, e), e.Hint)
	}

	if s == nil || core.KindOf(err) != core.NotFound {
		return err
	}

	if in.Locked != nil {
		file, relErr := filepath.Rel(in.Bundle, s.Command)
		if relErr != nil {
			return err
		}

		inBundle := in.Bundle != "" && filepath.IsLocal(file)
		unusable := errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)

		if !inBundle || !unusable {
			return err
		}

		what := "is not executable"
		if errors.Is(err, fs.ErrNotExist) {
			what = "is missing"
		}

		return core.Errorf(core.NotFound, "%s %s is broken: its program %s %s", in.Name, in.Version(), progress.Clean(filepath.ToSlash(file)), what).
			WithHint("report it to the publisher, or install another version; to list them: mcpm info %s --versions", in.Name).WithCause(err)
	}

	if runner := RunnerOf(in.Bundle, s.Command); runner != "" {
		name := progress.Clean(s.Command)

		return core.Errorf(core.NotFound, "%s is not a program", name).
			WithHint(`%s is a file in this directory. Use "%s %s" as the command; in mcp.json: "command": "%s", "args": ["${bundle}/%s"]`,
				name, runner, name, runner, name).WithCause(err)
	}

	return err
}

var inStore = lazyregexp.New(`(file://)?[^\s"'(]*[/\\]store[/\\](sha512|packages[/\\]trees)[/\\][\w-]+[/\\]`)

// stripStorePaths removes the store's directories from the paths in an error, so that the author sees paths as they are in the
// project.
func stripStorePaths(e *core.Error, s *transport.Server) {
	e.Message = inStore.ReplaceAllString(e.Message, "")

	for i := range e.Issues {
		e.Issues[i].Message = inStore.ReplaceAllString(e.Issues[i].Message, "")
	}

	if e.Kind == core.Unavailable && s.Sandbox != nil {
		e.Hint = "it ran in the sandbox, with the \"permissions\" of mcp.json; to compare: mcpm test --sandbox=false"
	}
}

// WritesItself reports whether a server did not start because it wants to write into its package. No permission allows that.
func WritesItself(err error) bool {
	e, ok := errors.AsType[*core.Error](err)
	return ok && len(e.Issues) > 0 && readOnly.MatchString(e.Issues[0].Message) && inStore.MatchString(e.Issues[0].Message)
}

// nameServer makes an error speak of the server, and not of the program that runs it.
func (in *Installed) nameServer(e *core.Error, s *transport.Server) {
	if s == nil || s.Command == "" {
		return
	}

	rest, named := strings.CutPrefix(e.Message, s.Command+" ")
	if named && (in.Name != "" || packages.RuntimeIn(filepath.Base(s.Command)) != "") {
		e.Message = cmp.Or(in.Name.String(), "the server") + " " + rest
	}

	if e.Hint == transport.StartManually && in.Locked != nil {
		e.Hint = "to see all of its output: mcpm run" + in.Project.Flag() + " " + in.Name.String()
	}
}
