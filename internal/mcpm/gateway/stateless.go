package gateway

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// clientMetaKeys are what a stateless client says about itself in each request.
var clientMetaKeys = []string{jsonrpc.MetaVersion, jsonrpc.MetaClient, jsonrpc.MetaCapabilities, jsonrpc.MetaLogLevel}

// sessionMethods only exist in the versions with initialize.
var sessionMethods = []string{"initialize", "ping", "logging/setLevel", "resources/subscribe", "resources/unsubscribe", "tasks/list", "tasks/result"}

// logLevels are the levels of log messages, from the lowest to the highest.
var logLevels = []string{"debug", "info", "notice", "warning", "error", "critical", "alert", "emergency"}

// isStateless reports whether the client uses the protocol without initialize.
func (s *session) isStateless() bool { return s.stateless.Load() }

// checkStateless returns the error for a request that is invalid in the protocol without initialize, or nil.
func checkStateless(method string, meta object) *rpcError {
	version := meta.text(jsonrpc.MetaVersion)

	switch {
	case version == "" || !jsonrpc.Present(meta[jsonrpc.MetaCapabilities]):
		return rpcErrorf(jsonrpc.InvalidParams, "%s needs %s and %s in _meta", method, jsonrpc.MetaVersion, jsonrpc.MetaCapabilities)
	case version != jsonrpc.StatelessVersion:
		return unsupportedVersion(version)
	case slices.Contains(sessionMethods, method):
		return rpcErrorf(jsonrpc.MethodNotFound, "MCP %s has no method %q", version, method)
	case strings.HasPrefix(method, "tasks/") && objectOf(objectOf(meta[jsonrpc.MetaCapabilities])["extensions"])[tasksExtension] == nil:
		e := rpcErrorf(jsonrpc.MissingCapability, "%s needs the extension %s among the capabilities of the client", method, tasksExtension)
		e.Data = jsonrpc.Encode(map[string]any{"requiredCapabilities": map[string]any{"extensions": map[string]object{tasksExtension: {}}}})

		return e
	}

	return nil
}

func unsupportedVersion(version string) *rpcError {
	e := rpcErrorf(jsonrpc.UnsupportedVersion, "the MCP version %s is not supported", quotedText(version))
	e.Data = jsonrpc.Encode(map[string]any{"supported": allVersions(), "requested": version})

	return e
}

func allVersions() []string { return append([]string{jsonrpc.StatelessVersion}, versions...) }

// admitStateless validates a request of a stateless client. The first such request supplies the capabilities and client info with which the
// gateway initializes older servers.
func (s *session) admitStateless(m *jsonrpc.Message, meta object) *rpcError {
	if m.Method != "server/discover" && (meta[jsonrpc.MetaVersion] == nil || m.Method == "initialize") {
		return nil
	}

	if e := checkStateless(m.Method, meta); e != nil {
		return e
	}

	s.mu.Lock()
	if s.initParams == nil {
		hello := object{"capabilities": meta[jsonrpc.MetaCapabilities]}
		if client := meta[jsonrpc.MetaClient]; jsonrpc.Present(client) {
			hello["clientInfo"] = client
		}

		s.initParams = jsonrpc.Encode(hello)
		s.stateless.Store(true)
	}
	s.mu.Unlock()

	if level := meta[jsonrpc.MetaLogLevel]; level != nil && !bytes.Equal(level, objectOf(s.logLevel())["level"]) {
		s.setLevel(jsonrpc.Encode(object{"level": level}))
	}

	return nil
}

func withoutClientMeta(params json.RawMessage) json.RawMessage {
	return withMeta(params, func(meta object) {
		for _, key := range clientMetaKeys {
			delete(meta, key)
		}
	})
}

// addStatelessFields adds what the protocol without initialize requires in a response.
func (s *session) addStatelessFields(method string, m *jsonrpc.Message) {
	if e := errorOf(m); e != nil {
		if e.Code == jsonrpc.ResourceMissing {
			m.Error = withField(m.Error, "code", jsonrpc.InvalidParams)
		}

		return
	}

	m.Result = edited(m.Result, func(result object) {
		result.addMissing("resultType", "complete")
		result.edit("_meta", func(meta object) { meta[jsonrpc.MetaServer] = jsonrpc.Encode(s.serverInfo()) })

		_, isList := listKinds[method]
		cacheable := isList || slices.Contains([]string{"server/discover", "resources/read", skillsGet, directoryRead}, method)

		if cacheable && result.text("resultType") == "complete" {
			result.addMissing("ttlMs", 0)
			result.addMissing("cacheScope", "private")
		}
	})
}

// wantsLog reports whether a request of a stateless client asked for a log message of this level.
func (s *session) wantsLog(related json.RawMessage, level string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	c := s.clientRequests[string(related)]

	return c != nil && c.logLevel != "" && slices.Index(logLevels, level) >= slices.Index(logLevels, c.logLevel)
}
