// Package launcher starts installed servers. It finds the locked files, fills in the user's values, and chooses the
// command: node or Python for packages, the engine for container images, or a program of a bundle.
package launcher

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// startNPM starts the program of an npm package with node, like npx, with the programs of its dependencies in PATH.
func startNPM(doc *packages.Document, r manifest.Runner, s *transport.Server, k CompileCache) error {
	dir := k.Tree
	root := filepath.Join(dir, "node_modules", filepath.FromSlash(doc.Name))

	raw, err := os.ReadFile(filepath.Join(root, "package.json"))
	if err != nil {
		return err
	}

	raw = input.Decoded(raw)

	program, err := programIn(raw, doc.Name, r.Command)
	if err != nil {
		return err
	}

	file := filepath.Join(root, filepath.FromSlash(program))

	s.Args = r.Args
	s.Reads = append(s.Reads, dir)
	s.Command = file

	if isScript(file) {
		s.Command = "node"
		s.Args = append([]string{file}, r.Args...)
	}

	var needs struct {
		Engines struct {
			Node string `json:"node"`
		} `json:"engines"`
	}

	_ = json.Unmarshal(raw, &needs) // Old packages have a list here, which npm ignores, too.

	s.Runtime = needs.Engines.Node
	s.Env = withPath(s.Env, filepath.Join(dir, "node_modules", ".bin"))
	k.Node(s)

	return nil
}

// programIn returns the file of a package's program as npx does: the requested one, or the one with the name of the package.
// Otherwise it is the likely one.
func programIn(manifest []byte, name, asked string) (string, error) {
	var m struct {
		Bin json.RawMessage `json:"bin"`
	}
	if err := json.Unmarshal(manifest, &m); err != nil {
		return "", core.Errorf(core.Invalid, "invalid package.json of %s: %v", name, err)
	}

	base := path.Base(name)
	bins := map[string]string{}

	var one string
	if json.Unmarshal(m.Bin, &one) == nil {
		bins[base] = one
	} else if err := json.Unmarshal(m.Bin, &bins); err != nil || len(bins) == 0 {
		return "", core.Errorf(core.Invalid, "the package %s has no program to start", name)
	}

	if asked == "" && bins[base] == "" {
		asked = likelyProgram(bins)
	}

	asked = cmp.Or(asked, base)

	file := path.Clean(bins[asked])
	if bins[asked] == "" || !filepath.IsLocal(filepath.FromSlash(file)) {
		return "", noProgramError(name, asked, bins)
	}

	return file, nil
}

// likelyProgram chooses a program from a map of names to targets. It takes the only target if there is just one, and otherwise the
// only one whose name contains "mcp". It returns "" if the choice is ambiguous.
func likelyProgram(programs map[string]string) string {
	for _, word := range []string{"", "mcp"} {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(programs)), func(name string) bool { return !strings.Contains(name, word) })
		differs := func(name string) bool { return path.Clean(programs[name]) != path.Clean(programs[names[0]]) }

		if len(names) > 0 && !slices.ContainsFunc(names, differs) {
			return names[0]
		}
	}

	return ""
}

func noProgramError(pkg, asked string, programs map[string]string) error {
	text := fmt.Sprintf("the package %s has no program %q", pkg, asked)
	if len(programs) > 0 {
		text += ", but " + core.Some(slices.Sorted(maps.Keys(programs)), 8)
	}

	return core.Errorf(core.NotFound, "%s", progress.Clean(text))
}

// isScript reports whether a file runs with node: its first line says so, or it has none and is text.
func isScript(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return true // Node reports the error.
	}
	defer f.Close()

	head := make([]byte, 256)
	n, _ := f.Read(head)

	first, _, _ := bytes.Cut(head[:n], []byte{'\n'})
	if bytes.HasPrefix(first, []byte("#!")) {
		return bytes.Contains(first, []byte("node"))
	}

	return slices.Contains([]string{".js", ".mjs", ".cjs"}, path.Ext(filepath.ToSlash(file))) || !bytes.Contains(head[:n], []byte{0})
}

// withPath adds a directory to the front of PATH.
func withPath(env []string, dir string) []string {
	out := slices.Clone(env)
	for i, kv := range out {
		if rest, ok := strings.CutPrefix(kv, "PATH="); ok {
			out[i] = "PATH=" + dir + string(filepath.ListSeparator) + rest
			return out
		}
	}

	return append(out, "PATH="+dir)
}

var entryPoint = lazyregexp.New(`^\s*([A-Za-z0-9._-]+)\s*=\s*([A-Za-z_][\w.]*)\s*:\s*([A-Za-z_][\w.]*)\s*(?:\[.*\])?\s*$`)

// pythonVariables change what Python loads or writes, so a server does not inherit them.
var pythonVariables = []string{"PYTHONPATH", "PYTHONHOME", "PYTHONDONTWRITEBYTECODE", "PYTHONSTARTUP"}

// startPyPI starts the program of a PyPI package with the Python that it was installed for. It can only import the
// standard library and the locked packages.
func startPyPI(r manifest.Runner, s *transport.Server, k CompileCache) error {
	args, err := Python(k.Tree, k.Tree, r)
	if file, isPython, found := findShippedProgram(k.Tree, r); core.KindOf(err) == core.NotFound && found {
		args = []string{"-S", "-s", file}
		err = nil
		if !isPython {
			s.Command = file
			args = nil
		}
	}

	if err != nil {
		return err
	}

	s.Args = append(args, r.Args...)
	env := slices.DeleteFunc(slices.Clone(s.Env), func(kv string) bool {
		name, _, _ := strings.Cut(kv, "=")
		return slices.Contains(pythonVariables, name)
	})
	s.Env = append(env, "PYTHONPATH="+k.Tree)
	s.Reads = append(s.Reads, k.Tree)
	k.Python(s)

	if _, target, err := findEntryPoint(k.Tree, r); err == nil {
		module, _, _ := strings.Cut(target, ":")
		s.Python = transport.PythonCode{Tree: k.Tree, Cache: k.dir("python"), Module: module}
	}

	return nil
}

// findShippedProgram finds a program that a package has as a file instead of an entry point, and reports whether Python runs it.
func findShippedProgram(dir string, r manifest.Runner) (file string, isPython, found bool) {
	for _, name := range []string{"", ".exe"} {
		file = filepath.Join(dir, "bin", filepath.Base(cmp.Or(r.Command, r.Name))+name)

		f, err := os.Open(file)
		if err != nil {
			continue
		}
		defer f.Close()

		head := make([]byte, 8)
		n, _ := f.Read(head) // Unreadable files are reported by the system.

		return file, string(head[:n]) == "#!python", true
	}

	return "", false, false
}

// Python returns the arguments that start the program of a package. The packages are in dir now, and in at when the
// program starts.
func Python(dir, at string, r manifest.Runner) ([]string, error) {
	program, target, err := findEntryPoint(dir, r)
	if err != nil {
		return nil, err
	}

	literal := func(v string) string {
		b, _ := json.Marshal(v) // Strings always marshal, and JSON strings are valid in Python.
		return string(b)
	}

	start := fmt.Sprintf("importlib.import_module('runpy').run_module(%s, run_name='__main__', alter_sys=True)", literal(target))
	if module, function, ok := strings.Cut(target, ":"); ok {
		start = fmt.Sprintf("sys.exit(functools.reduce(getattr, %s.split('.'), importlib.import_module(%s))())", literal(function), literal(module))
	}

	code := fmt.Sprintf("import sys, site, importlib, functools; sys.path[:] = [p for p in sys.path if p]; "+
		"site.setquit(); site.addsitedir(%s); sys.argv[0] = %s; %s", literal(at), literal(program), start)

	return []string{"-S", "-s", "-c", useShippedBytecode() + code}, nil
}

// findEntryPoint finds the program to start among the entry points of all packages in a directory. If no program was requested and none
// is named like the server's package, it takes that package's likely program, or else its module. The target is MODULE:FUNCTION or
// MODULE.
func findEntryPoint(dir string, r manifest.Runner) (program, target string, err error) {
	program = cmp.Or(r.Command, r.Name)
	own := map[string]string{}

	for _, file := range paths.Glob(dir, "*.dist-info/entry_points.txt") {
		raw, err := os.ReadFile(file)
		if err != nil {
			return "", "", err
		}

		project, _, _ := strings.Cut(filepath.Base(filepath.Dir(file)), "-")
		section := ""

		for line := range strings.Lines(string(raw)) {
			line = strings.TrimSpace(line)
			if strings.HasPrefix(line, "[") {
				section = line
			}

			m := entryPoint.FindStringSubmatch(line)
			switch {
			case m == nil || (section != "[console_scripts]" && section != "[gui_scripts]"):
			case packages.SameProject(m[1], program):
				return program, m[2] + ":" + m[3], nil
			case packages.SameProject(project, r.Name):
				own[m[1]] = m[2] + ":" + m[3]
			}
		}
	}

	if _, _, asFile := findShippedProgram(dir, r); r.Command != "" || asFile {
		return "", "", noProgramError(r.Name, program, own)
	}

	if likely := likelyProgram(own); likely != "" {
		return likely, own[likely], nil
	}

	module := strings.ToLower(strings.NewReplacer("-", "_", ".", "_").Replace(r.Name))
	if _, err := os.Stat(filepath.Join(dir, filepath.Base(module), "__main__.py")); err == nil {
		return program, module, nil
	}

	return "", "", noProgramError(r.Name, program, own)
}
