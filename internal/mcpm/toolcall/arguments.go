package toolcall

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Arguments converts words of the form KEY=VALUE to the arguments of a tool. Repeating a key adds to an array, and a key such as
// filter.since names a property of an object.
func (s Schema) Arguments(words []string) (map[string]json.RawMessage, *core.Error) {
	arguments := map[string]json.RawMessage{}

	for _, word := range words {
		key, text, ok := strings.Cut(word, "=")
		if !ok {
			return nil, core.Errorf(core.Invalid, "%s is not of the form KEY=VALUE", human.Quote(word))
		}

		if problem := s.set(arguments, "", key, text); problem != nil {
			return nil, problem
		}
	}

	return arguments, nil
}

// set adds a value to an object of this schema. path is the name of the object with a final dot, or "" for the arguments.
func (s Schema) set(object map[string]json.RawMessage, path, key, text string) *core.Error {
	p, known := s.Properties[key]

	outer, rest, nested := strings.Cut(key, ".")
	if !known && nested && slices.Contains(s.Properties[outer].types(), "object") {
		return s.Properties[outer].setInside(object, path, outer, rest, text)
	}

	if !known && len(s.Properties) > 0 {
		var names []string
		for _, name := range s.Names() {
			names = append(names, path+name)
		}

		return core.Errorf(core.Invalid, "the tool has no parameter %s; it has %s", human.Quote(path+key), core.List(names))
	}

	value, ok := p.Value(text)
	if !ok {
		return core.Errorf(core.Invalid, "%s must be of the type %s; it is %s", path+key, p.Kind(), human.Quote(text))
	}

	if earlier := object[key]; earlier != nil {
		if earlier[0] != '[' || value[0] != '[' {
			return core.Errorf(core.Invalid, "%s is given twice", path+key)
		}

		value = jsonrpc.Encode(append(itemsOf(earlier), itemsOf(value)...))
	}

	object[key] = value

	return nil
}

func itemsOf(array json.RawMessage) (items []json.RawMessage) {
	_ = json.Unmarshal(array, &items) // Value only returns valid JSON.
	return items
}

// setInside adds a value to the member of an object that has this schema.
func (s Schema) setInside(object map[string]json.RawMessage, path, member, key, text string) *core.Error {
	inner := map[string]json.RawMessage{}

	if earlier := object[member]; earlier != nil {
		if earlier[0] != '{' {
			return core.Errorf(core.Invalid, "%s is given twice", path+member)
		}

		_ = json.Unmarshal(earlier, &inner) // Value only returns valid JSON.
	}

	if problem := s.set(inner, path+member+".", key, text); problem != nil {
		return problem
	}

	object[member] = jsonrpc.Encode(inner)

	return nil
}

// Parameter is a property of a tool's arguments, or of an object in them.
type Parameter struct {
	Schema
	Name     string // Name is a text such as "query", "filter.since", or "items[].id".
	Required bool   // The object that has it needs it.
	Needed   bool   // Every call needs a word for it.
}

// Parameters returns the properties of a schema. Those of a nested object follow it.
func (s Schema) Parameters() []Parameter { return s.parameters("", true) }

func (s Schema) parameters(path string, needed bool) (all []Parameter) {
	for _, name := range s.Names() {
		p := Parameter{Schema: s.Properties[name], Name: path + name, Required: slices.Contains(s.Required, name)}
		inner := p.parameters(p.Name+".", needed && p.Required)
		p.Needed = needed && p.Required && !slices.ContainsFunc(inner, func(x Parameter) bool { return x.Needed })

		all = append(all, p)
		all = append(all, inner...)
		all = append(all, p.items().parameters(p.Name+"[].", false)...)
	}

	return all
}
