package packages

import (
	"path/filepath"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// A project may be untrusted, so its settings for registries are not used. They are only read to explain that. Their values are
// never shown, since a file can put the user's variables into them.
var (
	npmFiles    = []string{".npmrc"}
	pythonFiles = []string{"uv.toml", "pyproject.toml", "pip.conf", "pip.ini"}

	npmSetting    = lazyregexp.New(`(?m)^\s*"?(\S+:)?(registry|_auth|_authToken|_password)"?\s*=`).MatchString
	pythonSetting = lazyregexp.New(`(?m)^\s*(\[\[(index|tool\.\w+\.(index|source))\]\]|(index|(extra[-_])?index[-_]url|find[-_]links)\s*[=:])`).MatchString
)

// projectFile returns the closest file above the working directory that has one of some names and fits, or "". It stops at the
// user's home, whose files are the user's own.
func (pm *Manager) projectFile(names []string, fits func(dir, text string) bool) string {
	for dir := pm.Cwd(); dir != pm.UserHome && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		for _, name := range names {
			path := filepath.Join(dir, name)
			if text, _ := fetch.ReadSettings(path); text != "" && fits(dir, text) {
				return progress.Clean(path)
			}
		}
	}

	return ""
}

// ignored returns a function for fetch.Client.Note, which names a file of the project with a registry or a login. own is where
// such settings belong.
func (pm *Manager) ignored(names []string, hasSetting func(string) bool, own string) func() string {
	return sync.OnceValue(func() string {
		path := pm.projectFile(names, func(_, text string) bool { return hasSetting(text) })
		if path == "" {
			return ""
		}

		return notRead(path, own)
	})
}

func notRead(path, own string) string {
	return "mcpm does not read " + path + ", because a project may be untrusted; if you trust it, copy its registries and logins to " + own
}

// warnIgnoredScope warns if the project has another registry for the scope of a package. The package that was found may be a
// stranger's.
func (pm *Manager) warnIgnoredScope(used *npm.Config, name string) {
	scope, _, ok := strings.Cut(name, "/")
	if !ok || used.Get(scope+":registry") != "" {
		return
	}

	path := pm.projectFile(npmFiles, func(dir, text string) bool {
		return strings.Contains(text, scope+":registry") && npm.ReadConfig(pm.Environ(), pm.UserHome, dir).For(name).URL != used.For(name).URL
	})
	if _, known := pm.noted.LoadOrStore(path+scope, true); path != "" && !known {
		pm.Report.Warnf("%s comes from your default registry, not from the project's registry for %s: %s", name, scope, notRead(path, "~/.npmrc"))
	}
}
