package transport

import (
	"context"
	"encoding/json"
	"iter"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	// ListSkillsMethod is the request for the skills of a server.
	ListSkillsMethod = "skills/list"

	maxSkillPages = 200
)

type skillsParams struct {
	mcp.ParamsBase
	Cursor string `json:"cursor,omitempty"`
}

type skillsPage struct {
	mcp.ResultBase
	Skills     []json.RawMessage `json:"skills"`
	NextCursor string            `json:"nextCursor"`
}

// NewClient returns a client whose sessions work with List.
func NewClient(name, version string) *mcp.Client {
	c := mcp.NewClient(&mcp.Implementation{Name: name, Version: version}, nil)
	_ = mcp.AddSendingCustomMethod[*skillsParams, *skillsPage](c, ListSkillsMethod) // It only fails for standard methods.

	return c
}

// skills skips invalid entries, so that one of them cannot hide the others from a scan.
func skills(ctx context.Context, s *mcp.ClientSession) iter.Seq2[*capability.SkillEntry, error] {
	read := 0

	return pages(func(at string) ([]*capability.SkillEntry, string, error) {
		page, err := mcp.CallCustomMethod[*skillsParams, *skillsPage](ctx, s, ListSkillsMethod, &skillsParams{Cursor: at})
		if err != nil {
			return nil, "", err
		}

		var entries []*capability.SkillEntry

		for _, raw := range page.Skills {
			var entry capability.SkillEntry

			_ = json.Unmarshal(raw, &entry) // The URI is enough to read the skill.
			if entry.URI != "" {
				entries = append(entries, &entry)
			}
		}

		read++
		if read == maxSkillPages {
			return entries, "", nil
		}

		return entries, page.NextCursor, nil
	})
}

// Limits of SkillTexts for one server.
const (
	maxSkillFiles = 1000
	maxSkillBytes = 2 << 20
	skillsTime    = 20 * time.Second
)

// SkillTexts reads the text files of the listed skills, starting with each SKILL.md. It returns a capability for each file, whose
// description is the text.
func SkillTexts(ctx context.Context, s *mcp.ClientSession, listed []core.Capability) []core.Capability {
	ctx, cancel := context.WithTimeout(ctx, skillsTime)
	defer cancel()

	var texts []core.Capability

	left := maxSkillBytes

	for i, file := range skillFiles(listed) {
		if i == maxSkillFiles || left <= 0 {
			break
		}

		text := readText(ctx, s, file.URI)
		if text == "" {
			continue
		}

		file.Description = human.Prefix(text, left)
		left -= len(text)
		texts = append(texts, file)
	}

	return texts
}

func skillFiles(listed []core.Capability) []core.Capability {
	var main, supporting []core.Capability

	for _, c := range listed {
		if c.Type != core.Skill {
			continue
		}

		main = append(main, core.Capability{Type: core.Skill, Name: c.Name, URI: c.URI})

		for _, uri := range capability.SupportingFiles(c) {
			supporting = append(supporting, core.Capability{Type: core.Skill, Name: c.Name, URI: uri})
		}
	}

	return append(main, supporting...)
}

// readText also reads blobs, since an application gives them to the model if they are text.
func readText(ctx context.Context, s *mcp.ClientSession, uri string) string {
	r, err := s.ReadResource(ctx, &mcp.ReadResourceParams{URI: uri})
	if err != nil {
		return ""
	}

	var text strings.Builder

	for _, part := range r.Contents {
		if part == nil {
			continue
		}

		text.WriteString(part.Text)

		if utf8.Valid(part.Blob) || strings.HasSuffix(uri, ".md") {
			text.WriteString(strings.ToValidUTF8(string(input.Decoded(part.Blob)), ""))
		}
	}

	return text.String()
}
