// Package mcphub holds no code: this file holds the architecture. It reads the sources with go/parser
// and never asks the go command, whose answer the test cache would keep.
package mcphub

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/mcphub/mcphub"

// mayImport has the allowed imports. Each package must be in it, or inside of another one (manifest/jsonc), whose row
// then applies. Such packages may also import each other and be imported by the outer one.
var mayImport = map[string][]string{
	// foundation
	"internal/core":       {},
	"internal/sandbox":    {},
	"internal/certs":      {},
	"internal/topk":       {},
	"internal/lazyregexp": {},
	"internal/input":      {},
	"internal/report":     {},
	"internal/vec":        {},
	"internal/limiter":    {},
	// one up
	"internal/analysis":           {"hub"},
	"internal/download":           {"hub"},
	"internal/manifest":           {"hub"},
	"internal/resolve":            {"hub"},
	"internal/digest":             {"hub"},
	"internal/hosts":              {"hub"},
	"internal/conform":            {"hub"},
	"internal/auth":               {"hub"},
	"internal/embed":              {"hub"},
	"internal/safehttp":           {"hub"},
	"internal/bundle":             {"hub", "digest"},
	"internal/cluster":            {"hub"},
	"internal/backend/sqlstore":   {"hub"},
	"internal/backend/blobstore":  {"hub"},
	"internal/backend/bleveindex": {"hub", "analysis"},
	"internal/backend/opensearch": {"hub", "analysis", "cluster"},
	"internal/backend/weaviate":   {"hub", "cluster"},
	"internal/backend/localvec":   {"hub", "vec"},
	"internal/backend/memcache":   {"hub"},
	"internal/wire":               {"hub", "manifest", "digest", "scan"},
	"internal/install":            {"hub", "manifest", "digest", "hosts", "bundle", "trust"},
	"internal/secret":             {"hub", "install"},
	"internal/catalogs":           {"hub", "manifest", "digest", "wire", "safehttp"},
	"internal/gateway":            {"hub", "sandbox"},
	"internal/packages":           {"hub", "manifest", "digest", "safehttp", "catalogs", "bundle", "resolve", "install", "sandbox"},
	"internal/values":             {"hub", "manifest", "install", "secret"},
	"internal/versions":           {"hub", "manifest", "digest", "resolve", "install", "wire", "trust", "verify"},
	"internal/guard":              {"hub", "install", "scan"},
	"internal/migrate":            {"hub", "manifest", "hosts", "bundle"},
	"internal/snippet":            {"hub", "manifest", "hosts", "migrate"},
	// services of a user's machine
	"internal/launcher":          {"hub", "manifest", "install", "packages", "values", "gateway", "sandbox", "advisory/local", "hosts"},
	"internal/installer":         {"hub", "manifest", "digest", "install", "packages", "versions", "launcher"},
	"internal/trial":             {"hub", "manifest", "resolve", "install", "packages", "values", "launcher", "gateway", "snippet", "migrate", "bundle"},
	"internal/project":           {"hub", "manifest", "install", "packages", "bundle"},
	"internal/advisory":          {"hub", "packages", "resolve"},
	"internal/advisory/local":    {"hub", "advisory", "install", "trust", "wire"},
	"internal/scan":              {"hub", "bundle", "manifest"},
	"internal/scan/behavior":     {"hub", "gateway", "install", "launcher", "manifest", "packages", "sandbox", "scan", "scan/prepare", "values"},
	"internal/scan/checks":       {"hub", "install", "manifest", "packages", "safehttp", "scan", "scan/behavior", "scan/dependencies", "scan/prepare"},
	"internal/scan/dependencies": {"hub", "advisory", "scan"},
	"internal/scan/imported":     {"hub", "advisory", "scan"},
	"internal/scan/prepare":      {"hub", "gateway", "install", "manifest", "packages", "project", "sandbox", "scan"},
	"internal/trust":             {"hub", "digest"},
	"internal/verify":            {"hub", "digest", "install", "trust", "wire"},
	// services of a hub
	"internal/registry":   {"hub", "manifest", "resolve", "digest", "catalogs", "bundle", "scan"},
	"internal/search":     {"hub", "analysis", "manifest", "vec", "limiter"},
	"internal/playground": {"hub", "manifest", "bundle", "gateway", "sandbox"},
	"internal/email":      {"hub"},
	"internal/oauth":      {"hub", "auth", "safehttp"},
	"internal/sso":        {"hub", "auth", "safehttp"},
	"internal/trusted":    {"hub", "auth", "registry"},
	"internal/advisories": {"hub", "advisory", "digest", "registry", "trust", "wire"},
	"internal/notary":     {"hub", "bundle", "digest", "install", "manifest", "packages", "project", "registry", "safehttp", "sandbox", "trust", "wire"},
	"internal/security":   {"hub", "bundle", "manifest", "notary", "registry", "scan", "scan/checks", "scan/imported", "scan/prepare", "wire"},
	// interfaces to the outside
	"internal/api": {"hub", "download", "auth", "oauth", "trusted", "registry", "search", "wire", "manifest", "digest", "hosts", "advisories", "notary", "scan", "scan/imported", "security", "trust"},
	"internal/oci": {"hub", "auth", "registry"},
	"internal/web": {"hub", "auth", "oauth", "sso", "trusted", "wire", "registry", "search", "playground", "hosts", "manifest", "bundle", "docs", "limiter", "advisories", "notary", "scan", "security", "trust"},
	"internal/cli": {"hub", "download", "manifest", "resolve", "digest", "hosts", "wire", "install", "secret", "safehttp", "packages", "values", "versions", "launcher", "installer", "trial", "project", "snippet", "bundle", "gateway", "guard", "migrate", "advisory", "advisory/local", "scan", "scan/checks", "scan/prepare", "trust", "verify"},
	// wiring
	"cmd/mcphub": {"hub", "email", "oauth", "sso", "trusted", "download", "manifest", "resolve", "digest", "hosts", "wire", "catalogs", "safehttp", "bundle", "gateway", "auth", "registry", "search", "playground", "sandbox", "embed", "api", "oci", "web", "limiter",
		"backend/sqlstore", "backend/blobstore", "backend/bleveindex", "backend/opensearch", "backend/localvec", "backend/weaviate", "backend/memcache", "advisories", "advisory", "notary", "scan", "scan/checks", "scan/prepare", "security", "trial", "trust"},
	"cmd/mcpm":        {"cli", "sandbox"},
	"tools/catalog":   {"hub", "manifest", "install", "launcher", "gateway", "values", "cli", "sandbox"}, // refreshes the starter catalog
	"tools/npmcommon": {"catalogs", "install", "packages"},                                               // lists the npm packages that many servers need
	"tools/sentences": {"scan"},                                                                          // trains the model of the check "text"
	"tools/dist":      {"download"},                                                                      // builds releases
	"docs":            {},                                                                                // the manual, embedded
	"docs/reference":  {"cli", "manifest", "docs"},                                                       // makes parts of it
	"bench": {"hub", "manifest", "wire", "registry", "digest", "search", "embed", "limiter", "packages", "catalogs", "install", "sandbox", // measures; nothing imports it
		"backend/sqlstore", "backend/bleveindex", "backend/localvec", "backend/opensearch", "backend/weaviate", "scan", "scan/checks", "scan/prepare"},
	"e2e": {"hub", "wire", "packages", "sso"}, // drives the built programs
}

// testsMayImport are packages that all tests may import: the conformance suites, and the embedded backends, which tests
// use instead of mocks.
var testsMayImport = []string{"conform", "hub", "manifest", "digest", "bundle", "backend/sqlstore", "backend/blobstore", "backend/bleveindex", "backend/localvec", "backend/memcache", "wire", "catalogs", "safehttp", "hosts", "embed", "search", "sandbox"}

// testsOfOne are further imports for the tests of a package, which need both of its sides.
var testsOfOne = map[string][]string{
	"internal/scan/prepare":  {"scan/checks", "scan/dependencies"},
	"internal/notary":        {"verify"},
	"internal/scan/behavior": {"scan/checks"},
	"e2e":                    {"advisory", "install"},
	"internal/oauth":         {"api", "web", "registry", "sso"},
}

// everyPackageMayImport are small packages without dependencies on others, which complement the standard library.
var everyPackageMayImport = []string{"topk", "lazyregexp", "input", "report", "certs"}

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

var generatedRE = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

func readSources(t *testing.T) []source {
	t.Helper()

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
			generated: generatedRE.Match(text), file: f, fset: fset})

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return all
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

// rowOf returns the row of mayImport for a directory.
func rowOf(dir string) (string, bool) {
	for d := dir; d != "."; d = path.Dir(d) {
		if _, ok := mayImport[d]; ok {
			return d, true
		}
	}

	return "", false
}

func TestImports(t *testing.T) {
	for _, s := range readSources(t) {
		if s.dir == "." {
			continue
		}

		row, ok := rowOf(s.dir)
		if !ok {
			t.Errorf("%s: this package is not in the import table", s.dir)
			continue
		}

		allowed := mayImport[row]
		if s.test {
			allowed = append(slices.Concat(allowed, testsOfOne[row]), testsMayImport...)
		}

		for _, imp := range s.file.Imports {
			target := strings.Trim(imp.Path.Value, `"`)

			ours, found := strings.CutPrefix(target, module+"/")
			if !found {
				continue
			}

			to, ok := rowOf(ours)
			if ours == s.dir || to == row {
				continue
			}

			name := strings.TrimPrefix(to, "internal/")
			if !ok || !slices.Contains(allowed, name) && !slices.Contains(everyPackageMayImport, name) {
				t.Errorf("%s imports %s, which %s may not", s.path, ours, row)
			}
		}
	}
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
	"docs":                      "embeds the manual, which is next to it",
	"internal/backend/memcache": "an implementation of a port",
	"internal/installer":        "has no terminal, unlike its importer",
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
		free := strings.HasPrefix(dir, "internal/cli/") || strings.HasPrefix(dir, "internal/sandbox/") || small[dir] != ""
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

	for dir := range mayImport {
		if !dirs[dir] {
			t.Errorf("the import table has a row for %s, which does not exist", dir)
		}
	}
}

// TestArchitecture: docs/ARCHITECTURE.md names all packages with their imports, and no others.
func TestArchitecture(t *testing.T) {
	text, err := os.ReadFile("docs/ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}

	named := map[string]bool{}
	for _, m := range regexp.MustCompile("`((?:internal|cmd|bench|e2e|docs|tools)[a-z0-9/]*)/?`").FindAllStringSubmatch(string(text), -1) {
		named[strings.TrimSuffix(m[1], "/")] = true
	}

	for dir := range mayImport {
		if !named[dir] {
			t.Errorf("docs/ARCHITECTURE.md does not name `%s`", dir)
		}
	}

	for dir := range named {
		if _, err := os.Stat(dir); err != nil {
			t.Errorf("docs/ARCHITECTURE.md names `%s`, which does not exist", dir)
		}
	}

	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z0-9/]+)` \\| .* \\| ?(.*?) ?\\|$").FindAllStringSubmatch(string(text), -1) {
		want := strings.Join(mayImport[row[1]], ", ")
		if !strings.HasPrefix(row[2], "all") && row[2] != want {
			t.Errorf("docs/ARCHITECTURE.md says that %s imports %q, the table here says %q", row[1], row[2], want)
		}
	}
}
