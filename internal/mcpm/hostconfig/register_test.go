package hostconfig_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

func registrar(t *testing.T) (*hostconfig.Registrar, string) {
	home := t.TempDir()

	return &hostconfig.Registrar{
		Home: store.Home{Dir: filepath.Join(home, ".mcpm")}, Command: "/usr/bin/mcpm",
		Env: hosts.Env{OS: "linux", Home: home, Getenv: func(string) string { return "" }},
	}, home
}

// TestRegistrar: entries of the user are never overwritten, two projects can share a file, and in the end the original
// bytes are restored.
func TestRegistrar(t *testing.T) {
	r, home := registrar(t)
	cursor, _ := hosts.ByID("cursor")
	file := filepath.Join(home, ".cursor", "mcp.json")
	before := "{\n\t\"mcpServers\": {\n\t\t\"db\": {\"command\": \"mine\"}, // mine\n\t},\n}"
	write(t, file, before)

	if err := os.MkdirAll(filepath.Join(home, ".config", "Code"), 0o755); err != nil {
		t.Fatal(err)
	}

	one, two := store.Project{Dir: "/p/one"}, store.Project{Dir: "/p/two"}

	keys := func(p store.Project, name core.Name) []string {
		t.Helper()

		changes, err := r.Register(p, []core.Name{name})
		if err != nil {
			t.Fatal(err)
		}

		var out []string
		for _, c := range changes {
			out = append(out, c.Host.ID+" "+c.Key+" "+c.Action)
		}

		return out
	}
	for _, tt := range []struct {
		p    store.Project
		name core.Name
		want []string
	}{
		{one, "acme/db", []string{"cursor acme-db added", "vscode db added"}},
		{one, "acme/db", []string{"cursor acme-db unchanged", "vscode db unchanged"}},
		{two, "acme/db", []string{"cursor db-two added", "vscode acme-db added"}},
		{store.Project{Dir: "/g", Global: true}, "io.github.x/db", []string{"cursor io-github-x-db added", "vscode io-github-x-db added"}},
	} {
		if diff := cmp.Diff(tt.want, keys(tt.p, tt.name)); diff != "" {
			t.Errorf("%s %s (-want +got):\n%s", tt.p.Dir, tt.name, diff)
		}
	}
	// The user changed our entry to something else, so it is theirs now.
	data, _ := os.ReadFile(file)
	write(t, file, strings.Replace(string(data), `"@acme/db",`+"\n\t\t\t\t\"-C\",\n\t\t\t\t\"/p/two\"", `"@other/db"`, 1))

	changes, err := r.Unregister(two, []core.Name{"acme/db"})
	if err != nil || changes[0].Action != "kept" || changes[1].Action != "removed" {
		t.Errorf("%+v %v", changes, err)
	}

	data, _ = os.ReadFile(file)

	entries, err := cursor.Entries(data)
	if err != nil || entries["db-two"] == nil {
		t.Errorf("%v %v", entries, err)
	}

	text, err := cursor.Remove(data, "db-two", hosts.Undo{}, false)
	if err != nil {
		t.Fatal(err)
	}

	write(t, file, string(text))

	if _, err := r.Unregister(one, []core.Name{"acme/db"}); err != nil {
		t.Fatal(err)
	}

	if _, err := r.Unregister(store.Project{Dir: "/g", Global: true}, []core.Name{"io.github.x/db"}); err != nil {
		t.Fatal(err)
	}

	data, _ = os.ReadFile(file)
	if diff := cmp.Diff(before, string(data)); diff != "" {
		t.Errorf("Cursor's file (-want +got):\n%s", diff)
	}

	if _, err := os.Stat(filepath.Join(home, ".config", "Code", "User")); !os.IsNotExist(err) {
		t.Errorf("VS Code's directory is left: %v", err)
	}

	if left, _ := filepath.Glob(filepath.Join(home, ".mcpm", "backups", "*")); len(left) > 0 {
		t.Errorf("backups are left: %v", left)
	}
}

// TestRegistrarTrouble: a file that cannot be edited is reported, and others continue. DryRun writes nothing.
func TestRegistrarTrouble(t *testing.T) {
	r, home := registrar(t)
	write(t, filepath.Join(home, ".cursor", "mcp.json"), "{ broken")
	write(t, filepath.Join(home, ".claude.json"), `{"numStartups": 1}`)

	r.DryRun = true
	if _, err := r.Register(store.Project{Dir: "/p"}, []core.Name{"acme/db"}); err != nil {
		t.Fatal(err)
	}

	if data, _ := os.ReadFile(filepath.Join(home, ".claude.json")); string(data) != `{"numStartups": 1}` {
		t.Errorf("a dry run wrote %s", data)
	}

	r.DryRun = false
	r.EnvVars = map[string]string{"MCPM_HOME": "/m"}

	changes, err := r.Register(store.Project{Dir: "/p"}, []core.Name{"acme/db"})
	if err != nil || len(changes) != 2 || changes[0].Action != "added" || changes[1].Action != "failed" {
		t.Fatalf("%+v %v", changes, err)
	}

	data, _ := os.ReadFile(filepath.Join(home, ".claude.json"))

	var got struct {
		McpServers map[string]struct{ Env map[string]string }
	}
	if err := json.Unmarshal(data, &got); err != nil || got.McpServers["db"].Env["MCPM_HOME"] != "/m" {
		t.Errorf("%s %v", data, err)
	}
}

// TestRegistrarEveryHost: each application gets the entry in its file. Other users cannot read a new file or a backup,
// and in the end the original bytes are restored.
func TestRegistrarEveryHost(t *testing.T) {
	p := store.Project{Dir: "/p"}

	for _, h := range hosts.All() {
		for _, there := range []bool{false, true} {
			r, home := registrar(t)

			file := h.UserPath(r.Env)
			if file == "" || h.ID == "windsurf-jetbrains" {
				file = filepath.Join(home, "own", "servers")
				r.Env.Override = map[string]string{h.ID: file}
			}

			before := string(hosts.Example(h))
			for _, trace := range h.Traces(r.Env) {
				if trace != file {
					if err := os.MkdirAll(trace, 0o755); err != nil {
						t.Fatal(err)
					}
				}
			}

			if there {
				write(t, file, before)
			}

			for _, want := range []string{"added", "unchanged"} {
				changes, err := r.Register(p, []core.Name{"acme/db"})

				i := slices.IndexFunc(changes, func(c hostconfig.Change) bool { return c.Host.ID == h.ID })
				if err != nil || i < 0 || changes[i].Action != want || changes[i].Path != file {
					t.Fatalf("%s: %+v %v, want %s", h.ID, changes, err, want)
				}
			}

			private := file

			if there {
				copies, _ := filepath.Glob(filepath.Join(home, ".mcpm", "backups", h.ID+"-*"))
				if len(copies) != 1 {
					t.Fatalf("%s: backups %v", h.ID, copies)
				}

				private = copies[0]
			}

			if info, err := os.Stat(private); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v %v", h.ID, info, err)
			}

			if _, err := r.Unregister(p, []core.Name{"acme/db"}); err != nil {
				t.Fatal(err)
			}

			if data, err := os.ReadFile(file); (there && string(data) != before) || (!there && !os.IsNotExist(err)) {
				t.Errorf("%s: %v\n%s", h.ID, err, data)
			}
		}
	}
}

// TestRegistrarKeepsSwitches: a switch that the application changed, and fields that it added, survive an update of the
// entry.
func TestRegistrarKeepsSwitches(t *testing.T) {
	r, home := registrar(t)
	file := filepath.Join(home, ".config", "goose", "config.yaml")
	write(t, file, "GOOSE_MODEL: x\n")

	p := store.Project{Dir: "/g", Global: true}
	if _, err := r.Register(p, []core.Name{"acme/db"}); err != nil {
		t.Fatal(err)
	}

	data, _ := os.ReadFile(file)
	write(t, file, strings.Replace(string(data), "enabled: true", "enabled: false\n    bundled: null", 1))

	for _, want := range []string{"unchanged", "updated"} {
		changes, err := r.Register(p, []core.Name{"acme/db"})
		if err != nil || len(changes) != 1 || changes[0].Action != want {
			t.Fatalf("%+v %v, want %s", changes, err, want)
		}

		r.Command = "/opt/mcpm"
	}

	data, _ = os.ReadFile(file)
	if text := string(data); !strings.Contains(text, "enabled: false") || !strings.Contains(text, "bundled: null") || !strings.Contains(text, "cmd: /opt/mcpm") {
		t.Error(text)
	}

	if _, err := r.Unregister(p, []core.Name{"acme/db"}); err != nil {
		t.Fatal(err)
	}

	if data, _ = os.ReadFile(file); string(data) != "GOOSE_MODEL: x\n" {
		t.Errorf("%s", data)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
