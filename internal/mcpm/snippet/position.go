package snippet

import (
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
)

// mistake is invalid JSON in a part of a text.
type mistake struct {
	error
	part string
}

// Unwrap returns the error with the position in the part.
func (m *mistake) Unwrap() error { return m.error }

// in returns the error with the line and column that the mistake has in the whole text.
func (m *mistake) in(text string) error {
	at := strings.Index(text, m.part)
	if at < 0 {
		return m.error
	}

	before := text[:at]
	blank := strings.Repeat("\n", strings.Count(before, "\n")) + strings.Repeat(" ", at-strings.LastIndexByte(before, '\n')-1)

	if _, err := jsonc.Parse("the JSON", []byte(blank+m.part), true); core.KindOf(err) == core.Malformed {
		return err
	}

	return m.error
}
