package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// A skill (SEP-2640) is a folder of resources. Its entry has the address of its SKILL.md, its front matter, and the address and
// digest of each file. The gateway changes only addresses, so the digests stay valid.

const (
	skillsExtension = jsonrpc.SkillsExtension
	skillsList      = "skills/list"
	skillsGet       = "skills/get"
	directoryRead   = "resources/directory/read"
	directoryType   = "inode/directory"
)

// declareSkills adds the extension for several servers. Like prompts, it is always declared, since a server with skills may be
// installed during the session.
func (s *session) declareSkills(extensions object) {
	settings := map[string]bool{}
	if slices.ContainsFunc(s.allBackends(), (*backend).readsDirectories) {
		settings["directoryRead"] = true
	}

	extensions[skillsExtension] = jsonrpc.Encode(settings)
}

// skillSettings returns what the server has declared for the extension, or nil if it has no skills.
func (b *backend) skillSettings() json.RawMessage {
	return objectOf(b.ownCapabilities()["extensions"])[skillsExtension]
}

func (b *backend) readsDirectories() bool {
	return string(objectOf(b.skillSettings())["directoryRead"]) == "true"
}

// mergeSkills returns the skills of all servers.
func (s *session) mergeSkills(ctx context.Context) []json.RawMessage {
	all := s.allBackends()
	merged := []json.RawMessage{}
	seen := map[string]bool{}

	for i, skills := range s.lists(ctx, listKinds[skillsList], all) {
		for _, skill := range skills {
			own := objectOf(skill).text("uri")
			exposed := all[i].skillURI(own)
			if own == "" || seen[exposed] {
				continue
			}

			seen[exposed] = true

			if len(all) > 1 {
				skill = withURIs(skill, all[i].skillURI)
			}

			merged = append(merged, skill)
		}
	}

	return merged
}

// withURIs renames the address and the resources of a skill or of the contents of a directory.
func withURIs(raw json.RawMessage, rename func(string) string) json.RawMessage {
	renameIn := func(o object) {
		if uri := o.text("uri"); uri != "" {
			o["uri"] = jsonrpc.Encode(rename(uri))
		}
	}

	return edited(raw, func(o object) {
		renameIn(o)

		files := resourcesOf(o)
		for _, file := range files {
			renameIn(file)
		}

		if len(files) > 0 {
			o["resources"] = jsonrpc.Encode(files)
		}
	})
}

// resourcesOf returns the files of a skill or a directory. A dynamic skill has none.
func resourcesOf(o object) []object {
	var files []object

	err := json.Unmarshal(o["resources"], &files)
	if err != nil {
		return nil
	}

	return files
}

// exposeSkill returns the result of skills/get or of a directory read. Its addresses have the form that the client asked with,
// since the files of a skill must be below its address.
func (b *backend) exposeSkill(result json.RawMessage, own, asked string) json.RawMessage {
	rename := b.skillURI

	switch asked {
	case own:
		rename = b.ownSkillURI
	case b.renamedURI(own):
		rename = b.renamedURI
	}

	skill := objectOf(result)["skill"]
	if !jsonrpc.Present(skill) {
		return withURIs(result, rename)
	}

	return withField(result, "skill", withURIs(skill, rename))
}

// answerSkill serves skills/get and directory reads.
func (s *session) answerSkill(ctx context.Context, m *jsonrpc.Message) (*jsonrpc.Message, error) {
	if s.onlyBackend() != nil {
		return s.forward(ctx, m)
	}

	asked := objectOf(m.Params).text("uri")

	t, err := s.resolveSkill(ctx, asked)
	if err != nil {
		return nil, err
	}

	_, err = t.backend.connectFor(ctx) // Only the running server says for certain what it supports.
	if err != nil {
		return nil, rpcErrorf(jsonrpc.InternalError, "%s: %v", t.backend.member.Name, err)
	}

	if t.backend.skillSettings() == nil {
		return nil, rpcErrorf(jsonrpc.InvalidParams, "%s has no skills; skills/list shows those of all servers", t.backend.member.Name)
	}

	if m.Method == skillsGet || t.backend.readsDirectories() {
		return s.forward(ctx, m)
	}

	children := childrenOf(t.name, t.backend.knownFiles(ctx))
	if len(children) == 0 {
		return nil, rpcErrorf(jsonrpc.InvalidParams, "%q is not a directory that %s lists", asked, t.backend.member.Name)
	}

	result := jsonrpc.Encode(map[string]any{"resources": children})

	return &jsonrpc.Message{Result: t.backend.exposeSkill(result, t.name, asked)}, nil
}

// knownFiles returns the server's own addresses of its resources and of the files of its skills.
func (b *backend) knownFiles(ctx context.Context) []string {
	var uris []string

	for _, method := range []string{skillsList, "resources/list"} {
		for _, raw := range b.sess.lists(ctx, listKinds[method], []*backend{b})[0] {
			item := objectOf(raw)
			uris = append(uris, item.text("uri"))

			for _, file := range resourcesOf(item) {
				uris = append(uris, file.text("uri"))
			}
		}
	}

	return uris
}

// child is a file or a directory in a directory.
type child struct {
	URI      string `json:"uri"`
	Name     string `json:"name"`
	MimeType string `json:"mimeType,omitempty"`
}

// childrenOf reads a directory for a server that cannot. If one server can, the gateway has promised it for all.
func childrenOf(directory string, files []string) []child {
	var children []child

	seen := map[string]bool{}

	for _, uri := range slices.Backward(slices.Sorted(slices.Values(files))) { // A listed directory comes after its files.
		below, inside := strings.CutPrefix(uri, directory+"/")
		name, _, nested := strings.Cut(below, "/")
		if !inside || name == "" || seen[name] {
			continue
		}

		seen[name] = true

		found := child{URI: directory + "/" + name, Name: name}
		if nested {
			found.MimeType = directoryType
		}

		children = append(children, found)
	}

	slices.Reverse(children)

	return children
}
