// Package mcphub holds no code. Its test enforces the rules about imports that docs/ARCHITECTURE.md describes.
package mcphub

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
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
	{from: []string{"hub"}, to: []string{"hub/platform/backend"}, but: []string{"hub/app", "hub/platform/backend", "hub/hubtest"}, why: "services use ports, and only the app chooses backends"},
	{from: []string{"hub/platform/backend"}, to: []string{"hub"}, but: []string{"hub/platform/backend/bleveindex", "hub/platform/backend/opensearch", "hub/platform/backend/localvec", "hub/platform/backend/blobstore"}, why: "backends know no services"},
	{
		from: []string{"hub/platform/backend/blobstore"},
		to:   []string{"hub/registry", "hub/search", "hub/security", "hub/runtime", "hub/auth", "hub/community", "hub/governance", "hub/notify", "hub/platform/jobs"},
		why:  "it only needs the limiter, to give up a request's slot while it waits for a bucket",
	},
	{from: []string{"hub"}, to: []string{"hub/api", "hub/web"}, but: []string{"hub/app", "hub/hubtest"}, why: "services know nothing of HTTP"},
	{from: []string{"mcpm"}, to: []string{"mcpm/cli"}, why: "only commands have a terminal"},
	{from: []string{"mcpm/cli/installcmd", "mcpm/cli/securitycmd"}, to: []string{"mcpm/cli/browsecmd", "mcpm/cli/publishcmd", "mcpm/cli/setupcmd"}, why: "what commands share is in app and installcmd"},
	{from: []string{"mcpm/cli"}, to: []string{"engine/sandbox"}, why: "commands start servers through the launcher"},
	{from: []string{"mcpm/guard"}, to: []string{"engine/launcher", "engine/transport", "engine/sandbox"}, why: "the guard starts nothing, so it can be tested alone"},
	{from: []string{"mcpm/migrate", "mcpm/snippet"}, to: []string{"engine"}, why: "readers open nothing, so they can be fuzzed"},
}

// goFiles returns the Go files below a directory. Unlike go list, it includes those for other systems, and the test cache notices
// when they change.
func goFiles(t *testing.T, root string) []string {
	t.Helper()

	var names []string

	err := fs.WalkDir(os.DirFS("."), root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if d.Name() == "testdata" || d.Name() == "node_modules" {
			return fs.SkipDir
		}

		if path.Ext(name) == ".go" {
			names = append(names, name)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return names
}

// imports returns the paths of the packages that a file imports.
func imports(t *testing.T, name string) []string {
	t.Helper()

	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
	if err != nil {
		t.Fatal(err)
	}

	var paths []string

	for _, imp := range file.Imports {
		paths = append(paths, strings.Trim(imp.Path.Value, `"`))
	}

	return paths
}

// internalImports returns the packages below internal that a file imports, such as "hub/registry".
func internalImports(t *testing.T, name string) []string {
	t.Helper()

	var packages []string

	for _, imported := range imports(t, name) {
		if to, ours := strings.CutPrefix(imported, module+"/internal/"); ours {
			packages = append(packages, to)
		}
	}

	return packages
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
	t.Parallel()

	known := slices.Collect(maps.Keys(folders))

	for _, name := range slices.Concat(goFiles(t, "cmd"), goFiles(t, "internal")) {
		dir := path.Dir(name)

		folder, ok := below(dir, known...)
		if !ok {
			t.Errorf("%s is in none of the folders that docs/ARCHITECTURE.md describes", name)
			continue
		}

		if strings.HasSuffix(name, "_test.go") {
			continue
		}

		allowed := append([]string{strings.TrimPrefix(folder, "internal/")}, folders[folder]...)

		for _, to := range internalImports(t, name) {
			if _, ok := below(to, allowed...); !ok {
				t.Errorf("%s imports %s, but %s may only import %v", name, to, folder, folders[folder])
			}

			if why := barred(strings.TrimPrefix(dir, "internal/"), to); why != "" {
				t.Errorf("%s must not import %s: %s", name, to, why)
			}
		}
	}
}

// terminalModules read flags, or draw on a terminal.
var terminalModules = []string{"charm.land", "github.com/charmbracelet", "github.com/spf13/cobra", "github.com/spf13/pflag", "golang.org/x/term"}

func TestOnlyCommandsOfMcpmUseATerminal(t *testing.T) {
	t.Parallel()

	for _, name := range goFiles(t, "internal/mcpm") {
		if _, isCommand := below(name, "internal/mcpm/cli"); isCommand {
			continue
		}

		for _, imported := range imports(t, name) {
			if _, found := below(imported, terminalModules...); found {
				t.Errorf("%s must not import %s: only commands have a terminal", name, imported)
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
