// Package capability lists the inputs of tools, resources, and prompts for display, and compares the capabilities of two
// versions.
package capability

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Field is one input of a tool, or argument of a prompt.
type Field struct {
	Name     string // Name is a text such as "filter.since", "items[].id".
	Type     string // Type is a text such as "string", "array of integer", "one of".
	Meaning  string
	Default  string
	Choices  []string
	Required bool
}

// Limits for one schema.
const (
	maxDepth  = 5
	MaxFields = 1000
	maxRead   = 100
)

// Fields returns the inputs declared by a schema, in order; nested inputs follow their parent. It returns nil for
// invalid schemas.
func Fields(raw json.RawMessage) []Field {
	if len(raw) == 0 {
		return nil
	}

	if bytes.HasPrefix(bytes.TrimSpace(raw), []byte("[")) {
		return arguments(raw)
	}

	r := &reader{root: raw, left: maxRead*len(raw) + 64<<10, targets: map[string]json.RawMessage{}}
	r.object(raw, "", 0)

	return r.out
}

// Tells reports whether a capability has any details besides its name.
func Tells(c core.Capability) bool {
	return c.Description != "" || c.URI != "" || len(c.Schema) > 0
}

// arguments reads the list of arguments that prompts use.
func arguments(raw json.RawMessage) []Field {
	var list []struct {
		Name        string `json:"name"`
		Description string `json:"description"`
		Required    bool   `json:"required"`
	}
	if json.Unmarshal(raw, &list) != nil {
		return nil
	}

	var out []Field
	for _, a := range list[:min(len(list), MaxFields)] { // Pages tell the reader if a list has reached MaxFields.
		out = append(out, Field{Name: a.Name, Type: "string", Meaning: a.Description, Required: a.Required})
	}

	return out
}

// node contains the parts of a schema that are used.
type node struct {
	Ref         string            `json:"$ref"`
	Type        json.RawMessage   `json:"type"`
	Title       string            `json:"title"`
	Description string            `json:"description"`
	Default     json.RawMessage   `json:"default"`
	Const       json.RawMessage   `json:"const"`
	Enum        []json.RawMessage `json:"enum"`
	Properties  json.RawMessage   `json:"properties"`
	Required    []string          `json:"required"`
	Items       json.RawMessage   `json:"items"`
	AnyOf       []json.RawMessage `json:"anyOf"`
	OneOf       []json.RawMessage `json:"oneOf"`
	AllOf       []json.RawMessage `json:"allOf"`
}

type reader struct {
	root    json.RawMessage
	out     []Field
	left    int                        // left counts the remaining bytes to decode.
	targets map[string]json.RawMessage // targets caches the resolved references.
}

// decode decodes a part of the schema. It fails if the limit is reached, since references can be recursive.
func (r *reader) decode(raw json.RawMessage, v any) bool {
	r.left -= len(raw) + 100
	if r.left < 0 {
		return false
	}

	return json.Unmarshal(raw, v) == nil
}

func (r *reader) object(raw json.RawMessage, prefix string, depth int) {
	n, ok := r.read(raw, 0)
	if !ok || depth > maxDepth {
		return
	}

	required := map[string]bool{}
	for _, name := range n.Required {
		required[name] = true
	}

	for _, m := range members(n.Properties) {
		if len(r.out) >= MaxFields {
			return
		}

		r.field(prefix+m.name, m.value, required[m.name], depth)
	}

	for _, part := range n.AllOf {
		r.object(part, prefix, depth+1)
	}
}

func (r *reader) field(name string, raw json.RawMessage, required bool, depth int) {
	n, ok := r.read(raw, 0)
	if !ok {
		r.out = append(r.out, Field{Name: name, Type: "any", Required: required})
		return
	}

	f := Field{Name: name, Type: r.typeOf(n, 0), Meaning: n.Description, Required: required, Default: text(n.Default)}
	if f.Meaning == "" && !strings.EqualFold(n.Title, name) {
		f.Meaning = n.Title
	}

	raw, n = r.withoutNull(raw, n)

	for _, e := range n.Enum {
		f.Choices = append(f.Choices, text(e))
	}

	if len(n.Const) > 0 {
		f.Choices = append(f.Choices, text(n.Const))
	}

	r.out = append(r.out, f)
	r.object(raw, name+".", depth+1)

	if len(n.Items) > 0 {
		r.object(n.Items, name+"[].", depth+1)
	}
}

// read decodes a schema and follows a reference within the same document.
func (r *reader) read(raw json.RawMessage, hops int) (node, bool) {
	var n node
	if hops > maxDepth || !r.decode(raw, &n) {
		return n, false
	}

	var target json.RawMessage

	switch {
	case strings.HasPrefix(n.Ref, "#/"):
		target = r.target(n.Ref)
	case len(n.AllOf) == 1 && n.Type == nil && n.Properties == nil: // This is how a reference gets a description in older drafts.
		target = n.AllOf[0]
	default:
		return n, true
	}

	meant, ok := r.read(target, hops+1)
	meant.Description = cmp.Or(n.Description, meant.Description)

	if n.Default != nil {
		meant.Default = n.Default
	}

	return meant, ok
}

// withoutNull returns the other alternative of a schema that allows one thing or null. It returns other schemas unchanged.
func (r *reader) withoutNull(raw json.RawMessage, n node) (json.RawMessage, node) {
	alternatives := slices.Concat(n.AnyOf, n.OneOf)
	if len(alternatives) != 2 {
		return raw, n
	}

	first, _ := r.read(alternatives[0], 0)
	second, _ := r.read(alternatives[1], 0)

	switch {
	case text(second.Type) == "null":
		return alternatives[0], first
	case text(first.Type) == "null":
		return alternatives[1], second
	}

	return raw, n
}

// target returns the part of the document that a reference points to, or nil.
func (r *reader) target(path string) json.RawMessage {
	if at, known := r.targets[path]; known {
		return at
	}

	r.left -= len(r.root)
	if r.left < 0 {
		return nil
	}

	r.targets[path] = Pointer(r.root, path)

	return r.targets[path]
}

// maxSteps limits the length of a reference.
const maxSteps = 32

// Pointer returns the part of a document that a reference such as "#/$defs/Color" or "#/anyOf/0" points to, or nil.
func Pointer(root json.RawMessage, ref string) json.RawMessage {
	steps := strings.Split(ref, "/")
	if steps[0] != "#" || len(steps) > maxSteps {
		return nil
	}

	at := root

	for _, step := range steps[1:] {
		if plain, err := url.PathUnescape(step); err == nil {
			step = plain
		}

		at = child(at, strings.NewReplacer("~1", "/", "~0", "~").Replace(step))
	}

	return at
}

// child returns a member of an object or an item of an array, or nil.
func child(parent json.RawMessage, name string) json.RawMessage {
	var object map[string]json.RawMessage
	if json.Unmarshal(parent, &object) == nil {
		return object[name]
	}

	var items []json.RawMessage

	_ = json.Unmarshal(parent, &items) // Other values have no items.

	i, err := strconv.Atoi(name)
	if err != nil {
		return nil
	}

	if i < 0 || i >= len(items) {
		return nil
	}

	return items[i]
}

// typeOf describes the type of a schema in words, such as "array of string" or "string or null". It returns "any" if the schema
// does not say.
func (r *reader) typeOf(n node, depth int) string {
	var (
		one  string
		many []string
	)
	if json.Unmarshal(n.Type, &one) != nil {
		_ = json.Unmarshal(n.Type, &many)
	}

	switch {
	case one == "array" && len(n.Items) > 0 && depth < 3:
		if item, ok := r.read(n.Items, 0); ok {
			if of := r.typeOf(item, depth+1); of != "any" {
				return "array of " + of
			}
		}

		return one
	case one != "":
		return one
	case len(many) > 0:
		return strings.Join(many, " or ")
	}

	var parts []string

	for _, alternative := range append(n.AnyOf, n.OneOf...) {
		if a, ok := r.read(alternative, 0); ok && depth < 3 {
			if t := r.typeOf(a, depth+1); !slices.Contains(parts, t) {
				parts = append(parts, t)
			}
		}
	}

	switch {
	case len(parts) > 0:
		return strings.Join(parts, " or ")
	case len(n.Properties) > 0:
		return "object"
	case len(n.Enum) > 0:
		return "choice"
	}

	return "any"
}

func text(raw json.RawMessage) string {
	var s string
	if json.Unmarshal(raw, &s) == nil {
		return s
	}

	return string(raw)
}

type member struct {
	name  string
	value json.RawMessage
}

// members returns the members of a JSON object in order.
func members(raw json.RawMessage) []member {
	d := json.NewDecoder(bytes.NewReader(raw))
	t, err := d.Token()
	if err != nil {
		return nil
	}

	if t != json.Delim('{') {
		return nil
	}

	var out []member

	for d.More() {
		key, err := d.Token()

		if err != nil {
			return out
		}

		name, ok := key.(string)
		if !ok {
			return out
		}

		var value json.RawMessage
		if d.Decode(&value) != nil {
			return out
		}

		out = append(out, member{name, value})
	}

	return out
}

// Pretty indents JSON. It returns invalid JSON unchanged.
func Pretty(raw json.RawMessage) string {
	var b bytes.Buffer
	if json.Indent(&b, raw, "", "  ") != nil {
		return string(raw)
	}

	return b.String()
}
