package markdown

import (
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/yuin/goldmark-emoji/definition"
)

var (
	shortcode = lazyregexp.New(`\B:[a-z0-9_+-]+:\B`)
	emojis    = sync.OnceValue(func() definition.Emojis { return definition.Github() })
)

// withEmoji replaces the names that GitHub knows, such as :rocket:.
func withEmoji(text string) string {
	if strings.Count(text, ":") < 2 {
		return text
	}

	return shortcode.ReplaceAllStringFunc(text, func(code string) string {
		emoji, known := emojis().Get(strings.Trim(code, ":"))
		if !known || !emoji.IsUnicode() {
			return code
		}

		return string(emoji.Unicode)
	})
}
