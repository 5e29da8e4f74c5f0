package review

import (
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// Version has what a new version of a server said when it was started.
type Version struct {
	tools *pins.Store
	items map[pins.Kind][]pins.Item
}

// NewVersion reads a version's instructions, and the pages of its lists by method. tools is the store of its tools.
// Invalid definitions are left out, because no answer of the user lets them pass.
func NewVersion(tools *pins.Store, instructions string, results map[string][]json.RawMessage) Version {
	lists := map[pins.Kind][]json.RawMessage{}
	if instructions != "" {
		lists[pins.Instructions] = []json.RawMessage{pins.InstructionsOf(core.JSON(instructions))}
	}

	for _, list := range pins.Lists() {
		for _, result := range results[list.Method] {
			var (
				fields map[string]json.RawMessage
				page   []json.RawMessage
			)

			_ = json.Unmarshal(result, &fields)
			_ = json.Unmarshal(fields[list.Field], &page)
			lists[list.Kind] = append(lists[list.Kind], page...)
		}
	}

	v := Version{tools: tools, items: map[pins.Kind][]pins.Item{}}

	for kind, list := range lists {
		for _, raw := range list {
			if item, err := kind.Read(raw); err == nil {
				v.items[kind] = append(v.items[kind], item)
			}
		}
	}

	return v
}

// Preview returns what the guard would hold back, with its changes. It stores nothing.
func (v Version) Preview(now time.Time) ([]Held, error) {
	var list []Held

	for _, kind := range pins.Kinds() {
		s := v.tools.OfKind(kind)

		f, err := s.Preview(v.items[kind], now)
		if err != nil {
			return nil, err
		}

		list = append(list, heldIn(s, f)...)
	}

	Classify(list)

	return list, nil
}

// Record compares and stores the definitions as a first run would, so that mcpm accept knows those that wait. The lists do not count
// as complete, because an application may get longer ones.
func (v Version) Record(now time.Time) error {
	for kind, items := range v.items {
		if _, err := v.tools.OfKind(kind).Judge(items, false, now); err != nil {
			return err
		}
	}

	return nil
}
