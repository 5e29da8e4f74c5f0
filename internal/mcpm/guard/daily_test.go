package guard_test

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/mcphub/mcphub/internal/mcpm/guard"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// silent is a server that never answers calls, and reports each.
func silent(called chan<- bool) func(string, json.RawMessage, string) []string {
	return func(method string, id json.RawMessage, line string) []string {
		if method != "tools/call" {
			return tools(query)(method, id, line)
		}

		called <- true

		return nil
	}
}

// TestUnansweredCallsAreLogged: each call that was passed on has one entry.
func TestUnansweredCallsAreLogged(t *testing.T) {
	called := make(chan bool, 2)
	r := newRig(t, t.TempDir(), silent(called), func(c *guard.Config) {
		c.Policy, c.Exit = policy.Default(), func() string { return "it ended with exit code 3" }
	})

	r.send(callOf(1, "query", "{}"))
	<-called
	r.send(`{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`)
	r.send(callOf(2, "query", "{}"))
	<-called
	r.crash()
	r.next()

	for _, want := range []string{
		`"tool":"query","decision":"canceled","reason":"it was called, but the client canceled it"`,
		`"tool":"query","decision":"failed","reason":"it was called, but it ended with exit code 3"`,
	} {
		if strings.Count(r.log(), want) != 1 || strings.Count(r.log(), `"direction":"call"`) != 2 {
			t.Errorf("want one %s in\n%s", want, r.log())
		}
	}
}

// TestRulesChange: new rules apply to the next call, and the client learns about them. Unreadable rules refuse calls.
func TestRulesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var current atomic.Pointer[guard.Rules]

		current.Store(&guard.Rules{Policy: policy.Default()})

		r := newRig(t, t.TempDir(), tools(query, drop), func(c *guard.Config) {
			c.Reload = func() (*guard.Rules, error) {
				if rules := current.Load(); rules != nil {
					return rules, nil
				}

				return nil, errors.New(".mcpmrc is not valid JSON")
			}
		})
		r.ask(listTools)
		current.Store(&guard.Rules{Policy: policy.Default(), Only: []string{"query"}})

		if got := r.next(); !strings.Contains(got, "tools/list_changed") {
			t.Error(got)
		}

		if got := r.ask(listTools); strings.Contains(got, "drop") || !strings.Contains(got, "query") {
			t.Error(got)
		}

		current.Store(nil)

		if got := r.ask(callOf(2, "query", "{}")); !strings.Contains(got, "was not called: the rules cannot be read: .mcpmrc is not valid JSON") ||
			r.reached("tools/call") {
			t.Error(got)
		}
	})
}

// TestClientCapabilities: only the first client that can do more gets new tools, and never changed or blocked ones.
func TestClientCapabilities(t *testing.T) {
	const (
		confirm = `{"name":"confirm","inputSchema":{"type":"object"}}`
		later   = `{"name":"later","inputSchema":{"type":"object"}}`
	)

	dir := t.TempDir()

	for i, c := range []struct {
		capabilities string
		listed, want []string
	}{
		{`{"roots":{}}`, []string{query}, []string{query}},
		{`{"roots":{"listChanged":true}}`, []string{query, drop}, []string{query}},
		{`{"roots":{},"elicitation":{}}`, []string{queryEvil, drop, confirm}, []string{confirm}},
		{`{"elicitation":{"form":{}},"roots":{}}`, []string{query, confirm, later}, []string{query, confirm}},
		{`{"elicitation":{}}`, []string{query, drop}, []string{query}},
	} {
		r := newRig(t, dir, tools(c.listed...))
		r.ask(`{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"capabilities":` + c.capabilities + `}}`)

		if got := r.ask(listTools); !strings.Contains(got, `"tools":[`+strings.Join(c.want, ",")+`]`) {
			t.Errorf("client %d: %s", i, got)
		}
	}

	r := newRig(t, dir, tools(query, later), func(c *guard.Config) { c.Shared = true })
	r.ask(`{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"capabilities":{"sampling":{}}}}`)

	if got := r.ask(listTools); strings.Contains(got, "later") {
		t.Errorf("a shared server does not know the client: %s", got)
	}
}

func TestWeak(t *testing.T) {
	for want, values := range map[bool][]string{
		true:  {"postgres", "Password", "changeme", "SECRET", "rabbitmq", "123456", "000000", "admin123", "abc"},
		false: {"271828182", "s3cret-value", "xkqjzvbn", "aBcDeFgH", "abcdefghijklmnop", "correct horse battery", token},
	} {
		for _, v := range values {
			if guard.Weak(v) != want {
				t.Errorf("Weak(%q) is %v", v, !want)
			}
		}
	}
}

// TestCommonWordAsPassword: the word stays in ordinary text and in that of other servers.
func TestCommonWordAsPassword(t *testing.T) {
	v := &guard.Vault{}
	v.Add("@acme/db", map[string]string{"DB_PW": "postgres"})

	for text, want := range map[string]string{
		"postgres is a database":                    "postgres is a database",
		"postgres://postgres:postgres@db/postgres":  "postgres://postgres:[secret DB_PW]@db/postgres",
		`{"user":"postgres","password":"postgres"}`: `{"user":"postgres","password":"[secret DB_PW]"}`,
		"DB_PW=postgres":                            "DB_PW=[secret DB_PW]",
		"password: postgresql":                      "password: postgresql",
	} {
		if got := v.Mask("@acme/db", text); got != want {
			t.Errorf("%s became %s", text, got)
		}

		if got := v.Mask("@acme/files", text); got != text {
			t.Errorf("for another server, %s became %s", text, got)
		}
	}

	r := newRig(t, t.TempDir(), tools(query), secrets(map[string]string{"DB_PW": "postgres"}))
	if got := r.ask(callOf(1, "query", `{"text":"what is new in postgres?"}`)); !strings.Contains(got, "done") || !r.reached("new in postgres") {
		t.Error(got)
	}
}

// endless repeats a text for ever.
type endless []byte

func (e endless) Read(p []byte) (int, error) { return copy(p, e), nil }

// TestEndlessOutput: the server is stopped, and its calls get the reason.
func TestEndlessOutput(t *testing.T) {
	for text, want := range map[string]string{"x": "without a line break", "y\n": "not MCP messages", "\n": "not MCP messages"} {
		stopped := false
		g := guard.New(guard.Config{Server: "@acme/db", Stop: func() { stopped = true }})

		if err := g.Up(strings.NewReader(callOf(1, "query", "{}")), io.Discard); err != nil {
			t.Fatal(err)
		}

		var client strings.Builder

		err := g.Down(io.MultiReader(strings.NewReader(`"`), endless(strings.Repeat(text, 32<<10))), &client)
		if got := client.String(); err == nil || !stopped || !strings.Contains(got, want) || !strings.Contains(got, "query of @acme/db was called") {
			t.Errorf("%q: %v, stopped: %v, %s", text, err, stopped, got)
		}
	}
}
