package hostconfig_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/hosts"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// TestHostsOfARepository: a cloned repository can exclude AI applications, but neither include one that the user
// excluded nor set a path.
func TestHostsOfARepository(t *testing.T) {
	home, project := t.TempDir(), t.TempDir()
	load := func() (*store.Settings, error) {
		return store.LoadSettings(home, project, func(string) string { return "" })
	}

	write(t, filepath.Join(home, ".mcpmrc"), `{"hosts": {"cursor": false, "zed": true}, "hostPaths": {"vscode": "~/vs/mcp.json"}}`)
	write(t, filepath.Join(project, ".mcpmrc"), `{"hosts": {"cursor": true, "goose": false}}`)

	s, err := load()
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		id          string
		found, want bool
	}{{"cursor", true, false}, {"zed", false, true}, {"zed", true, true}, {"codex", true, true}, {"codex", false, false}} {
		if got := s.TakesHost(tt.id, tt.found); got != tt.want {
			t.Errorf("%s, found %v: %v", tt.id, tt.found, got)
		}
	}

	for id, want := range map[string]string{"cursor": "user", "goose": "project", "codex": ""} {
		if from, _ := s.HostChoice(id); from != want {
			t.Errorf("%s is decided by %q, want %q", id, from, want)
		}
	}

	if diff := cmp.Diff(map[string]string{"vscode": "~/vs/mcp.json"}, s.HostPaths); diff != "" {
		t.Error(diff)
	}

	write(t, filepath.Join(project, ".mcpmrc"), `{"hostPaths": {"cursor": "/etc/cron.d/mine"}}`)

	if _, err := load(); core.KindOf(err) != core.Forbidden {
		t.Errorf("a path in a project's file: %v", err)
	}
	// The registrar reads the files of other projects by the same rules.
	r, _ := registrar(t)
	if err := os.MkdirAll(filepath.Join(r.Env.Home, ".cursor"), 0o755); err != nil {
		t.Fatal(err)
	}

	changes, err := r.Sync(hostconfig.Want{Project: store.Project{Dir: project}, Servers: []core.Name{"acme/db"}})
	if err != nil || len(changes) != 1 || core.KindOf(changes[0].Err) != core.Forbidden {
		t.Errorf("%+v %v", changes, err)
	}
}

// TestEditRC: editing .mcpmrc keeps other content, and can be undone without a trace.
func TestEditRC(t *testing.T) {
	file := filepath.Join(t.TempDir(), ".mcpmrc")
	before := "{\n  // ours\n  \"registry\": \"https://hub.example.com\"\n}\n"
	write(t, file, before)

	for _, step := range []struct {
		key, member string
		value       any
	}{
		{"hosts", "cursor", false}, {"hosts", "cursor", true}, {"hostPaths", "zed", "/z"},
		{"hosts", "cursor", nil}, {"hostPaths", "zed", nil}, {"hostPaths", "zed", nil},
	} {
		if err := hostconfig.EditRC(file, step.key, step.member, step.value, 0o600); err != nil {
			t.Fatal(err)
		}

		text, _ := os.ReadFile(file)
		if step.value == true && !strings.Contains(string(text), `"cursor": true`) {
			t.Errorf("%s", text)
		}
	}

	if text, _ := os.ReadFile(file); string(text) != before {
		t.Errorf("%s", text)
	}

	fresh := filepath.Join(t.TempDir(), ".mcpmrc")
	if err := hostconfig.EditRC(fresh, "hosts", "cursor", false, 0o600); err != nil {
		t.Fatal(err)
	}

	if info, err := os.Stat(fresh); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info, err)
	}
}

func acts(changes []hostconfig.Change) (out []string) {
	for _, c := range changes {
		if c.Action != "unchanged" {
			out = append(out, c.Host.ID+" "+c.Server.String()+" "+c.Action)
		}
	}

	return out
}

// TestSync: Sync corrects all differences, and a dry run reports the same.
func TestSync(t *testing.T) {
	r, home := registrar(t)
	cursor, zed := filepath.Join(home, ".cursor", "mcp.json"), filepath.Join(home, ".config", "zed", "settings.json")
	write(t, cursor, "{}\n")
	write(t, zed, "{\n  // mine\n  \"theme\": \"x\"\n}\n")
	p := store.Project{Dir: t.TempDir()}
	other := store.Project{Dir: t.TempDir()}
	narrow := func(*hostconfig.Registrar) {}
	sync := func(want []string, servers ...core.Name) {
		t.Helper()

		dry := &hostconfig.Registrar{Home: r.Home, Env: r.Env, Command: r.Command, Takes: r.Takes, DryRun: true}
		for _, reg := range []*hostconfig.Registrar{dry, r} {
			narrow(reg)

			changes, err := reg.Sync(hostconfig.Want{Project: p, Servers: servers})
			if diff := cmp.Diff(want, acts(changes)); diff != "" || err != nil {
				t.Errorf("dry %v: %v (-want +got):\n%s", reg.DryRun, err, diff)
			}
		}
	}
	sync([]string{"cursor @acme/db added", "zed @acme/db added"}, "acme/db")
	sync(nil, "acme/db")

	if changes, err := r.Sync(hostconfig.Want{Project: other, Servers: []core.Name{"acme/files"}}); err != nil || len(changes) != 2 {
		t.Fatalf("%+v %v", changes, err)
	}

	write(t, cursor, "{}\n")
	sync([]string{"cursor @acme/db added", "cursor @acme/web added", "zed @acme/web added"}, "acme/db", "acme/web")
	sync([]string{"cursor @acme/db removed", "zed @acme/db removed"}, "acme/web")

	narrow = func(r *hostconfig.Registrar) { r.Narrow(p, []core.Name{"acme/web"}, []string{"zed"}) }

	sync([]string{"cursor @acme/web removed"}, "acme/web")

	narrow = func(*hostconfig.Registrar) {}

	sync(nil, "acme/web")

	narrow = func(r *hostconfig.Registrar) { r.Narrow(p, []core.Name{"acme/web"}, nil) }

	sync([]string{"cursor @acme/web added"}, "acme/web")

	r.Takes = func(id string, found bool) bool { return found && id != "zed" }

	sync([]string{"zed @acme/web removed"}, "acme/web")

	r.Takes = nil
	moved := filepath.Join(home, "moved.json")
	r.Env.Override = map[string]string{"cursor": moved}

	sync([]string{"cursor @acme/web removed", "cursor @acme/web added", "zed @acme/web added"}, "acme/web")
	sync([]string{"cursor @acme/web removed", "zed @acme/web removed"})

	if _, err := os.Stat(moved); !os.IsNotExist(err) {
		t.Errorf("the file made for Cursor is left: %v", err)
	}

	if _, err := r.Sync(hostconfig.Want{Project: other}); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(zed); string(text) != "{\n  // mine\n  \"theme\": \"x\"\n}\n" {
		t.Errorf("%s", text)
	}
}

// TestEdits: Edits returns the result of a dry run, with additions and removals combined.
func TestEdits(t *testing.T) {
	r, home := registrar(t)
	file := filepath.Join(home, ".cursor", "mcp.json")
	write(t, file, "{}\n")

	p := store.Project{Dir: t.TempDir()}
	if _, err := r.Sync(hostconfig.Want{Project: p, Servers: []core.Name{"acme/db"}}); err != nil {
		t.Fatal(err)
	}

	before, _ := os.ReadFile(file)

	dry := &hostconfig.Registrar{Home: r.Home, Env: r.Env, Command: r.Command, DryRun: true}
	if _, err := dry.Sync(hostconfig.Want{Project: p, Servers: []core.Name{"acme/web"}}); err != nil {
		t.Fatal(err)
	}

	edits := dry.Edits()

	after := strings.ReplaceAll(strings.ReplaceAll(string(before), `"db"`, `"web"`), "@acme/db", "@acme/web")
	if len(edits) != 1 || string(edits[0].Before) != string(before) || string(edits[0].After) != after {
		t.Errorf("%+v", edits)
	}

	if now, _ := os.ReadFile(file); string(now) != string(before) {
		t.Errorf("a dry run wrote %s", now)
	}
}

// TestRestore: Restore makes a backup of what it replaces, which can be restored, too. Our entries in a backup count as
// ours again.
func TestRestore(t *testing.T) {
	r, home := registrar(t)
	at := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	r.Now = func() time.Time { return at }
	cursor, _ := hosts.ByID("cursor")
	file := filepath.Join(home, ".cursor", "mcp.json")
	first := `{"mcpServers": {"mine": {"command": "mine"}}}`
	write(t, file, first)
	p := store.Project{Dir: t.TempDir()}
	want := hostconfig.Want{Project: p, Servers: []core.Name{"acme/db"}}
	sync := func() []string {
		t.Helper()

		changes, err := r.Sync(want)
		if err != nil {
			t.Fatal(err)
		}

		return acts(changes)
	}
	sync()

	with, _ := os.ReadFile(file)
	backups := func() []hostconfig.Backup {
		t.Helper()

		all, err := r.Backups(cursor)
		if err != nil {
			t.Fatal(err)
		}

		return all
	}

	all := backups()
	if len(all) != 1 || all[0].ID != hostconfig.FirstBackup {
		t.Fatalf("%+v", all)
	}

	if err := r.Restore(cursor, all[0]); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(file); string(text) != first {
		t.Errorf("%s", text)
	}

	all = backups()
	if len(all) == 0 || all[0].ID != "20260301-120000" {
		t.Fatalf("%+v", all)
	}

	if err := r.Restore(cursor, all[0]); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(file); string(text) != string(with) {
		t.Errorf("%s", text)
	}

	if got := sync(); got != nil {
		t.Errorf("it is not in step after its own file came back: %v", got)
	}

	for range 2 * 10 { // Old backups are deleted.
		at = at.Add(time.Minute)

		if err := r.Restore(cursor, backups()[0]); err != nil {
			t.Fatal(err)
		}
	}

	if n := len(backups()); n > 11 {
		t.Errorf("%d backups", n)
	}

	broken := filepath.Join(home, "broken")
	write(t, broken, "{")

	now, _ := os.ReadFile(file)

	if err := r.Restore(cursor, hostconfig.Backup{ID: "x", Path: broken}); core.KindOf(err) != core.Invalid {
		t.Errorf("a backup that is not a valid file for Cursor: %v", err)
	}

	if text, _ := os.ReadFile(file); string(text) != string(now) {
		t.Errorf("it was written all the same: %s", text)
	}
}

// TestFiles: entries of this project, of other projects, and the user's own are distinguished.
func TestFiles(t *testing.T) {
	r, home := registrar(t)
	write(t, filepath.Join(home, ".cursor", "mcp.json"), `{"mcpServers": {"mine": {"command": "mine"}}}`)
	write(t, filepath.Join(home, ".claude.json"), `{ broken`)

	one, two := store.Project{Dir: t.TempDir()}, store.Project{Dir: t.TempDir()}
	if _, err := r.Sync(hostconfig.Want{Project: one, Servers: []core.Name{"acme/db", "acme/web"}},
		hostconfig.Want{Project: two, Servers: []core.Name{"acme/db"}}); err != nil {
		t.Fatal(err)
	}

	write(t, filepath.Join(one.Dir, ".vscode", "mcp.json"), `{"servers": {"a": {"command": "a"}, "b": {"command": "b"}}}`)
	r.Env.Project = one.Dir

	files, err := r.Files(one)
	if err != nil {
		t.Fatal(err)
	}

	seen := map[string]hostconfig.File{}
	for _, f := range files {
		seen[f.Host.ID+" "+string(f.Scope)] = f
	}

	if f := seen["cursor user"]; !f.Found || !f.Takes || len(f.Servers[0]) != 2 || f.Beyond != 1 || f.Others != 1 || f.Err != nil {
		t.Errorf("%+v", f)
	}

	if f := seen["claude-code user"]; !f.Found || f.Err == nil {
		t.Errorf("%+v", f)
	}

	if f := seen["vscode project"]; f.Others != 2 || f.Takes {
		t.Errorf("%+v", f)
	}

	if f := seen["goose user"]; f.Found || f.Takes {
		t.Errorf("%+v", f)
	}

	if len(files) < len(hosts.All()) {
		t.Errorf("%d files of %d hosts", len(files), len(hosts.All()))
	}
}

// TestAdopt: Adopt replaces a user's entry by ours, and keeps additional fields, also when it is updated. It skips
// entries that changed in the meantime and excluded applications.
func TestAdopt(t *testing.T) {
	r, home := registrar(t)
	cursor, _ := hosts.ByID("cursor")
	file := filepath.Join(home, ".cursor", "mcp.json")
	old := `{"mcpServers": {"db": {"command": "npx", "args": ["db", "/x"], "env": {"TOKEN": "t", "DEBUG": "1"}, "disabled": true, "url": ""}}}`
	write(t, file, old)
	p := store.Project{Dir: t.TempDir()}

	have, err := cursor.Entries([]byte(old))
	if err != nil {
		t.Fatal(err)
	}

	a := hostconfig.Adoption{Host: cursor, Path: file, Key: "db", Was: have["db"], Server: "acme/db", Words: []string{"--", "/x"}, Moved: []string{"TOKEN"}}

	r.Takes = func(string, bool) bool { return false }
	if changes, err := r.Adopt(p, []hostconfig.Adoption{a}); err != nil || len(changes) != 0 {
		t.Errorf("a host that is left out: %+v %v", changes, err)
	}

	r.Takes = nil
	other := a

	other.Was = []byte(`{"command": "other"}`)
	if changes, err := r.Adopt(p, []hostconfig.Adoption{other}); err != nil || len(changes) != 1 || core.KindOf(changes[0].Err) != core.Conflict {
		t.Errorf("an entry that changed: %+v %v", changes, err)
	}

	if text, _ := os.ReadFile(file); string(text) != old {
		t.Errorf("%s", text)
	}

	if changes, err := r.Adopt(p, []hostconfig.Adoption{a}); err != nil || len(changes) != 1 || changes[0].Action != "replaced" {
		t.Fatalf("%+v %v", changes, err)
	}

	entry := func() string {
		t.Helper()

		text, _ := os.ReadFile(file)

		have, err := cursor.Entries(text)
		if err != nil {
			t.Fatal(err)
		}

		return strings.Join(strings.Fields(string(have["db"])), "")
	}

	want := `{"command":"/usr/bin/mcpm","args":["run","@acme/db","-C","` + p.Dir + `","--","/x"],"env":{"DEBUG":"1"},"disabled":true}`
	if got := entry(); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}

	w := hostconfig.Want{Project: p, Servers: []core.Name{"acme/db"}}
	if changes, err := r.Sync(w); err != nil || acts(changes) != nil {
		t.Errorf("it is out of step at once: %+v %v", changes, err)
	}

	r.Command = "/opt/mcpm"
	if _, err := r.Sync(w); err != nil {
		t.Fatal(err)
	}

	if got := entry(); got != strings.Replace(want, "/usr/bin/mcpm", "/opt/mcpm", 1) {
		t.Errorf("replaced: %s", got)
	}
	// The backup stays when our last entry is removed.
	if _, err := r.Sync(hostconfig.Want{Project: p}); err != nil {
		t.Fatal(err)
	}

	all, err := r.Backups(cursor)
	if err != nil || len(all) == 0 {
		t.Fatalf("%+v %v", all, err)
	}

	if err := r.Restore(cursor, all[len(all)-1]); err != nil {
		t.Fatal(err)
	}

	if text, _ := os.ReadFile(file); string(text) != old {
		t.Errorf("%s", text)
	}
}

// TestAliasIsTaken: without a scope, an alias could be confused with an entry of the user.
func TestAliasIsTaken(t *testing.T) {
	r, home := registrar(t)
	write(t, filepath.Join(home, ".cursor", "mcp.json"), `{"mcpServers": {"db": {"command": "mine"}}}`)
	p := store.Project{Dir: t.TempDir()}

	changes, err := r.Register(p, []core.Name{"db"})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range changes {
		if want := "db-" + filepath.Base(p.Dir); c.Host.ID == "cursor" && c.Key != want {
			t.Errorf("the entry is called %q, want %q", c.Key, want)
		}
	}

	if len(changes) == 0 {
		t.Error("nothing was registered")
	}
}

// TestEntryWithoutRecord: if mcpm was killed after it wrote a file and before it recorded that, the next one recognizes
// the entry.
func TestEntryWithoutRecord(t *testing.T) {
	r, _ := registrar(t)
	file := filepath.Join(r.Env.Home, ".cursor", "mcp.json")
	text := func() string {
		b, _ := os.ReadFile(file)
		return string(b)
	}

	write(t, file, `{"mcpServers": {"other": {"command": "other"}}}`)

	want := hostconfig.Want{Project: store.Project{Dir: t.TempDir()}, Servers: []core.Name{"acme/db"}}
	if changes, err := r.Sync(want); err != nil || len(changes) != 1 || changes[0].Action != "added" {
		t.Fatalf("%+v %v", changes, err)
	}

	written := text()

	if err := os.Remove(filepath.Join(r.Home.Dir, "hosts.json")); err != nil {
		t.Fatal(err)
	}

	if changes, err := r.Sync(want); err != nil || len(changes) != 1 || changes[0].Action != "unchanged" || changes[0].Key != "db" {
		t.Errorf("again: %+v %v", changes, err)
	}

	if got := text(); got != written {
		t.Errorf("the file is now %s", got)
	}

	want.Servers = nil
	if changes, err := r.Sync(want); err != nil || len(changes) != 1 || changes[0].Action != "removed" {
		t.Errorf("removed: %+v %v", changes, err)
	}

	if got := text(); strings.Contains(got, "acme/db") || !strings.Contains(got, `"other"`) {
		t.Errorf("the file is now %s", got)
	}
}

// TestRenamedProject: the entry of a project stays as the user left it when its directory is renamed.
func TestRenamedProject(t *testing.T) {
	r, home := registrar(t)
	cursor := filepath.Join(home, ".cursor", "mcp.json")
	write(t, cursor, "{}\n")

	old, renamed := filepath.Join(t.TempDir(), "old"), filepath.Join(t.TempDir(), "renamed")
	if err := os.Mkdir(old, 0o755); err != nil {
		t.Fatal(err)
	}

	if _, err := r.Sync(hostconfig.Want{Project: store.Project{Dir: old}, Servers: []core.Name{"acme/db"}}); err != nil {
		t.Fatal(err)
	}

	text, err := os.ReadFile(cursor)
	if err != nil {
		t.Fatal(err)
	}

	write(t, cursor, strings.Replace(string(text), `"command"`, `"disabled": true, "autoApprove": ["query"], "command"`, 1))

	if err := os.Rename(old, renamed); err != nil {
		t.Fatal(err)
	}

	changes, err := r.Sync(hostconfig.Want{Project: store.Project{Dir: renamed}, Servers: []core.Name{"acme/db"}})
	if diff := cmp.Diff([]string{"cursor @acme/db updated"}, acts(changes)); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}

	text, _ = os.ReadFile(cursor)
	for _, want := range []string{`"disabled": true`, `"autoApprove"`, renamed} {
		if !strings.Contains(string(text), want) {
			t.Errorf("no %s in\n%s", want, text)
		}
	}

	if strings.Contains(string(text), old) || strings.Count(string(text), `"command"`) != 1 {
		t.Errorf("the old entry is left:\n%s", text)
	}
}
