package input

import (
	"strings"
	"testing"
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

// TestAnswersGivesUp: each start may read the whole line, so only the limit on starts keeps a hostile line from taking
// quadratic time.
func TestAnswersGivesUp(t *testing.T) {
	const answer = `{"jsonrpc":"2.0","id":1,"result":{}}`

	for braces, want := range map[int]int{maxStarts - 1: 1, maxStarts: 0, 1 << 20: 0} {
		found, _ := Answers([]byte(strings.Repeat("{", braces) + answer))
		if len(found) != want {
			t.Errorf("after %d braces: got %d answers, want %d", braces, len(found), want)
		}
	}
}

func BenchmarkAnswersInHostileLine(b *testing.B) {
	line := []byte(strings.Repeat(`{"a":[`, 1<<17) + `"jsonrpc"`)

	for b.Loop() {
		Answers(line)
	}
}
