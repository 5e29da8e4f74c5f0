package edit

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/tailscale/hujson"
)

// Item is a list item. Its name is the "name" of an object, or the string itself.
type Item struct {
	Name  string
	Value any // encoded as JSON; nil keeps the existing item unchanged
}

// SetList replaces the items of the list at a path of keys. It creates the list if needed. Existing items keep their
// position and comments; new ones are appended. It fails like Set.
func SetList(src []byte, path []string, items []Item) ([]byte, error) {
	e, err := newEditor(src)
	if err != nil {
		return nil, err
	}

	obj, last := e.root, len(path)-1
	for depth, key := range path[:last] {
		m := e.child(obj, key, depth+1, &hujson.Object{})

		next, ok := m.Value.Value.(*hujson.Object)
		if !ok {
			return nil, notObject(strings.Join(path[:depth+1], "."))
		}

		obj = next
	}

	m := e.child(obj, path[last], last+1, &hujson.Array{})

	list, ok := m.Value.Value.(*hujson.Array)
	if !ok {
		return nil, core.Errorf(core.Invalid, "mcp.json: %s is not a list", strings.Join(path, "."))
	}

	closing := lastLine(m.Name.BeforeExtra)
	if !strings.Contains(closing, "\n") {
		closing = e.indent(len(path))
	}

	if err := e.fill(list, items, closing); err != nil {
		return nil, err
	}

	return e.bytes()
}

// child returns the member of obj with a key. It appends the member with an empty value if it does not exist.
func (e *editor) child(obj *hujson.Object, key string, depth int, empty hujson.ValueTrimmed) *hujson.ObjectMember {
	if m := member(obj, key); m != nil {
		return m
	}

	e.insert(obj, len(obj.Members), key, empty, e.indent(depth), e.indent(depth-1))

	return member(obj, key)
}

// fill writes the items of a list. If there are new ones, each item gets its own line. closing is the whitespace in
// front of the closing bracket.
func (e *editor) fill(list *hujson.Array, items []Item, closing string) error {
	todo, changes := map[string]Item{}, false
	for _, item := range items {
		todo[item.Name], changes = item, changes || item.Value != nil
	}

	indent := closing
	if e.newline != "" {
		indent += e.unit
	}

	if len(list.Elements) > 0 && strings.Contains(string(list.Elements[0].BeforeExtra), "\n") {
		indent = lastLine(list.Elements[0].BeforeExtra)
	}

	laidOut := func(extra, as string) string {
		if changes && strings.TrimSpace(extra) == "" && !strings.Contains(extra, "\n") {
			return as
		}

		return extra
	}
	comma := len(list.Elements) > 0 && list.Elements[len(list.Elements)-1].AfterExtra != nil // the list has a trailing comma

	var out []hujson.Value

	before := "" // the comment after the last kept item, before the next one
	kept := true // the one before

	for _, el := range list.Elements {
		line, rest := splitLine(el.BeforeExtra)
		if kept {
			before = line
		}

		var item Item
		if item, kept = todo[nameOf(el)]; !kept {
			continue
		}

		delete(todo, item.Name)

		if item.Value != nil {
			value, err := e.encode(item.Value, indent)
			if err != nil {
				return err
			}

			el.Value = value
		}

		el.BeforeExtra, before = closed(before+laidOut(rest, indent)), ""
		out = append(out, el)
	}

	line, rest := splitLine(list.AfterExtra)
	if kept {
		before = line
	}

	for _, item := range items {
		if _, missing := todo[item.Name]; !missing || item.Value == nil {
			continue
		}

		delete(todo, item.Name)

		value, err := e.encode(item.Value, indent)
		if err != nil {
			return err
		}

		out = append(out, hujson.Value{BeforeExtra: closed(before + indent), Value: value})
		before = ""
	}

	rest = laidOut(rest, closing)
	if len(out) == 0 && strings.TrimSpace(before+rest) == "" {
		before, rest = "", ""
	}

	if n := len(out); n > 0 {
		switch last := &out[n-1]; {
		case !comma:
			before, last.AfterExtra = string(last.AfterExtra)+before, nil
		case last.AfterExtra == nil:
			last.AfterExtra = hujson.Extra{}
		}
	}

	list.Elements, list.AfterExtra = out, closed(before+rest)

	return nil
}

// nameOf returns the name of an item, or "".
func nameOf(v hujson.Value) string {
	switch v := v.Value.(type) {
	case hujson.Literal:
		return v.String()
	case *hujson.Object:
		if m := member(v, "name"); m != nil {
			if name, ok := m.Value.Value.(hujson.Literal); ok {
				return name.String()
			}
		}
	}

	return ""
}

// encode formats a value like the rest of the file; indent is the whitespace in front of it.
func (e *editor) encode(v any, indent string) (hujson.ValueTrimmed, error) {
	var b bytes.Buffer

	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)

	if e.newline != "" {
		enc.SetIndent(strings.TrimLeft(indent, "\r\n"), e.unit)
	}

	if err := enc.Encode(v); err != nil {
		return nil, err
	}

	text := bytes.TrimSpace(b.Bytes())
	if e.newline != "" {
		text = bytes.ReplaceAll(text, []byte("\n"), []byte(e.newline)) // none are inside strings
	}

	parsed, err := hujson.Parse(text)

	return parsed.Value, err
}
