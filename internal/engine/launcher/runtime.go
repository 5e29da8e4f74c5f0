package launcher

import (
	"cmp"
	"context"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/toolchain"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// useRuntime gives a server its Node.js or Python: the locked one, or else one of this machine. A container has its own.
func (ln *Launcher) useRuntime(ctx context.Context, name core.Name, m *manifest.Manifest, s *transport.Server, o Options) error {
	if o.Contained {
		return nil
	}

	for _, r := range o.files().RuntimesHere() {
		if err := ln.useLockedRuntime(r, s, o.Confined); err != nil {
			return err
		}
	}

	if o.files() != nil && s.Command == "node" {
		node, err := ln.Packages.NodeOf(ctx, o.files(), cmp.Or(m.Engines[toolchain.Node], s.Runtime))
		if err != nil {
			return err
		}

		if node != "" {
			ln.useNode(s, node)
			return nil
		}
	}

	ln.chooseRuntime(ctx, name, m, s)

	return nil
}

// useNode starts a server with a certain Node.js. The sandbox hides the home of mcpm, so it has to show one that is kept there.
func (ln *Launcher) useNode(s *transport.Server, node string) {
	s.Command = node
	s.Env = withPath(s.Env, filepath.Dir(node))

	if h, err := ln.Home(); err == nil && paths.Within(h.Dir, node) {
		s.Reads = append(s.Reads, filepath.Dir(node))
	}
}

// useLockedRuntime also puts the runtime into PATH, since many servers start node or python themselves.
func (ln *Launcher) useLockedRuntime(r *store.Runtime, s *transport.Server, confined bool) error {
	h, err := ln.Home()
	if err != nil {
		return err
	}

	dir, err := ln.Packages.OpenRuntime(r, false)
	if err != nil {
		return err
	}

	program := toolchain.Program(r.Name, dir)
	if packages.RuntimeIn(s.Command) == r.Name {
		s.Command = program
	}

	s.Env = withPath(s.Env, filepath.Dir(program))
	s.Reads = append(s.Reads, dir)

	if r.Name == toolchain.Python && !slices.ContainsFunc(s.Env, func(kv string) bool { return strings.HasPrefix(kv, "PYTHONPYCACHEPREFIX=") }) {
		CompileCache{Home: h.CompiledIn(), Tree: dir, Confined: confined}.Python(s)
	}

	return nil
}

// chooseRuntime uses another installed Node.js or Python if a server does not support the one on PATH. Without one, the
// server starts anyway, as with npx: many ask for more than they need.
func (ln *Launcher) chooseRuntime(ctx context.Context, name core.Name, m *manifest.Manifest, s *transport.Server) {
	engine := packages.RuntimeIn(s.Command)
	if engine == toolchain.Python {
		// On Windows, a Python on PATH may not work, so it is worth the time to test it.
		if _, err := ln.LookPath(s.Command); err != nil || runtime.GOOS == "windows" {
			working, _ := ln.Packages.Engines.Program(ctx, engine)
			s.Command = cmp.Or(working, s.Command)
		}
	}

	rng := cmp.Or(m.Engines[engine], s.Runtime)
	if rng == "" || engine == "" {
		return
	}

	path, version, fits := ln.Packages.Engines.Choose(ctx, engine, rng)
	if !fits {
		ln.Report.Warnf("%s needs %s %s, but this machine has %s; %s", name, engine, progress.Clean(rng), version, ln.Packages.HowToGet(engine))
	}

	if path != "" {
		s.Command = path
		s.Env = withPath(s.Env, filepath.Dir(path))
	}
}
