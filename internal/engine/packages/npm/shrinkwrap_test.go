package npm

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

// shipping returns a registry in which x needs y, which needs z. x has more members in its package.json, and more files.
func shipping(members string, files map[string]string) npmtest.Files {
	return func(name, version string) map[string]string {
		more := map[string]string{"x": `, "dependencies": {"y": "^1"}, ` + members, "y": `, "dependencies": {"z": "^1"}`}[name]
		out := map[string]string{"package.json": `{"name": "` + name + `", "version": "` + version + `"` + more + `}`}

		if name == "x" {
			maps.Copy(out, files)
		}

		return out
	}
}

func wrapped(text string) npmtest.Files {
	return shipping(`"_hasShrinkwrap": true`, map[string]string{shrinkwrapFile: text})
}

var shippedCases = map[string]struct {
	files npmtest.Files
	want  string
}{
	"pinned": {wrapped(`{"lockfileVersion": 3, "packages": {"": {"name": "x", "dependencies": {"y": "^1"}},
		"node_modules/y": {"version": "1.4.0", "dependencies": {"z": "^1"}}, "node_modules/z": {"version": "1.1.0"},
		"node_modules/tests": {"version": "7.0.0", "dev": true}, "node_modules/gone": {"version": "7.0.0", "optional": true}}}`),
		"x/y@1.4.0, x/z@1.1.0, x@1.0.0"},
	"pinned by npm 6": {wrapped(
		`{"lockfileVersion": 1, "dependencies": {"y": {"version": "1.4.0", "requires": {"z": "^1"}, "dependencies": {"z": {"version": "1.1.0"}}}}}`),
		"x/y/z@1.1.0, x/y@1.4.0, x@1.0.0"},
	"not all are pinned": {wrapped(
		`{"lockfileVersion": 3, "packages": {"": {"dependencies": {"y": "^1"}}, "node_modules/y": {"version": "1.4.0", "dependencies": {"z": "^1"}}}}`),
		"x/y@1.4.0, x@1.0.0, z@1.0.0"},
	"saved on Windows": {wrapped("\ufeff{\r\n" + `"packages": {"node_modules/y": {"version": "1.4.0"}}}`), "x/y@1.4.0, x@1.0.0, z@1.0.0"},
	"no such file":     {shipping(`"_hasShrinkwrap": true`, nil), "x@1.0.0, y@1.0.0, z@1.0.0"},
	"bundled": {shipping(`"bundleDependencies": ["y"]`, map[string]string{"node_modules/y/package.json": `{"name": "y", "version": "1.7.0"}`}),
		"x/y@1.7.0, x@1.0.0"},
}

// TestShipped: packages in an archive, or in its shrinkwrap file, are installed inside of it.
func TestShipped(t *testing.T) {
	for name, c := range shippedCases {
		e := engine(t, Host{}, c.files)

		packages, err := e.Resolve(t.Context(), "x", "1.0.0")
		if got := tree(t, packages); err != nil || got != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, c.want)
			continue
		}

		dir, err := installTo(t, e, packages)
		if err != nil {
			t.Fatal(err)
		}

		for at := range packages {
			if _, err := os.Stat(filepath.Join(dir, at, "package.json")); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestRefusedShrinkwrap(t *testing.T) {
	for text, want := range map[string]struct {
		kind core.Kind
		text string
	}{
		`{"packages": [`: {core.Invalid, "invalid npm-shrinkwrap.json"},
		`{"packages": {"node_modules/y": {"version": "1.4.0", "integrity": "sha512-other"}}}`: {core.Integrity, "y 1.4.0 in the registry is not the one"},
		`{"packages": {"node_modules/y": {"version": "1.7.0"}}}`:                              {core.NotFound, "no version of y"},
		`{"packages": {"node_modules/../y": {"version": "1.4.0"}}}`:                           {core.Invalid, "not in a registry"},
		`{"packages": {"` + strings.Repeat("node_modules/y/", 400) + `": {}}}`:                {core.Invalid, "more than 4096 bytes"},
		strings.Repeat(`{"dependencies": {"y": `, 400) + "{}" + strings.Repeat("}}", 400):     {core.Invalid, "more than 4096 bytes"},
	} {
		_, err := engine(t, Host{}, wrapped(text)).Resolve(t.Context(), "x", "1.0.0")
		if core.KindOf(err) != want.kind || !strings.Contains(fmt.Sprint(err), want.text) {
			t.Errorf("%.60s: got %v, want %q", text, err, want.text)
		}
	}

	if _, err := parseShrinkwrap(make([]byte, maxManifest+1)); core.KindOf(err) != core.TooLarge {
		t.Errorf("a large file: got %v", err)
	}
}

func FuzzShrinkwrap(f *testing.F) {
	f.Add(`{"packages": {"": {}, "node_modules/y": {"version": "1.4.0"}, "libs/a": {}}}`)
	f.Add(`{"dependencies": {"y": {"version": "1.4.0", "dependencies": {"z": {"bundled": true}}}}}`)

	f.Fuzz(func(t *testing.T, text string) {
		pins, _ := parseShrinkwrap([]byte(text))
		for at := range pins {
			if !strings.HasPrefix(at, "node_modules/") {
				t.Errorf("%q is no package", at)
			}
		}
	})
}
