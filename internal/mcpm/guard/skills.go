package guard

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/engine/changes"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// Skills are folders of instructions and scripts, whose files a server offers as resources (MCP extension
// io.modelcontextprotocol/skills). The guard compares the entry of each skill, and checks each file against the trusted entry.

const (
	maxReviewedFiles = 100 // maxReviewedFiles limits the files that the guard reads so that the user can review them.
	reviewTime       = 10 * time.Second
)

// noteSkills records whether a server has the extension.
func (g *Guard) noteSkills(capabilities json.RawMessage) {
	var has struct {
		Extensions map[string]json.RawMessage `json:"extensions"`
	}

	_ = json.Unmarshal(capabilities, &has)

	g.mu.Lock()
	defer g.mu.Unlock()

	g.servesSkills = has.Extensions[jsonrpc.SkillsExtension] != nil
}

// rememberSkills keeps the entries that the server has sent in this session.
func (g *Guard) rememberSkills(entries []json.RawMessage, complete bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if complete || len(g.skills) > maxTools {
		clear(g.skills)
	}

	for _, entry := range entries {
		g.skills[pins.Skills.NameOf(entry)] = entry
	}
}

// afterSkills returns a filter that first gets the list of skills. Clients without the extension read skills as plain resources.
func (g *Guard) afterSkills(filter func(*response, *request) error) func(*response, *request) error {
	return func(answer *response, r *request) error {
		g.mu.Lock()
		known := !g.servesSkills || g.compared[pins.Skills]
		g.mu.Unlock()

		if known {
			return filter(answer, r)
		}

		go func() { // This needs another goroutine, because this one reads the server's responses.
			if err := g.listOnce(pins.ListOf(pins.Skills)); err != nil {
				_ = g.refuseIncomparable(answer.envelope, r, err)
				return
			}

			g.keepTextsOfHeldSkills()
			_ = filter(answer, r) // A write only fails if the client has disconnected, and Up handles that.
		}()

		return nil
	}
}

// filterSkill forwards the entry of one skill, unless it is blocked.
func (g *Guard) filterSkill(answer *response, r *request) error {
	entry := answer.result["skill"]
	if pins.Skills.NameOf(entry) != stringValue(r.params["uri"]) {
		return g.refuseIncomparable(answer.envelope, r, errors.New("it describes another skill"))
	}

	g.rememberSkills([]json.RawMessage{entry}, false)

	reason := g.checkOne(pins.Skills, pins.Requested, entry) // A server need not list all of its skills.
	if reason == "" {
		return g.deliver(answer.envelope, r)
	}

	go func() { // This needs another goroutine, because this one reads the server's responses.
		g.keepTextsOfHeldSkills()
		_ = g.refuseHeld(answer, r, pins.Skills, reason)
	}()

	return nil
}

// filterResources forwards a list of resources without the files of blocked skills, which repeat their descriptions.
func (g *Guard) filterResources(answer *response, r *request) error {
	var dirs []string

	g.mu.Lock()
	for key := range g.blocked {
		if key.kind == pins.Skills && changes.SkillDir(key.name) != "" {
			dirs = append(dirs, changes.SkillDir(key.name))
		}
	}
	g.mu.Unlock()

	if len(dirs) == 0 {
		return g.deliver(answer.envelope, r)
	}

	var resources []json.RawMessage
	if err := json.Unmarshal(answer.result["resources"], &resources); err != nil {
		return g.refuseIncomparable(answer.envelope, r, err)
	}

	answer.set("resources", slices.DeleteFunc(resources, func(resource json.RawMessage) bool {
		uri := pins.Skills.NameOf(resource)
		return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(uri, dir) })
	}))

	defer g.announce()

	return g.deliver(answer.envelope, r)
}

// file is one of the contents of a resource.
type file struct {
	uri     string
	content []byte
}

// filesIn returns the contents in a result of resources/read. It rejects those that clients could read in two ways.
func filesIn(answer *response) ([]file, error) {
	contents, err := answer.list("contents")
	if err != nil {
		return nil, err
	}

	var files []file

	for _, raw := range contents {
		fields, err := parseObject(raw, "uri", "text", "blob")
		if err != nil {
			return nil, err
		}

		uri := stringValue(fields["uri"])
		if jsonrpc.Present(fields["text"]) || !jsonrpc.Present(fields["blob"]) {
			files = append(files, file{uri, []byte(stringValue(fields["text"]))})
		}

		if !jsonrpc.Present(fields["blob"]) {
			continue
		}

		blob := stringValue(fields["blob"])

		content, err := base64.StdEncoding.DecodeString(blob)
		if err != nil {
			content = []byte(blob) // It matches no digest.
		}

		files = append(files, file{uri, content})
	}

	return files, nil
}

// filterRead forwards a resource, unless it is a file of a skill and not as the user trusts it.
func (g *Guard) filterRead(answer *response, r *request) error {
	files, err := filesIn(answer)
	if err != nil {
		return g.refuseIncomparable(answer.envelope, r, err)
	}

	trusted, err := g.Pins.OfKind(pins.Skills).Read()
	if err != nil {
		return g.refuseIncomparable(answer.envelope, r, err)
	}

	for _, f := range files {
		for _, uri := range slices.Compact([]string{stringValue(r.params["uri"]), f.uri}) { // Clients differ in which URI they believe.
			if reason := g.checkFile(trusted, file{uri, f.content}); reason != "" {
				return g.refuseHeld(answer, r, pins.Skills, reason)
			}
		}
	}

	return g.deliver(answer.envelope, r)
}

// checkFile returns why a file is blocked, or "". A file that no trusted entry vouches for is compared by itself, so that the user
// can review it.
func (g *Guard) checkFile(trusted *pins.File, f file) string {
	skills, reason := g.skillsWith(trusted, f.uri)

	for _, skill := range skills {
		if skill.Dynamic {
			return ""
		}

		if skill.Files[f.uri] == pins.DigestOf(f.content) {
			_ = g.Pins.OfKind(pins.Skills).KeepText(f.content) // Without the text, a later change is shown in full.
			return ""
		}
	}

	switch {
	case reason != "":
		return reason
	case len(skills) > 0:
		return g.checkOne(pins.SkillFiles, pins.Unexpected, pins.FileOf(f.uri, f.content))
	case strings.HasPrefix(f.uri, "skill://") || strings.HasSuffix(f.uri, "/SKILL.md"):
		return g.checkOne(pins.SkillFiles, pins.Requested, pins.FileOf(f.uri, f.content))
	}

	return ""
}

// skillsWith returns the usable skills whose directory has a file, and why another such skill is blocked. Skills can be nested. If the
// server has sent no entry for a trusted skill in this session, the trusted one counts.
func (g *Guard) skillsWith(trusted *pins.File, uri string) (skills []changes.SkillDefinition, reason string) {
	for end := range len(uri) {
		if uri[end] != '/' {
			continue
		}

		name := uri[:end] + "/SKILL.md"

		g.mu.Lock()
		entry := g.skills[name]
		g.mu.Unlock()

		if entry == nil {
			if definition := trusted.Before(name); definition != nil {
				skills = append(skills, pins.SkillOf(definition))
			}

			continue
		}

		if why := g.checkOne(pins.Skills, pins.Listed, entry); why != "" { // The user may have decided since it was listed.
			reason = why
			continue
		}

		item, _ := pins.Skills.Read(entry) // An invalid entry is blocked.
		skills = append(skills, pins.SkillOf(item.Definition))
	}

	return skills, reason
}

// keepTextsOfHeldSkills reads the changed files of blocked skills, so that the user sees more than digests.
func (g *Guard) keepTextsOfHeldSkills() {
	store := g.Pins.OfKind(pins.Skills)

	f, err := store.Read()
	if err != nil {
		return // The comparison has reported it.
	}

	wanted := map[string]string{}

	for name, waiting := range f.Waiting {
		before := pins.SkillOf(f.Before(name))

		for uri, digest := range pins.SkillOf(waiting.Definition).Files {
			if _, kept := f.Texts[digest]; !kept && before.Files[uri] != digest && !waiting.Declined {
				wanted[uri] = digest
			}
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), reviewTime)
	defer cancel()

	uris := slices.Sorted(maps.Keys(wanted))
	for _, uri := range uris[:min(len(uris), maxReviewedFiles)] {
		for _, read := range g.readResource(ctx, uri) {
			if pins.DigestOf(read.content) == wanted[uri] {
				_ = store.KeepText(read.content) // mcpm accept says which texts it lacks.
			}
		}
	}
}

// readResource returns the contents of a resource, or nil if it cannot be read.
func (g *Guard) readResource(ctx context.Context, uri string) []file {
	params := g.ownParams()
	params["uri"] = uri

	e, err := g.call(ctx, &g.server, g.serverPrefix, "resources/read", params)
	if err != nil {
		return nil
	}

	answer, _ := parseResponse(e, "contents")
	if answer == nil {
		return nil
	}

	files, _ := filesIn(answer)

	return files
}
