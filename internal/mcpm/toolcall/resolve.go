package toolcall

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/format/manifest/capability"
)

// Limits for one schema, whose references may be recursive, or multiply its size.
const (
	maxDepth   = 32
	maxSchemas = 10_000
)

// ParseSchema reads a schema, and replaces its references and "allOf" with what they mean. An object also gets the properties of its
// alternatives. Parts that do not parse are ignored, because the server validates arguments itself.
func ParseSchema(raw json.RawMessage) Schema {
	r := resolver{root: raw, left: maxSchemas, targets: map[string]Schema{}}
	return r.resolve(Schema{Ref: "#"}, nil, 0)
}

type resolver struct {
	root    json.RawMessage
	left    int
	targets map[string]Schema
}

// resolve returns a copy of a schema without references. open has the references that lead to it.
func (r *resolver) resolve(s Schema, open []string, depth int) Schema {
	r.left--
	if r.left < 0 || depth > maxDepth {
		return Schema{Type: s.Type}
	}

	inner := func(part Schema) Schema { return r.resolve(part, open, depth+1) }

	out := s
	out.Ref = ""
	out.AllOf = nil
	out.AnyOf = nil
	out.OneOf = nil
	out.Properties = map[string]Schema{}

	var constant any
	if json.Unmarshal(s.Const, &constant) == nil {
		out.Enum = []any{constant}
	}

	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		out.Properties[name] = inner(s.Properties[name])
	}

	if s.Items != nil {
		out.Items = new(inner(*s.Items))
	}

	for _, alternative := range s.alternatives() {
		out.AnyOf = append(out.AnyOf, inner(alternative))
	}

	out.addAlternatives()

	for _, part := range s.AllOf {
		out.merge(inner(part))
	}

	if slices.Contains(open, s.Ref) {
		out.merge(Schema{Type: r.target(s.Ref).Type})
	} else if s.Ref != "" {
		out.merge(r.resolve(r.target(s.Ref), append(slices.Clip(open), s.Ref), depth+1))
	}

	return out
}

// maxTargets limits the references that are looked up, since each lookup reads the document.
const maxTargets = 200

func (r *resolver) target(ref string) Schema {
	target, known := r.targets[ref]
	if known || len(r.targets) >= maxTargets {
		return target
	}

	_ = json.Unmarshal(capability.Pointer(r.root, ref), &target)
	r.targets[ref] = target

	return target
}

// merge adds a schema that a value must also match. What s says takes precedence.
func (s *Schema) merge(other Schema) {
	s.Title = cmp.Or(s.Title, other.Title)
	s.Description = cmp.Or(s.Description, other.Description)
	s.Items = cmp.Or(s.Items, other.Items)
	s.Nullable = s.Nullable || other.Nullable
	s.Required = slices.Concat(s.Required, other.Required)

	if s.Type == nil {
		s.Type = other.Type
	}

	if s.Enum == nil {
		s.Enum = other.Enum
	}

	if s.Default == nil {
		s.Default = other.Default
	}

	if s.AnyOf == nil {
		s.AnyOf = other.AnyOf
	}

	for name, p := range other.Properties {
		if _, has := s.Properties[name]; !has {
			s.Properties[name] = p
		}
	}
}

// addAlternatives gives an object the properties of its alternatives. A property is required if all objects among them require it.
func (s *Schema) addAlternatives() {
	objects := slices.DeleteFunc(slices.Clone(s.AnyOf), func(a Schema) bool { return len(a.Properties) == 0 })
	variants := map[string][]Schema{}
	required := map[string]int{}

	for _, object := range objects {
		for name, p := range object.Properties {
			variants[name] = append(variants[name], p)

			if slices.Contains(object.Required, name) {
				required[name]++
			}
		}
	}

	for name, all := range variants {
		if _, has := s.Properties[name]; has {
			continue
		}

		p := all[0]
		if len(all) > 1 {
			p = Schema{Description: p.Description, AnyOf: all}
		}

		s.Properties[name] = p

		if required[name] == len(objects) {
			s.Required = append(slices.Clip(s.Required), name)
		}
	}
}
