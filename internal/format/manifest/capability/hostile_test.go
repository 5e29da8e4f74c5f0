package capability_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// TestSchemasThatMeanThemselves: the cost of reading a schema grows with its size, also if it refers to itself. The
// test counts allocations.
func TestSchemasThatMeanThemselves(t *testing.T) {
	for name, schema := range map[string]func(n int) string{
		"allOf": func(n int) string {
			return `{"allOf": [` + strings.Repeat(`{"$ref": "#/"},`, n) + `{}], "": {"allOf": [` + strings.Repeat(`{"$ref": "#/"},`, n) + `{}]}}`
		},
		"anyOf": func(n int) string {
			return `{"properties": {"a": {"$ref": "#/x"}}, "x": {"anyOf": [` + strings.Repeat(`{"$ref": "#/x"},`, n) + `{}]}}`
		},
		"a long reference": func(n int) string {
			return `{"properties": {"a": {"$ref": "#` + strings.Repeat("/a", n) + `"}}, "a": ` + strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) + "}"
		},
	} {
		cost := func(n int) float64 {
			raw := json.RawMessage(schema(n))
			return testing.AllocsPerRun(1, func() { capability.Fields(raw) })
		}
		if one, two := cost(200), cost(400); two > 3*one+1000 {
			t.Errorf("%s: %.0f allocations, and %.0f for twice the schema", name, one, two)
		}
	}
}

// TestLargeSchema: a schema with many inputs and references is read completely.
func TestLargeSchema(t *testing.T) {
	var b strings.Builder
	b.WriteString(`{"properties": {`)

	for i := range 150 {
		if i > 0 {
			b.WriteString(",")
		}

		b.WriteString(`"field` + strings.Repeat("x", i%7) + string(rune('a'+i%26)) + string(rune('a'+i/26)) + `": {"$ref": "#/$defs/Filter"}`)
	}

	b.WriteString(`}, "$defs": {"Filter": {"type": "string", "description": "` + strings.Repeat("What to look for. ", 100) + `"}}}`)

	fields := capability.Fields(json.RawMessage(b.String()))
	if len(fields) != 150 || fields[149].Type != "string" {
		t.Errorf("%d fields, the last of type %q", len(fields), fields[len(fields)-1].Type)
	}
}
