package npm

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestSpares: of the packages that a server needs, files that only describe code are left out. The server itself keeps all
// of its files, which it may offer to its users.
func TestSpares(t *testing.T) {
	files := func(name, version string) map[string]string {
		out := map[string]string{
			"package.json": `{"name": "` + name + `", "version": "` + version + `"}`, "a.d.ts": "1", "a.js": "1", "a.js.map": "{}", "a.d.ts.map": "{}",
			"b.d.mts": "1", "b.mjs": "1", "c.d.cts": "1", "c.cjs": "1", "lib.es5.d.ts": "1", "city.map": "1", "city": "1",
			"dist/esm/deep/m.js": "1", "dist/types/deep/m.d.ts": "1", "src/deep/m.ts": "1", "src/deep/m.test.ts": "1",
			"dist/types/only.d.ts": "1", "src/only.ts": "1", "templates/deep/m.ts": "1", "dist/templates/deep/m.js": "1",
		}
		if name == "x" {
			out["package.json"] = `{"name": "x", "version": "` + version + `", "dependencies": {"y": "1.4.0", "z": "1.4.0"}}`
		}

		if name == "z" {
			out["package.json"] = `{"name": "z", "version": "` + version + `", "exports": {"bun": "./src/deep/m.ts", "types": "./src/deep/m.d.ts"}}`
		}

		return out
	}

	e := engine(t, Host{OS: "linux", CPU: "x64"}, files)

	packages, err := e.Resolve(t.Context(), "x", "1.0.0")
	if err != nil {
		t.Fatal(err)
	}

	dir, err := installTo(t, e, packages)
	if err != nil {
		t.Fatal(err)
	}

	got := map[string][]string{}

	err = fs.WalkDir(os.DirFS(dir), "node_modules", func(path string, d fs.DirEntry, err error) error {
		if name, file, ok := strings.Cut(strings.TrimPrefix(path, "node_modules/"), "/"); ok && err == nil && !d.IsDir() {
			got[name] = append(got[name], file)
		}

		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	want := []string{
		"a.js", "b.mjs", "c.cjs", "city", "city.map", "dist/esm/deep/m.js", "dist/templates/deep/m.js", "dist/types/only.d.ts", "lib.es5.d.ts", "package.json",
		"src/only.ts", "templates/deep/m.ts",
	}
	if !slices.Equal(got["y"], want) {
		t.Errorf("of a dependency: %v, want %v", got["y"], want)
	}

	if !slices.Contains(got["z"], "src/deep/m.ts") || slices.Contains(got["z"], "dist/types/deep/m.d.ts") {
		t.Errorf("of one with sources: %v", got["z"])
	}

	if len(got["x"]) != len(files("x", "1.0.0")) {
		t.Errorf("of the server: %v", got["x"])
	}
}
