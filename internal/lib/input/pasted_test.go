package input_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestPasted(t *testing.T) {
	for in, want := range map[string]string{
		"@acme/db": "@acme/db", " @acme/db\r\n": "@acme/db", `'"@acme/db"'`: "@acme/db", "“@acme/db”": "@acme/db", "`@acme/db` ": "@acme/db",
		"\ufeff@acme/\u200bdb\u00a0": "@acme/db", "my\u2011db": "my-db", "＠ａｃｍｅ／ｄｂ": "@acme/db", "<https://hub.example>": "https://hub.example",
		"'": "'", "it's": "it's", "'a": "'a", "": "", "a@>=1 <2": "a@>=1 <2", "日本語": "日本語",
	} {
		if got := input.Pasted(in); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}

func TestUnseen(t *testing.T) {
	for in, want := range map[string]string{
		"1.0.0": "", "spring 2026": "", "": "", "1.0.0\n": "ends with a line break (U+000A)",
		" 1.0.0": "starts with a space (U+0020)", " ": "ends with a space (U+0020)",
		"1.\u200b0": "contains a zero-width space (U+200B)", "a  b": "contains a space (U+0020)", "1\u3164": "ends with an invisible character (U+3164)",
	} {
		if got := input.Unseen(in); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}

func FuzzPasted(f *testing.F) {
	f.Add(" “@acme/db”\u200b")
	f.Fuzz(func(t *testing.T, s string) {
		if once := input.Pasted(s); input.Pasted(once) != once {
			t.Errorf("%q changes twice", s)
		}

		input.Unseen(s)
	})
}
