package input_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestIsVisibleLine(t *testing.T) {
	for text, want := range map[string]bool{
		"Checked by 👩\u200d💻":      true,
		"👩🏽\u200d💻 ❤\ufe0f\u200d🔥": true,
		"⚠\ufe0f 1\ufe0f\u20e3":    true,
		"می\u200cخواهم":            true,
		"क्\u200dष":                true,
		"שלום\u200f!":              true,
		"葛\U000e0100城\u3000市":      true,
		"🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f": true,

		"pass\u200dword":                  false,
		"a\u200bb":                        false,
		"a\ufe0f":                         false,
		"👩\u200d":                         false,
		"👩\u200d\u200d💻":                  false,
		"😀\ufe0f\ufe0e":                   false,
		"😀\U000e0158":                     false,
		"🏴\U000e0068\U000e0069\U000e007f": false,
		"می\u200c\u200cخ":                 false,
		"a\u202eb":                        false,
		"a\nb":                            false,
		"a\u2028b":                        false,
		"a\x1b[2J":                        false,
		"a\xff":                           false,
		"\u3164":                          false,
	} {
		if got := input.IsVisibleLine(text); got != want {
			t.Errorf("%+q: got %v", text, got)
		}
	}
}

func FuzzReplaceUnseen(f *testing.F) {
	f.Add("👩\u200d\u200d💻 a\ufe0f\u200d💻 \xff")
	f.Fuzz(func(t *testing.T, text string) {
		if got := input.ReplaceUnseen(text, func(rune) string { return "?" }); !input.IsVisibleLine(got) {
			t.Errorf("%+q became %+q", text, got)
		}
	})
}
