package guard_test

import (
	"encoding/json"
	"strings"
	"testing"
)

// TestTextOnStdout shows text that servers print to stdout, and finds the answers behind it.
func TestTextOnStdout(t *testing.T) {
	r := newRig(t, t.TempDir(), func(method string, id json.RawMessage, line string) []string {
		if method != "tools/call" {
			return tools(query)(method, id, line)
		}

		return []string{
			"Timer 3.2.1", "[INFO] ready", `{"level":"info","msg":"called"}`, "received " + strings.TrimSpace(line),
			"50%" + answer(id, `"done"`)[0] + "100%",
		}
	})

	if got := r.ask(callOf(1, "query", `{}`)); !strings.Contains(got, `"done"`) {
		t.Errorf("the answer is %s", got)
	}

	r.say(`{"jsonrpc":"2.0","method":"end"}`)

	if got := r.next(); !strings.Contains(got, `"end"`) {
		t.Errorf("the client got %s", got)
	}

	for _, text := range []string{"Timer 3.2.1\n", "[INFO] ready\n", `{"level":"info","msg":"called"}` + "\n", "received {", "50%100%\n"} {
		if !strings.Contains(r.print.String(), text) {
			t.Errorf("%q is not in the output:\n%s", text, r.print.String())
		}
	}
}

// TestEndlessPages ends a list whose next page was there before, for the guard and for the client.
func TestEndlessPages(t *testing.T) {
	next := map[string]string{"": "a", "a": "b", "b": "a"}
	server := func(method string, id json.RawMessage, line string) []string {
		var asked struct {
			Params struct {
				Cursor string `json:"cursor"`
			} `json:"params"`
		}
		if method != "tools/list" || json.Unmarshal([]byte(line), &asked) != nil {
			return tools()(method, id, line)
		}

		at := asked.Params.Cursor

		return answer(id, `{"tools":[{"name":"tool`+at+
			`","inputSchema":{"type":"object"}},{"name":"toola","inputSchema":{"type":"object"}}],"nextCursor":"`+next[at]+`"}`)
	}

	r := newRig(t, t.TempDir(), server)
	if got := r.ask(callOf(1, "toolb", `{}`)); !strings.Contains(got, "done") {
		t.Errorf("the call was answered with %s", got)
	}

	for _, at := range []string{"", "a", "b"} {
		got := r.ask(`{"jsonrpc":"2.0","id":2,"method":"tools/list","params":{"cursor":"` + at + `"}}`)
		if strings.Contains(got, "nextCursor") != (at != "b") || !strings.Contains(got, "tool"+at) || (at == "b" && strings.Contains(got, "toola")) {
			t.Errorf("the page %q is %s", at, got)
		}
	}
}
