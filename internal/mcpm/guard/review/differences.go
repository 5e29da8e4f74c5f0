package review

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// Differences returns the differences of a definition by field. A line starts with "- " if it was removed, with "+ " if it was added,
// and with two spaces otherwise. It omits nothing, because a long text could hide the important change.
func (h Held) Differences() []string {
	before := h.fields(h.Before)
	now := h.fields(h.Definition)

	keys := map[string]bool{}
	for k := range before {
		keys[k] = true
	}

	for k := range now {
		keys[k] = true
	}

	delete(keys, "name")

	var out []string

	for _, k := range slices.Sorted(maps.Keys(keys)) {
		if string(before[k]) == string(now[k]) {
			continue
		}

		out = append(out, "  "+Escape(k, true)+":")
		for _, l := range diff(fieldLines(before[k]), fieldLines(now[k])) {
			out = append(out, l[:2]+"  "+Escape(l[2:], false))
		}
	}

	return out
}

// fields returns the fields of a definition. The files of a skill are fields, too, with their text if it is known.
func (h Held) fields(definition json.RawMessage) map[string]json.RawMessage {
	fields := jsonFields(definition)
	if h.Kind != pins.Skills {
		return fields
	}

	delete(fields, "files")

	for file, digest := range pins.SkillOf(definition).Files {
		text, known := h.file.Texts[digest]
		if !known {
			text = "(mcpm has not seen this text: " + digest + ")"
		}

		fields["file "+changes.FileOfSkill(h.Name, file)] = core.JSON(text)
	}

	return fields
}

func jsonFields(raw json.RawMessage) map[string]json.RawMessage {
	var all map[string]json.RawMessage

	_ = json.Unmarshal(raw, &all)

	return all
}

// fieldLines returns the lines of a field: of a text, or of indented JSON.
func fieldLines(raw json.RawMessage) []string {
	if len(raw) == 0 {
		return nil
	}

	var text string
	if json.Unmarshal(raw, &text) == nil && string(raw) != "null" {
		return strings.Split(text, "\n")
	}

	var b bytes.Buffer
	if json.Indent(&b, raw, "", "  ") != nil {
		return []string{string(raw)}
	}

	return strings.Split(b.String(), "\n")
}

// maxCells limits the work of a comparison. Larger texts are shown completely.
const maxCells = 4_000_000

// diff compares lines by their longest common subsequence.
func diff(a, b []string) []string {
	var out []string

	if len(a)*len(b) > maxCells {
		for _, l := range a {
			out = append(out, "- "+l)
		}

		for _, l := range b {
			out = append(out, "+ "+l)
		}

		return out
	}

	longest := make([][]int32, len(a)+1)
	for i := range longest {
		longest[i] = make([]int32, len(b)+1)
	}

	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			longest[i][j] = max(longest[i+1][j], longest[i][j+1])
			if a[i] == b[j] {
				longest[i][j] = longest[i+1][j+1] + 1
			}
		}
	}

	i := 0
	j := 0
	for i < len(a) || j < len(b) {
		switch {
		case i < len(a) && j < len(b) && a[i] == b[j]:
			out = append(out, "  "+a[i])
			i++
			j++
		case i < len(a) && (j == len(b) || longest[i+1][j] >= longest[i][j+1]):
			out = append(out, "- "+a[i])
			i++
		default:
			out = append(out, "+ "+b[j])
			j++
		}
	}

	return out
}
