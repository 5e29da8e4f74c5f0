package launcher

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// openDependencies verifies and returns the packages that the files of a bundle need, or nil. With npm packages, the
// server starts from their tree, so it changes o.Bundle.
func (ln *Launcher) openDependencies(o *Options) (*packages.Tree, error) {
	art, err := packages.Bundled(o.files())
	if err != nil {
		return nil, err
	}

	if art == nil || o.checkOnly {
		return nil, nil
	}

	tree, err := ln.Packages.OpenArtifact(art, false)
	if err == nil && art.Type == model.RegistryTypeNPM {
		o.Bundle = tree.Dir
	}

	return tree, err
}

// useDependencies makes a server of a bundle find its packages.
func (ln *Launcher) useDependencies(ctx context.Context, tree *packages.Tree, s *transport.Server, o Options) error {
	h, err := ln.Home()
	if err != nil {
		return err
	}

	if tree == nil {
		return nil
	}

	kept := CompileCache{Home: h.CompiledIn(), Tree: tree.Dir, Confined: o.Confined}
	if tree.Note.Type == model.RegistryTypeNPM {
		s.Env = withPath(s.Env, filepath.Join(tree.Dir, "node_modules", ".bin"))
		kept.Node(s)

		return nil
	}

	if !strings.HasPrefix(s.Command, "python") && s.Command != "py" {
		return nil
	}

	python, err := ln.Packages.PythonOf(ctx, tree.Note)
	if err != nil {
		return err
	}

	path := tree.Dir

	s.Env = slices.DeleteFunc(slices.Clone(s.Env), func(kv string) bool {
		name, value, _ := strings.Cut(kv, "=")
		if name == "PYTHONPATH" && strings.HasPrefix(value, o.Bundle) {
			path = value + string(filepath.ListSeparator) + tree.Dir
		}

		return slices.Contains(pythonVariables, name)
	})

	s.Command = python
	s.Args = isolatedPythonArgs(tree.Dir, o.Bundle, s.Args)
	s.Env = append(s.Env, "PYTHONPATH="+path)
	s.Reads = append(s.Reads, tree.Dir)
	kept.Python(s)

	return nil
}

// isolatedPythonArgs returns arguments of Python that run the same script, module, or code with only the standard library, the
// bundle, and the packages in a tree. PYTHONPATH alone would miss their .pth files, which pywin32 needs.
func isolatedPythonArgs(tree, bundle string, args []string) []string {
	i := 0
	for i < len(args) && strings.HasPrefix(args[i], "-") && args[i] != "-m" && args[i] != "-c" {
		i++

		if args[i-1] == "-X" || args[i-1] == "-W" {
			i++
		}
	}

	if i >= len(args) {
		return args
	}

	options := args[:i]
	rest := args[i:]
	first := bundle
	run := "runpy.run_path(sys.argv[0], run_name='__main__')"

	switch rest[0] {
	case "-m":
		rest = rest[1:]
		run = "runpy.run_module(sys.argv[0], run_name='__main__', alter_sys=True)"
	case "-c":
		rest = rest[1:]
		run = "exec(sys.argv[0], {'__name__': '__main__'})"
	default:
		first = filepath.Dir(rest[0])
	}

	dirs, _ := json.Marshal([]string{first, tree}) // Strings always marshal, and JSON strings are valid in Python.
	code := fmt.Sprintf("import sys; dirs = %s; sys.path[:] = dirs[:1] + [p for p in sys.path if p]; import site, "+
		"runpy; site.setquit(); site.addsitedir(dirs[1]); del sys.argv[0]; %s", dirs, run)

	return slices.Concat(options, []string{"-S", "-s", "-c", useShippedBytecode() + code}, rest)
}
