// Package mcphub holds no code: this file holds the architecture. It reads the sources with go/parser
// and never asks the go command, whose answer the test cache would keep.
package mcphub

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const module = "github.com/mcphub/mcphub"

// folders says what each folder may import besides itself. Tests, benchmarks, and tools may import everything.
var folders = map[string][]string{
	"internal/lib":    {},
	"internal/core":   {"lib"},
	"internal/format": {"lib", "core"},
	"internal/engine": {"lib", "core", "format"},
	"internal/hub":    {"lib", "core", "format", "engine"},
	"internal/mcpm":   {"lib", "core", "format", "engine"},
	"cmd/mcphub":      {"lib", "core", "format", "engine", "hub"},
	"cmd/mcpm":        {"engine", "mcpm"},
}

// barriers are the rules inside of the folders. Each keeps the packages below from away from those below to, except for
// the packages in but. A package may always import the packages inside of it.
var barriers = []struct {
	from, to, but []string
	why           string
}{
	{from: []string{"engine/sandbox"}, to: []string{"core", "format", "engine"}, why: "the sandbox is reviewed on its own"},
	{from: []string{"hub"}, to: []string{"hub/backend"}, but: []string{"hub/app", "hub/backend"}, why: "services use ports, and only the app chooses backends"},
	{from: []string{"hub/backend"}, to: []string{"hub"}, but: []string{"hub/backend/bleveindex", "hub/backend/opensearch", "hub/backend/localvec"}, why: "backends know no services"},
	{from: []string{"hub"}, to: []string{"hub/api", "hub/web"}, but: []string{"hub/app"}, why: "services know nothing of HTTP"},
	{from: []string{"mcpm"}, to: []string{"mcpm/cli"}, why: "only commands have a terminal"},
	{from: []string{"mcpm/cli/installcmd", "mcpm/cli/securitycmd"}, to: []string{"mcpm/cli/browsecmd", "mcpm/cli/publishcmd", "mcpm/cli/setupcmd"}, why: "what commands share is in app, recall, and installcmd"},
	{from: []string{"mcpm/cli"}, to: []string{"engine/sandbox"}, why: "commands start servers through the launcher"},
	{from: []string{"mcpm/guard"}, to: []string{"engine/launcher", "engine/transport", "engine/sandbox"}, why: "the guard starts nothing, so it can be tested alone"},
	{from: []string{"mcpm/migrate", "mcpm/snippet"}, to: []string{"engine"}, why: "readers open nothing, so they can be fuzzed"},
}

const (
	maxFile, maxTestFile = 400, 600
	maxFunc              = 80
	maxPackage           = 8000
	minPackage           = 150
	maxMethods           = 7
)

// exceptions are intentional violations with their reasons. Keys are "kind path[:name]".
var exceptions = map[string]string{}

var badNames = []string{"util", "utils", "common", "shared", "helper", "helpers", "types", "misc"}

type source struct {
	path, dir string
	test      bool
	generated bool
	file      *ast.File
	fset      *token.FileSet
}

// readSources returns all Go files of the module. The tests share them, and must not change them.
func readSources(t *testing.T) []source {
	t.Helper()

	all, err := parsedSources()
	if err != nil {
		t.Fatal(err)
	}

	return all
}

var parsedSources = sync.OnceValues(parseSources)

func parseSources() ([]source, error) {
	var all []source

	err := filepath.WalkDir(".", func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if d.IsDir() && (strings.HasPrefix(d.Name(), ".") && p != "." || d.Name() == "testdata" || p == "data" || p == "bin") {
			return filepath.SkipDir
		}

		if d.IsDir() || !strings.HasSuffix(p, ".go") {
			return nil
		}

		text, err := os.ReadFile(p)
		if err != nil {
			return err
		}

		fset := token.NewFileSet()

		f, err := parser.ParseFile(fset, p, text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}

		all = append(all, source{path: filepath.ToSlash(p), dir: path.Dir(filepath.ToSlash(p)), test: strings.HasSuffix(p, "_test.go"),
			generated: ast.IsGenerated(f), file: f, fset: fset})

		return nil
	})

	return all, err
}

// broken reports a violation, unless it is an exception.
func broken(t *testing.T, used map[string]bool, key, format string, args ...any) {
	t.Helper()

	if exceptions[key] != "" {
		used[key] = true
		return
	}

	t.Errorf("%s: "+format, append([]any{key}, args...)...)
}

// below returns the first of some directories that is or contains dir.
func below(dir string, parents ...string) (string, bool) {
	i := slices.IndexFunc(parents, func(p string) bool { return strings.HasPrefix(dir+"/", p+"/") })
	if i < 0 {
		return "", false
	}

	return parents[i], true
}

func TestImports(t *testing.T) {
	for _, s := range readSources(t) {
		folder, ok := below(s.dir, slices.Collect(maps.Keys(folders))...)
		if _, inside := below(s.dir, "internal", "cmd"); inside && !ok {
			t.Errorf("%s is in none of the folders that docs/ARCHITECTURE.md describes", s.dir)
		}

		if s.test || !ok {
			continue
		}

		for _, imp := range s.file.Imports {
			to, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module+"/internal/")
			if !ours {
				continue
			}

			if _, ok := below(to, append([]string{strings.TrimPrefix(folder, "internal/")}, folders[folder]...)...); !ok {
				t.Errorf("%s imports %s, but %s may only import %v", s.path, to, folder, folders[folder])
			}

			if why := barred(strings.TrimPrefix(s.dir, "internal/"), to); why != "" {
				t.Errorf("%s must not import %s: %s", s.path, to, why)
			}
		}
	}
}

// barred returns the reason why a package must not import another one, or nothing.
func barred(from, to string) string {
	for _, b := range barriers {
		origin, applies := below(from, b.from...)
		target, reaches := below(to, b.to...)
		_, excepted := below(from, b.but...)

		// The longer of the two paths is the package whose parts may import each other.
		unit := slices.MaxFunc([]string{origin, target}, func(a, b string) int { return len(a) - len(b) })
		_, fromInside := below(from, unit)
		_, toInside := below(to, unit)

		if applies && reaches && !excepted && (!fromInside || !toInside) {
			return b.why
		}
	}

	return ""
}

func TestSizes(t *testing.T) {
	used := map[string]bool{}
	packages := map[string]int{}

	for _, s := range readSources(t) {
		if s.generated {
			continue
		}

		limit, lines := maxFile, codeLines(s.fset, s.file)
		if s.test {
			limit = maxTestFile
		} else {
			packages[s.dir] += lines
		}

		if lines > limit {
			broken(t, used, "file "+s.path, "%d lines of code, at most %d", lines, limit)
		}

		for _, decl := range s.file.Decls {
			checkDecl(t, used, s, decl)
		}
	}

	for dir, lines := range packages {
		if lines > maxPackage {
			broken(t, used, "package "+dir, "%d lines of code, at most %d", lines, maxPackage)
		}
	}

	for key := range exceptions {
		if !used[key] {
			t.Errorf("exception %q is not needed any more", key)
		}
	}
}

// codeLines counts the lines with code, without blank lines and comments.
func codeLines(fset *token.FileSet, node ast.Node) int {
	lines := map[int]bool{}

	ast.Inspect(node, func(n ast.Node) bool {
		if n == nil {
			return false
		}

		if _, ok := n.(*ast.CommentGroup); ok {
			return false
		}

		lines[fset.Position(n.Pos()).Line] = true
		lines[fset.Position(n.End()).Line] = true

		return true
	})

	return len(lines)
}

// small are packages with fewer than minPackage lines and a single importer that should stay, with the reasons.
// Commands of mcpm and the mechanisms of the sandbox need none.
var small = map[string]string{
	"docs":                            "embeds the manual, which is next to it",
	"internal/hub/backend/sqllimiter": "an implementation of a port",
	"internal/hub/backend/memcache":   "an implementation of a port",
	"internal/hub/backend/purge":      "an implementation of a port",
	"internal/lib/checkout":           "cmd/mcphub imports it, too",
}

// TestSmallPackages finds packages that would be easier to read as part of their only importer.
func TestSmallPackages(t *testing.T) {
	lines, importers := map[string]int{}, map[string]map[string]bool{}

	for _, s := range readSources(t) {
		if s.test || s.file.Name.Name == "main" {
			continue
		}

		lines[s.dir] += codeLines(s.fset, s.file)

		for _, imp := range s.file.Imports {
			if to, ours := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module+"/"); ours {
				if importers[to] == nil {
					importers[to] = map[string]bool{}
				}

				importers[to][s.dir] = true
			}
		}
	}

	for dir, n := range lines {
		free := strings.HasPrefix(dir, "internal/mcpm/cli/") || strings.HasPrefix(dir, "internal/engine/sandbox/") || small[dir] != ""
		if n < minPackage && len(importers[dir]) == 1 && !free {
			t.Errorf("%s has %d lines of code and one importer: make it a part of that, or give a reason in small", dir, n)
		}
	}
}

func checkDecl(t *testing.T, used map[string]bool, s source, decl ast.Decl) {
	t.Helper()

	switch d := decl.(type) {
	case *ast.FuncDecl:
		n := codeLines(s.fset, d)
		if n > maxFunc {
			broken(t, used, "func "+s.path+":"+d.Name.Name, "%d lines of code, at most %d", n, maxFunc)
		}

		if d.Name.Name == "init" && d.Recv == nil {
			broken(t, used, "init "+s.path, "init functions register things behind the reader's back")
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			ts, ok := spec.(*ast.TypeSpec)
			if !ok {
				continue
			}

			it, ok := ts.Type.(*ast.InterfaceType)
			if !ok {
				continue
			}

			methods := 0
			for _, f := range it.Methods.List {
				methods += len(f.Names) // embedded interfaces have no names
			}

			if methods > maxMethods {
				broken(t, used, "interface "+s.path+":"+ts.Name.Name, "%d methods, at most %d", methods, maxMethods)
			}
		}
	}
}

func TestNamesAndComments(t *testing.T) {
	documented := map[string]bool{}
	dirs := map[string]bool{}

	for _, s := range readSources(t) {
		if slices.Contains(badNames, path.Base(s.dir)) || slices.Contains(badNames, s.file.Name.Name) {
			t.Errorf("%s: a package named %q says nothing", s.path, s.file.Name.Name)
		}

		if s.test && s.dir != "e2e" && s.dir != "." {
			continue
		}

		dirs[s.dir] = true
		if s.file.Doc != nil && len(s.file.Doc.Text()) > 40 {
			documented[s.dir] = true
		}
	}

	for dir := range dirs {
		if !documented[dir] {
			t.Errorf("%s has no package comment", dir)
		}
	}
}

// TestArchitecture checks that docs/ARCHITECTURE.md lists the packages of the large folders, and names none that is gone.
func TestArchitecture(t *testing.T) {
	text, err := os.ReadFile("docs/ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, m := range regexp.MustCompile("`((?:internal|cmd|bench|e2e|docs|tools)[a-z0-9/]*)/?`").FindAllStringSubmatch(string(text), -1) {
		if _, err := os.Stat(m[1]); err != nil {
			t.Errorf("docs/ARCHITECTURE.md names `%s`, which does not exist", m[1])
		}
	}

	for _, table := range regexp.MustCompile("(?m)^\\| packages in `(.*)` .*\n((?:\\|.*\n)+)").FindAllStringSubmatch(string(text), -1) {
		var named, found []string

		for _, row := range strings.Split(strings.TrimSpace(table[2]), "\n")[1:] {
			named = append(named, strings.Fields(strings.NewReplacer("`", "", ",", "").Replace(strings.Split(row, "|")[1]))...)
		}

		entries, _ := os.ReadDir(table[1]) // A missing folder was reported above.
		for _, e := range entries {
			found = append(found, e.Name())
		}

		slices.Sort(named)

		if diff := cmp.Diff(named, found); diff != "" {
			t.Errorf("the table in docs/ARCHITECTURE.md (-) and the packages in %s (+) differ:\n%s", table[1], diff)
		}
	}
}
