package jsonedit

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/input"
)

// FuzzEdits checks that each edit changes only its own member, and that only Delete removes comments.
func FuzzEdits(f *testing.F) {
	for _, text := range []string{
		`{}`, `{"a":1,}`, "{ // c\n}", "{\"a\": 1, // c\n \"b\": 2, \"c\": 3}", "{ // c\n \"a\": 1}", "{\"a\": 1 // c\n, \"b\": 2 /*\n*/}",
		"{\r\n\t\"a\": [1], // c\r\n\t// d\r\n}", "{/*/*/\"a\": 1 /* , */}",
	} {
		f.Add(text, uint8(0))
		f.Add(text, uint8(1))
	}

	f.Fuzz(func(t *testing.T, text string, position uint8) {
		root, err := Parse(text, Style(position>>7))
		if err != nil {
			return
		}

		before, ok := members(text)
		if !ok || len(before) != len(root.Items) || root.Index("new") >= 0 {
			return
		}

		check := func(edit, got string, change func(map[string]any)) {
			want := maps.Clone(before)
			change(want)

			if after, ok := members(got); !ok || !reflect.DeepEqual(after, want) {
				t.Fatalf("%s turned %q into %q", edit, text, got)
			}
		}
		add := func(m map[string]any) { m["new"] = []any{true} }

		appended := root.Append("new", []byte("[true]"))
		check("Append", appended, add)
		check("Insert", root.Insert(int(position)%(len(root.Items)+1), "new", []byte("[true]")), add)
		check("Spread", root.Spread(), func(map[string]any) {})

		if strings.Count(appended, "//") != strings.Count(text, "//") {
			t.Fatalf("Append changed the comments of %q: %q", text, appended)
		}

		if len(root.Items) > 0 {
			i := int(position) % len(root.Items)
			name := root.Items[i].Name
			check("Remove", root.Remove(i, nil), func(m map[string]any) { delete(m, name) })
			check("Delete", root.Delete(i), func(m map[string]any) { delete(m, name) })
			check("Replace", root.Replace(map[int][]byte{i: []byte("null")}), func(m map[string]any) { m[name] = nil })
		}
	})
}

func members(text string) (m map[string]any, ok bool) {
	plain, err := input.PlainJSON([]byte(text))
	ok = err == nil && json.Unmarshal(plain, &m) == nil

	return m, ok
}
