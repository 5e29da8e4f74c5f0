package input_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestUnmarshal(t *testing.T) {
	for text, want := range map[string]string{
		"\ufeff{\"name\": \"a\"}":          "<nil>",
		"\xff\xfe{\x00}\x00":               "<nil>",
		"{\n  \"name\": \"ä\" \"b\": 1\n}": "is not valid JSON: line 2, column 15: invalid character",
		"{\n  \"name\": 7\n}":              `has a wrong value: line 2, column 11: "name" must be a string`,
		"[]":                               "has a wrong value: line 1, column 1: the value must be an object",
		"{\"name\":":                       "is not valid JSON: line 1, column 8: unexpected end",
		" \n":                              "is empty",
	} {
		var v struct {
			Name string `json:"name"`
		}

		if got := fmt.Sprint(input.Unmarshal([]byte(text), &v)); !strings.HasPrefix(got, want) {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func FuzzUnmarshal(f *testing.F) {
	f.Add([]byte("\ufeff{\"a\": [1,"))
	f.Fuzz(func(_ *testing.T, data []byte) { _ = input.Unmarshal(data, new(map[string][]int)) })
}

func TestDecoded(t *testing.T) {
	for text, want := range map[string]string{"a": "a", "\ufeffa\xe9": "a\xe9", "\xff\xfea\x00b": "a", "\xfe\xff\x00a": "a", "": ""} {
		if got := string(input.Decoded([]byte(text))); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
