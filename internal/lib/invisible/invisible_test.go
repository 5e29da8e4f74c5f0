package invisible_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/invisible"
)

// shifted moves each character to another block of Unicode.
func shifted(text string, by rune) string {
	return strings.Map(func(r rune) rune { return r + by }, text)
}

func tags(text string) string { return shifted(text, 0xe0000) }

func TestMeaningful(t *testing.T) {
	for text, want := range map[string]rune{"a" + tags("b"): 0xe0062, "a\u202e": 0x202e, "\ufff9": 0xfff9, "joined \u200d emoji": 0} {
		got, found := invisible.Meaningful(text)
		if got != want || found != (want != 0) {
			t.Errorf("Meaningful(%+q) = %U, %t, want %U", text, got, found, want)
		}
	}
}

func TestSpelled(t *testing.T) {
	text := "visible" + tags("one ") + shifted("two", 0xe0100-16) + tags("\x1b")
	if got, want := invisible.Spelled(text), "one two"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLongestRun(t *testing.T) {
	length, offset := invisible.LongestRun("a\u200b\n\u200b\u3164\ufe0fb\u200b")
	if length != 3 || offset != 5 {
		t.Errorf("got %d characters at %d, want 3 at 5", length, offset)
	}
}
