package capability

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// SkillEntry is a skill as a server lists it (SEP-2640).
type SkillEntry struct {
	URI         string          `json:"uri"`
	Frontmatter map[string]any  `json:"frontmatter"`
	Resources   json.RawMessage `json:"resources"` // Resources is a list of SkillFile, or "dynamic".
}

// SkillFile is a file in a SkillEntry.
type SkillFile struct {
	URI    string `json:"uri"`
	Digest string `json:"digest"`
	Size   int    `json:"size"`
}

// SkillContent is the schema of a capability that is a skill.
type SkillContent struct {
	Frontmatter map[string]any    `json:"frontmatter,omitempty"` // Frontmatter lacks the description, which the capability has.
	Files       map[string]string `json:"files,omitempty"`       // Files has the digests by path, or by URI outside of the skill's folder.
	Dynamic     bool              `json:"dynamic,omitempty"`     // Dynamic means that the server gives no digests.
}

// Capability converts an entry. The name is the skill's path, such as "billing/refunds", since two skills can have the same name.
func (e SkillEntry) Capability() core.Capability {
	content := SkillContent{Frontmatter: maps.Clone(e.Frontmatter), Files: map[string]string{}}

	description, isText := e.Frontmatter["description"].(string)
	if isText {
		delete(content.Frontmatter, "description")
	}

	var files []SkillFile

	_ = json.Unmarshal(e.Resources, &files) // Anything but a list means that the skill is dynamic.
	content.Dynamic = len(files) == 0

	for _, f := range files {
		content.Files[strings.TrimPrefix(f.URI, folderOf(e.URI))] = f.Digest
	}

	name := strings.TrimSuffix(strings.TrimPrefix(e.URI, "skill://"), "/SKILL.md")

	return core.Capability{Type: core.Skill, Name: cmp.Or(name, e.URI), Description: description, URI: e.URI, Schema: core.JSON(content)}
}

func folderOf(uri string) string { return uri[:strings.LastIndex(uri, "/")+1] }

// ContentOf returns the files and settings of a skill.
func ContentOf(skill core.Capability) SkillContent {
	var content SkillContent

	_ = json.Unmarshal(skill.Schema, &content) // An invalid schema declares no files.

	return content
}

// Paths returns the sorted paths of the files.
func (c SkillContent) Paths() []string { return slices.Sorted(maps.Keys(c.Files)) }

// SupportingFiles returns the URIs of the files of a skill, except for its SKILL.md.
func SupportingFiles(skill core.Capability) []string {
	var uris []string

	for _, uri := range ContentOf(skill).Paths() {
		if !strings.Contains(uri, "://") {
			uri = folderOf(skill.URI) + uri
		}

		if uri != skill.URI {
			uris = append(uris, uri)
		}
	}

	return uris
}

// CompareSkills returns the differences in the files and settings of a skill.
func CompareSkills(old, new core.Capability) []Note {
	was := ContentOf(old)
	is := ContentOf(new)

	var notes []Note

	if is.Dynamic && !was.Dynamic {
		notes = append(notes, Note{Changed, "files can now change at any time"})
	}

	if !sameJSON(core.JSON(was.Frontmatter), core.JSON(is.Frontmatter)) {
		notes = append(notes, Note{Changed, "settings changed"})
	}

	for _, path := range is.Paths() {
		if before, had := was.Files[path]; !had {
			notes = append(notes, Note{Changed, "file " + path + " is new"})
		} else if before != is.Files[path] {
			notes = append(notes, Note{Changed, "file " + path + " changed"})
		}
	}

	for _, path := range was.Paths() {
		if _, stays := is.Files[path]; !stays && !is.Dynamic {
			notes = append(notes, Note{Changed, "file " + path + " was removed"})
		}
	}

	return notes
}
