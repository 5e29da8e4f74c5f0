package packages_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

func must(t testing.TB, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// fake adds programs to the PATH, each a shell script.
func fake(t *testing.T, scripts map[string]string) packages.Tools {
	t.Helper()

	dir := t.TempDir()
	for name, body := range scripts {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+body), 0o755))
	}

	return packages.Tools{Environ: append(os.Environ(), "FAKE="+dir), LookPath: func(name string) (string, error) {
		if _, ok := scripts[name]; ok {
			return filepath.Join(dir, name), nil
		}

		return "", exec.ErrNotFound
	}}
}

const sri = "sha512-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=="

// npmTools returns tools with a registry that has every package.
func npmTools(t *testing.T, files npmtest.Files) packages.Tools {
	t.Helper()

	config := npm.ReadConfig([]string{"npm_config_registry=" + npmtest.Start(t, files)}, "", "")
	store := contentstore.Store{Dir: t.TempDir()}

	return packages.Tools{NPM: func() (*npm.Engine, error) {
		e := &npm.Engine{Fetch: &fetch.Client{HTTP: http.DefaultClient}, Config: config, Store: store, Host: npm.Host{OS: "linux", CPU: "x64", Libc: "glibc"}}
		t.Cleanup(e.Close)

		return e, nil
	}}
}

func TestResolveNPM(t *testing.T) {
	tools := npmTools(t, func(name, version string) map[string]string {
		needs := `"hasInstallScript": true`
		if name == "x" {
			needs += `, "dependencies": {"@a/b": "^1.4"}`
		}

		return map[string]string{"package.json": `{"name": "` + name + `", "version": "` + version + `", ` + needs + `}`}
	})
	d, err := tools.Resolve(t.Context(), packages.Package{Type: "npm", Name: "x", Version: "latest"})
	must(t, err)
	raw, err := d.Canonical()
	must(t, err)

	got := regexp.MustCompile(`sha512-[^"]*`).ReplaceAllString(string(raw), "DIGEST")

	want := `{"name":"x","packages":{"node_modules/@a/b":{"hasInstallScript":true,"integrity":"DIGEST","version":"1.5.0"},` +
		`"node_modules/x":{"dependencies":{"@a/b":"^1.4"},"hasInstallScript":true,"integrity":"DIGEST","version":"1.0.0"}},"type":"npm","version":"1.0.0"}`
	if got != want {
		t.Errorf("%s", got)
	}

	var spread any
	must(t, json.Unmarshal(raw, &spread))
	indented, err := json.MarshalIndent(spread, "", "  ")
	must(t, err)
	same, err := packages.ParseDocument(indented)
	must(t, err)

	a, _ := d.Integrity()
	if b, _ := same.Integrity(); a != b || !strings.HasPrefix(a, "sha512-") {
		t.Errorf("%s, and spread over lines %s", a, b)
	}
}

func TestRefusedNPM(t *testing.T) {
	own := `"node_modules/x": {"version": "1.0.0", "integrity": "` + sri + `"}, `
	for name, c := range map[string]struct{ packages, want string }{
		"from git": {
			own + `"node_modules/y": {"version": "1.0.0", "resolved": "git+ssh://git@example.com/y.git#1", "integrity": "` + sri + `"}`,
			"which has no digest from a registry",
		},
		"no digest":      {own + `"node_modules/y": {"version": "1.0.0"}`, "which has no digest from a registry"},
		"a weak digest":  {own + `"node_modules/y": {"version": "1.0.0", "integrity": "sha1-abc="}`, "only has the weak digest"},
		"a link":         {own + `"node_modules/y": {"link": true, "resolved": "../y"}`, "which has no digest from a registry"},
		"another place":  {own + `"node_modules/../../y": {"version": "1.0.0", "integrity": "` + sri + `"}`, "is not a valid package path"},
		"not in modules": {own + `"packages/y": {"version": "1.0.0", "integrity": "` + sri + `"}`, "is not a valid package path"},
		"not itself":     {`"node_modules/y": {"version": "1.0.0", "integrity": "` + sri + `"}`, "is not in its locked packages"},
	} {
		_, err := packages.ParseDocument([]byte(`{"type": "npm", "name": "x", "version": "1.0.0", "packages": {` + c.packages + `}}`))
		if core.KindOf(err) != core.Invalid || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}

	for _, p := range []packages.Package{{Type: "npm", Name: "--version", Version: "1"},
		{Type: "npm", Name: "x", Version: "1 --global"}, {Type: "npm", Name: "../x", Version: "1"},
		{Type: "pypi", Name: "x y", Version: "1"}, {Type: "pypi", Name: "x", Version: "1", With: []string{"-r /etc/passwd"}},
		{Type: "pypi", Name: "x", Version: "1", With: []string{"y @ https://example.com/y.whl"}},
		{Type: "oci", Name: "x", Version: "1"}} {
		if _, err := (packages.Tools{LookPath: func(string) (string, error) { t.Fatal("a program was looked for"); return "", nil }}).Resolve(t.Context(),
			p); core.KindOf(err) != core.Invalid {
			t.Errorf("%+v: %v", p, err)
		}
	}
}

// TestRefusedDocuments: a lockfile can come from anyone, and its lines become requirements for pip.
func TestRefusedDocuments(t *testing.T) {
	hash := `"sha256:` + strings.Repeat("a", 64) + `"`
	for name, raw := range map[string]string{
		"an option as a name": `{"type":"pypi","name":"x","version":"1","packages":{"--index-url=https://example.com":{"version":"1","hashes":[` + hash + `]}}}`,
		"a line break":        `{"type":"pypi","name":"x","version":"1","packages":{"x":{"version":"1\n--index-url=https://example.com","hashes":[` + hash + `]}}}`,
		"in a marker":         `{"type":"pypi","name":"x","version":"1","packages":{"x":{"version":"1","marker":"a\n-r b","hashes":[` + hash + `]}}}`,
		"no digest":           `{"type":"pypi","name":"x","version":"1","packages":{"x":{"version":"1","hashes":[]}}}`,
		"a weak digest":       `{"type":"pypi","name":"x","version":"1","packages":{"x":{"version":"1","hashes":["md5:00"]}}}`,
		"not itself":          `{"type":"pypi","name":"x","version":"1","packages":{"y":{"version":"1","hashes":[` + hash + `]}}}`,
		"another registry":    `{"type":"npm","name":"x","version":"1","registry":"file:///tmp","packages":{"node_modules/x":{"version":"1","integrity":"` + sri + `"}}}`,
		"an option":           `{"type":"npm","name":"x","version":"1","registry":"https://example.com --script-shell=/tmp/x","packages":{"node_modules/x":{"version":"1","integrity":"` + sri + `"}}}`,
		"of another type":     `{"type":"cargo","name":"x","version":"1","packages":{"x":{}}}`,
		"nothing":             `{"type":"npm","name":"x","version":"1","packages":{}}`,
		"not JSON":            `{`,
	} {
		if _, err := packages.ParseDocument([]byte(raw)); core.KindOf(err) != core.Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFailures(t *testing.T) {
	_, err := fake(t, map[string]string{"python3": "printf 'no \\033[31mmodules\\n' >&2; exit 1"}).Python(t.Context(), "")
	if text := fmt.Sprintf("%+v", err); core.KindOf(err) != core.Invalid || strings.Contains(text, "\x1b") {
		t.Errorf("a Python that does not start: %q", text)
	}

	if _, err := fake(t, nil).Python(t.Context(), ""); core.KindOf(err) != core.NotFound {
		t.Errorf("without Python: %v", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	if _, err := fake(t, map[string]string{"python3": "sleep 60"}).Python(ctx, ""); err == nil {
		t.Error("a canceled call went on")
	}
}
