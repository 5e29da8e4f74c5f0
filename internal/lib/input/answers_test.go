package input

import (
	"strings"
	"testing"
	"time"
)

func TestAnswers(t *testing.T) {
	const answer, request = `{"jsonrpc":"2.0","id":1,"result":{"a":"{"}}`, `{"jsonrpc":"2.0","id":1,"method":"tools/call"}`
	for _, tt := range []struct{ line, answers, text string }{
		{"Kitchen Timer 3.2", "", "Kitchen Timer 3.2"},
		{"50%" + answer, answer, "50%"},
		{answer + "done", answer, "done"},
		{"a" + answer + "b" + answer + "c", answer + answer, "abc"},
		{"{broken " + answer, answer, "{broken "},
		{"[INFO] " + answer, answer, "[INFO] "},
		{"received " + request, "", "received " + request},
		{`{"level":"info"}` + answer, answer, `{"level":"info"}`},
		{"50%" + answer[:20], "", "50%" + answer[:20]},
	} {
		found, text := Answers([]byte(tt.line))

		all := ""
		for _, a := range found {
			all += string(a)
		}

		if all != tt.answers || string(text) != tt.text {
			t.Errorf("%s: answers %q, text %q", tt.line, all, text)
		}
	}
}

// TestAnswersInTime reads hostile lines in a short time.
func TestAnswersInTime(t *testing.T) {
	begun := time.Now()

	Answers([]byte(strings.Repeat("{", 1<<20) + `"jsonrpc"`))
	Answers([]byte(strings.Repeat(`{"a":[`, 1<<17) + `"jsonrpc"`))

	if d := time.Since(begun); d > 5*time.Second {
		t.Errorf("it took %s", d)
	}
}
