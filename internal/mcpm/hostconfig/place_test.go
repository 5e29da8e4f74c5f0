package hostconfig_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// TestOwnFile: a project can have its servers in its own file of an application, with entries that work on every
// machine, and remove them without a trace.
func TestOwnFile(t *testing.T) {
	r, home := registrar(t)
	cursor := filepath.Join(home, ".cursor", "mcp.json")
	write(t, cursor, "{}\n")
	p := store.Project{Dir: t.TempDir()}
	other := store.Project{Dir: t.TempDir()}
	own := filepath.Join(p.Dir, ".cursor", "mcp.json")
	sync := func(p store.Project, want []string, servers ...core.Name) {
		t.Helper()

		r := &hostconfig.Registrar{Home: r.Home, Env: r.Env, Command: r.Command, EnvVars: map[string]string{"MCPM_HOME": home}}

		changes, err := r.Sync(hostconfig.Want{Project: p, Servers: servers})
		if diff := cmp.Diff(want, acts(changes)); diff != "" || err != nil {
			t.Errorf("%v (-want +got):\n%s", err, diff)
		}
	}
	sync(p, []string{"cursor @acme/db added"}, "acme/db")
	write(t, filepath.Join(p.Dir, ".mcpmrc"), `{"hosts": {"cursor": "project", "claude-desktop": "project"}}`)
	sync(p, []string{"cursor @acme/db removed", "cursor @acme/db added"}, "acme/db")

	text, err := os.ReadFile(own)
	if err != nil {
		t.Fatal(err)
	}

	if !strings.Contains(string(text), `"mcpm"`) || !strings.Contains(string(text), "${workspaceFolder}") ||
		strings.Contains(string(text), p.Dir) || strings.Contains(string(text), home) {
		t.Errorf("an entry for one machine:\n%s", text)
	}

	if info, err := os.Stat(own); err != nil || (info.Mode().Perm() != 0o644 && runtime.GOOS != "windows") { // Windows has no modes.
		t.Errorf("%v %v", info.Mode(), err)
	}

	if text, _ := os.ReadFile(cursor); string(text) != "{}\n" {
		t.Errorf("left in the user's file:\n%s", text)
	}

	sync(other, []string{"cursor @acme/web added"}, "acme/web")
	sync(p, nil, "acme/db")

	// A cloned project already has the file.
	if err := os.Remove(filepath.Join(home, ".mcpm", "hosts.json")); err != nil {
		t.Fatal(err)
	}

	sync(p, nil, "acme/db")
	sync(p, []string{"cursor @acme/web added"}, "acme/db", "acme/web")
	sync(p, []string{"cursor @acme/db removed", "cursor @acme/web removed"})

	if text, _ := os.ReadFile(own); strings.Contains(string(text), "acme") {
		t.Errorf("%s", text)
	}
}

// TestOwnFileLeadsOut: the .mcpmrc of a repository contains hostPaths, which is not allowed in projects.
func TestOwnFileLeadsOut(t *testing.T) {
	r, home := registrar(t)
	p := store.Project{Dir: t.TempDir()}
	write(t, filepath.Join(p.Dir, ".mcpmrc"), `{"hosts": {"cursor": "project"}}`)

	for name, link := range map[string]func(string) error{
		"directory": func(to string) error { return os.Symlink(to, filepath.Join(p.Dir, ".cursor")) },
		"file": func(to string) error {
			if err := os.Mkdir(filepath.Join(p.Dir, ".cursor"), 0o755); err != nil {
				return err
			}

			return os.Symlink(filepath.Join(to, "made"), filepath.Join(p.Dir, ".cursor", "mcp.json"))
		},
	} {
		if err := os.RemoveAll(filepath.Join(p.Dir, ".cursor")); err != nil {
			t.Fatal(err)
		}

		away := filepath.Join(home, name)
		if err := os.Mkdir(away, 0o755); err != nil {
			t.Fatal(err)
		}

		if err := link(away); err != nil {
			t.Fatal(err)
		}

		changes, err := r.Sync(hostconfig.Want{Project: p, Servers: []core.Name{"acme/db"}})
		if err != nil || len(changes) != 1 || core.KindOf(changes[0].Err) != core.Forbidden {
			t.Errorf("%s: %+v %v", name, changes, err)
		}

		if left, _ := os.ReadDir(away); len(left) > 0 {
			t.Errorf("%s: %v was written there", name, left)
		}
	}
}

// TestRepository: the servers of a repository are in its own files, and move there with the user's changes.
func TestRepository(t *testing.T) {
	r, home := registrar(t)
	user := filepath.Join(home, ".cursor", "mcp.json")
	write(t, user, "{}\n")

	p := store.Project{Dir: t.TempDir()}
	want := hostconfig.Want{Project: p, Servers: []core.Name{"acme/db"}}

	if _, err := r.Sync(want); err != nil {
		t.Fatal(err)
	}

	text, _ := os.ReadFile(user)
	write(t, user, strings.Replace(string(text), `"command"`, `"disabled": true, "command"`, 1))

	if err := os.Mkdir(filepath.Join(p.Dir, ".git"), 0o755); err != nil {
		t.Fatal(err)
	}

	if changes, err := r.Sync(want); err != nil || len(acts(changes)) != 0 {
		t.Errorf("without mcpm in PATH: %v %v", acts(changes), err)
	}

	r.OnPath = true

	if _, err := r.Sync(want); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(user); strings.Contains(string(text), "acme") {
		t.Errorf("the user's file still has it:\n%s", text)
	}

	text, err := os.ReadFile(filepath.Join(p.Dir, ".cursor", "mcp.json"))
	if err != nil || !strings.Contains(string(text), `"disabled": true`) || !strings.Contains(string(text), `"mcpm"`) || strings.Contains(string(text), p.Dir) {
		t.Errorf("%v, the project's file is\n%s", err, text)
	}

	if _, err := r.Sync(hostconfig.Want{Project: store.Project{Dir: home, Global: true}, Servers: []core.Name{"acme/web"}}); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(user); !strings.Contains(string(text), "acme/web") {
		t.Errorf("a global server is not in the user's file:\n%s", text)
	}
}
