package main

import (
	"embed"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/mcphub/mcphub/internal/format/release"
)

//go:embed templates/*.tmpl
var templates embed.FS

// manifests writes what Homebrew, Scoop, Chocolatey, and winget need to know, and the installers.
func (r *dist) manifests() error {
	all, err := template.New("").Funcs(template.FuncMap{
		"archive": func(system, arch string) string { return r.archiveName("mcpm", target{system, arch}) },
		"sum":     func(system, arch string) (string, error) { return r.sum(r.archiveName("mcpm", target{system, arch})) },
		"upper":   strings.ToUpper,
	}).ParseFS(templates, "templates/*.tmpl")
	if err != nil {
		return err
	}

	about := map[string]any{"Version": r.version, "URL": r.url, "Homepage": homepage, "Summary": summary, "Date": r.time.Format("2006-01-02")}

	for name, to := range map[string]string{
		"mcpm.rb": "homebrew/mcpm.rb", "scoop.json": "scoop/mcpm.json",
		"mcpm.nuspec": "chocolatey/mcpm.nuspec", "chocolateyinstall.ps1": "chocolatey/tools/chocolateyinstall.ps1",
		"winget.yaml": "winget/Mcphub.Mcpm.yaml", "winget.locale.yaml": "winget/Mcphub.Mcpm.locale.en-US.yaml",
		"winget.installer.yaml": "winget/Mcphub.Mcpm.installer.yaml",
	} {
		if !r.complete(name) {
			continue
		}

		to = filepath.Join(r.out, filepath.FromSlash(to))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}

		f, err := os.Create(to)
		if err != nil {
			return err
		}

		if err := errors.Join(all.ExecuteTemplate(f, name+".tmpl", about), f.Close()); err != nil {
			return err
		}
	}

	return errors.Join(
		os.WriteFile(filepath.Join(r.out, "install.sh"), []byte(release.Shell(r.url, "")), 0o755),
		os.WriteFile(filepath.Join(r.out, "install.ps1"), []byte(release.PowerShell(r.url, "")), 0o644),
	)
}

// complete reports whether the release has all archives that a manifest names.
func (r *dist) complete(name string) bool {
	systems := []string{"windows"}
	if name == "mcpm.rb" {
		systems = []string{"linux", "darwin"}
	}

	for _, system := range systems {
		for _, arch := range []string{"amd64", "arm64"} {
			if _, err := os.Stat(filepath.Join(r.out, r.archiveName("mcpm", target{system, arch}))); err != nil {
				return false
			}
		}
	}

	return true
}
