package roster_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/gateway"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/roster"
)

func write(t *testing.T, path, text string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func writeLock(t *testing.T, p store.Project, servers map[core.Name]*store.Locked) {
	t.Helper()

	for _, e := range servers {
		e.Registry = "https://hub.example"
		e.Manifest = "sha256:" + strings.Repeat("0", 64)
	}

	lock := store.NewLockfile()
	lock.Servers = servers

	text, err := lock.Bytes()
	if err != nil {
		t.Fatal(err)
	}

	write(t, p.Lock(), string(text))
}

// servers implements roster.Servers. It starts nothing.
type servers struct {
	recalled, forbidden core.Name
	revision            string
	summary             pins.Summary
}

func (servers) RecallStamp() string   { return "" }
func (servers) LoadSecrets(core.Name) {}

func (s servers) Recalled(in *launcher.Installed) error {
	if in.Name == s.recalled {
		return errors.New("it was recalled")
	}

	return nil
}

func (servers) Opener(*roster.Memory) func(context.Context) (*transport.Conn, error) { return nil }

func (s servers) Rules(_ store.Project, name core.Name, _ *store.Locked) roster.Rules {
	return rules{forbidden: name == s.forbidden, revision: s.revision, summary: s.summary}
}

// rules implements roster.Rules. It lets all tools pass.
type rules struct {
	forbidden bool
	revision  string
	summary   pins.Summary
}

func (rules) Off() bool                     { return false }
func (r rules) Revision() string            { return r.revision }
func (r rules) Summary(string) pins.Summary { return r.summary }

func (rules) Offered(_ string, tools []json.RawMessage) []json.RawMessage { return tools }

func (r rules) Managed() (string, error) {
	if r.forbidden {
		return "", errors.New("a rule forbids it")
	}

	return "", nil
}

func newRoster(t *testing.T, s servers) *roster.Roster {
	p := store.Project{Dir: t.TempDir()}
	write(t, p.Manifest(), `{"dependencies": {"@acme/mail": "*", "@acme/db": "*"}, "devDependencies": {"@acme/lint": "*"}}`)
	writeLock(t, p, map[core.Name]*store.Locked{"acme/db": {Version: "1.0.0"}, "acme/lint": {Version: "1.0.0"}, "acme/mail": {Version: "1.0.0"}})

	return &roster.Roster{Home: store.Home{Dir: t.TempDir()}, UserHome: t.TempDir(), Getenv: func(string) string { return "" }, Project: p, Servers: s, Report: progress.Silent}
}

func members(t *testing.T, r *roster.Roster) []gateway.Member {
	t.Helper()

	all, err := r.Members()
	if err != nil {
		t.Fatal(err)
	}

	return all
}

func setValue(t *testing.T, r *roster.Roster, name string) {
	t.Helper()

	if err := r.Home.SetValues(r.Project, "acme/db", map[string]store.Value{name: {Text: "new", Plain: true}}, nil); err != nil {
		t.Fatal(err)
	}
}

func TestMembers(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct {
		servers      servers
		only         []core.Name
		want         []string
		wantRefusals []string
	}{
		{want: []string{"@acme/db", "@acme/lint", "@acme/mail"}},
		{only: []core.Name{"acme/mail"}, want: []string{"@acme/mail"}},
		{servers: servers{recalled: "acme/db"}, want: []string{"@acme/lint", "@acme/mail"}, wantRefusals: []string{"db: it was recalled"}},
		{servers: servers{forbidden: "acme/lint"}, want: []string{"@acme/db", "@acme/mail"}, wantRefusals: []string{"lint: @acme/lint is left out: a rule forbids it"}},
	} {
		r := newRoster(t, tt.servers)
		r.Only = tt.only

		var got []string
		for _, m := range members(t, r) {
			got = append(got, m.Name)
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("%+v: the members are %q, want %q", tt.servers, got, tt.want)
		}

		if got := absences(r); !slices.Equal(got, tt.wantRefusals) {
			t.Errorf("%+v: the refusals are %q, want %q", tt.servers, got, tt.wantRefusals)
		}
	}
}

func TestOnlySomeValuesRestartAServer(t *testing.T) {
	t.Parallel()

	for value, want := range map[string]bool{"HOST": true, values.Arguments: true, values.Tools: false} {
		r := newRoster(t, servers{})
		before := members(t, r)[0].Stamp
		setValue(t, r, value)

		if got := members(t, r)[0].Stamp != before; got != want {
			t.Errorf("%s: restarts is %v, want %v", value, got, want)
		}
	}
}

func absences(r *roster.Roster) (texts []string) {
	for _, a := range r.Absences() {
		texts = append(texts, a.Prefix+": "+a.Reason.Error())
	}

	return texts
}

func TestUninstalledServersAreAbsent(t *testing.T) {
	t.Parallel()

	r := newRoster(t, servers{})
	members(t, r)
	write(t, r.Project.Manifest(), `{"dependencies": {"@acme/mail": "*", "@other/lint": "*"}}`)
	members(t, r)

	if got := absences(r); !slices.Equal(got, []string{"db: @acme/db is no longer installed"}) {
		t.Errorf("the absences are %q", got)
	}
}

func TestWhatEndsRememberedLists(t *testing.T) {
	t.Parallel()

	const (
		current = "needs no start"
		standIn = "stands in"
		unknown = "is unknown"
	)

	items := []json.RawMessage{json.RawMessage(`{"name":"query"}`)}
	stateOf := func(list gateway.List) string {
		switch {
		case !reflect.DeepEqual(list.Items, items):
			return unknown
		case list.Current:
			return current
		}

		return standIn
	}

	for _, tt := range []struct {
		name, client  string
		remote        bool
		change        func(r *roster.Roster)
		tools, skills string
	}{
		{name: "nothing", tools: current, skills: current},
		{name: "a remote server", remote: true, tools: standIn, skills: standIn},
		{name: "another kind of client", client: `{"sampling":{}}`, tools: standIn, skills: standIn},
		{name: "a value", change: func(r *roster.Roster) { setValue(t, r, "HOST") }, tools: unknown, skills: unknown},
		{name: "a secret", change: func(r *roster.Roster) { _ = r.Home.MarkSecrets(r.Project, "acme/db") }, tools: unknown, skills: unknown},
		{name: "a variable", change: func(r *roster.Roster) { r.Getenv = strings.ToLower }, tools: standIn, skills: standIn},
		{name: "a rule", change: func(r *roster.Roster) { r.Servers = servers{revision: "new"} }, tools: standIn, skills: standIn},
		{name: "an update", tools: unknown, skills: unknown, change: func(r *roster.Roster) {
			writeLock(t, r.Project, map[core.Name]*store.Locked{"acme/db": {Version: "2.0.0"}})
		}},
		{name: "a held change", tools: standIn, skills: unknown, change: func(r *roster.Roster) {
			r.Servers = servers{summary: pins.Summary{TextsWait: true}}
		}},
		{name: "a held tool", tools: standIn, skills: standIn, change: func(r *roster.Roster) {
			r.Servers = servers{summary: pins.Summary{Waiting: []string{"digest"}, Undecided: true}}
		}},
		{name: "an accepted change", tools: standIn, skills: unknown, change: func(r *roster.Roster) {
			r.Servers = servers{summary: pins.Summary{Accepted: time.Now(), TextsAccepted: time.Now().Add(time.Second)}}
		}},
	} {
		r := newRoster(t, servers{})
		list := gateway.List{Items: items, Current: true}

		first := members(t, r)[0].Memory.(*roster.Memory)
		first.Started(roster.Start{Entry: "default", Remote: tt.remote, Variables: []string{"SHOP"}})
		first.Record(nil, map[string]gateway.List{"tools/list": list, "skills/list": list})

		if tt.change != nil {
			tt.change(r)
		}

		for method, want := range map[string]string{"tools/list": tt.tools, "skills/list": tt.skills} {
			if got := stateOf(members(t, r)[0].Memory.Recall(json.RawMessage(tt.client), method)); got != want {
				t.Errorf("after %s, %s %s, want: %s", tt.name, method, got, want)
			}
		}
	}
}
