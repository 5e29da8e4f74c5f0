// Package mask lists the files that a sandbox always hides, whatever was granted.
package mask

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/paths"
)

// homeSecrets are paths in the home directory with keys, passwords and sessions. Granting a directory that contains
// them does not grant them.
var homeSecrets = []string{
	".ssh", ".gnupg", ".aws", ".azure", ".kube", ".docker", ".netrc", "_netrc", ".npmrc", ".yarnrc.yml", ".pypirc", ".git-credentials", ".password-store", ".pki",
	".config/gcloud", ".config/gh", ".config/git/credentials", ".config/op", ".config/sops",
	".config/rclone", ".config/pypoetry/auth.toml", ".cargo/credentials", ".cargo/credentials.toml",
	".bash_history", ".zsh_history", ".python_history", ".node_repl_history", ".psql_history", ".local/share/keyrings", ".local/share/kwalletd",
	".mozilla", ".config/google-chrome", ".config/chromium", ".config/BraveSoftware", ".config/microsoft-edge", ".config/vivaldi", ".config/opera", ".thunderbird",
	".var/app", "snap", "Library/Keychains", "Library/Cookies",
	"Library/Application Support/Google/Chrome", "Library/Application Support/Firefox", "Library/Safari",
	".gem/credentials", ".terraform.d/credentials.tfrc.json", ".vault-token", ".m2/settings.xml",
	".pgpass", ".my.cnf", ".mylogin.cnf", ".mysql_history", ".local/share/fish/fish_history",
	".s3cfg", ".boto", ".oci", ".databrickscfg", ".config/doctl", ".config/hub", ".config/glab-cli",
	".config/containers/auth.json", ".config/composer/auth.json", ".composer/auth.json", ".cache/huggingface/token", ".cache/huggingface/stored_tokens",
	".claude/.credentials.json", ".codex/auth.json", ".gemini/oauth_creds.json", ".config/github-copilot", ".local/share/opencode/auth.json",
	"Library/Application Support/Chromium", "Library/Application Support/BraveSoftware", "Library/Application Support/Microsoft Edge",
	"AppData/Local/Google/Chrome/User Data", "AppData/Local/Microsoft/Edge/User Data", "AppData/Local/BraveSoftware", "AppData/Roaming/Mozilla",
	"AppData/Local/Microsoft/Credentials", "AppData/Roaming/Microsoft/Credentials", "AppData/Roaming/Microsoft/Protect",
	"AppData/Roaming/gcloud", "AppData/Roaming/GitHub CLI", "AppData/Roaming/gnupg", "AppData/Roaming/Microsoft/Windows/PowerShell/PSReadLine",
}

// privilegedPaths are sockets and directories that give control over the machine, or over other processes of the user.
var privilegedPaths = []string{
	"/run/docker.sock", "/run/containerd", "/run/podman", "/run/crio", "/run/dbus", "/run/systemd", "/run/user", "/var/run/docker.sock", "/var/lib/docker",
}

// systemSecrets are system files with passwords and keys. Only root can read them, and mcpm may run as root.
var systemSecrets = []string{"/etc/shadow", "/etc/shadow-", "/etc/gshadow", "/etc/gshadow-", "/etc/ssh", "/etc/ssl/private"}

// isSecretName reports whether files with this name are hidden in every granted directory.
func isSecretName(name string) bool {
	if paths.IgnoresCase {
		name = strings.ToLower(name)
	}

	switch {
	case name == ".env", strings.HasPrefix(name, ".env."):
		// Examples contain no values.
		return name != ".env.example" && name != ".env.sample" && name != ".env.template"
	case name == ".ssh", name == ".gnupg", name == ".aws", name == ".netrc", name == ".npmrc", name == ".pypirc", name == ".git-credentials":
		return true
	}

	return false
}

const maxScanned = 100_000

// Masked returns the paths to hide in granted directories: private files of the home directory, sockets of container
// engines and the like, and files with names such as .env. It finds files that exist now, not those that are created
// later. It fails if a directory has too many files.
func Masked(home string, granted []string) ([]string, error) {
	var out []string
	for _, p := range homeSecrets {
		out = append(out, filepath.Join(home, filepath.FromSlash(p)))
	}

	if runtime.GOOS != "windows" {
		out = append(append(out, privilegedPaths...), systemSecrets...)
	}

	left := maxScanned
	for _, path := range granted {
		if err := findSecrets(path, &left, &out); err != nil {
			return nil, err
		}
	}

	return out, nil
}

func findSecrets(dir string, left *int, out *[]string) error {
	real, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return fmt.Errorf("cannot read the granted path %s: %w", dir, err)
	}

	if err := OverSystem(real); err != nil {
		return err
	}

	return filepath.WalkDir(real, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return nil // The server has the same rights and cannot read it either.
		}

		*left--

		if *left < 0 {
			return fmt.Errorf("%s has more than %d files, too many to check for keys; grant a smaller directory", dir, maxScanned)
		}

		if path != real && isSecretName(d.Name()) {
			*out = append(*out, path)

			if d.IsDir() {
				return filepath.SkipDir
			}

			return nil
		}

		if d.IsDir() && (d.Name() == "node_modules" || (d.Name() == ".git" && path != real)) {
			return filepath.SkipDir // These directories are large, and people put no keys there.
		}

		return nil
	})
}

// Never returns why a path is hidden even if it is granted itself, or "" if it is not.
func Never(home, path string) string {
	for _, p := range homeSecrets {
		if paths.Within(filepath.Join(home, p), path) {
			return "it contains keys, passwords or sessions"
		}
	}

	for _, p := range systemSecrets {
		if paths.Within(p, path) {
			return "it contains passwords or keys of this machine"
		}
	}

	for _, p := range privilegedPaths {
		if paths.Within(p, path) {
			return "it gives control over this machine"
		}
	}

	return ""
}

// Private reports whether Masked hides a path because of its name.
func Private(home, path string) bool {
	return Never(home, path) != "" || slices.ContainsFunc(strings.Split(filepath.ToSlash(path), "/"), isSecretName)
}

// OverSystem returns an error for a mount that would replace or expose what the sandbox creates itself.
func OverSystem(path string) error {
	if path == "/" || path == filepath.VolumeName(path)+string(filepath.Separator) {
		return fmt.Errorf("the whole file system cannot be granted; grant only the directory that is needed")
	}

	for _, own := range []string{"/proc", "/dev", "/sys"} {
		if paths.Within(own, path) {
			return fmt.Errorf("%s cannot be granted: it is a system directory", path)
		}
	}

	return nil
}
