package shell

import "testing"

func TestQuote(t *testing.T) {
	for word, want := range map[string][2]string{
		"/home/me/notes":        {"/home/me/notes", "/home/me/notes"},
		"read=/a/Notes & Plans": {"'read=/a/Notes & Plans'", `"read=/a/Notes & Plans"`},
		"it's":                  {`'it'\''s'`, `"it's"`},
		"net=[::1]:80":          {"'net=[::1]:80'", `"net=[::1]:80"`},
		"net=*.acme.dev:443":    {"'net=*.acme.dev:443'", `"net=*.acme.dev:443"`},
		`C:\Users\me`:           {`'C:\Users\me'`, `C:\Users\me`},
		"$HOME`id`":             {"'$HOME`id`'", "\"$HOME`id`\""},
		"~/x":                   {"'~/x'", `"~/x"`},
		"read=~/x":              {"read=~/x", "read=~/x"},
		"":                      {"''", `""`},
	} {
		if got := [2]string{quote(word, false), quote(word, true)}; got != want {
			t.Errorf("%s: %q, want %q", word, got, want)
		}
	}
}
