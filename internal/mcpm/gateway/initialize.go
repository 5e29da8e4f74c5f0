package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// versions are the supported versions of MCP that begin with initialize, newest first. Messages are forwarded unchanged,
// whatever differs between them.
var versions = []string{"2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05"}

// negotiateVersion returns the version to use with a client: the one it asks for, or else the next older one.
func negotiateVersion(asked string) string {
	for _, v := range versions {
		if v <= asked {
			return v
		}
	}

	return versions[0]
}

func (s *session) initialize(ctx context.Context, m *jsonrpc.Message) (any, error) {
	asked := objectOf(m.Params).text("protocolVersion")
	if asked == "" {
		return nil, rpcErrorf(jsonrpc.InvalidParams, "initialize needs a protocolVersion")
	}

	version := s.agree(m.Params)

	return s.addCapabilities(ctx, version, map[string]any{"protocolVersion": version, "serverInfo": s.serverInfo()}), nil
}

// agree stores the params of the client's initialize, and returns the version to use.
func (s *session) agree(params json.RawMessage) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.initParams = params
	s.version = negotiateVersion(objectOf(params).text("protocolVersion"))
	s.stateless.Store(false) // The client may have tried server/discover first.

	return s.version
}

func (s *session) serverInfo() map[string]string {
	return map[string]string{"name": "mcpm-gateway", "title": "mcpm gateway", "version": s.g.Version}
}

// addCapabilities adds the capabilities and the instructions to the result of initialize or server/discover.
func (s *session) addCapabilities(ctx context.Context, version string, result map[string]any) map[string]any {
	if text := s.instructions(ctx); text != "" {
		result["instructions"] = text
	}

	capabilities := objectOf(json.RawMessage(`{"tools": {"listChanged": true}, "prompts": {"listChanged": true},
		"resources": {"listChanged": true, "subscribe": true}, "logging": {}, "completions": {}}`))

	// Extensions of the server itself are only offered with a single server, since their methods cannot be routed among several.
	if b := s.onlyBackend(); b != nil {
		maps.Copy(capabilities, b.ownCapabilities())
	} else {
		capabilities.edit("extensions", s.declareSkills)
	}

	if version == versions[0] {
		capabilities["tasks"] = json.RawMessage(`{"list":{},"cancel":{},"requests":{"tools":{"call":{}}}}`)
	}

	capabilities.edit("extensions", func(extensions object) {
		for _, name := range []string{appsExtension, tasksExtension} {
			if s.clientExtensions()[name] != nil {
				extensions.addMissing(name, object{})
			}
		}
	})

	result["capabilities"] = capabilities

	return result
}

// extensionsKey is the method under which a Memory has the result of extensionsOf.
const extensionsKey = "server/discover"

// extensionsOf returns the capabilities of a server that MCP itself does not define, in the form of a Memory.
func extensionsOf(capabilities object) []json.RawMessage {
	own := maps.Clone(capabilities)
	maps.DeleteFunc(own, func(name string, _ json.RawMessage) bool { return name != "experimental" && name != "extensions" })

	if len(own) == 0 {
		return []json.RawMessage{}
	}

	return []json.RawMessage{jsonrpc.Encode(own)}
}

// ownCapabilities returns the result of extensionsOf for the last start, in this session or an earlier one.
func (b *backend) ownCapabilities() object {
	b.mu.Lock()
	declared := b.capabilities
	b.mu.Unlock()

	own := extensionsOf(declared)
	if declared == nil {
		own = b.recall(extensionsKey).Items
	}

	if len(own) == 0 {
		return object{}
	}

	return objectOf(own[0])
}

// serverInitParams returns the params with which servers are initialized: those of the client, with the agreed version.
func (s *session) serverInitParams() json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()

	return edited(s.initParams, func(hello object) {
		hello.addMissing("capabilities", object{})
		hello.addMissing("clientInfo", map[string]string{"name": "mcpm-gateway", "version": s.g.Version})
		hello["protocolVersion"] = quoted(cmp.Or(s.version, versions[0]))
	})
}

// clientCapabilities returns the capabilities that the client declared.
func (s *session) clientCapabilities() json.RawMessage {
	return objectOf(s.serverInitParams())["capabilities"]
}

// Extensions that work with several servers.
const (
	appsExtension  = "io.modelcontextprotocol/ui"
	tasksExtension = "io.modelcontextprotocol/tasks"
)

func (s *session) clientExtensions() object {
	return objectOf(objectOf(s.clientCapabilities())["extensions"])
}
