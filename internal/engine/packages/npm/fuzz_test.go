package npm

import (
	"os"
	"path/filepath"
	"testing"
)

// FuzzPackument: descriptions of packages can have members of any type.
func FuzzPackument(f *testing.F) {
	for _, text := range []string{
		`{"name": "a", "dist-tags": {"latest": "1.0.0"}, "versions": {"1.0.0": {"version": "1.0.0", "dependencies": {"b": "^1"}, "bin": {"a": "../x.js"}, "engines": ["node"]}}}`,
		`{"name": "a", "versions": {"1.0.0": {"version": "1.0.0", "dependencies": [], "bin": ["x"], "os": "linux", "bundleDependencies": true, "deprecated": 1, "peerDependenciesMeta": {"b": null}}}}`,
		`{"versions": null}`, `[]`,
	} {
		f.Add([]byte(text))
	}

	f.Fuzz(func(t *testing.T, raw []byte) {
		p, err := parsePackument(raw)
		if err != nil {
			return
		}

		for version := range p.Versions {
			if m := p.manifest(version); m != nil {
				for name, file := range m.programs() {
					if !filepath.IsLocal(filepath.FromSlash(file)) || filepath.Base(name) != name {
						t.Errorf("the program %q is the file %q", name, file)
					}
				}

				newNode(m.Name, m)
			}
		}
	})
}

func FuzzConfig(f *testing.F) {
	f.Add("registry=https://npm.acme.example/\n//npm.acme.example/:_authToken=${TOKEN}")
	f.Add("a=${X?}${\n[section]\n;\n=")

	f.Fuzz(func(t *testing.T, text string) {
		home := t.TempDir()
		if err := os.WriteFile(filepath.Join(home, ".npmrc"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		c := ReadConfig([]string{"TOKEN=x"}, home, "")
		c.For("@a/b").header()
		c.Options(nil)
	})
}
