// Package toolcall turns words into the arguments of a tool, and runs the examples of a manifest against a server.
package toolcall

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// Schema is the part of a JSON schema that says how to read a value from a word.
type Schema struct {
	Ref         string            `json:"$ref"`
	Type        any               `json:"type"`
	Title       string            `json:"title"`
	Description string            `json:"description"`
	Enum        []any             `json:"enum"`
	Const       json.RawMessage   `json:"const"`
	Nullable    bool              `json:"nullable"`
	Default     json.RawMessage   `json:"default"`
	Items       *Schema           `json:"items"`
	AnyOf       []Schema          `json:"anyOf"`
	OneOf       []Schema          `json:"oneOf"`
	AllOf       []Schema          `json:"allOf"`
	Properties  map[string]Schema `json:"properties"`
	Required    []string          `json:"required"`
}

// types returns the types that a value may have, except null. There are none if the schema does not say.
func (s Schema) types() (types []string) {
	list, _ := s.Type.([]any)
	for _, t := range append(list, s.Type) {
		if name, ok := t.(string); ok && name != "null" {
			types = append(types, name)
		}
	}

	for _, alternative := range s.alternatives() {
		types = append(types, alternative.types()...)
	}

	if len(types) == 0 {
		types = s.impliedTypes()
	}

	var distinct []string

	for _, t := range types {
		if !slices.Contains(distinct, t) {
			distinct = append(distinct, t)
		}
	}

	return distinct
}

// impliedTypes returns the types that follow from the other keywords of a schema without "type".
func (s Schema) impliedTypes() (types []string) {
	for _, v := range s.Enum {
		if _, isText := v.(string); isText {
			types = append(types, "string")
		} else if fits := jsonTypes(string(jsonrpc.Encode(v))); len(fits) > 0 {
			types = append(types, fits[0])
		}
	}

	if len(s.Properties) > 0 {
		types = append(types, "object")
	}

	return types
}

func (s Schema) alternatives() []Schema { return slices.Concat(s.AnyOf, s.OneOf) }

// allowsNull reports whether the schema names null as a value.
func (s Schema) allowsNull() bool {
	list, _ := s.Type.([]any)
	named := s.Type == "null" || slices.Contains(list, "null") || slices.Contains(s.Enum, nil)

	return named || s.Nullable || slices.ContainsFunc(s.alternatives(), Schema.allowsNull)
}

// Allowed returns the only values that the schema allows besides null, or nil if it allows others.
func (s Schema) Allowed() (values []any) {
	if len(s.Enum) > 0 {
		return s.Enum
	}

	for _, alternative := range s.alternatives() {
		more := alternative.Allowed()
		if len(more) == 0 && alternative.Type != "null" {
			return nil
		}

		values = append(values, more...)
	}

	return values
}

// Kind names the types for people, such as "string or integer".
func (s Schema) Kind() string {
	types := s.types()
	if len(types) > 0 && s.allowsNull() {
		types = append(types, "null")
	}

	return cmp.Or(strings.Join(types, " or "), "any type")
}

// Choices returns the allowed values, if the schema lists them.
func (s Schema) Choices() (choices []string) {
	for _, v := range s.Allowed() {
		choices = append(choices, fmt.Sprint(v))
	}

	return choices
}

// Names returns the properties, the required ones first.
func (s Schema) Names() []string {
	names := slices.Sorted(maps.Keys(s.Properties))
	optional := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(s.Required, name) })

	return append(slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(s.Required, name) }), optional...)
}

// items returns the schema of the items of an array.
func (s Schema) items() Schema {
	for _, alternative := range slices.Concat([]Schema{s}, s.AnyOf, s.OneOf) {
		if alternative.Items != nil {
			return *alternative.Items
		}
	}

	return Schema{}
}

// jsonTypes returns the types of a schema that a text has when it is read as JSON.
func jsonTypes(text string) []string {
	var v any
	if json.Unmarshal([]byte(text), &v) != nil {
		return nil
	}

	switch v := v.(type) {
	case bool:
		return []string{"boolean"}
	case float64:
		if v == math.Trunc(v) {
			return []string{"integer", "number"}
		}

		return []string{"number"}
	case []any:
		return []string{"array"}
	case map[string]any:
		return []string{"object"}
	}

	return nil
}

// Value converts a word to a value of the schema. A text stays a text wherever the schema allows one, except for null.
func (s Schema) Value(word string) (json.RawMessage, bool) {
	types := s.types()
	fits := jsonTypes(word)

	switch {
	case word == "null" && (s.allowsNull() || len(types) == 0):
		return json.RawMessage(word), true
	case slices.Contains(types, "string") && !s.meansOther(word, fits), len(types) == 0 && len(fits) == 0:
		return jsonrpc.Encode(word), true
	case len(types) == 0 || slices.ContainsFunc(fits, func(t string) bool { return slices.Contains(types, t) }):
		return json.RawMessage(word), true
	case slices.Contains(types, "array"):
		item, ok := s.items().Value(word)
		return json.RawMessage("[" + string(item) + "]"), ok
	}

	return nil, false
}

// meansOther reports whether a word is meant as another type than the text that the schema also allows: it is an object or a list
// that the schema allows, or a number or a boolean where only certain texts are.
func (s Schema) meansOther(word string, fits []string) bool {
	if !slices.ContainsFunc(fits, func(t string) bool { return slices.Contains(s.types(), t) }) {
		return false
	}

	if fits[0] == "object" || fits[0] == "array" {
		return true
	}

	return !slices.ContainsFunc(append(s.alternatives(), s), func(one Schema) bool {
		allowsText := len(one.alternatives()) == 0 && slices.Contains(one.types(), "string")
		return allowsText && (len(one.Enum) == 0 || slices.Contains(one.Enum, any(word)))
	})
}
