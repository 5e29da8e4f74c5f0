package declared

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
)

// Mismatch is a difference between a server and its manifest.
type Mismatch struct {
	Type core.CapabilityType `json:"type"`
	Name string              `json:"name"`
	What string              `json:"what"` // What is one of missing, undeclared, title, description, schema, uri.
	Text string              `json:"text"`
}

// Mismatches returns the differences between declared and actual capabilities, declared ones first. Fields that the
// manifest omits can have any value, and an empty manifest matches everything.
func Mismatches(declared, offered []core.Capability) []Mismatch {
	if len(declared) == 0 {
		return []Mismatch{}
	}

	type key struct {
		kind core.CapabilityType
		name string
	}

	has := map[key]core.Capability{}
	for _, c := range offered {
		has[key{c.Type, c.Name}] = c
	}

	out := []Mismatch{}
	said := map[key]bool{}

	for _, d := range declared {
		k := key{d.Type, d.Name}
		said[k] = true

		c, ok := has[k]
		if !ok {
			out = append(out, Mismatch{d.Type, d.Name, "missing", "declared, but missing in the server"})
			continue
		}

		if differs(d, d.Title, c.Title) {
			out = append(out, Mismatch{d.Type, d.Name, "title", fmt.Sprintf("title is %q, declared %q", phrase.Short(c.Title), phrase.Short(d.Title))})
		}

		if differs(d, d.Description, c.Description) {
			out = append(out, Mismatch{d.Type, d.Name, "description", fmt.Sprintf("description is %q, declared %q", phrase.Short(c.Description), phrase.Short(d.Description))})
		}

		if d.Type == core.Skill {
			for _, note := range capability.CompareSkills(d, c) {
				out = append(out, Mismatch{d.Type, d.Name, "schema", note.Text})
			}
		} else if len(d.Schema) > 0 && !sameSchema(d.Schema, c.Schema) {
			out = append(out, Mismatch{d.Type, d.Name, "schema", "the input schema differs from the declared one"})
		}

		if d.URI != "" && d.URI != c.URI {
			out = append(out, Mismatch{d.Type, d.Name, "uri", fmt.Sprintf("uri is %q, declared %q", c.URI, d.URI)})
		}
	}

	declaresSkills := core.LatestFacts{}.Counting(declared).Skills > 0

	for _, c := range offered {
		if c.Type == core.Skill && !declaresSkills { // Older manifests could not declare skills.
			continue
		}

		if !said[key{c.Type, c.Name}] {
			out = append(out, Mismatch{c.Type, c.Name, "undeclared", "not declared in the manifest"})
		}
	}

	return out
}

// differs reports whether a text differs from the declared one. An omitted text matches everything, unless the tool is
// declared with its schema, because the guard of users then compares the complete definition.
func differs(declared core.Capability, said, is string) bool {
	whole := declared.Type == core.Tool && len(declared.Schema) > 0
	return said != is && (said != "" || whole)
}

// SameCapability reports whether the complete declaration of a capability is correct.
func SameCapability(declared, offered core.Capability) bool {
	declared.Type = offered.Type
	a, errA := json.Marshal(declared)
	b, errB := json.Marshal(offered)

	return errA == nil && errB == nil && sameSchema(a, b)
}

// sameSchema compares JSON values and ignores the order of fields.
func sameSchema(a, b json.RawMessage) bool {
	x, okA := canonicalJSON(a)
	y, okB := canonicalJSON(b)

	return okA && okB && bytes.Equal(x, y)
}

func canonicalJSON(raw json.RawMessage) ([]byte, bool) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()

	var v any
	if d.Decode(&v) != nil {
		return nil, false
	}

	out, err := json.Marshal(v)

	return out, err == nil
}
