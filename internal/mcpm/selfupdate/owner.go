package selfupdate

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Manager is a package manager that installed mcpm.
type Manager struct{ Name, Command string }

// places are path fragments that identify the package manager that installed a program. NAME stands for the published name.
var places = []struct {
	part, key string
	by        Manager
}{
	{"/node_modules/", "npm", Manager{"npm", "npm install -g NAME@latest"}},
	{"/Cellar/", "homebrew", Manager{"Homebrew", "brew upgrade NAME"}},
	{"/linuxbrew/", "homebrew", Manager{"Homebrew", "brew upgrade NAME"}},
	{"/scoop/apps/", "scoop", Manager{"Scoop", "scoop update NAME"}},
	{"/chocolatey/", "chocolatey", Manager{"Chocolatey", "choco upgrade NAME"}},
	{"/WinGet/Packages/", "winget", Manager{"winget", "winget upgrade --exact --id NAME"}},
	{"/nix/store/", "", Manager{Name: "Nix"}},
}

// Owner returns the package manager that installed the program, or nil. names has the names of this release in package managers, and its
// homepage, as a URL query.
func Owner(program, names string, getenv func(string) string) *Manager {
	path := filepath.ToSlash(program)
	known, _ := url.ParseQuery(names)

	for _, p := range places {
		if !strings.Contains(path, p.part) && (p.key != "npm" || getenv("MCPM_INSTALLED_BY") != "npm") {
			continue
		}

		name := known.Get(p.key)
		if p.key == "scoop" { // Scoop remembers the bucket of an installed app, so the command omits it.
			name = name[strings.IndexByte(name, '/')+1:]
		}

		if name == "" {
			return &Manager{p.by.Name, "upgrade the package that contains " + program}
		}

		return &Manager{p.by.Name, strings.Replace(p.by.Command, "NAME", name, 1)}
	}

	if path == "/usr/bin/mcpm" { // Releases have .deb and .rpm files, but no repository for apt or dnf.
		file := ".rpm"
		command := "sudo rpm -U FILE"
		if _, err := os.Stat("/var/lib/dpkg/status"); err == nil {
			file = ".deb"
			command = "sudo dpkg -i FILE"
		}

		from := cmp.Or(known.Get("homepage"), "where you got this one")

		return &Manager{"the package manager of this system", "download the new " + file + " file from " + from + ", then run: " + command}
	}

	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Sum != "" { // Only "go install MODULE@VERSION" records a checksum.
		return &Manager{"Go", "go install " + info.Path + "@latest"}
	}

	return nil
}

// WithHomepage adds another source of new versions to the hint of an error: the homepage, or the source code for a program without
// one. names has the names of this release in package managers, and its homepage, as a URL query.
func WithHomepage(err error, names string) error {
	e, ok := errors.AsType[*core.Error](err)
	if !ok {
		return err
	}

	known, _ := url.ParseQuery(names)

	other := "to upgrade without a hub, run this in a newer checkout of the source: go install ./cmd/mcpm"
	if homepage := known.Get("homepage"); homepage != "" {
		other = "new versions are also at " + homepage
	}

	return e.WithHint("%s", strings.TrimPrefix(e.Hint+"; "+other, "; "))
}
