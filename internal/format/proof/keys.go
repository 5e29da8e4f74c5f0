package proof

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// keysOf returns the keys that are set in a struct, as they are in JSON.
func keysOf(value any) map[string]json.RawMessage {
	var keys map[string]json.RawMessage

	_ = json.Unmarshal(core.JSON(value), &keys) // A struct is an object.

	return keys
}

// RuleNames returns the names of the rules that a policy sets, sorted.
func (p *ManagedPolicy) RuleNames() []string {
	keys := keysOf(p)
	for _, other := range []string{"servers", "exceptions", "binds", "witnessQuorum"} {
		delete(keys, other)
	}

	return slices.Sorted(maps.Keys(keys))
}

// linesOf returns a line for each key of a struct, and for each item of its lists.
func linesOf(prefix string, value any) (lines []string) {
	keys := keysOf(value)

	for _, key := range slices.Sorted(maps.Keys(keys)) {
		var items []any
		if json.Unmarshal(keys[key], &items) != nil {
			items = []any{nil}
			_ = json.Unmarshal(keys[key], &items[0]) // It was just encoded.
		}

		for _, item := range items {
			lines = append(lines, prefix+key+": "+unescaped(item))
		}
	}

	return lines
}

// unescaped returns JSON in which ranges such as ">=2" stay readable.
func unescaped(value any) string {
	var text bytes.Buffer

	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // It was just decoded.

	return string(bytes.TrimSpace(text.Bytes()))
}
