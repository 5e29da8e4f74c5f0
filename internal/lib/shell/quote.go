// Package shell splits command lines into words, and quotes words for a shell. It expands and runs nothing.
package shell

import (
	"runtime"
	"strings"

	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Quote returns a word for a command that the user copies into a shell, in quotes if it needs them.
func Quote(word string) string { return quote(progress.Clean(word), runtime.GOOS == "windows") }

func quote(word string, windows bool) string {
	plain := func(r rune) bool {
		return (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') ||
			r > 0x7f || strings.ContainsRune("@%+=:,./_-~", r) || (windows && r == '\\')
	}

	switch {
	case word != "" && word[0] != '~' && strings.IndexFunc(word, func(r rune) bool { return !plain(r) }) < 0:
		return word
	case windows:
		return `"` + strings.ReplaceAll(word, `"`, `\"`) + `"`
	}

	return QuotePOSIX(word)
}

// QuotePOSIX returns a word in single quotes, for a script that sh runs.
func QuotePOSIX(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
