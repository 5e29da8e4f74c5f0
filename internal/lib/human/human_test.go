package human

import "testing"

func TestFormats(t *testing.T) {
	for _, c := range [][2]string{
		{Bytes(1023), "1023 bytes"}, {Bytes(1536), "1.5 KiB"}, {Bytes(1 << 20), "1.0 MiB"}, {Bytes(3 << 30), "3.0 GiB"},
		{Prefix("aäb", 2), "a"}, {Shorten("aäb", 2), "a..."}, {Shorten("aäb", 4), "aäb"}, {Quote("a\n"), `"a\n"`},
		{Fit("ääääää", 5, "..."), "ää..."}, {Fit("äääää", 5, "..."), "äääää"},
		{FitWords("one two three, four five", 18), "one two three…"}, {FitMiddle("abcdefghij", 6), "ab…hij"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
