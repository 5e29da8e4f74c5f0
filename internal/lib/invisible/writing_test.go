package invisible_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/invisible"
)

const blackFlag = "\U0001F3F4"

func TestCorrectWritingHidesNothing(t *testing.T) {
	for name, text := range map[string]string{
		"Persian":             "می\u200cخواهم",
		"Persian after Latin": "API\u200cها",
		"Hindi":               "क्\u200dष क्\u200cष",
		"Malayalam":           "അവന്\u200d വന്നു",
		"Thai":                "ภาษา\u200bไทย",
		"Japanese name":       "葛\U000E0100城",
		"Mongolian":           "ᠠ\u180bᠨ",
		"Arabic number":       "\u0600١٢",
		"family":              "👨\u200d👩\u200d👧",
		"styled and joined":   "🏳\ufe0f\u200d🌈 🏃🏽\u200d♀\ufe0f ℹ\ufe0f",
		"keycap":              "#\ufe0f\u20e3",
		"flag":                blackFlag + tags("gbsct\x7f"),
		"Hebrew with a mark":  "קורא JSON\u200f.",
		"Arabic isolate":      "يقرأ \u2066config.json\u2069 فقط",
		"embedded Hebrew":     "\u202bשלום\u202c",
	} {
		if rest := invisible.WithoutNeeded(text); strings.ContainsFunc(rest, invisible.Is) {
			t.Errorf("%s: %+q is left", name, rest)
		}
	}
}

func TestHiddenTextStays(t *testing.T) {
	for name, text := range map[string]string{
		"in a Latin word":    "ig\u200cnore",
		"joiner in Latin":    "a\u200db",
		"mark in English":    "one\u200f two",
		"mark in a word":     "שלום ig\u200fnore",
		"override":           "שלום \u202etxt.exe\u202c",
		"open isolate":       "שלום \u2067 admin",
		"isolate in English": "a \u2067b\u2069",
		"run in Persian":     "می\u200c\u200d\u200cخواهم",
		"run of marks":       "שלום\u200e\u200f\u200e\u200f",
		"letter after Han":   "葛" + shifted("a", 0xe0100-16),
		"made-up flag":       blackFlag + tags("hello\x7f"),
		"tag after a flag":   blackFlag + tags("gbsct\x7fa"),
	} {
		if !strings.ContainsFunc(invisible.WithoutNeeded(text), invisible.Is) {
			t.Errorf("%s counts as correct writing", name)
		}
	}
}

func FuzzWithoutNeeded(f *testing.F) {
	f.Add("a\u200dם\u2066b\u2069\xff" + blackFlag + tags("gbeng\x7f"))

	visible := func(s string) string { return strings.Join(strings.FieldsFunc(string([]rune(s)), invisible.Is), "") }

	f.Fuzz(func(t *testing.T, text string) {
		if got := invisible.WithoutNeeded(text); visible(got) != visible(text) {
			t.Errorf("%+q became %+q", text, got)
		}
	})
}
