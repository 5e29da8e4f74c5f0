package pins

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/changes"
)

// Kind is a kind of text that a model follows. Each has its own file.
type Kind string

// The kinds. That of tools is empty, because their files have no such field in mcpm 0.3.0.
const (
	Tools        Kind = ""
	Instructions Kind = "instructions"
	Prompts      Kind = "prompt"
	PromptTexts  Kind = "prompt text" // PromptTexts are the messages of prompts that are used without arguments.
	Templates    Kind = "resource template"
	Skills       Kind = "skill"
	SkillFiles   Kind = "skill file" // SkillFiles are the files for which no skill has the right digest.
)

// Kinds returns all kinds, in the order in which they are shown.
func Kinds() []Kind {
	return []Kind{Tools, Instructions, Prompts, PromptTexts, Templates, Skills, SkillFiles}
}

// List describes the request that lists a kind.
type List struct {
	Kind   Kind
	Method string
	Field  string // Field has the items in the result.
}

// Lists returns the requests that list definitions.
func Lists() []List {
	return []List{
		{Tools, "tools/list", "tools"},
		{Prompts, "prompts/list", "prompts"},
		{Templates, "resources/templates/list", "resourceTemplates"},
		{Skills, "skills/list", "skills"},
	}
}

// ListOf returns the request that lists a kind.
func ListOf(kind Kind) List {
	lists := Lists()
	return lists[slices.IndexFunc(lists, func(l List) bool { return l.Kind == kind })]
}

// Noun returns the name of the kind.
func (k Kind) Noun() string { return cmp.Or(string(k), "tool") }

// Subject names a definition in a sentence.
func (k Kind) Subject(name string) string {
	if k == Instructions {
		return "the server's text of instructions"
	}

	return "the " + k.Noun() + " " + name
}

// nameField is the field that identifies a definition as a server lists it.
func (k Kind) nameField() string {
	switch k {
	case Templates:
		return "uriTemplate"
	case Skills:
		return "uri"
	}

	return "name"
}

// storedName is the field that identifies a canonical definition.
func (k Kind) storedName() string {
	if k == Skills {
		return "name"
	}

	return k.nameField()
}

// NameOf returns the name in a definition as a server lists it, even if the rest is invalid, or "".
func (k Kind) NameOf(raw []byte) string {
	var (
		fields map[string]json.RawMessage
		name   string
	)

	if json.Unmarshal(raw, &fields) == nil {
		_ = json.Unmarshal(fields[k.nameField()], &name)
	}

	return name
}

// Read returns the canonical form of a definition as a server lists it.
func (k Kind) Read(raw []byte) (Item, error) {
	item, err := read(raw, k.nameField())
	if err != nil {
		return Item{}, err
	}

	if k == Skills {
		return readSkill(item)
	}

	if k == Tools && len(item.Name) > maxToolName {
		return Item{}, fmt.Errorf("its name has %d bytes; at most %d are allowed", len(item.Name), maxToolName)
	}

	return item, nil
}

// InstructionsOf returns the definition of a server's instructions. text is empty if it has none.
func InstructionsOf(text json.RawMessage) json.RawMessage {
	if len(text) == 0 || string(text) == "null" {
		text = json.RawMessage(`""`)
	}

	return ContentOf(string(Instructions), "text", text)
}

// ContentOf returns a definition with one field. Content that is too large for a definition is replaced by its digest, and each
// change of it is risky.
func ContentOf(name, field string, content json.RawMessage) json.RawMessage {
	definition := core.JSON(map[string]any{"name": name, field: content})
	if len(definition) > maxDefinition {
		return core.JSON(map[string]any{"name": name, unreadField: digest(content)})
	}

	return definition
}

// unreadField has the digest of content that is not kept.
const unreadField = "digest"

// FileOf returns the definition of a skill's file.
func FileOf(uri string, content []byte) json.RawMessage {
	if !utf8.Valid(content) {
		return core.JSON(map[string]any{"name": uri, unreadField: digest(content)})
	}

	return ContentOf(uri, "text", core.JSON(string(content)))
}

func isUnread(definition json.RawMessage) bool {
	var fields map[string]json.RawMessage

	_ = json.Unmarshal(definition, &fields)

	return fields[unreadField] != nil
}

// readSkill reduces the entry of a skill to its front matter and the digests of its files.
func readSkill(entry Item) (Item, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(entry.Definition, &fields); err != nil {
		return Item{}, err
	}

	if !strings.HasSuffix(entry.Name, "/SKILL.md") {
		return Item{}, errors.New("its URI does not end with /SKILL.md")
	}

	skill := changes.SkillDefinition{
		Name:        entry.Name,
		Frontmatter: fields["frontmatter"],
		Files:       map[string]string{},
		Dynamic:     string(fields["resources"]) == `"dynamic"`,
	}

	var files []struct{ URI, Digest string }
	if !skill.Dynamic && json.Unmarshal(fields["resources"], &files) != nil {
		return Item{}, errors.New("it has no list of its files")
	}

	for _, file := range files {
		if _, twice := skill.Files[file.URI]; twice {
			return Item{}, errors.New("it lists a file twice")
		}

		skill.Files[file.URI] = file.Digest
	}

	return read(core.JSON(skill), "name")
}

// SkillOf returns the content of a skill's definition. It is empty for nil.
func SkillOf(definition json.RawMessage) (skill changes.SkillDefinition) {
	_ = json.Unmarshal(definition, &skill) // Definitions are checked when they are read.
	return skill
}

// compare classifies the changes of a definition. own has the names of the server's tools.
func (k Kind) compare(old json.RawMessage, now Item, own []string) changes.List {
	subject := k.Subject(now.Name)

	switch {
	case k == Skills:
		return changes.Skill(old, now.Definition)
	case k == SkillFiles:
		return changes.List{{Class: changes.Risky, Part: "skill", Text: subject + " has changed"}}
	case k != Tools && isUnread(now.Definition):
		return changes.List{{Class: changes.Risky, Part: "text", Text: subject + " has changed, and is too large to check"}}
	case k == Tools:
		return changes.Tool(old, now.Definition, own...)
	}

	return changes.Text(subject, old, now.Definition, own...)
}
