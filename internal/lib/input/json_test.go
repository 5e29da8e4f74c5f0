package input_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

func TestJSON(t *testing.T) {
	for _, tt := range []struct{ text, plain string }{
		{`{"a": 1} // end`, `{"a": 1}       `},
		{"{} // end\r\n", "{}       \r\n"},
		{"// start\n{\n  \"a\": [1, ],\n} /* mine */ // end", "        \n{\n  \"a\": [1  ] \n}                  "},
		{`{"a": "//"}`, `{"a": "//"}`},
		{`// only a comment`, ""},
		{`{"a": "//`, ""},
		{`{} /* open`, ""},
		{`{} // end` + "\n}", ""},
	} {
		v, err := input.JSON([]byte(tt.text))
		if (err == nil) != (tt.plain != "") || (err == nil && string(v.Pack()) != tt.text) {
			t.Errorf("JSON(%q) = %q, %v", tt.text, v.Pack(), err)
		}

		plain, err := input.PlainJSON([]byte(tt.text))
		if (err == nil) != (tt.plain != "") || (err == nil && string(plain) != tt.plain) {
			t.Errorf("PlainJSON(%q) = %q, %v", tt.text, plain, err)
		}
	}
}
