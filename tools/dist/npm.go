package main

import (
	_ "embed"
	"encoding/json"
	"os"
	"path/filepath"
)

//go:embed templates/mcpm.js
var launcher []byte

// npmPackages builds the npm package of mcpm. npm installs the package with the program for the machine next to it, so
// that no script has to run.
func (r *dist) npmPackages() error {
	if r.npm == "" {
		return nil
	}

	dir := filepath.Join(r.out, "npm")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}

	license, err := os.ReadFile(filepath.Join(r.root, "LICENSE"))
	if err != nil {
		return err
	}

	about := func(name string, more map[string]any) (file, error) {
		m := map[string]any{
			"name": name, "version": r.version, "description": summary, "license": "Apache-2.0", "homepage": r.homepage,
		}
		for key, value := range more {
			m[key] = value
		}

		text, err := json.MarshalIndent(m, "", "  ")

		return file{"package/package.json", 0o644, append(text, '\n')}, err
	}

	write := func(name string, files ...file) error {
		text, err := tarball(append(files, file{"package/LICENSE", 0o644, license}), r.time)
		if err != nil {
			return err
		}

		return os.WriteFile(filepath.Join(dir, name+"-"+r.version+".tgz"), text, 0o644)
	}

	parts := map[string]string{}

	for _, t := range r.targets {
		system := map[string]string{"windows": "win32"}[t.os]
		if system == "" {
			system = t.os
		}

		arch := map[string]string{"amd64": "x64"}[t.arch]
		if arch == "" {
			arch = t.arch
		}

		text, err := os.ReadFile(r.built("mcpm", t))
		if err != nil {
			return err
		}

		name := r.npm + "-" + system + "-" + arch
		parts[name] = r.version

		m, err := about(name, map[string]any{"os": []string{system}, "cpu": []string{arch}})
		if err != nil {
			return err
		}

		if err := write("mcpm-"+system+"-"+arch, m, file{"package/bin/" + t.program("mcpm"), 0o755, text}); err != nil {
			return err
		}
	}

	m, err := about(r.npm, map[string]any{
		"bin": map[string]string{"mcpm": "mcpm.js"}, "optionalDependencies": parts, "engines": map[string]string{"node": ">=18"},
	})
	if err != nil {
		return err
	}

	return write("mcpm", m, file{"package/mcpm.js", 0o755, launcher})
}
