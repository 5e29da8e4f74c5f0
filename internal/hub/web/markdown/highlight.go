package markdown

import (
	"html"
	"strings"
	"time"

	"github.com/alecthomas/chroma/v2"
	"github.com/alecthomas/chroma/v2/lexers"
)

// Limits of what is colored. Some languages of Chroma take seconds for a few KB of empty lines, and a language cannot be
// stopped by anything but time; what is left then is shown plain.
const (
	maxHighlight = 32 << 10 // bytes of a piece of code
	maxColoring  = 300 * time.Millisecond
)

// highlight returns code as HTML with the classes of Chroma, and what is left of the time to color the text it is from. An
// unknown language is only escaped.
func highlight(code, language string, left time.Duration) (string, time.Duration) {
	if language == "" || len(code) > maxHighlight || left <= 0 {
		return html.EscapeString(code), left
	}

	lexer := lexers.Get(language)
	if lexer == nil {
		return html.EscapeString(code), left
	}

	tokens, err := lexer.Tokenise(nil, code)
	if err != nil {
		return html.EscapeString(code), left
	}

	started := time.Now() // after the lexer was made, which happens once

	var b strings.Builder

	var run strings.Builder // of tokens that look alike

	class, read := "", 0
	flush := func() {
		text := html.EscapeString(run.String())
		if run.Reset(); class != "" && text != "" {
			text = `<span class="` + class + `">` + text + `</span>`
		}

		b.WriteString(text)
	}

	for t := tokens(); t != chroma.EOF; t = tokens() {
		if next := classOf(t); next != class {
			flush()

			class = next
		}

		run.WriteString(t.Value)

		if read += len(t.Value); time.Since(started) > left {
			flush()
			b.WriteString(html.EscapeString(code[min(read, len(code)):]))

			return b.String(), 0
		}
	}

	flush()

	return b.String(), left - time.Since(started)
}

// classOf returns the class of a token, "" for what looks like other text.
func classOf(t chroma.Token) string {
	switch class := chroma.StandardTypes[t.Type]; class {
	case "w", "p", "n", "o", "err":
		return ""
	default:
		return class
	}
}
