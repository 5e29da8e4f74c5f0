package upgrade

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
)

// manager is a package manager that installed mcpm.
type manager struct{ name, command string }

// places are parts of paths that tell who put a program there.
var places = []struct {
	part string
	by   manager
}{
	{"/node_modules/", manager{"npm", "npm install -g mcpm@latest"}},
	{"/Cellar/", manager{"Homebrew", "brew upgrade mcpm"}},
	{"/linuxbrew/", manager{"Homebrew", "brew upgrade mcpm"}},
	{"/scoop/apps/", manager{"Scoop", "scoop update mcpm"}},
	{"/chocolatey/", manager{"Chocolatey", "choco upgrade mcpm"}},
	{"/WinGet/Packages/", manager{"winget", "winget upgrade Mcphub.Mcpm"}},
	{"/nix/store/", manager{"Nix", "nix profile upgrade mcpm"}},
}

// owner returns the package manager that installed the program, or nil.
func owner(program string, getenv func(string) string) *manager {
	path := filepath.ToSlash(program)

	for _, p := range places {
		if strings.Contains(path, p.part) {
			return &p.by
		}
	}

	if getenv("MCPM_INSTALLED_BY") == "npm" {
		return &places[0].by
	}

	if path == "/usr/bin/mcpm" {
		if _, err := os.Stat("/var/lib/dpkg/info/mcpm.list"); err == nil {
			return &manager{"the package manager of this system", "sudo apt install --only-upgrade mcpm"}
		}

		return &manager{"the package manager of this system", "sudo dnf upgrade mcpm"}
	}

	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Sum != "" { // Only "go install MODULE@VERSION" records it.
		return &manager{"Go", "go install " + info.Path + "@latest"}
	}

	return nil
}
