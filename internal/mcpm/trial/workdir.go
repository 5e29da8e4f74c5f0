package trial

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/paths"
)

// Many servers work on the directory in which they start, without any argument that says so. mcpm proposes access to the project
// if a server searches that directory, if its tools mention it, or if its own code asks for it.

var (
	// aboutProject matches descriptions of tools that work on the project.
	aboutProject = lazyregexp.New(`(?i)\b(current|working) (working )?(directory|folder|repo(sitory)?|codebase)\b|` +
		`\b(project|workspace|repo(sitory)?) root\b|\bcwd\b`)
	// projectFile matches the names of files that configure a project.
	projectFile = lazyregexp.New(`\b[\w.-]+\.(json|toml|ya?ml|xml|gradle|mod|cfg|ini|config\.[cm]?[jt]s)\b`)
	// asksForDir matches code that asks for the working directory.
	asksForDir = lazyregexp.New(`process\.cwd\(\)|os\.getcwd\(\)|Path\.cwd\(\)|os\.Getwd\(\)`)
	// notForWork matches lines that only use the working directory for settings or logs, and comments.
	notForWork = lazyregexp.New(`(?i)\.env\b|dotenv|\blogs?\b|console\.|log(ger|_?file|_?dir|_?path)|config|package\.json|^\s*(//|/?\*|#)`)
	// bundled matches code that includes its dependencies, which all ask for the working directory.
	bundled = lazyregexp.New(`__commonJS|__webpack_require__|__nccwpck_require__|// (\.\./)*node_modules/|#region (\.\./)*node_modules/`)
)

// maxLine is the length of a line of code above which the file was minified, in bytes.
const maxLine = 1000

// usesWorkDir reports whether code works in the directory in which it starts.
func usesWorkDir(code string) bool {
	if (!strings.Contains(code, "cwd()") && !strings.Contains(code, "Getwd()")) || bundled.MatchString(code) {
		return false
	}

	for line := range strings.Lines(code) {
		if len(line) < maxLine && strings.Contains(line, "wd()") && asksForDir.MatchString(line) && !notForWork.MatchString(line) {
			return true
		}
	}

	return false
}

// emptyWorkDir makes a server start in a directory of its own, so that a trace tells it apart from the home directory. It
// returns "" if the server has a working directory already.
func emptyWorkDir(h store.Home, s *transport.Server) (string, error) {
	if s.Dir != "" || s.Sandbox.Container != nil {
		return "", nil
	}

	if err := os.MkdirAll(h.Path("cache"), 0o700); err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp(h.Path("cache"), "start-")
	if err != nil {
		return "", err
	}

	s.Dir = dir
	s.Sandbox.Mounts = append(s.Sandbox.Mounts, sandbox.Mount{Path: dir, Write: true})

	return dir, os.Chmod(dir, 0o777) // The server may run as another user, and only the user can enter the parent.
}

// looksAround reports whether a server searched its working directory for something other than what it saves there itself.
func looksAround(seen *learn.Recorder, dir string) bool {
	return slices.ContainsFunc(seen.Sought(dir), func(name string) bool { return !learn.Incidental(name) })
}

// savesIn reports whether a server wrote to its working directory, such as a log.
func savesIn(seen *learn.Recorder, dir string) bool {
	return dir != "" && slices.ContainsFunc(seen.Written(), func(path string) bool { return paths.Within(dir, path) })
}

// speaksOfProject reports whether a tool's description mentions the project, or a file that the project has, such as
// components.json.
func speaksOfProject(c core.Capability, project string) bool {
	const maxFiles = 10

	inProject := func(name string) bool {
		_, err := os.Stat(filepath.Join(project, name))
		return err == nil && name != "mcp.json"
	}

	return c.Type == core.Tool && (aboutProject.MatchString(c.Description+" "+string(c.Schema)) ||
		slices.ContainsFunc(projectFile.FindAllString(c.Description, maxFiles), inProject))
}
