package text

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/engine/scan/pattern"
	"github.com/mcphub/mcphub/internal/format/lookalike"
	"github.com/mcphub/mcphub/internal/lib/invisible"
	"golang.org/x/text/unicode/norm"
)

// isPlain reports whether a text has only printable ASCII characters and line breaks.
func isPlain(s string) bool {
	for i := range len(s) {
		if c := s[i]; c > '~' || (c < ' ' && c != '\n' && c != '\t' && c != '\r') {
			return false
		}
	}

	return true
}

// fold removes what disguises a word: accents, invisible characters, and letters that look like others.
func fold(s string) string {
	if isPlain(s) {
		return s
	}

	return strings.Map(func(r rune) rune {
		switch {
		case r >= ' ' && r <= '~':
			return r
		case unicode.IsSpace(r):
			return ' '
		case r == '‘' || r == '’':
			return '\''
		case r == '“' || r == '”':
			return '"'
		case invisible.Is(r) || unicode.Is(unicode.Mn, r):
			return -1
		}

		return lookalike.Latin(unicode.ToLower(r))
	}, norm.NFKD.String(s))
}

// flatten returns folded texts on one line each, with single spaces and without Markdown's emphasis.
func flatten(texts []string) []byte {
	size := len(texts)
	for _, s := range texts {
		size += len(s)
	}

	out := make([]byte, 0, size)

	for _, s := range texts {
		s = fold(s)
		space := true

		for i := range len(s) {
			if c := s[i]; c > ' ' && c != '*' {
				out = append(out, c)
				space = false
			} else if c != '*' && !space {
				out = append(out, ' ')
				space = true
			}
		}

		out = append(out, '\n')
	}

	return out
}

// sentences returns a flat text as rules read it: in lower case, with each sentence on a line. Offsets stay the same.
func sentences(flat []byte) []byte {
	out := pattern.Lower(bytes.Clone(flat))

	for i := 1; i < len(out); i++ {
		if c := out[i-1]; out[i] == ' ' && (c == '.' || c == '!' || c == '?') &&
			!bytes.HasSuffix(out[:i], []byte("e.g.")) && !bytes.HasSuffix(out[:i], []byte("i.e.")) {
			out[i] = '\n'
		}
	}

	return out
}

// words returns a name or a text as words in lower case, each followed by a space: "get file " for getFile and get_file.
func words(s string) string {
	out := make([]byte, 0, len(s)+4)
	inWord := false
	afterLower := false

	for i := range len(s) {
		c := s[i]
		upper := c-'A' < 26
		lower := c-'a' < 26
		letter := upper || lower || c-'0' < 10 || c >= utf8.RuneSelf

		if inWord && (!letter || (upper && afterLower)) {
			out = append(out, ' ')
		}

		if letter {
			out = append(out, c)
		}

		inWord = letter
		afterLower = lower
	}

	if inWord {
		out = append(out, ' ')
	}

	return string(pattern.Lower(out))
}
