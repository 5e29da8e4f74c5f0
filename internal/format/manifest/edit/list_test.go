package edit_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mcphub/mcphub/internal/format/manifest/edit"
)

// TestSetList: unchanged items keep their text, and comments stay with their items.
func TestSetList(t *testing.T) {
	type tool struct {
		Name string `json:"name"`
		Does string `json:"does,omitempty"`
	}

	path := []string{"servers", "a", "tools"}
	for _, c := range []struct {
		rule, src, want string
		items           []edit.Item
	}{
		{"kept, changed, gone and new",
			"{\n  // how\n  \"servers\": {\"a\": {\n    \"tools\": [ // ours\n      {\"name\": \"one\" /* first */}, // about one\n      // about two\n      \"two\", // two\n      \"gone\", // gone\n      // about three\n      \"three\" // three\n    ],\n    \"env\": {}\n  }}\n}\n",
			"{\n  // how\n  \"servers\": {\"a\": {\n    \"tools\": [ // ours\n      {\"name\": \"one\" /* first */}, // about one\n      // about two\n      {\n        \"name\": \"two\",\n        \"does\": \"<2>\"\n      }, // two\n      // about three\n      \"three\", // three\n      {\n        \"name\": \"four\"\n      }\n    ],\n    \"env\": {}\n  }}\n}\n",
			[]edit.Item{{Name: "four", Value: tool{Name: "four"}}, {Name: "one"}, {Name: "three"}, {Name: "two", Value: tool{"two", "<2>"}}}},
		{"missing lists are made",
			"{\r\n\t\"servers\": {\r\n\t\t\"a\": {\r\n\t\t\t\"command\": \"x\"\r\n\t\t}\r\n\t}\r\n}",
			"{\r\n\t\"servers\": {\r\n\t\t\"a\": {\r\n\t\t\t\"command\": \"x\",\r\n\t\t\t\"tools\": [\r\n\t\t\t\t{\r\n\t\t\t\t\t\"name\": \"one\"\r\n\t\t\t\t}\r\n\t\t\t]\r\n\t\t}\r\n\t}\r\n}",
			[]edit.Item{{Name: "one", Value: tool{Name: "one"}}}},
		{"on one line, with a last comma", `{"servers": {"a": {"tools": ["one",]}}}`, `{"servers": {"a": {"tools": ["one", {"name":"two"},]}}}`,
			[]edit.Item{{Name: "one"}, {Name: "two", Value: tool{Name: "two"}}}},
		{"none is left", "{\n  \"servers\": {\"a\": {\"tools\": [\"one\"]}}\n}", "{\n  \"servers\": {\"a\": {\"tools\": []}}\n}", nil},
	} {
		got, err := edit.SetList([]byte(c.src), path, c.items)
		if err != nil {
			t.Fatal(err)
		}

		if d := cmp.Diff(c.want, string(got)); d != "" {
			t.Errorf("%s: %s", c.rule, d)
		}
	}

	for _, src := range []string{"{", `{"servers": []}`, `{"servers": {"a": {"tools": {}}}}`} {
		if got, err := edit.SetList([]byte(src), path, nil); err == nil {
			t.Errorf("%s became %s", src, got)
		}
	}
}
