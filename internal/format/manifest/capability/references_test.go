package capability

import (
	"reflect"
	"testing"
)

func TestFieldsBehindReferences(t *testing.T) {
	got := Fields([]byte(`{"$defs": {"Color": {"enum": ["1"], "type": "string"}, "Page": {"type": "object", "properties": {"size": {"type": "integer"}}}},
		"properties": {"old": {"allOf": [{"$ref": "#/$defs/Color"}], "default": "1"}, "color": {"anyOf": [{"$ref": "#/$defs/Color"}, {"type": "null"}]},
		"page": {"anyOf": [{"$ref": "#/$defs/Page"}, {"type": "null"}]}, "same": {"$ref": "#/properties/color/anyOf/0"}}}`))

	want := []Field{
		{Name: "old", Type: "string", Default: "1", Choices: []string{"1"}},
		{Name: "color", Type: "string or null", Choices: []string{"1"}},
		{Name: "page", Type: "object or null"},
		{Name: "page.size", Type: "integer"},
		{Name: "same", Type: "string", Choices: []string{"1"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
