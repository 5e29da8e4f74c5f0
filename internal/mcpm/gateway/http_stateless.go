package gateway

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// usesStateless reports whether a message with this version in its header belongs to no session.
func usesStateless(version string, m *jsonrpc.Message) bool {
	if version != "" && !slices.Contains(versions, version) {
		return true
	}

	return m.Method == "server/discover" || (m.Method != "initialize" && metaOf(m.Params)[jsonrpc.MetaVersion] != nil)
}

// postStateless serves a message of MCP 2026-07-28. Such clients have no session, so those that describe themselves in the
// same way share their servers.
func (h *Handler) postStateless(w http.ResponseWriter, r *http.Request, m *jsonrpc.Message, body []byte) {
	if !m.IsRequest() { // Notifications are ignored. Even cancellation needs none, since a client closes the request's connection instead.
		w.WriteHeader(http.StatusAccepted)
		return
	}

	refuse := func(status int, e *rpcError) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write((&jsonrpc.Message{ID: m.ID, Error: jsonrpc.Encode(e)}).Line()) // A write only fails if the client has disconnected.
	}

	meta := metaOf(m.Params)
	id := "stateless " + shortHash(string(meta[jsonrpc.MetaClient])) + shortHash(string(meta[jsonrpc.MetaCapabilities]))

	e := checkStateless(m.Method, meta)
	if e == nil || e.Code != jsonrpc.InvalidParams {
		if name := transport.HeaderMismatch(r.Header, body, h.schemaOf(id, m)); name != "" {
			e = rpcErrorf(jsonrpc.HeaderMismatch, "the header %s is missing or differs from the message", name)
		}
	}

	if e != nil {
		refuse(max(statusOf(e.Code), http.StatusBadRequest), e)
		return
	}

	c := h.session(id, nil)
	if c == nil {
		refuse(http.StatusServiceUnavailable, tooManySessions())
		return
	}

	shownID := m.ID
	m.ID = quoted(rand.Text())

	defer c.session.cancelRequest(m.ID, "the client closed the connection")

	c.serveRequest(w, r, m.ID, func() *rpcError {
		c.session.begin(m, shownID)
		return nil
	})
}

// schemaOf returns the input schema of the tool that a request calls, if the session has listed it with headers.
func (h *Handler) schemaOf(id string, m *jsonrpc.Message) json.RawMessage {
	h.mu.Lock()
	c := h.sessions[id]
	h.mu.Unlock()

	if c == nil || m.Method != "tools/call" {
		return nil
	}

	return c.session.directory("tools/list").schemas[objectOf(m.Params).text("name")]
}

// statusOf returns the HTTP status that MCP 2026-07-28 requires for the code of an error.
func statusOf(code int) int {
	switch code {
	case jsonrpc.MethodNotFound:
		return http.StatusNotFound
	case jsonrpc.HeaderMismatch, jsonrpc.MissingCapability, jsonrpc.UnsupportedVersion:
		return http.StatusBadRequest
	}

	return http.StatusOK
}
