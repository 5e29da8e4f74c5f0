package core_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestPlain(t *testing.T) {
	const typed = "Turns <table> rows into `JSON` when a<b and c>d; reads __init__.py, **/*.go, and a[0](x)"

	if got := core.Plain(" \u202e" + typed + "\n"); got != typed {
		t.Errorf("%q", got)
	}
}

func TestWithoutMarkup(t *testing.T) {
	for in, want := range map[string]string{
		"A [protocol](https://x.example/) server": "A protocol server", "**Bold** and `code`": "Bold and code", "![x](y) z": "x z", "## Head\ntext": "Head\ntext",
		"a\u202egnp.exe\u202c": "agnp.exe", "\u2066\u05d0\u2069 \u200f": "\u05d0 \u200f",
		"a * b_c": "a * b_c", "__init__.py": "__init__.py", "[a](b": "[a](b", "": "", " x ": "x", "[![badge](a)](b) c": "badge c", "C# and F#": "C# and F#",
	} {
		if got := core.WithoutMarkup(in); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}
