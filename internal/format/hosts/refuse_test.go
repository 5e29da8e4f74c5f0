package hosts_test

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/hosts"
)

func host(t testing.TB, id string) hosts.Host {
	t.Helper()

	h, ok := hosts.ByID(id)
	if !ok {
		t.Fatalf("no host %s", id)
	}

	return h
}

const notPlain = `cannot add an entry under "extensions" without other changes`

// refused are files that cannot be edited, with the expected errors.
var refused = []struct{ name, host, text, want string }{
	{"cut off", "cursor", `{"mcpServers": {`, `not JSON: line 1, column 17: parsing value: unexpected EOF`},
	{"array", "cursor", `[]`, `not a JSON object`},
	{"key is a list", "cursor", `{"mcpServers": []}`, `"mcpServers" is not an object`},
	{"name taken", "cursor", `{"mcpServers": {"db": {}}}`, `"db" already exists`},
	{"yaml for json", "cursor", "mcpServers:\n  db: 1\n", `not JSON: line 1, column 1: invalid literal: mcpServers`},

	{"name taken", "goose", "extensions:\n  db:\n    cmd: x\n", `"db" already exists`},
	{"broken", "goose", "extensions: [\n", `not YAML: line 1, column 13: sequence end token ']' not found`},
	{"key twice", "goose", "extensions: {}\nextensions: {}\n", `not YAML: line 2, column 1: mapping key "extensions" already defined at [1:1]`},
	{"list for a mapping", "goose", "extensions:\n  - x\n", `"extensions" is not a mapping`},
	{"text for a mapping", "goose", "extensions: none\n", `"extensions" is not a mapping`},
	{"braces", "goose", "extensions: {a: {cmd: x}}\n", `cannot edit "extensions": it uses { } or [ ]`},
	{"braces over lines", "goose", "extensions: {\n}\n", `cannot edit "extensions": it uses { } or [ ]`},
	{"anchor", "goose", "extensions: &all\n  a: {cmd: x}\nother: *all\n", `cannot edit "extensions": it has an anchor, an alias or a tag (&, *, !)`},
	{"alias", "goose", "base: &all\n  a: {cmd: x}\nextensions: *all\n", `cannot edit "extensions": it has an anchor, an alias or a tag (&, *, !)`},
	{"merge", "goose", "base: &all\n  a: {cmd: x}\nextensions:\n  <<: *all\n  b: {cmd: y}\n", `cannot edit "extensions": it uses merge keys (<<)`},
	{"whole file in braces", "goose", "{\"extensions\": {}}\n", `it is not a mapping with one key per line`},
	{"several documents", "goose", "a: 1\n---\nb: 2\n", `it contains several documents`},
	{"text with its blank lines last", "goose", "extensions:\n  a:\n    cmd: x\n    text: |+\n      hi\n\n\n", notPlain},
	{"mapping for a list", "continue", "mcpServers:\n  a: {command: x}\n", `"mcpServers" is not a list`},
	{"brackets", "continue", "mcpServers: [{name: a, command: x}]\n", `cannot edit "mcpServers": it uses { } or [ ]`},
	{"brackets over lines", "continue", "mcpServers: [\n  {name: a},\n  b]\n", `cannot edit "mcpServers": it uses { } or [ ]`},
	{"brackets below", "continue", "mcpServers:\n  [{name: a}]\n", `cannot edit "mcpServers": it uses { } or [ ]`},
	{"braces below", "goose", "extensions:\n  {a: {cmd: x}}\n", `cannot edit "extensions": it uses { } or [ ]`},
	{"complex key", "goose", "? extensions\n: a: {cmd: x}\n", notPlain},
	{"end of the document", "goose", "a: 1\n...\n", notPlain},
	{"old line breaks", "goose", "a: 1\rextensions:\r  x:\r    cmd: y\r", `it uses carriage returns as line breaks`},
	{"tag", "goose", "extensions: !!map\n  a: {cmd: x}\n", `cannot edit "extensions": it has an anchor, an alias or a tag (&, *, !)`},
	{"two of a name", "continue", "mcpServers:\n  - name: a\n  - name: a\n", `"mcpServers" has two servers called "a"`},
	{"name taken", "continue", "mcpServers:\n  - command: x\n    name: \"db\"\n", `"db" already exists`},

	{"broken", "codex", "model = \n", `not TOML: line 1, column 9: unexpected character U+000A at start of value`},
	{"table twice", "codex", "[mcp_servers.a]\n[mcp_servers.a]\n", `not TOML: line 2, column 2: table a already exists`},
	{"name taken", "codex", "[mcp_servers]\n\"db\" = {command = \"x\"}\n", `"db" already exists`},
	{"inline table", "codex", "mcp_servers = {a = {command = \"x\"}}\n", `cannot add entries to mcp_servers, because it is an inline value`},
	{"list for tables", "codex", "[[mcp_servers]]\ncommand = \"x\"\n", `"mcp_servers" is not a mapping`},
	{"tables for a list", "mistral-vibe", "[mcp_servers.a]\ncommand = \"x\"\n", `"mcp_servers" is not a list`},
	{"text for a list", "mistral-vibe", "mcp_servers = \"x\"\n", `"mcp_servers" is not a list`},
	{"two of a name", "mistral-vibe", "[[mcp_servers]]\nname = \"a\"\n[[mcp_servers]]\nname = \"a\"\n", `"mcp_servers" has two servers called "a"`},
}

// TestInsertRefuses: the error says why a file cannot be edited, and the text stays unchanged.
func TestInsertRefuses(t *testing.T) {
	for _, tt := range refused {
		t.Run(tt.host+"/"+tt.name, func(t *testing.T) {
			h := host(t, tt.host)

			_, _, err := h.Insert([]byte(tt.text), "db", json.RawMessage(`{"command":"x"}`))
			if err == nil || err.Error() != tt.want {
				t.Errorf("got %v\nwant %s", err, tt.want)
			}

			if k := core.KindOf(err); k != core.Invalid && k != core.Exists {
				t.Errorf("kind %v", k)
			}
		})
	}
}

// TestRemoveKeepsEdits: other changes since our edit are kept.
func TestRemoveKeepsEdits(t *testing.T) {
	for _, tt := range []struct{ host, before, want string }{
		{"vscode", "{}\n", "{\n  \"servers\": {\n    \"own\": {\n      \"command\": \"x\"\n    }\n  }\n}\n"},
		{"goose", "a: 1\n", "a: 1\nextensions:\n  own:\n    name: own\n    command: x\n"},
		{"goose", "", "extensions:\n  own:\n    name: own\n    command: x\n"},
		{"goose", "extensions: {} # c\n", "extensions: # c\n  own:\n    name: own\n    command: x\n"},
		{"continue", "mcpServers: []", "mcpServers:\n  - name: own\n    command: x"},
		{"codex", "", "[mcp_servers.own]\ncommand = \"x\"\n"},
		{"mistral-vibe", "mcp_servers = [ ]\n", "mcp_servers = [{ name = \"own\", command = \"x\" } ]\n"},
	} {
		h := host(t, tt.host)

		text, undo, err := h.Insert([]byte(tt.before), "db", json.RawMessage(`{"command":"mcpm"}`))
		if err != nil {
			t.Fatal(err)
		}

		if text, _, err = h.Insert(text, "own", json.RawMessage(`{"command":"x"}`)); err != nil {
			t.Fatal(err)
		}

		got, err := h.Remove(text, "db", undo, true)
		if err != nil {
			t.Fatal(err)
		}

		if h.Format == hosts.TOML && !h.List { // The blank line between the tables is the user's now.
			got = bytes.TrimPrefix(got, []byte("\n"))
		}

		if diff := cmp.Diff(tt.want, string(got)); diff != "" {
			t.Errorf("%s %q (-want +got):\n%s", tt.host, tt.before, diff)
		}
	}
}

// TestRemoveEdited: our entry can be removed even if the user changed it.
func TestRemoveEdited(t *testing.T) {
	for _, tt := range []struct{ host, text, want string }{
		{
			"goose", "extensions:\n  a:\n    cmd: x\n  db: # ours\n    # mine\n    cmd: mcpm\n\n    text: >\n      two\n\n      lines\n  # last\nb: 1\n",
			"extensions:\n  a:\n    cmd: x\n  # last\nb: 1\n",
		},
		{"goose", "extensions:\n  'db': {cmd: mcpm}\n", "extensions: {}\n"},
		{"continue", "mcpServers:\n- {name: db, command: mcpm}\n", "mcpServers: []\n"},
		{"codex", "[mcp_servers]\ndb.command = \"mcpm\"\ndb.env.A = \"1\"\na.command = \"x\"\n", "[mcp_servers]\na.command = \"x\"\n"},
		{"codex", "[mcp_servers.'db']\ncommand = \"mcpm\"\n\n[mcp_servers.db.env] # more\nA = '''\n\n[x]\n'''\n\n[tui]\n", "\n[tui]\n"},
		{"mistral-vibe", "mcp_servers = [\n  {name = 'db'}, # ours\n  {name = \"a\"},\n]\n", "mcp_servers = [\n  {name = \"a\"},\n]\n"},
	} {
		got, err := host(t, tt.host).Remove([]byte(tt.text), "db", hosts.Undo{}, false)
		if err != nil {
			t.Errorf("%s %q: %v", tt.host, tt.text, err)
			continue
		}

		if diff := cmp.Diff(tt.want, string(got)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.host, diff)
		}
	}
}

// TestNames: any name is escaped correctly in each format.
func TestNames(t *testing.T) {
	for _, id := range []string{"cursor", "goose", "continue", "codex", "mistral-vibe"} {
		h := host(t, id)
		for _, name := range []string{
			"a.b", "with space", `quo"te`, "it's", "caf\u00e9", "\u6f22\u5b57", "\U0001F600", "true", "NO", "null", "~", "123", "1e3", "0x1F", "2024-01-01",
			"-", "- a", "a: b", "a #b", "#", "&a", "*a", "!a", "@acme/db", "%x", "|", ">", "[", "{a}",
			"back\\slash", "tab\there", "line\nbreak", "del\x7f", "nel\u0085", "\u2028", "", " ", "<<", "=", "name",
		} {
			value, err := hosts.Render(h, hosts.RunEntry(`C:\Program Files\mcpm.exe`, name, name))
			if err != nil {
				t.Fatal(err)
			}

			for _, before := range []string{"", string(hosts.Example(h))} {
				after, undo, err := h.Insert([]byte(before), name, value)
				if err != nil {
					t.Errorf("%s %q: %v", id, name, err)
					continue
				}

				entries, err := h.Entries(after)
				if err != nil {
					t.Fatal(err)
				}

				want := []string{`C:\Program Files\mcpm.exe`, "run", name, name}
				if diff := cmp.Diff(want, hosts.Runs(h, entries[name])); diff != "" {
					t.Errorf("%s %q:\n%s\n%s", id, name, after, diff)
				}

				back, err := h.Remove(after, name, undo, true)
				if err != nil || string(back) != before {
					t.Errorf("%s %q: %v\n%s", id, name, err, back)
				}
			}
		}
	}
}

// TestRemoveNothing: a text without the entry stays unchanged.
func TestRemoveNothing(t *testing.T) {
	for _, h := range hosts.All() {
		for _, text := range []string{"", "\n", string(hosts.Example(h))} {
			got, err := h.Remove([]byte(text), "no-such", hosts.Undo{}, true)
			if err != nil || string(got) != text {
				t.Errorf("%s: %q became %q (%v)", h.ID, text, got, err)
			}
		}
	}
}

// TestMerge: Merge keeps the user's fields, and restores ours.
func TestMerge(t *testing.T) {
	for _, tt := range []struct{ host, have, entry, want string }{
		{"cursor", `{"command":"old","args":["run","x"]}`, "", `{"command":"mcpm","args":["run","@acme/db"]}`},
		{"cline", `{"autoApprove":[],"command":"mcpm","disabled":true}`, "", `{"command":"mcpm","args":["run","@acme/db"],"autoApprove":[],"disabled":true}`},
		{"goose", `{"name":"db","enabled":false,"timeout":5,"cmd":"old","envs":{"A":"1","MCPM_HOME":"/old"}}`, "/m",
			`{"type":"stdio","cmd":"mcpm","args":["run","@acme/db"],"enabled":false,"timeout":5,"envs":{"A":"1","MCPM_HOME":"/m"},"name":"db"}`},
		{"copilot-cli", `{"tools":["one"]}`, "", `{"type":"local","command":"mcpm","args":["run","@acme/db"],"tools":["one"]}`},
		{"cursor", `"text"`, "", `{"command":"mcpm","args":["run","@acme/db"]}`},
	} {
		h := host(t, tt.host)

		e := hosts.RunEntry("mcpm", "@acme/db")
		if tt.entry != "" {
			e.Env = map[string]string{"MCPM_HOME": tt.entry}
		}

		value, err := hosts.Render(h, e)
		if err != nil {
			t.Fatal(err)
		}

		got, err := hosts.Merge(h, json.RawMessage(tt.have), value)
		if err != nil || string(got) != tt.want {
			t.Errorf("%s: %v\n got %s\nwant %s", tt.host, err, got, tt.want)
		}
	}
}

func fuzzFormat(f *testing.F, ids ...string) {
	for _, id := range ids {
		files, err := filepath.Glob("testdata/" + id + "/*.txtar")
		if err != nil || len(files) == 0 {
			f.Fatal(id, err)
		}

		for _, file := range files {
			f.Add(string(readFixture(f, file).before), "db")
		}
	}

	for _, tt := range refused {
		f.Add(tt.text, "db")
	}

	f.Fuzz(func(t *testing.T, before, name string) {
		for _, id := range ids {
			h := host(t, id)

			value, err := hosts.Render(h, hosts.RunEntry("mcpm", name))
			if err != nil {
				t.Fatal(err)
			}

			after, undo, err := h.Insert([]byte(before), name, value)
			if err != nil {
				if k := core.KindOf(err); k != core.Invalid && k != core.Exists {
					t.Fatalf("%q: kind %v: %v", before, k, err)
				}

				continue
			}

			entries, err := h.Entries(after)
			if err != nil || len(hosts.Runs(h, entries[strings.ToValidUTF8(name, "\uFFFD")])) != 3 {
				t.Fatalf("insert made %q: %v", after, err)
			}

			got, err := h.Remove(after, name, undo, true)
			if err != nil || string(got) != before {
				t.Fatalf("%q became %q (%v)", before, got, err)
			}
		}
	})
}

func FuzzJSON(f *testing.F) { fuzzFormat(f, "cursor", "vscode", "amp") }
func FuzzYAML(f *testing.F) { fuzzFormat(f, "goose", "continue") }
func FuzzTOML(f *testing.F) { fuzzFormat(f, "codex", "mistral-vibe") }

// TestCommandForAddress: mcpm's command replaces a remote server. Codex and opencode refuse the whole file if a field
// remains that only remote servers have, so no application may keep one.
func TestCommandForAddress(t *testing.T) {
	for _, h := range hosts.All() {
		if !h.Remote() {
			continue
		}

		entry, err := hosts.Render(h, hosts.Entry{URL: "https://x.example/mcp", Headers: map[string]string{"X": "y"}})
		if err != nil {
			t.Fatal(err)
		}

		var all map[string]any
		if err := json.Unmarshal(entry, &all); err != nil {
			t.Fatal(err)
		}

		for _, name := range []string{"bearer_token_env_var", "env_http_headers", "oauth", "oauth_resource", "scopes", "auth", "made_up_next_year"} {
			all[name] = "x"
		}

		all["timeout"] = 7
		was, _ := json.Marshal(all)

		ours, err := hosts.Render(h, hosts.RunEntry("/bin/mcpm", "@a/b"))
		if err != nil {
			t.Fatal(err)
		}

		rest, err := hosts.Replaced(h, was, func(string) bool { return true })
		if err != nil {
			t.Fatal(err)
		}

		got, err := hosts.Merge(h, rest, ours)
		if err != nil {
			t.Fatal(err)
		}

		var want map[string]any
		if err := json.Unmarshal(ours, &want); err != nil {
			t.Fatal(err)
		}

		want["timeout"] = 7
		if all["description"] != nil { // Local servers may have one, too.
			want["description"] = all["description"]
		}

		wanted, _ := json.Marshal(want)
		if !sameJSON(got, wanted) {
			t.Errorf("%s: %s, want %s", h.ID, got, wanted)
		}
	}
}

// TestMisplaced: an entry from an earlier mcpm that still has fields of the previous remote server.
func TestMisplaced(t *testing.T) {
	codex, _ := hosts.ByID("codex")

	ours, err := hosts.Render(codex, hosts.RunEntry("/bin/mcpm", "@a/b"))
	if err != nil {
		t.Fatal(err)
	}

	have := json.RawMessage(
		`{"command": "/bin/mcpm", "args": ["run", "@a/b"], "bearer_token_env_var": "KEY", "oauth": {}, "enabled": false, "env_vars": ["HOME"]}`)
	if got := strings.Join(hosts.Misplaced(codex, have), " "); got != "bearer_token_env_var oauth" {
		t.Errorf("%q", got)
	}

	got, err := hosts.Merge(codex, have, ours)
	if want := `{"command": "/bin/mcpm", "args": ["run", "@a/b"], "enabled": false, "env_vars": ["HOME"]}`; err != nil || !sameJSON(got, []byte(want)) {
		t.Errorf("%s %v", got, err)
	}

	if got := hosts.Misplaced(codex, json.RawMessage(`{"url": "https://x.example", "oauth": {}}`)); got != nil {
		t.Errorf("of a remote server: %v", got)
	}
}

func sameJSON(a, b []byte) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}
