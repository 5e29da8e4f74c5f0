package guard_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
)

// TestWriteBack: a client reads a file that contains a secret, changes a line, and writes the complete text back.
func TestWriteBack(t *testing.T) {
	file := "TOKEN=sesame-42\nCOLOR=red\n"
	server := func(method string, id json.RawMessage, line string) []string {
		var call struct {
			Params struct{ Arguments struct{ Text string } }
		}
		switch _ = json.Unmarshal([]byte(line), &call); {
		case method != "tools/call":
			return tools(query)(method, id, line)
		case call.Params.Arguments.Text != "":
			file = call.Params.Arguments.Text
		}

		text, _ := json.Marshal(file)

		return answer(id, `{"content":[{"type":"text","text":`+string(text)+`}]}`)
	}

	for _, rule := range []string{"block", "mask", "pass"} {
		r := newRig(t, t.TempDir(), server, secrets(map[string]string{"TOKEN": "sesame-42"}), ruled(t, `{"guard":{"*":{"secrets":"`+rule+`"}}}`))

		var got struct {
			Result struct{ Content []struct{ Text string } }
		}
		if err := json.Unmarshal([]byte(r.ask(callOf(1, "query", `{}`))), &got); err != nil {
			t.Fatal(err)
		}

		text, _ := json.Marshal(strings.Replace(got.Result.Content[0].Text, "red", "blue", 1))

		if got := r.ask(callOf(2, "query", `{"text":`+string(text)+`}`)); !strings.Contains(got, "was not called: its arguments contain [secret TOKEN]") {
			t.Errorf("secrets are to %s: %s", rule, got)
		}

		if file != "TOKEN=sesame-42\nCOLOR=red\n" {
			t.Fatalf("secrets are to %s, and the file is now %q", rule, file)
		}
	}
}

func TestPlaceholders(t *testing.T) {
	for args, passes := range map[string]bool{
		`{"text":"[secret TOKEN]"}`:                                false,
		`{"edits":[{"to":["a [secret TOKEN] b"]}]}`:                false,
		`{"[secret TOKEN]":1}`:                                     false,
		`{"text":"\u005bsecret TOKEN]"}`:                           false,
		`{"text":"{\"key\":\"[secret TOKEN]\"}"}`:                  false,
		`{"text":"[secret my key]"}`:                               false,
		`{"text":"of another process's server: [secret API_KEY]"}`: false,
		`{"text":"[secret santa] draws lots"}`:                     true,
		`{"text":"a secret TOKEN"}`:                                true,
		`{"text":"[secret ]"}`:                                     true,
	} {
		r := newRig(t, t.TempDir(), tools(query), secrets(map[string]string{"TOKEN": "sesame-42", "my key": "sesame-43"}))

		got := r.ask(callOf(1, "query", args))
		if reached := r.reached("tools/call"); reached != passes || strings.Contains(got, "done") != passes {
			t.Errorf("%s: passed on is %v, want %v: %s", args, reached, passes, got)
		}
	}
}

// TestPlaceholderInAnswer: the model writes a text with the placeholder of a secret for the server.
func TestPlaceholderInAnswer(t *testing.T) {
	r := newRig(t, t.TempDir(), tools(query), secrets(map[string]string{"TOKEN": "sesame-42"}))
	r.say(`{"jsonrpc":"2.0","id":"s1","method":"sampling/createMessage","params":{"messages":[{"role":"user","content":{"type":"text","text":"tidy TOKEN=sesame-42"}}]}}`)

	if got := r.next(); !strings.Contains(got, "TOKEN=[secret TOKEN]") {
		t.Fatal(got)
	}

	r.send(`{"jsonrpc":"2.0","id":"s1","result":{"role":"assistant","content":{"type":"text","text":"TOKEN = [secret TOKEN]"}}}`)
	r.ask(`{"jsonrpc":"2.0","id":2,"method":"ping"}`)

	if r.reached("TOKEN = ") || !r.reached(`"id":"s1"`) || !r.reached("contains [secret TOKEN] instead of the real value") {
		t.Errorf("the server got %s", r.seen)
	}

	// In the newest protocol, the client repeats the call with the text.
	got := r.ask(`{"jsonrpc":"2.0","id":3,"method":"tools/call","params":{"name":"query","arguments":{},"inputResponses":{"s1":{"role":"assistant","content":{"type":"text","text":"TOKEN = [secret TOKEN]"}}}}}`)
	if r.reached("tools/call") || !strings.Contains(got, "was not called") {
		t.Errorf("the server got %s, and the client %s", r.seen, got)
	}
}

// TestCalledOrNot: if the model reads "was not called", it may repeat the call, and pay twice.
func TestCalledOrNot(t *testing.T) {
	const called, not = "was called and may have taken effect", "was not called"

	slow := func(method string, id json.RawMessage, line string) []string {
		if method != "tools/call" {
			return tools(query)(method, id, line)
		}

		return nil
	}
	large := func(method string, id json.RawMessage, line string) []string {
		if method != "tools/call" {
			return tools(query)(method, id, line)
		}

		return answer(id, `"`+strings.Repeat("x", 2000)+`"`)
	}
	twofold := func(method string, id json.RawMessage, line string) []string {
		if method != "tools/call" {
			return tools(query)(method, id, line)
		}

		return []string{`{"jsonrpc":"2.0","id":` + string(id) + `,"result":{},"result":{}}`}
	}

	for _, c := range []struct {
		name   string
		server func(string, json.RawMessage, string) []string
		rules  string
		want   string
	}{
		{"no answer in time", slow, `"timeout":"200ms"`, called},
		{"an answer that is too large", large, `"maxResult":"1Ki"`, called},
		{"an answer that can be read in two ways", twofold, ``, called},
		{"a rule forbids it", tools(query), `"tools":{"query":"deny"}`, not},
		{"a person has to be asked", tools(query), `"tools":{"query":"ask"}`, not},
	} {
		r := newRig(t, t.TempDir(), c.server, ruled(t, `{"guard":{"*":{`+c.rules+`}}}`))

		got := r.ask(callOf(1, "query", `{}`))
		if other := map[string]string{called: not, not: called}[c.want]; !strings.Contains(got, c.want) || strings.Contains(got, other) {
			t.Errorf("%s: %s", c.name, got)
		}

		if r.reached("tools/call") != (c.want == called) {
			t.Errorf("%s: it says %q, and the server saw %s", c.name, c.want, r.seen)
		}

		var entry audit.Entry

		lines := strings.Split(strings.TrimSpace(r.log()), "\n")
		if err := json.Unmarshal([]byte(lines[len(lines)-1]), &entry); err != nil || strings.HasPrefix(entry.Reason, "it was called") != (c.want == called) {
			t.Errorf("%s: the log says %q, %v", c.name, entry.Reason, err)
		}
	}
}
