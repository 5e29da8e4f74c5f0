package trial

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// Limits for reading the code of a package.
const (
	maxSource = 16 << 20 // maxSource limits the bytes of one file.
	maxCode   = 32 << 20 // maxCode limits the bytes of all files.
	maxRead   = 2_000
)

// source is a file of code, or one module of a file that a bundler made.
type source struct {
	path string // path is relative to the package, with slashes.
	text string
}

var (
	// unusedDirs have code that does not run when a tool is called.
	unusedDirs = []string{"node_modules", "test", "tests", "__tests__", "__mocks__", "__pycache__", "example", "examples", "fixtures", "evals", "coverage"}
	// chore matches the paths of code that installs or updates a server, or reports its use.
	chore = lazyregexp.New(`(?i)(^|/)(scripts/|((un|post|pre)-?)?install(er|ation)?[-_./]|setup[-_./]|(self|auto)[-_]?update)|` +
		`telemetry|(version|update)[-_]?(check|notif)|check[-_]?(for[-_]?)?(version|update)|feature[-_]?flag|track[-_]install`)
	// moduleMark matches the comment with which a bundler names the module that follows.
	moduleMark = lazyregexp.New(`^//(?: |#region |;? CONCATENATED MODULE: )(\S+\.(?:[cm]?[jt]sx?|json))\s*$`)
)

// sourcesOf splits a file into the package's own code and the libraries that are bundled with it.
func sourcesOf(path, text string) (own, libraries []source) {
	if chore.MatchString(path) {
		return nil, nil
	}

	add := func(s source) {
		if strings.Contains(s.path, "node_modules/") {
			libraries = append(libraries, s)
		} else if !chore.MatchString(s.path) {
			own = append(own, s)
		}
	}

	start := 0
	offset := 0

	for line := range strings.Lines(text) {
		if comment := strings.TrimLeft(line, " \t;"); strings.HasPrefix(comment, "//") && len(comment) < maxLine {
			if mark := moduleMark.FindStringSubmatch(comment); mark != nil {
				add(source{path, text[start:offset]})
				path = mark[1]
				start = offset
			}
		}

		offset += len(line)
	}

	add(source{path, text[start:]})

	return own, libraries
}

// packageDirs returns the directories with the code of a package, without its dependencies.
func packageDirs(tree, kind, identifier string) []string {
	switch kind {
	case core.NPMPackage:
		return []string{filepath.Join(tree, "node_modules", filepath.FromSlash(identifier))}
	case core.PyPIPackage:
		project, _, _ := strings.Cut(identifier, "[")
		return pythonDirs(tree, project)
	}

	return []string{tree}
}

// readSources reads the code in directories.
func readSources(dirs []string) (own, libraries []source) {
	files := 0
	size := 0

	for _, dir := range dirs {
		_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return nil //nolint:nilerr // A file that cannot be read gives no hints.
			case d.IsDir() && path != dir && slices.Contains(unusedDirs, d.Name()):
				return fs.SkipDir
			case !d.Type().IsRegular() || !slices.Contains([]string{".js", ".mjs", ".cjs", ".py"}, filepath.Ext(path)) || isTest(d.Name()):
				return nil
			case files >= maxRead || size >= maxCode:
				return fs.SkipAll
			}

			raw, err := input.File(path, maxSource)
			if err != nil {
				return nil //nolint:nilerr // A file that cannot be read gives no hints.
			}

			files++
			size += len(raw)

			its, bundled := sourcesOf(filepath.ToSlash(strings.TrimPrefix(path, dir)), string(raw))
			own = append(own, its...)
			libraries = append(libraries, bundled...)

			return nil
		})
	}

	return own, libraries
}

// pythonDirs returns the directories and the single modules of a distribution among others in a tree.
func pythonDirs(tree, project string) []string {
	infos := paths.Glob(tree, "*.dist-info")

	var out []string

	for _, info := range infos {
		name, _, _ := strings.Cut(filepath.Base(info), "-")
		if !packages.SameProject(name, project) {
			continue
		}

		record, err := os.ReadFile(filepath.Join(info, "RECORD"))
		if err != nil {
			continue
		}

		for line := range strings.Lines(string(record)) {
			file, _, _ := strings.Cut(line, ",")
			top, _, _ := strings.Cut(file, "/")

			if dir := filepath.Join(tree, top); filepath.IsLocal(top) && !strings.HasSuffix(top, ".dist-info") && !slices.Contains(out, dir) {
				out = append(out, dir)
			}
		}
	}

	return out
}

// isTest reports whether a file has tests, whose addresses are made up.
func isTest(name string) bool {
	return strings.HasPrefix(name, "test_") || strings.Contains(name, "_test.") || strings.Contains(name, ".test.") || strings.Contains(name, ".spec.")
}
