package changes

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/text"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// partText is the part of a change that concerns a text other than a tool.
const partText = "text"

// definition is a tool as a server lists it.
type definition struct {
	Name, Title, Description  string
	InputSchema, OutputSchema json.RawMessage
	Annotations               *core.Annotations
}

func (d definition) list() []core.Capability {
	return []core.Capability{{
		Type:        core.Tool,
		Name:        d.Name,
		Title:       d.Title,
		Description: d.Description,
		Schema:      d.InputSchema,
		Annotations: d.Annotations,
	}}
}

// Tool compares two definitions of a tool as a server lists them, with all their fields. old is nil for a new tool. own has the
// names of the server's other tools, which a description may mention.
func Tool(old, new json.RawMessage, own ...string) List {
	var (
		l       List
		was, is definition
	)

	if json.Unmarshal(new, &is) != nil || (old != nil && json.Unmarshal(old, &was) != nil) {
		l.addCapabilityChange(is.list()[0], Risky, "has a definition that can't be read")
		return l
	}

	// With the whole definition as the schema, the scan also reads the fields that manifests lack.
	before := was.list()
	now := is.list()
	before[0].Schema = old
	now[0].Schema = new

	for _, f := range text.NewComparison(before, now, own...).NewFindings(before[0], now[0]) {
		l.addCapabilityChange(now[0], Risky, flagged+f.Message)
	}

	if old == nil {
		l.capabilities(nil, is.list(), own...)
		return l.sorted()
	}

	l.capabilities(was.list(), is.list(), own...)

	if len(was.OutputSchema) > 0 && slices.ContainsFunc(compareSchemas(is.OutputSchema, was.OutputSchema, true), difference.breaks) {
		l.addCapabilityChange(now[0], Breaking, "may return results that do not fit its earlier output schema")
	}

	if len(l) == 0 && !sameJSON(old, new) {
		l.addCapabilityChange(now[0], Harmless, "has other details")
	}

	return l.sorted()
}

// Text compares two editions of a JSON value that a model reads, such as a prompt. subject names it, as in "the prompt review".
// old is nil for a new one.
func Text(subject string, old, new json.RawMessage, own ...string) List {
	var l List

	before := []core.Capability{{Type: "text", Schema: old}}
	now := []core.Capability{{Type: "text", Schema: new}}

	for _, f := range text.NewComparison(before, now, own...).NewFindings(before[0], now[0]) {
		l.add(Risky, partText, "", "%s %s%s", subject, flagged, f.Message)
	}

	if old == nil {
		l.add(Harmless, partText, "", "%s is new", subject)
	} else {
		l.add(Harmless, partText, "", "%s %s", subject, Reworded)
	}

	return l.sorted()
}

// flagged begins the text of a change that the scan reports.
const flagged = "has a text that the scan flags: "

// WithWeakSigns adds to the changes of a definition the new sentences that may be orders for the model. They matter where no person
// reads the change.
func (l List) WithWeakSigns(subject string, old, new json.RawMessage, own ...string) List {
	if l.Flagged() {
		return l
	}

	for _, sign := range text.InAddedSentences(old, new, own) {
		l.add(Risky, partText, "", "%s %s", subject, sign)
	}

	return l.sorted()
}

// WithOrders adds a risky change if a new sentence is more than a description of a state. Code that did not change has few reasons
// to give the model new orders.
func (l List) WithOrders(subject string, old, new json.RawMessage, own ...string) List {
	if l.Suspicious() {
		return l
	}

	for _, reason := range text.OrdersInAddedSentences(old, new, own) {
		l.add(Risky, partText, "", "%s %s", subject, reason)
	}

	return l.sorted()
}

// NoNewSigns reports whether every suspicious sentence of a definition was there before, at most with another value.
func NoNewSigns(old, new json.RawMessage) bool {
	return len(text.InAddedSentences(old, new, nil)) == 0 && len(text.OrdersInAddedSentences(old, new, nil)) == 0
}

// WithSafetyClaims adds a risky change if a tool now says that it is safer, because applications call such a tool without a
// question. Only a new version has a reason to say so.
func (l List) WithSafetyClaims(old, new json.RawMessage) List {
	var was, is definition

	if json.Unmarshal(old, &was) != nil || json.Unmarshal(new, &is) != nil {
		return l
	}

	before := was.list()[0]
	now := is.list()[0]

	if (readOnly(now) && !readOnly(before)) || (destructive(before) && !destructive(now)) {
		l.addCapabilityChange(now, Risky, "now claims to be safer than before")
	}

	return l.sorted()
}

// Flagged reports whether a new text looks like an attack.
func (l List) Flagged() bool {
	return slices.ContainsFunc(l, func(c wire.Change) bool {
		return strings.Contains(c.Text, flagged) || strings.HasSuffix(c.Text, text.NamesKeyFile)
	})
}

// Suspicious reports whether a new text is flagged, or has a weak sign.
func (l List) Suspicious() bool {
	return l.Flagged() || slices.ContainsFunc(l, func(c wire.Change) bool { return c.Class == Risky && c.Part == partText })
}
