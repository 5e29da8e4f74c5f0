package main

import (
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/template"
	"time"

	"github.com/mcphub/mcphub/internal/format/release"
)

//go:embed templates/*.tmpl
var templates embed.FS

// manifests writes what Homebrew, Scoop, Chocolatey, and winget need to know, and the installers.
func (r *dist) manifests() error {
	all, err := template.New("").Funcs(template.FuncMap{
		"archive":   func(system, arch string) string { return r.archiveName("mcpm", target{system, arch}) },
		"sum":       func(system, arch string) (string, error) { return r.sum(r.archiveName("mcpm", target{system, arch})) },
		"upper":     strings.ToUpper,
		"publisher": func(id string) string { return id[:strings.IndexByte(id, '.')] },
		"class":     rubyClass,
	}).ParseFS(templates, "templates/*.tmpl")
	if err != nil {
		return err
	}

	for _, m := range []struct{ template, name, file string }{
		{"mcpm.rb", r.homebrew, "homebrew/NAME.rb"},
		{"scoop.json", r.scoop, "scoop/NAME.json"},
		{"mcpm.nuspec", r.chocolatey, "chocolatey/NAME.nuspec"},
		{"chocolateyinstall.ps1", r.chocolatey, "chocolatey/tools/chocolateyinstall.ps1"},
		{"winget.yaml", r.winget, "winget/NAME.yaml"},
		{"winget.locale.yaml", r.winget, "winget/NAME.locale.en-US.yaml"},
		{"winget.installer.yaml", r.winget, "winget/NAME.installer.yaml"},
	} {
		if m.name == "" {
			continue
		}

		if !r.complete(m.template) {
			return fmt.Errorf("%s needs the archives for amd64 and arm64; add them to -targets", m.name)
		}

		about := map[string]any{
			"Name": last(m.name), "Version": r.version, "URL": r.url, "Homepage": r.homepage, "Maintainer": r.maintainer, "Summary": summary,
			"Date": r.time.Format(time.DateOnly),
		}

		to := filepath.Join(r.out, filepath.FromSlash(strings.Replace(m.file, "NAME", last(m.name), 1)))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}

		f, err := os.Create(to)
		if err != nil {
			return err
		}

		if err := errors.Join(all.ExecuteTemplate(f, m.template+".tmpl", about), f.Close()); err != nil {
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

// rubyClass returns the name that Homebrew expects for the class of a formula: AcmeMcpm for acme-mcpm.
func rubyClass(formula string) (class string) {
	for word := range strings.FieldsFuncSeq(formula, func(r rune) bool { return r == '-' }) {
		class += strings.ToUpper(word[:1]) + word[1:]
	}

	return class
}
