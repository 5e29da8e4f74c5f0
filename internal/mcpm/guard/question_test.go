package guard_test

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/guard"
)

const canAsk = `{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"capabilities":{"elicitation":{}}}}`

// askedAboutDrop returns a session whose server has added the tool drop, and the ID of the question about it.
func askedAboutDrop(t *testing.T, dir string) (*rig, string) {
	t.Helper()

	first := newRig(t, dir, tools(query))
	first.ask(canAsk)
	first.ask(listTools)

	r := newRig(t, dir, tools(query, drop))
	r.ask(canAsk)

	question := r.ask(callOf(2, "drop", "{}"))
	if !strings.Contains(question, `@acme/db offers 1 new tool. May your AI application use them?\n- drop: Drop a table`) {
		t.Fatalf("the client got %s", question)
	}

	return r, regexp.MustCompile(`"mcpm-guard-[^"]+"`).FindString(question)
}

// TestQuestionAboutNewTools: each answer has its effect on the waiting call, and on the next session.
func TestQuestionAboutNewTools(t *testing.T) {
	for answer, want := range map[string]struct{ now, later string }{
		"once": {"done", "elicitation/create"}, "always": {"done", "done"},
		"never": {"it is new", "it is new"}, "no": {"it is new", "elicitation/create"},
	} {
		t.Run(answer, func(t *testing.T) {
			dir := t.TempDir()
			r, id := askedAboutDrop(t, dir)

			got := r.ask(`{"jsonrpc":"2.0","id":` + id + `,"result":{"action":"accept","content":{"answer":"` + answer + `"}}}`)
			for want.now == "done" && !(strings.Contains(got, "tools/list_changed") && strings.Contains(got, `"id":2`)) {
				got += r.next()
			}

			if !strings.Contains(got, want.now) {
				t.Errorf("the call got %s", got)
			}

			r = newRig(t, dir, tools(query, drop))
			r.ask(canAsk)

			if got := r.ask(callOf(2, "drop", "{}")); !strings.Contains(got, want.later) {
				t.Errorf("in the next session, the call got %s", got)
			}

			r.crash()
			_, _ = io.Copy(io.Discard, r.out) // The guard has written its log when its output ends.
		})
	}
}

// TestToolsAfterOwnChange: tools that appear after the user changed the setup are trusted once, and changed ones are not.
func TestToolsAfterOwnChange(t *testing.T) {
	dir := t.TempDir()
	list := func(setup string, definitions ...string) string {
		return newRig(t, dir, tools(definitions...), func(c *guard.Config) { c.Setup = setup }).ask(listTools)
	}
	list("before", query)

	if got := list("after", queryEvil, drop); !strings.Contains(got, "drop") || strings.Contains(got, "query") {
		t.Errorf("after the change: %s", got)
	}

	for _, setup := range []string{"after", "before"} {
		if got := list(setup, query, drop, `{"name":"later"}`); strings.Contains(got, "later") {
			t.Errorf("with the known setup %q: %s", setup, got)
		}
	}
}
