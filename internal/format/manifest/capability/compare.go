package capability

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Kind is added, removed or changed.
type Kind string

const (
	Added   Kind = "added"
	Removed Kind = "removed"
	Changed Kind = "changed"
)

// Change is a change of one tool, resource or prompt.
type Change struct {
	Kind  Kind
	Type  core.CapabilityType
	Name  string
	Words []Word
	Notes []Note
}

// Note describes one changed part.
type Note struct {
	Kind Kind
	Text string
}

// Word is a part of a description: in both versions, or only in the old or the new one.
type Word struct {
	Kind Kind // Kind is "" for a word that is in both versions.
	Text string
}

// OtherParts is the note for a schema change outside of the fields that Fields returns.
const OtherParts = "the input schema changed; compare the JSON of both versions"

type key struct {
	kind core.CapabilityType
	name string
}

// Compare returns the differences between the capabilities of two versions: removed, changed, then added ones, each in
// their original order.
func Compare(old, new []core.Capability) []Change {
	was := map[key]core.Capability{}
	is := map[key]core.Capability{}
	for _, c := range old {
		was[key{c.Type, c.Name}] = c
	}

	for _, c := range new {
		is[key{c.Type, c.Name}] = c
	}

	var out []Change

	for _, c := range old {
		if _, stays := is[key{c.Type, c.Name}]; !stays {
			out = append(out, Change{Kind: Removed, Type: c.Type, Name: c.Name})
		}
	}

	for _, c := range new {
		if before, had := was[key{c.Type, c.Name}]; had {
			if ch, differs := compareOne(before, c); differs {
				out = append(out, ch)
			}
		}
	}

	for _, c := range new {
		if _, had := was[key{c.Type, c.Name}]; !had {
			out = append(out, Change{Kind: Added, Type: c.Type, Name: c.Name, Words: []Word{{Text: c.Description}}})
		}
	}

	return out
}

func compareOne(a, b core.Capability) (Change, bool) {
	c := Change{Kind: Changed, Type: b.Type, Name: b.Name}
	if a.Description != b.Description {
		c.Words = Words(a.Description, b.Description)
	}

	if a.Title != b.Title {
		c.Notes = append(c.Notes, Note{Changed, "title changed from " + quoted(a.Title) + " to " + quoted(b.Title)})
	}

	if a.URI != b.URI {
		c.Notes = append(c.Notes, Note{Changed, "URI changed from " + quoted(a.URI) + " to " + quoted(b.URI)})
	}

	if b.Type == core.Skill {
		c.Notes = append(c.Notes, CompareSkills(a, b)...)
		return c, len(c.Words) > 0 || len(c.Notes) > 0
	}

	c.Notes = append(c.Notes, compareFields(Fields(a.Schema), Fields(b.Schema))...)
	if len(c.Notes) == 0 && !sameJSON(a.Schema, b.Schema) {
		c.Notes = append(c.Notes, Note{Changed, OtherParts})
	}

	return c, len(c.Words) > 0 || len(c.Notes) > 0
}

func compareFields(old, new []Field) []Note {
	was := map[string]Field{}
	for _, f := range old {
		was[f.Name] = f
	}

	var out []Note

	for _, f := range new {
		before, had := was[f.Name]
		delete(was, f.Name)

		if !had {
			out = append(out, Note{Added, "input " + f.Name + " (" + f.Type + requiredSuffix(f) + ")"})
			continue
		}

		out = append(out, compareField(before, f)...)
	}

	for _, f := range old {
		if _, gone := was[f.Name]; gone {
			out = append(out, Note{Removed, "input " + f.Name})
		}
	}

	return out
}

func compareField(a, b Field) []Note {
	var out []Note

	say := func(text string) { out = append(out, Note{Changed, "input " + b.Name + ": " + text}) }
	if a.Type != b.Type {
		say("type changed from " + a.Type + " to " + b.Type)
	}

	if a.Required != b.Required {
		change := "now optional"
		if b.Required {
			change = "now required"
		}

		say(change)
	}

	if a.Default != b.Default {
		say("default changed from " + quoted(a.Default) + " to " + quoted(b.Default))
	}

	if !slices.Equal(a.Choices, b.Choices) {
		say("choices changed to " + quoted(strings.Join(b.Choices, ", ")))
	}

	if a.Meaning != b.Meaning {
		say("description changed to " + quoted(b.Meaning))
	}

	return out
}

func requiredSuffix(f Field) string {
	if f.Required {
		return ", required"
	}

	return ""
}

func quoted(s string) string {
	if s == "" {
		return "none"
	}

	return "“" + s + "”"
}

func sameJSON(a, b json.RawMessage) bool {
	var x, y bytes.Buffer

	if len(a) == 0 || len(b) == 0 {
		return len(a) == len(b)
	}

	if json.Compact(&x, a) != nil || json.Compact(&y, b) != nil {
		return bytes.Equal(a, b)
	}

	return bytes.Equal(x.Bytes(), y.Bytes())
}

// maxWords limits the comparison of descriptions. Longer ones are shown in full, old and new.
const maxWords = 1200

// Words compares two texts word by word.
func Words(a, b string) []Word {
	x := split(a)
	y := split(b)
	if len(x) > maxWords || len(y) > maxWords {
		return []Word{{Removed, a}, {Added, b}}
	}
	// The table has the length of the longest common subsequence of x[i:] and y[j:].
	width := len(y) + 1

	long := make([]uint16, (len(x)+1)*width)
	for i := len(x) - 1; i >= 0; i-- {
		for j := len(y) - 1; j >= 0; j-- {
			if x[i] == y[j] {
				long[i*width+j] = long[(i+1)*width+j+1] + 1
			} else {
				long[i*width+j] = max(long[(i+1)*width+j], long[i*width+j+1])
			}
		}
	}

	var out []Word

	add := func(kind Kind, s string) {
		if n := len(out); n > 0 && out[n-1].Kind == kind {
			out[n-1].Text += s
			return
		}

		out = append(out, Word{kind, s})
	}

	i := 0
	j := 0
	for i < len(x) || j < len(y) {
		switch {
		case i < len(x) && j < len(y) && x[i] == y[j]:
			add("", x[i])
			i++
			j++
		case j == len(y) || (i < len(x) && long[(i+1)*width+j] >= long[i*width+j+1]):
			add(Removed, x[i])
			i++
		default:
			add(Added, y[j])
			j++
		}
	}

	return out
}

// split splits a text into words, each with its trailing space.
func split(s string) []string {
	var out []string

	start := 0
	space := false

	for i, r := range s {
		white := r == ' ' || r == '\n' || r == '\t'
		if space && !white {
			out = append(out, s[start:i])
			start = i
		}

		space = white
	}

	if start < len(s) {
		out = append(out, s[start:])
	}

	return out
}
