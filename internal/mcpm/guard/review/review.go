// Package review shows what the guard holds back, and stores the user's answer. mcpm accept, mcpm update, and the question in an
// application all use it, so that they show the same.
package review

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// Held is a definition that waits for the user.
type Held struct {
	Kind       pins.Kind       `json:"kind,omitempty"` // Kind is empty for a tool.
	Name       string          `json:"tool"`
	Entry      string          `json:"entry"`
	Reason     string          `json:"reason"`
	Digest     string          `json:"digest"`
	Definition json.RawMessage `json:"definition"`
	Before     json.RawMessage `json:"before,omitempty"` // Before is the accepted or declared definition. It is nil for a new one.
	Class      string          `json:"class"`
	Changes    changes.List    `json:"changes"` // Changes is nil until Classify is called.
	Declined   bool            `json:"-"`

	store *pins.Store
	file  *pins.File
}

// Waiting returns the definitions of all kinds that wait for the user. tools is the store of the server's tools.
func Waiting(tools *pins.Store) ([]Held, error) {
	var list []Held

	for _, kind := range pins.Kinds() {
		s := tools.OfKind(kind)

		f, err := s.Read()
		if err != nil {
			return nil, err
		}

		list = append(list, heldIn(s, f)...)
	}

	return list, nil
}

func heldIn(s *pins.Store, f *pins.File) (list []Held) {
	for _, name := range slices.Sorted(maps.Keys(f.Waiting)) {
		w := f.Waiting[name]
		list = append(list, Held{
			Kind:       f.Kind,
			Name:       name,
			Entry:      f.Entry,
			Reason:     w.Reason,
			Digest:     w.Digest,
			Definition: w.Definition,
			Before:     f.Before(name),
			Class:      w.Class,
			Declined:   w.Declined,
			store:      s,
			file:       f,
		})
	}

	return list
}

// Classify adds the changes to each definition. It is a step of its own because it runs the checks of a scan.
func Classify(list []Held) {
	for i, h := range list {
		found := h.file.Changes(pins.Item{Name: h.Name, Definition: h.Definition, Digest: h.Digest})
		list[i].Class = cmp.Or(found.Class(), changes.Harmless)
		list[i].Changes = append(changes.List{}, found...)
	}
}

// Noteworthy returns the changes without the remark that a risky text was reworded, which would call it harmless too.
func (h Held) Noteworthy() changes.List {
	return slices.DeleteFunc(slices.Clone(h.Changes), func(c wire.Change) bool {
		return h.Changes.Suspicious() && strings.HasSuffix(c.Text, changes.Reworded)
	})
}

// ContradictsPublisher reports whether the manifest says that the server has no such tool.
func (h Held) ContradictsPublisher() bool { return h.file.Closed() }

// Strict reports whether the user's rules let no change pass.
func (h Held) Strict() bool { return h.file.Strict }

// Label names a definition in a list: a tool by its name, and others with their kind.
func (h Held) Label() string { return Escape(LogName(h.Kind, h.Name), true) }

// LogName names a definition in the guard's log.
func LogName(kind pins.Kind, name string) string {
	switch kind {
	case pins.Tools:
		return name
	case pins.Instructions:
		return string(kind)
	}

	return kind.Noun() + " " + name
}

// Count returns a text such as "2 tools and 1 skill". adjective comes before each noun, and may be "".
func Count(list []Held, adjective string) string {
	if adjective != "" {
		adjective += " "
	}

	counts := map[pins.Kind]int{}
	for _, h := range list {
		counts[h.Kind]++
	}

	var parts []string

	for _, kind := range pins.Kinds() {
		switch {
		case counts[kind] == 0:
		case kind == pins.Instructions:
			parts = append(parts, "the "+adjective+"instructions")
		default:
			parts = append(parts, core.Plural(counts[kind], adjective+kind.Noun()))
		}
	}

	return core.List(parts)
}

// Accept trusts the definitions as they were shown. With varying, the parts that changed may change again. It returns the names of
// those that the server has changed since, which stay blocked.
func Accept(list []Held, varying bool, now time.Time) (changed []string, err error) {
	for s, shown := range digestsByStore(list) {
		names, err := s.Accept(shown, varying, now)
		if err != nil {
			return nil, err
		}

		changed = append(changed, names...)
	}

	return changed, nil
}

// Decline records that the user does not want to be asked about the definitions again.
func Decline(list []Held) error {
	for s, shown := range digestsByStore(list) {
		if err := s.Decline(shown); err != nil {
			return err
		}
	}

	return nil
}

func digestsByStore(list []Held) map[*pins.Store]map[string]string {
	shown := map[*pins.Store]map[string]string{}

	for _, h := range list {
		if shown[h.store] == nil {
			shown[h.store] = map[string]string{}
		}

		shown[h.store][h.Name] = h.Digest
	}

	return shown
}
