package pins

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/changes"
)

// maxVarying limits the parts of one definition that may vary.
const maxVarying = 200

// Varying has the parts of a definition that the user allows to change again.
type Varying struct {
	Parts []Part `json:"parts"`
	// Risks has the risky changes that the user accepted with these parts. Any other risky change waits again.
	Risks []string `json:"risks,omitempty"`
}

// Part is a value in a definition. In a text, it is the sentences between Prefix and Suffix.
type Part struct {
	Path   []string `json:"path"`
	Prefix string   `json:"prefix,omitempty"`
	Suffix string   `json:"suffix,omitempty"`

	text string // text is the whole new value, if that is a text.
}

// with returns v and the parts in which two definitions differ. v may be nil.
func (v *Varying) with(old, new json.RawMessage, list changes.List) *Varying {
	var out Varying
	if v != nil {
		out = *v
	}

	out.Parts = slices.Concat(out.Parts, changedParts(old, new))
	out.Parts = out.Parts[max(0, len(out.Parts)-maxVarying):]

	for _, c := range list.Of(changes.Risky) {
		if !slices.Contains(out.Risks, c.Text) {
			out.Risks = append(slices.Clip(out.Risks), c.Text)
		}
	}

	return &out
}

// allows reports whether two definitions differ only in the varying parts, and without a new risk. v may be nil.
func (v *Varying) allows(old, new json.RawMessage, list changes.List) bool {
	if v == nil {
		return false
	}

	for _, c := range list.Of(changes.Risky) {
		if !slices.Contains(v.Risks, c.Text) {
			return false
		}
	}

	if list.Suspicious() && !changes.NoNewSigns(old, new) { // One accepted order must not stand for any other.
		return false
	}

	for _, changed := range changedParts(old, new) {
		if !slices.ContainsFunc(v.Parts, func(p Part) bool { return p.contains(changed) }) {
			return false
		}
	}

	return true
}

func (p Part) contains(changed Part) bool {
	if len(changed.Path) < len(p.Path) || !slices.Equal(changed.Path[:len(p.Path)], p.Path) {
		return false
	}

	rest, found := strings.CutPrefix(changed.text, p.Prefix)

	return found && strings.HasSuffix(rest, p.Suffix)
}

// changedParts returns the parts in which two definitions differ.
func changedParts(old, new json.RawMessage) []Part {
	var was, is any

	_ = json.Unmarshal(old, &was) // Definitions are checked when they are read.
	_ = json.Unmarshal(new, &is)

	return differingParts(nil, was, is)
}

// differingParts compares two values. A list of words, or an object whose keys changed, is one part: such values list a state, of
// which another item changes each time.
func differingParts(path []string, old, new any) (parts []Part) {
	before, wasText := old.(string)
	now, isText := new.(string)

	if wasText && isText && before != now {
		prefix, suffix := commonSentences(before, now)
		return []Part{{Path: path, Prefix: prefix, Suffix: suffix, text: now}}
	}

	was := fieldsOf(old)
	is := fieldsOf(new)
	keys := slices.Sorted(maps.Keys(is))
	sameKeys := slices.Equal(keys, slices.Sorted(maps.Keys(was)))

	switch {
	case len(path) == 0:
		keys = slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(keys, maps.Keys(was)))))
	case len(keys) > 0 && sameKeys:
	case reflect.DeepEqual(old, new):
		return nil
	default:
		return []Part{{Path: path}}
	}

	for _, key := range keys {
		parts = append(parts, differingParts(append(slices.Clip(path), key), was[key], is[key])...)
	}

	return parts
}

// fieldsOf returns the fields of an object, or the items of a list of objects by their index. It returns nil for other values.
func fieldsOf(value any) map[string]any {
	if fields, ok := value.(map[string]any); ok {
		return fields
	}

	list, _ := value.([]any)
	fields := map[string]any{}

	for i, item := range list {
		if _, ok := item.(map[string]any); !ok {
			return nil
		}

		fields[strconv.Itoa(i)] = item
	}

	return fields
}

// commonSentences returns the whole sentences with which two texts both start, and both end.
func commonSentences(a, b string) (prefix, suffix string) {
	first := splitSentences(a)
	second := splitSentences(b)
	most := min(len(first), len(second))

	front := 0
	for front < most && first[front] == second[front] {
		front++
	}

	back := 0
	for front+back < most && first[len(first)-1-back] == second[len(second)-1-back] {
		back++
	}

	return strings.Join(first[:front], ""), strings.Join(first[len(first)-back:], "")
}

func splitSentences(text string) (sentences []string) {
	for line := range strings.Lines(text) {
		sentences = slices.AppendSeq(sentences, strings.SplitAfterSeq(line, ". "))
	}

	return sentences
}
