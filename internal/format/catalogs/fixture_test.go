package catalogs_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

var update = flag.Bool("update", false, "write the golden files anew")

// golden is the part of an entry that golden files contain.
type golden struct {
	Source, Name string
	Refused      string            `json:",omitempty"`
	Warnings     []string          `json:",omitempty"`
	Origin       string            `json:",omitempty"`
	State        core.State        `json:",omitempty"`
	Message      string            `json:",omitempty"`
	Published    string            `json:",omitempty"`
	FullText     string            `json:",omitempty"`
	Readme       string            `json:",omitempty"`
	Facts        *core.LatestFacts `json:",omitempty"`
	Manifest     json.RawMessage   `json:",omitempty"`
	ServerJSON   json.RawMessage   `json:",omitempty"`
	Capabilities []core.Capability `json:",omitempty"`
}

func goldenOf(t *testing.T, e catalogs.Entry) golden {
	sound(t, e)

	g := golden{Source: filepath.ToSlash(e.Source), Name: e.Name, Refused: e.Refused, Warnings: e.Warnings}
	if v := e.Version; v != nil {
		g.Origin, g.State, g.Message, g.FullText, g.Readme = e.Server.Origin, v.State, v.Message, v.FullText, v.Readme

		g.Facts, g.Manifest, g.ServerJSON, g.Capabilities = &v.Facts, v.Manifest, v.ServerJSON, v.Capabilities
		if !v.PublishedAt.IsZero() {
			g.Published = v.PublishedAt.String()
		}
	}

	return g
}

func TestFixtures(t *testing.T) {
	var list []golden
	for _, e := range read(t, "testdata/catalog", "auto") {
		list = append(list, goldenOf(t, e))
	}

	var got bytes.Buffer

	enc := json.NewEncoder(&got)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")

	if err := enc.Encode(list); err != nil {
		t.Fatal(err)
	}

	const file = "testdata/catalog.golden"
	if *update {
		if err := os.WriteFile(file, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	if d := cmp.Diff(string(want), got.String()); d != "" {
		t.Errorf("%s\nrun with -update when this is meant", d)
	}
}

func TestReadCatalogFormats(t *testing.T) {
	tests := []struct {
		path, format string
		entries      int
		refused      string
	}{
		{"official/list.json", "official", 5, ""},
		{"official/list.json", "", 5, ""},
		{"official/list.json", "mcpm-sh", 1, "unknown catalog format; supported formats: official, mcpm-sh, docker, toolhive"},
		{"mcpm-sh/tickets.json", "mcpm-sh", 1, ""},
		{"docker", "docker", 5, ""},
		{"docker/bomb/server.yaml", "auto", 1, "line 1: YAML anchors and aliases are not supported"},
		{"deep/server.yaml", "auto", 1, "the YAML is nested deeper than 100 levels on line 3"},
		{"docker/notes/server.yaml", "docker", 1, ""},
		{"docker/notes/server.yaml", "official", 1, "the format official does not use YAML files"},
		{"toolhive", "toolhive", 1, ""},
		{"mcpm-sh/cut.json", "auto", 1, "invalid JSON on line 1, column 9: unexpected end of JSON input"},
	}
	for _, tt := range tests {
		entries := read(t, filepath.Join("testdata", "catalog", tt.path), tt.format)
		if len(entries) != tt.entries {
			t.Errorf("%s as %s: %d entries", tt.path, tt.format, len(entries))
			continue
		}

		if entries[0].Refused != tt.refused {
			t.Errorf("%s as %s: refused %q", tt.path, tt.format, entries[0].Refused)
		}
	}

	if _, err := catalogs.ReadCatalog("testdata/none", "auto"); core.KindOf(err) != core.NotFound {
		t.Error(err)
	}

	if _, err := catalogs.ReadCatalog("testdata", "npm"); core.KindOf(err) != core.Invalid || err.Error() != `unknown catalog format "npm"` {
		t.Error(err)
	}
}

// TestReadCatalogMap reads all of mcpm.sh from one file.
func TestReadCatalogMap(t *testing.T) {
	one, err := os.ReadFile("testdata/catalog/mcpm-sh/tickets.json")
	if err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "servers.json")
	if err := os.WriteFile(path, []byte(`{"b":`+string(one)+`,"a":{"installations":{}}}`), 0o644); err != nil {
		t.Fatal(err)
	}

	entries := read(t, path, "auto")
	if len(entries) != 2 || entries[0].Name != "a" || entries[1].Name != "@fixture/tickets" || entries[1].Server.Name != "sh.mcpm/fixture-tickets" {
		t.Errorf("%+v", entries)
	}
}

func FuzzReadCatalog(f *testing.F) {
	err := filepath.Walk("testdata/catalog", func(path string, info os.FileInfo, err error) error {
		if err != nil || info.IsDir() {
			return err
		}

		data, err := os.ReadFile(path)
		f.Add(data, filepath.Ext(path) == ".yaml")

		return err
	})
	if err != nil {
		f.Fatal(err)
	}

	f.Fuzz(func(t *testing.T, data []byte, yaml bool) {
		path := filepath.Join(t.TempDir(), "server.json")
		if yaml {
			path = filepath.Join(filepath.Dir(path), "server.yaml")
		}

		if err := os.WriteFile(path, data, 0o644); err != nil {
			t.Fatal(err)
		}

		entries, err := catalogs.ReadCatalog(path, "auto")
		if err != nil {
			t.Fatal(err)
		}

		for _, e := range entries {
			if e.Name != "" {
				sound(t, e)
			}
		}
	})
}

// write creates a file and returns its path.
func write(t *testing.T, name, text string) string {
	t.Helper()

	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}

	return path
}

// TestOtherTypes: values that other programs write with another type are accepted.
func TestOtherTypes(t *testing.T) {
	const toolhive = `{"data": {"servers": [{"$schema": "https://static.modelcontextprotocol.io/schemas/2025-12-11/server.schema.json", "name": "io.github.acme/notes", "description": "Keeps notes", "version": "1.0.0",
		"packages": [{"registryType": "oci", "identifier": "acme/notes:1", "transport": {"type": "stdio"}}],
		"_meta": {"io.modelcontextprotocol.registry/publisher-provided": {"io.github.stacklok": {"acme/notes:1": {"tags": "notes", "tools": ["add"],
			"permissions": {"network": {"outbound": {"insecure_allow_all": "false", "allow_host": "acme.example", "allow_port": PORT}}}}}}}}]}}`

	for port, want := range map[string]string{
		`[443]`: "acme.example:443", `["443"]`: "acme.example:443", `[443.0]`: "acme.example:443", `443`: "acme.example:443", `["https"]`: "",
	} {
		e := read(t, write(t, "list.json", strings.ReplaceAll(toolhive, "PORT", port)), "auto")[0]
		if e.Refused != "" || len(e.Version.Capabilities) != 1 || !strings.Contains(string(e.Version.Manifest), want) || (want == "") != (len(e.Warnings) > 0) {
			t.Errorf("%s: refused %q, warnings %q, %s", port, e.Refused, e.Warnings, e.Version.Manifest)
		}
	}

	e := read(t, write(t, "server.yaml",
		"name: notes\ntype: server\nimage: acme/notes:1\nabout:\n  title: 2048\nconfig:\n  secrets:\n    - name: key\n      env: KEY\n      required: \"no\"\n"), "auto")[0]
	if e.Refused != "" || !strings.Contains(string(e.Version.Manifest), `"title":"2048"`) || strings.Contains(string(e.Version.Manifest), `"required":true`) {
		t.Errorf("refused %q, warnings %q, %s", e.Refused, e.Warnings, e.Version.Manifest)
	}
}
