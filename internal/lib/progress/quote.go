package progress

import (
	"runtime"
	"strings"
)

// Quote returns a word for a command that the user copies into a shell, in quotes if it needs them.
func Quote(word string) string { return quote(Clean(word), runtime.GOOS == "windows") }

func quote(word string, windows bool) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r > 0x7f || strings.ContainsRune("@%+=:,./_-~", r) || windows && r == '\\'
	}

	switch {
	case word != "" && word[0] != '~' && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0:
		return word
	case windows:
		return `"` + strings.ReplaceAll(word, `"`, `\"`) + `"`
	}

	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
