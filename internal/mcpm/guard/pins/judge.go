package pins

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/lib/invisible"
)

// Why a definition is trusted.
const (
	FromPublisher = "publisher" // The definition is in the manifest, whose digest is in the lockfile.
	FromFirstUse  = "first use"
	FromPerson    = "accepted"
	FromHarmless  = "harmless change"
)

// Pin is a trusted definition.
type Pin struct {
	Digest     string          `json:"digest"`
	Definition json.RawMessage `json:"definition"`
	From       string          `json:"from"`
	Time       time.Time       `json:"time"`

	Inherited bool `json:"inherited,omitempty"` // Inherited means that another version had this definition, and this version did not yet.
	// Passed has the digests of the last changes that passed. They do not replace Definition, or many small changes could add up to
	// an attack.
	Passed  []string `json:"passed,omitempty"`
	Varying *Varying `json:"varying,omitempty"`
}

// maxPassed limits the digests in [Pin.Passed].
const maxPassed = 8

// Waiting is a definition that the user has not accepted yet.
type Waiting struct {
	Reason     string          `json:"reason"`
	Class      string          `json:"class,omitempty"` // Class is the class of the most important change, such as changes.Breaking.
	Digest     string          `json:"digest"`
	Definition json.RawMessage `json:"definition"`
	Time       time.Time       `json:"time"`
	Declined   bool            `json:"declined,omitempty"` // The user does not want to be asked about it.
}

// Declared is a tool in a manifest. It is a definition only if it has a schema; otherwise it is a summary, which only
// shows that the tool exists.
type Declared struct {
	Title, Description string
	Schema             json.RawMessage
	// Observed means that a catalog or a trial start wrote it, with other values and permissions than the user's. The server may
	// differ from it.
	Observed bool
}

func (d Declared) hasSchema() bool { return len(d.Schema) > 0 && !d.Observed }

// declaresDefinitions reports whether a manifest has full definitions. If it does, a tool that it omits is blocked as undeclared.
func declaresDefinitions(declared map[string]Declared) bool {
	for _, d := range declared {
		if d.hasSchema() {
			return true
		}
	}

	return false
}

// declarationOf returns the fields of a tool that a manifest has. If one has the wrong type, the schema is empty.
func declarationOf(t Item) Declared {
	var is struct {
		Title       string          `json:"title"`
		Description string          `json:"description"`
		Schema      json.RawMessage `json:"inputSchema"`
	}
	if json.Unmarshal(t.Definition, &is) != nil {
		return Declared{}
	}

	return Declared{Title: is.Title, Description: is.Description, Schema: is.Schema}
}

// matchesTool reports whether a tool is as its publisher declared it. Fields that a manifest does not have, such as
// annotations, are not compared.
func (d Declared) matchesTool(t Item) bool {
	is := declarationOf(t)
	if is.Title != d.Title || is.Description != d.Description {
		return false
	}

	v, err := decode(d.Schema)
	if err != nil {
		return false
	}

	text, err := encode(v)

	return err == nil && string(text) == string(is.Schema)
}

// Definition returns the declared tool in the form in which a server lists it, or nil if the schema is invalid.
func (d Declared) Definition(name string) json.RawMessage {
	schema, err := decode(d.Schema)
	if err != nil {
		return nil
	}

	all := map[string]any{"name": name, "inputSchema": schema}

	for key, text := range map[string]string{"title": d.Title, "description": d.Description} {
		if text != "" {
			all[key] = text
		}
	}

	out, err := encode(all)
	if err != nil {
		return nil
	}

	return out
}

// judge adds the verdict about a definition. It records new trusted ones in f, and stores blocked ones there until the user accepts
// them.
func (f *File) judge(t Item, now time.Time, verdicts Verdicts) {
	if !f.knows(t) {
		f.inherit(t, f.declared[t.Name].hasSchema(), now)
	}

	if f.isTrusted(t) {
		f.confirm(t)
		return
	}

	if accepted, decided := f.Decided[t.Digest]; decided {
		f.followOwner(t, accepted, now, verdicts)
		return
	}

	reason, from := f.verdict(t)
	if reason == "" {
		f.pin(t, from, now)
		return
	}

	waiting := f.Waiting[t.Name]

	couldPass := f.Locked && !f.Strict && waiting.Class != changes.Risky
	if waiting.Digest != t.Digest || couldPass {
		list := f.Changes(t)
		if f.mayPass(t, list) {
			verdicts.Passed[t.Name] = reason
			f.pass(t, now)

			return
		}

		f.hold(t, reason, list.Class(), now)
	}

	// The model reads the reason, so the reason contains no text from the server, and never calls a change harmless.
	if class := f.Waiting[t.Name].Class; class == changes.Breaking || class == changes.Risky {
		reason += " (a " + class + " change)"
	}

	verdicts.Blocked[t.Name] = reason
}

// followOwner applies an owner's decision. Without it, a new member would trust at first use what is held back for the others.
func (f *File) followOwner(t Item, accepted bool, now time.Time, verdicts Verdicts) {
	const reason = "it changed, and no owner has accepted that"

	if accepted {
		f.pin(t, FromPerson, now)
		return
	}

	f.hold(t, reason, f.Changes(t).Class(), now)
	verdicts.Blocked[t.Name] = reason
}

// confirm records that the server has a trusted definition, or has it again.
func (f *File) confirm(t Item) {
	p := f.Pins[t.Name]
	if _, waits := f.Waiting[t.Name]; !waits && !p.Inherited {
		return
	}

	p.Inherited = false
	f.Pins[t.Name] = p
	delete(f.Waiting, t.Name)
	f.changed = true
}

// mayPass reports whether a change needs no answer of the user. A change that breaks calls passes as well as a harmless one:
// without the tool, all calls would fail.
func (f *File) mayPass(t Item, list changes.List) bool {
	if f.Strict || (!f.knows(t) && f.suspicionAbout(t) != "") {
		return false
	}

	if f.Locked && list.Class() != changes.Risky {
		return true
	}

	p := f.Pins[t.Name]

	return p.Varying.allows(p.Definition, t.Definition, list)
}

// pass records a change that needs no answer. The first definition that this version has is the one that later ones are compared with.
func (f *File) pass(t Item, now time.Time) {
	p := f.Pins[t.Name]
	if !f.knows(t) || p.Inherited {
		f.pin(t, FromHarmless, now)
		return
	}

	p.Passed = append(p.Passed[max(0, len(p.Passed)+1-maxPassed):], t.Digest)
	f.Pins[t.Name] = p
	delete(f.Waiting, t.Name)
	f.changed = true
}

func (f *File) hold(t Item, reason, class string, now time.Time) {
	if f.Waiting[t.Name].Digest != t.Digest {
		f.Waiting[t.Name] = Waiting{Reason: reason, Class: class, Digest: t.Digest, Definition: t.Definition, Time: now.UTC()}
		f.changed = true
	}
}

func (f *File) accept(t Item, varying bool, now time.Time) {
	p := f.Pins[t.Name]
	if before := f.Before(t.Name); varying && before != nil {
		p.Varying = p.Varying.with(before, t.Definition, f.Changes(t))
		f.Pins[t.Name] = p
	}

	f.pin(t, FromPerson, now)
}

// Changes classifies how a definition differs from the trusted or declared one.
func (f *File) Changes(t Item) changes.List {
	before := f.Before(t.Name)
	list := f.Kind.compare(before, t, f.toolNames())

	// After a change of the setup, a description may name the address that the user has just set, or a tool may be read-only.
	if f.NewSetup() || f.Kind == Skills || f.Kind == SkillFiles {
		return list
	}

	now := t.Definition

	declared := declarationOf(t).Definition(t.Name)
	if before != nil && !f.knows(t) && declared != nil { // A manifest has no annotations and no output schema, so these are not new.
		now = declared
	}

	subject := f.Kind.Subject(t.Name)
	list = list.WithWeakSigns(subject, before, now, f.toolNames()...)

	sameVersion := f.Complete || f.declared[t.Name].hasSchema()
	if f.knows(t) {
		sameVersion = !f.Pins[t.Name].Inherited
	}

	if !sameVersion {
		return list
	}

	return list.WithOrders(subject, before, now, f.toolNames()...).WithSafetyClaims(before, now)
}

// Before returns the accepted or declared definition, or nil if the name is new.
func (f *File) Before(name string) json.RawMessage {
	if told := f.declared[name]; told.hasSchema() && f.Pins[name].Definition == nil {
		return told.Definition(name)
	}

	return f.Pins[name].Definition
}

// Closed reports whether the publisher has declared all tools in full.
func (f *File) Closed() bool { return declaresDefinitions(f.declared) }

// Trusts reports whether a definition is trusted, and the server has not listed another one since.
func (f *File) Trusts(t Item) bool {
	_, waits := f.Waiting[t.Name]
	return !waits && f.isTrusted(t)
}

func (f *File) isTrusted(t Item) bool {
	p := f.Pins[t.Name]
	return p.Digest == t.Digest || (!f.Strict && slices.Contains(p.Passed, t.Digest))
}

func (f *File) knows(t Item) bool {
	_, known := f.Pins[t.Name]
	return known
}

// inherit copies the trusted definition of a tool from another version of the server. It prefers one that equals t. Otherwise it
// takes the most recent one, unless the manifest defines the tool (whole), in which case the manifest decides.
func (f *File) inherit(t Item, whole bool, now time.Time) {
	var last Pin

	for _, other := range f.others {
		p := other.Pins[t.Name]
		if p.Digest == t.Digest {
			last = p
			break
		}

		if !whole && p.Time.After(last.Time) {
			last = p
		}
	}

	if last.Digest != "" {
		last.Time = now.UTC()
		last.Inherited = true
		last.Passed = nil
		f.Pins[t.Name] = last
		f.changed = true
	}
}

func (f *File) pin(t Item, from string, now time.Time) {
	f.Pins[t.Name] = Pin{Digest: t.Digest, Definition: t.Definition, From: from, Time: now.UTC(), Varying: f.Pins[t.Name].Varying}
	delete(f.Waiting, t.Name)
	f.changed = true
}

func (f *File) verdict(t Item) (reason, from string) {
	d, named := f.declared[t.Name]
	_, waits := f.Waiting[t.Name]

	switch {
	case f.Pins[t.Name].Inherited && d.Observed && d.matchesTool(t) && !f.Changes(t).Flagged(): // An update shows what the lockfile has.
		return "", FromPublisher
	case f.knows(t):
		return "its definition changed: " + f.changedFields(t), ""
	case d.hasSchema() && d.matchesTool(t):
		return "", FromPublisher
	case d.hasSchema():
		return "it differs from what its publisher declared", ""
	case declaresDefinitions(f.declared):
		return "its publisher did not declare it", ""
	case f.Source == Unexpected:
		return "it is not the file that its skill lists", ""
	case f.Kind == Skills && SkillOf(t.Definition).Dynamic:
		return "the server makes its text anew at each read", ""
	case f.Source == Requested:
	case !waits && (f.isNewKindOfClient() || f.NewSetup()):
	case f.Complete, len(f.others) > 0 && (!named || f.Changes(t).Flagged()):
		return "it is new since the first use", ""
	}

	return f.suspicionAbout(t), FromFirstUse
}

// changedFields names the changed fields of a definition.
func (f *File) changedFields(t Item) string {
	var was, is map[string]json.RawMessage

	_ = json.Unmarshal(f.Pins[t.Name].Definition, &was)
	_ = json.Unmarshal(t.Definition, &is)

	var names []string

	for _, k := range []string{"title", "description", "inputSchema", "outputSchema", "annotations", "arguments", "messages", "text", "frontmatter", "files"} {
		if string(was[k]) != string(is[k]) {
			names = append(names, k)
		}
	}

	if len(names) == 0 {
		return "other fields"
	}

	return strings.Join(names, ", ")
}

// suspicionAbout returns why a new definition is not trusted: a name that looks like another one, or invisible text that a
// model reads.
func (f *File) suspicionAbout(t Item) string {
	for _, r := range t.Name {
		if f.Kind == Tools && (r <= ' ' || r > '~') {
			return fmt.Sprintf("its name contains U+%04X, which can look like another character or be invisible", r)
		}
	}

	if r, found := invisible.Meaningful(string(t.Definition)); found {
		return fmt.Sprintf("its definition contains U+%04X, which is invisible", r)
	}

	return ""
}
