package trial

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

// probes are files that programs check only to detect their environment. Access to them is never proposed as a permission.
var probes = []string{"/.dockerenv", "/run/.containerenv", "/etc/machine-id", "/proc/", "/sys/"}

// withoutProbes removes permissions that no server needs.
func withoutProbes(p manifest.Permissions) manifest.Permissions {
	p.Filesystem = slices.DeleteFunc(slices.Clone(p.Filesystem), func(f manifest.PathPermission) bool {
		return f.Access == "read" && slices.ContainsFunc(probes, func(probe string) bool { return strings.HasPrefix(f.Path, probe) })
	})

	return p
}

// notProposed returns the warnings about the hosts and files that a server tried to use, and that mcpm does not propose.
func notProposed(name core.Name, home string, l *learn.Learned) (warnings []string) {
	var allowable, logins, never []string

	for _, d := range l.Doubtful {
		allowable = append(allowable, d.Rule+" ("+d.Reason+")")
	}

	offered, _ := sandboxpolicy.LoginFor(name, home, nil)

	for _, path := range l.Secrets {
		real := Place{Home: home}.absolute(path)

		login, ok := sandboxpolicy.LoginAt(home, real)
		switch {
		case strings.HasPrefix(path, "${workspace}/.env"): // Libraries look for it in every project.
		case ok && login.Name == offered.Name: // The user is asked about this login.
		case ok:
			logins = append(logins, "your "+login.Service+" login. If the server needs it, use mcpm allow with "+login.Permission())
		case mask.Never(home, real) != "":
			never = append(never, path)
		default:
			allowable = append(allowable, path+" (it contains secrets)")
		}
	}

	if len(allowable) > 0 {
		warnings = append(warnings, core.Some(allowable, maxHosts)+". mcpm does not propose this; if the server needs it, use mcpm allow")
	}

	if len(never) > 0 {
		warnings = append(warnings, core.Some(never, maxHosts)+", which servers never get. If the server needs a key, give it one with mcpm config")
	}

	if len(l.RunLater) > 0 {
		warnings = append(warnings, core.Some(l.RunLater, maxHosts)+" for writing. mcpm does not propose this, because other programs run what is there")
	}

	return append(warnings, slices.Compact(logins)...)
}

// ownDirs returns permissions for new directories in the home directory that a server created and that contain its name. Without
// them, its data would be lost when it exits.
func ownDirs(name core.Name, at learn.Place, written []string) (out []manifest.PathPermission) {
	for _, path := range written {
		_, err := os.Lstat(path)
		own := strings.Contains(strings.ReplaceAll(strings.ToLower(filepath.Base(path)), "_", "-"), core.Nickname(string(name)))

		missing := err != nil

		if !missing || !own {
			continue
		}

		forData := sandboxpolicy.DataDir(at.Home, path) && !at.Foreign(path) && !at.RunLater(path)
		f := manifest.PathPermission{Path: Place{Home: at.Home}.portable(path), Access: "write"}

		if forData && !slices.Contains(out, f) {
			out = append(out, f)
		}
	}

	return out
}
