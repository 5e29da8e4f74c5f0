package input_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestNested(t *testing.T) {
	for text, want := range map[string]string{
		strings.Repeat("[", 900000):                      "is nested deeper than 500 levels on line 1",
		"{\n\"a\": " + strings.Repeat(`{"a":`, 501):      "is nested deeper than 500 levels on line 2",
		`{"a": "` + strings.Repeat("[", 1000) + `"}`:     "",
		"[ // " + strings.Repeat("[", 1000) + "\n]":      "",
		"[ /* " + strings.Repeat("[", 1000) + "\n*/ ]":   "",
		"[" + strings.Repeat(`["\"",[]],`, 1000) + "[]]": "",
	} {
		got := ""
		if err := input.Nested([]byte(text)); err != nil {
			got = err.Error()
		}

		if got != want {
			t.Errorf("%.40q: got %q, want %q", text, got, want)
		}
	}
}
