package guard_test

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/guard"
)

// TestPermission: the user is asked through the application, and a failed call says what was refused.
func TestPermission(t *testing.T) {
	fromGuard, toServer := io.Pipe()
	fromServer, toGuard := io.Pipe()
	g := guard.New(guard.Config{Server: "@acme/db"})
	in, out := g.Wrap(t.Context(), toServer, fromServer)
	client := json.NewDecoder(out)

	go func() {
		for d := json.NewDecoder(fromGuard); ; {
			var m struct {
				ID     json.RawMessage `json:"id"`
				Method string          `json:"method"`
			}
			if d.Decode(&m) != nil {
				return
			}

			_, _ = io.WriteString(toGuard, `{"jsonrpc":"2.0","id":`+string(m.ID)+`,"result":{"isError":true,"content":[{"type":"text","text":"no"}]}}`+"\n")
		}
	}()

	say := func(line string) json.RawMessage {
		t.Helper()

		if _, err := io.WriteString(in, line+"\n"); err != nil {
			t.Fatal(err)
		}

		var got json.RawMessage
		if err := client.Decode(&got); err != nil {
			t.Fatal(err)
		}

		return got
	}

	if got := g.AskPermission("May it?"); got != "" {
		t.Errorf("an application that cannot ask answered %q", got)
	}

	say(`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"capabilities":{"elicitation":{}}}}`)

	for answer, want := range map[string]string{
		`"result":{"action":"accept","content":{"answer":"always"}}`: "always", `"result":{"action":"accept","content":{"answer":"everything"}}`: "no",
		`"result":{"action":"decline"}`: "no", `"error":{"code":-1,"message":"x"}`: "no",
	} {
		got := make(chan string, 1)
		go func() { got <- g.AskPermission("May it connect?") }()

		var asked struct {
			ID     json.RawMessage `json:"id"`
			Params struct {
				Message string `json:"message"`
			} `json:"params"`
		}
		if err := client.Decode(&asked); err != nil || !strings.Contains(asked.Params.Message, "May it connect?") {
			t.Fatalf("%v: %+v", err, asked)
		}

		if _, err := io.WriteString(in, `{"jsonrpc":"2.0","id":`+string(asked.ID)+`,`+answer+"}\n"); err != nil {
			t.Fatal(err)
		}

		if a := <-got; a != want {
			t.Errorf("%s: %q, want %q", answer, a, want)
		}
	}

	g.Refused("blocked a connection to api.acme.example:443", "mcpm allow @acme/db net=api.acme.example:443")

	if got := string(say(callOf(2, "query", "{}"))); !strings.Contains(got, "the user can run: mcpm allow @acme/db net=api.acme.example:443") ||
		!strings.Contains(got, `"no"`) {
		t.Errorf("the failed call says %s", got)
	}

	if got := string(say(callOf(3, "query", "{}"))); strings.Contains(got, "mcpm allow") {
		t.Errorf("it is said twice: %s", got)
	}
}
