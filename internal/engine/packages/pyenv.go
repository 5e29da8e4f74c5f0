package packages

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
)

// behindShim returns the interpreter that a script of pyenv would start outside of a project. The script needs a tenth of a
// second to find it. Other paths are returned unchanged, and so are scripts with settings that only pyenv understands.
func (t Tools) behindShim(path string) string {
	shims, name := filepath.Split(path)
	if filepath.Base(shims) != "shims" {
		return path
	}

	root := filepath.Dir(filepath.Clean(shims))
	versions := strings.Split(t.variable("PYENV_VERSION"), ":")

	if versions[0] == "" {
		raw, err := os.ReadFile(filepath.Join(root, "version"))
		if err != nil {
			return path
		}

		versions = strings.Fields(string(bytes.TrimSpace(raw)))
	}

	for _, v := range versions {
		if !filepath.IsLocal(v) || !isDirectory(filepath.Join(root, "versions", v)) {
			return path
		}

		if real := filepath.Join(root, "versions", v, "bin", name); isRegular(real) {
			return real
		}
	}

	return path
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// variable returns a variable of the environment, or "".
func (t Tools) variable(name string) string {
	for _, kv := range t.Environ {
		if value, ok := strings.CutPrefix(kv, name+"="); ok {
			return value
		}
	}

	return ""
}
