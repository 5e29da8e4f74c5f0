package shell

import (
	"fmt"
	"slices"
	"testing"
)

func TestSplit(t *testing.T) {
	for command, want := range map[string]string{
		`node  "a b" --x='c "d"' ''`: `["node" "a b" "--x=c \"d\"" ""] false <nil>`,
		`C:\bin\node.exe a`:          `["C:\\bin\\node.exe" "a"] true <nil>`,
		`a | b '*'`:                  `["a" "|" "b" "*"] true <nil>`,
		`a '*' "|"`:                  `["a" "*" "|"] false <nil>`,
		`a "b`:                       `[] false an unclosed "`,
	} {
		line, err := Split(command)
		if got := fmt.Sprintf("%q %v %v", line.Words, line.NeedsShell, err); got != want {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
	}
}

func FuzzSplit(f *testing.F) {
	f.Add(`npx —y “a b” <key> \` + "\n")
	f.Fuzz(func(t *testing.T, word string) {
		Commands(word)

		line, err := Split(word)
		if err != nil || len(line.Words) != 1 || slices.Contains([]byte(line.Words[0]), '\'') {
			return
		}

		if again, err := Split(QuotePOSIX(line.Words[0])); err != nil || !slices.Equal(again.Words, line.Words) || again.NeedsShell {
			t.Errorf("%q became %v, %v", line.Words, again, err)
		}
	})
}
