package catalogs_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

// TestOfficialFormats reads one server in each format that the official registry has published. The results are equal.
func TestOfficialFormats(t *testing.T) {
	files, err := filepath.Glob("testdata/official/*.json")
	if err != nil || len(files) != 6 {
		t.Fatal(files, err)
	}

	var want catalogs.Entry

	for i := len(files) - 1; i >= 0; i-- {
		entries := read(t, files[i], "auto")
		if len(entries) != 1 || entries[0].Refused != "" || len(entries[0].Warnings) > 0 {
			t.Errorf("%s: %+v", files[i], entries)
			continue
		}

		e := entries[0]
		sound(t, e)

		if want.Server == nil {
			want = e
		}

		if d := cmp.Diff(string(want.Version.Manifest), string(e.Version.Manifest)); d != "" {
			t.Errorf("%s: %s", files[i], d)
		}

		if at := time.Date(2025, 5, 16, 18, 56, 49, 0, time.UTC); !e.Version.PublishedAt.Equal(at) {
			t.Errorf("%s: published at %s", files[i], e.Version.PublishedAt)
		}
	}
}

// TestFirstLists: what the first lists took from readmes is corrected or named, and the server is imported.
func TestFirstLists(t *testing.T) {
	const head = `[{"name": "io.github.fixture/tides", "description": "", "version_detail": {"version": "0.0.1-seed"}, "packages": [`

	for _, tt := range []struct{ pkg, manifest, warning string }{
		{
			`{"registry_name": "unknown", "name": "tides", "version": ""}`, `"version":"0.0.1-seed"`, `skipped the package "tides": the list does not name its registry`,
		},
		{`{"registry_name": "unknown", "name": "@fixture/tides", "version": "1.0.0"}`, `"identifier":"@fixture/tides","registryType":"npm"`, ""},
		{
			`{"registry_name": "npm", "name": "fixture/tides", "version": ""}`, `"identifier":"fixture/tides"`,
			`packages[0].identifier: "fixture/tides" is not an npm package, such as @acme/weather`,
		},
		{
			`{"registry_name": "pypi", "name": "tides", "version": "1.0.0", "package_arguments": [{"type": "named", "name": "--dir <PATH>", "value": "--dir <PATH>"}]}`, `"name":"--dir","placeholder":"\u003cPATH\u003e"`, "",
		},
		{
			`{"registry_name": "pypi", "name": "tides", "version": "1.0.0", "package_arguments": [{"type": "positional", "value": "/Users/me/x", "value_hint": "dir"}]}`, `"placeholder":"/Users/me/x"`, "",
		},
	} {
		e := read(t, write(t, "seed.json", head+tt.pkg+"]}]"), "auto")[0]
		if e.Refused != "" || !strings.Contains(string(e.Version.Manifest), tt.manifest) || !strings.Contains(strings.Join(e.Warnings, "\n"), tt.warning) {
			t.Errorf("%s: refused %q, warnings %q, manifest %s", tt.pkg, e.Refused, e.Warnings, e.Version.Manifest)
		}
	}
}

// TestUpgradeOfOneMember reads servers in which only one member has an old form.
func TestUpgradeOfOneMember(t *testing.T) {
	const head = `{"name": "io.github.fixture/tides", "description": "Tides", "version": "1.0.0", `

	for _, tt := range []struct{ name, entry, want string }{
		{
			name:  "docker becomes oci",
			entry: head + `"packages": [{"registryType": "docker", "identifier": "ghcr.io/fixture/tides:1", "transport": {"type": "stdio"}}]}`,
			want:  `"registryType":"oci"`,
		},
		{
			name:  "a scoped package is from npm",
			entry: head + `"packages": [{"registryType": "unknown", "identifier": "@fixture/tides", "version": "1.0.0", "transport": {"type": "stdio"}}]}`,
			want:  `"registryType":"npm"`,
		},
		{
			name:  "x-publisher keeps the rest of _meta",
			entry: `{"x-publisher": {"tool": "ci"}, "server": ` + head + `"_meta": {"com.example/notes": {"coast": "north"}}}}`,
			want:  `"coast":"north"`,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			e := read(t, write(t, "list.json", `{"servers": [`+tt.entry+"]}"), "auto")[0]
			if e.Refused != "" {
				t.Fatalf("refused: %s", e.Refused)
			}

			if got := string(e.Version.ServerJSON); !strings.Contains(got, tt.want) {
				t.Errorf("server.json is %s, want %s in it", got, tt.want)
			}
		})
	}
}

func TestFirstListsAreThePreview(t *testing.T) {
	for file, want := range map[string]string{"2025-05.json": catalogs.OriginPreview, "2025-08.json": catalogs.OriginOfficial} {
		srv := read(t, "testdata/official/"+file, "auto")[0].Server
		if srv.Origin != want {
			t.Errorf("%s has the origin %q, want %q", file, srv.Origin, want)
		}
	}
}
