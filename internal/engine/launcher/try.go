package launcher

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/programs"
)

// StartTime is the time that a new server has to start and to list its tools.
const StartTime = time.Minute

// Attempt has the options of Try.
type Attempt struct {
	Values     map[string]string
	InArgs     []string // InArgs holds the secrets that may be in arguments.
	Unconfined bool     // Also start a server that has no sandbox.
	Version    string

	Always bool                    // Always starts the server even if it has answered on this machine before.
	Heard  func(*transport.Report) // Heard gets what the server said. It is optional.
}

// Try starts a server that is being installed, as mcpm run will, and reports whether it answered. It returns false without
// an error if that cannot be tried: values are missing, or the server is remote and may need a sign-in.
func (ln *Launcher) Try(ctx context.Context, in *Installed, a Attempt) (bool, error) {
	h, err := ln.Home()
	if err != nil {
		return false, err
	}

	cleared, err := Clear(ln.Recalls, in)
	if err != nil {
		return false, err
	}

	c, err := ln.Confinement(in, Asked{})
	if err != nil {
		return false, err
	}

	if !c.On && !a.Unconfined {
		return false, nil
	}

	if b := in.Locked.Bundle(); b != nil {
		if in.Bundle, _, err = h.OpenBundle(*b); err != nil {
			return false, err
		}
	}

	o := a.options(in, c)
	o.checkOnly = true

	l, err := ln.Launch(ctx, cleared, o)
	if err != nil {
		return false, err
	}

	if len(l.Missing) > 0 || isRemoteSpec(l.Spec) {
		return false, nil
	}

	mark := answeredMarkPath(h, in.Locked)
	if _, err := os.Stat(mark); err == nil && !a.Always && allAreProjectDir(a.Values, in.Project) && !lacksTools(h, in) {
		return true, nil
	}

	defer ln.Report.Progress("starting "+in.Name.String(), 0).Done()

	o.checkOnly = false
	if l, err = ln.Launch(ctx, cleared, o); err != nil {
		return false, err
	}

	if l.Server == nil {
		return false, nil
	}

	ln.checkConnections(in, l.Server)
	in.watchOutages(l.Server)

	ctx, cancel := context.WithTimeout(ctx, StartTime)
	defer cancel()

	stopCompiling := ln.Precompile(ctx, l.Server)
	defer stopCompiling()

	r, err := transport.Inspect(ctx, l.Server, nil, "mcpm", a.Version)
	if err != nil {
		if e, ok := errors.AsType[*core.Error](err); ok && e.Kind == core.Unavailable {
			e.Message = strings.Replace(e.Message, l.Server.Command, "it", 1)
			e.Hint = otherRuntimeHint(l.Server.Command)

			if WritesItself(e) {
				e.Hint = "a guess: it tries to change its own files, which are locked. Look in its README for a setting that moves its logs or data elsewhere"
			}
		}

		return false, in.StartError(l.Server, err)
	}

	ln.KeepAnswer(in.Locked, r.Capabilities)

	if a.Heard != nil {
		a.Heard(r)
	}

	return true, nil
}

// otherRuntimeHint returns a hint that names the server's Node.js or Python if it is not the one on the user's PATH, or "". Without
// the hint, the user could not tell why the server works in a terminal and fails here.
func otherRuntimeHint(command string) string {
	usual := "node"
	name := "Node.js"

	if base := programs.Name(command); strings.HasPrefix(base, "python") {
		usual = "python3"
		name = "Python"
	} else if base != usual {
		return ""
	}

	used, err := os.Stat(command)
	if err != nil {
		return ""
	}

	if path, err := exec.LookPath(usual); err == nil {
		if found, err := os.Stat(path); err == nil && os.SameFile(used, found) {
			return ""
		}
	}

	return "it ran with the " + name + " at " + command
}

// answeredMarkPath returns the path of a marker file, which records that a server with exactly these files has started on this
// machine. Installing it in another project can then skip the trial start.
func answeredMarkPath(h store.Home, e *store.Locked) string {
	return filepath.Join(h.Dir, "cache", "answered", e.Fingerprint())
}

// Answered returns the names of the tools that a server listed when it was installed, or nil.
func Answered(h store.Home, e *store.Locked) (tools []string) {
	if text, err := os.ReadFile(answeredMarkPath(h, e)); err == nil {
		_ = json.Unmarshal(text, &tools)
	}

	return tools
}

// ToolNames returns the names of the tools among capabilities.
func ToolNames(all []core.Capability) (names []string) {
	for _, c := range all {
		if c.Type == core.Tool {
			names = append(names, c.Name)
		}
	}

	return names
}

// allAreProjectDir reports whether every given value is the project's directory. Other values could be wrong, and need a trial start.
func allAreProjectDir(given map[string]string, p store.Project) bool {
	for _, v := range given {
		if v != p.Dir {
			return false
		}
	}

	return true
}

// lacksTools reports whether a server had fewer tools at its last start than it may have in this project.
func lacksTools(h store.Home, in *Installed) bool {
	n := len(Answered(h, in.Locked))
	if n == 0 || n < len(ToolNames(manifest.CapabilitiesOf(in.Manifest))) {
		return true
	}

	return in.Locked.Of(in.Name).Unlisted() && decidesFileAccess(in.Manifest, "workspace")
}

func (a Attempt) options(in *Installed, c Confinement) Options {
	return Options{
		Bundle:    in.Bundle,
		Confined:  c.On,
		Contained: c.Container,
		Grants:    c.Grants,
		Values:    a.Values,
		InArgs:    a.InArgs,
		Chosen:    in.Locked.Options,
	}
}

// ExpectsTools reports whether a server should have tools. Only a publisher can say that resources or prompts are all it has.
func (in *Installed) ExpectsTools() bool {
	declared := manifest.CapabilitiesOf(in.Manifest)
	return len(declared) == 0 || len(ToolNames(declared)) > 0 || in.Locked.Of(in.Name).Unlisted()
}
