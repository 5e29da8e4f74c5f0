package edit

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/tailscale/hujson"
)

// SetMember sets the member key of the object field to a value, or removes it if the value is nil. It removes the field with
// its last member. It fails like Set.
func SetMember(src []byte, field, key string, value any) ([]byte, error) {
	e, err := newEditor(src)
	if err != nil {
		return nil, err
	}

	if member(e.root, field) == nil {
		if value == nil {
			return src, nil
		}

		e.insert(e.root, len(e.root.Members), field, &hujson.Object{}, e.indent(1), e.indent(0))
	}

	obj, ok := member(e.root, field).Value.Value.(*hujson.Object)
	if !ok {
		return nil, notObject(field)
	}

	if value == nil {
		if removeKey(obj, key) && len(obj.Members) == 0 && len(bytes.TrimSpace(obj.AfterExtra)) == 0 {
			removeKey(e.root, field)
		}

		return e.bytes()
	}

	v, err := e.indented(value, 2)
	if err != nil {
		return nil, err
	}

	e.set(obj, key, "")
	obj.Members[slices.IndexFunc(obj.Members, func(m hujson.ObjectMember) bool { return sameName(keyOf(m), key) })].Value.Value = v

	return e.bytes()
}

// indented returns a value in the file's style, for a place at a depth.
func (e *editor) indented(value any, depth int) (hujson.ValueTrimmed, error) {
	var text strings.Builder

	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)

	if e.newline != "" {
		enc.SetIndent(strings.Repeat(e.unit, depth), e.unit)
	}

	if err := enc.Encode(value); err != nil {
		return nil, err
	}

	v, err := hujson.Parse([]byte(strings.ReplaceAll(text.String(), "\n", e.newline)))

	return v.Value, err
}
