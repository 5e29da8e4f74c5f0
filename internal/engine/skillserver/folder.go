// Package skillserver is the built-in, read-only MCP server for the skills of a bundle (SEP-2640). Both mcpm and the hub start it
// by starting their own program.
package skillserver

import (
	"io"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Dir is the folder of a bundle that has its skills.
const Dir = "skills"

const mainFile = "SKILL.md"

// Applications may refuse a skill above these limits of the extension.
const (
	maxFiles = 512
	maxBytes = 16 << 20
)

// Folder has the skills of a bundle.
type Folder struct {
	bundle  fs.FS
	entries []capability.SkillEntry
	paths   map[string]string // paths has the files that may be read, by URI.
}

// Files returns the paths of the files in the skills folder of a bundle, without links.
func Files(bundle fs.FS) ([]string, error) {
	var files []string

	err := fs.WalkDir(bundle, Dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		if entry.Type().IsRegular() {
			files = append(files, name)
		}

		return nil
	})

	return files, err
}

// Read finds the skills among some files of a bundle. Its error names each invalid skill.
func Read(bundle fs.FS, files []string) (*Folder, error) {
	f := &Folder{bundle: bundle, paths: map[string]string{}}
	files = below(Dir, files)

	var issues []core.Issue

	for _, name := range files {
		if path.Base(name) != mainFile {
			continue
		}

		err := f.add(name, below(path.Dir(name), files))
		if err != nil && !isNested(name, files) { // Inside of another skill, it may be a template.
			issues = append(issues, core.Issue{Severity: core.SeverityError, Message: name + ": " + err.Error()})
		}
	}

	if len(issues) > 0 {
		return nil, core.Errorf(core.Invalid, "found %s", core.Plural(len(issues), "invalid skill")).WithIssues(issues)
	}

	if len(f.entries) == 0 {
		return nil, core.Errorf(core.Invalid, "the folder %s has no skills", Dir).WithHint("add %s/NAME/%s", Dir, mainFile)
	}

	return f, nil
}

func below(dir string, files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool { return !strings.HasPrefix(name, dir+"/") })
}

func isNested(skill string, files []string) bool {
	for dir := path.Dir(path.Dir(skill)); dir != "."; dir = path.Dir(dir) {
		if slices.Contains(files, path.Join(dir, mainFile)) {
			return true
		}
	}

	return false
}

func (f *Folder) add(skill string, files []string) error {
	if path.Dir(skill) == Dir {
		return core.Errorf(core.Invalid, "move it to %s/NAME/%s", Dir, mainFile)
	}

	if len(files) > maxFiles {
		return core.Errorf(core.Invalid, "the skill has %d files; at most %d are allowed", len(files), maxFiles)
	}

	text, err := f.content(skill)
	if err != nil {
		return err
	}

	frontmatter, err := parseFrontmatter(text)
	if err != nil {
		return err
	}

	if err := checkFrontmatter(frontmatter, path.Base(path.Dir(skill))); err != nil {
		return err
	}

	var listed []capability.SkillFile

	size := 0

	for _, name := range files {
		content, err := f.content(name)
		if err != nil {
			return err
		}

		size += len(content)
		if size > maxBytes {
			return core.Errorf(core.Invalid, "the skill is larger than %s", human.Bytes(maxBytes))
		}

		f.paths[uriOf(name)] = name
		listed = append(listed, capability.SkillFile{URI: uriOf(name), Digest: digest.SHA256(content), Size: len(content)})
	}

	f.entries = append(f.entries, capability.SkillEntry{URI: uriOf(skill), Frontmatter: frontmatter, Resources: core.JSON(listed)})

	return nil
}

func (f *Folder) content(name string) ([]byte, error) {
	file, err := f.bundle.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	return io.ReadAll(io.LimitReader(file, maxBytes+1))
}

func uriOf(name string) string {
	address := url.URL{Path: strings.TrimPrefix(name, Dir+"/")}
	return "skill://" + address.EscapedPath()
}

// Capabilities returns what the server lists: each skill, and its SKILL.md as a resource.
func (f *Folder) Capabilities() []core.Capability {
	var list []core.Capability

	for _, entry := range f.entries {
		list = append(list, entry.Capability())
	}

	for _, r := range f.resources() {
		list = append(list, core.Capability{Type: core.Resource, Name: r.Name, Description: r.Description, URI: r.URI})
	}

	return list
}
