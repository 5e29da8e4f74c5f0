package gateway

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// maxServerRequests says how many requests of servers may wait for the client at once.
const maxServerRequests = 1000

// clearLists removes cached lists. Some servers complete their lists after the start, so what was recorded before the first call
// is outdated, too.
func (b *backend) clearLists(methods ...string) {
	outdated := map[string]List{}

	b.mu.Lock()
	b.changes++

	for _, method := range methods {
		items, cached := b.lists[method]
		if cached && !b.used {
			outdated[method] = List{Items: items}
		}

		delete(b.lists, method)
	}
	b.mu.Unlock()

	if len(outdated) > 0 {
		b.record(outdated)
	}
}

var errTooManyRequests = errors.New("it sent too many requests at once")

// serverRequest is a request of a server that the client has not answered.
type serverRequest struct {
	backend *backend
	run     *serverConn     // run is nil for an input request, which the gateway sends for the server.
	id      json.RawMessage // id is the ID that the server used.
	token   json.RawMessage // token is the progress token.
	answer  func(*jsonrpc.Message)
}

// handleServer handles a request or notification of a server. After an error, the server is stopped.
func (s *session) handleServer(b *backend, r *serverConn, m *jsonrpc.Message) error {
	switch {
	case m.Method == "ping":
		return r.send(&jsonrpc.Message{ID: m.ID, Result: json.RawMessage(`{}`)})
	case m.IsRequest():
		return s.forwardServerRequest(b, r, m)
	}

	p := objectOf(m.Params)
	related := r.latestRequest()

	switch m.Method {
	case "notifications/progress":
		var inUse bool
		related, inUse = r.requestOfToken(p["progressToken"])
		if !inUse {
			return nil
		}
	case "notifications/cancelled":
		r.dropQuestion(p["requestId"])
		s.cancelServerRequests(func(_ string, q *serverRequest) bool { return q.run == r && bytes.Equal(q.id, p["requestId"]) }, p.text("reason"))

		return nil
	case "notifications/subscriptions/acknowledged":
		r.acknowledge(m)
		return nil
	case "notifications/tools/list_changed":
		b.clearLists("tools/list")
	case "notifications/prompts/list_changed":
		b.clearLists("prompts/list")
	case "notifications/resources/list_changed":
		b.clearLists("resources/list", "resources/templates/list", skillsList)
	case "notifications/resources/updated":
		m.Params = withField(m.Params, "uri", s.exposedURI(b, p.text("uri")))
	}

	if containsString(m.Params, jsonrpc.MetaSubscription) { // This ID belongs to the gateway's subscription, which the client does not know.
		m.Params = withMeta(m.Params, func(meta object) { delete(meta, jsonrpc.MetaSubscription) })
	}

	s.notify(&jsonrpc.Message{Method: m.Method, Params: b.exposeTasks(m.Params)}, related)

	return nil
}

// forwardServerRequest forwards a request of a server to the client.
func (s *session) forwardServerRequest(b *backend, r *serverConn, m *jsonrpc.Message) error {
	if !r.isOwn(m.ID) {
		m.Params = b.withServerName(m.Method, m.Params)
	}

	ofClient := strings.HasPrefix(m.Method, "tasks/") // Clients can run tasks, too, and those keep their IDs.
	if !ofClient {
		m.Params = b.exposeTasks(m.Params)
	}

	if s.isStateless() {
		return r.addQuestion(m)
	}

	q := &serverRequest{backend: b, run: r, id: m.ID, token: metaOf(m.Params)["progressToken"], answer: func(a *jsonrpc.Message) {
		if !ofClient {
			a.Result = b.unprefixTasks(a.Result)
		}

		_ = r.send(&jsonrpc.Message{ID: m.ID, Result: a.Result, Error: a.Error}) // The server may have ended.
	}}
	_, err := s.askClient(q, m.Method, m.Params, r.latestRequest())

	return err
}

// askClient sends a request to the client, and returns its ID.
func (s *session) askClient(q *serverRequest, method string, params, related json.RawMessage) (string, error) {
	s.mu.Lock()
	if len(s.serverRequests) >= maxServerRequests {
		s.mu.Unlock()
		return "", errTooManyRequests
	}

	s.next++
	id := quoted("s" + strconv.Itoa(s.next))
	s.serverRequests[string(id)] = q
	s.mu.Unlock()

	s.write(outgoing{line: (&jsonrpc.Message{ID: id, Method: method, Params: params}).Line(), related: related})

	return string(id), nil
}

// cancelServerRequests tells the client that requests need no answer any more.
func (s *session) cancelServerRequests(which func(id string, q *serverRequest) bool, reason string) {
	var ids []string

	s.mu.Lock()
	for id, q := range s.serverRequests {
		if which(id, q) {
			ids = append(ids, id)
			delete(s.serverRequests, id)
		}
	}
	s.mu.Unlock()

	for _, id := range ids {
		params := object{"requestId": json.RawMessage(id)}
		if reason != "" {
			params["reason"] = quoted(reason)
		}

		s.write(outgoing{line: (&jsonrpc.Message{Method: "notifications/cancelled", Params: jsonrpc.Encode(params)}).Line()})
	}
}

// handleClientResponse forwards a response of the client to the server with the request.
func (s *session) handleClientResponse(m *jsonrpc.Message) {
	s.mu.Lock()
	q := s.serverRequests[string(m.ID)]
	delete(s.serverRequests, string(m.ID))
	s.mu.Unlock()

	if q != nil {
		q.answer(m)
	}
}

// handleClientNotification handles a notification of the client.
func (s *session) handleClientNotification(m *jsonrpc.Message) {
	p := objectOf(m.Params)
	pass := func(_ *backend, r *serverConn) { _ = r.send(&jsonrpc.Message{Method: m.Method, Params: m.Params}) }

	switch m.Method {
	case "notifications/initialized": // Not forwarded, because the gateway sends its own when it starts a server.
	case "notifications/cancelled":
		s.cancelRequest(p["requestId"], p.text("reason"))
	case "notifications/progress":
		var run *serverConn

		s.mu.Lock()
		for _, q := range s.serverRequests {
			if q.token != nil && bytes.Equal(q.token, p["progressToken"]) {
				run = q.run
			}
		}
		s.mu.Unlock()

		if run != nil {
			pass(nil, run)
		}
	default:
		if m.Method == "notifications/roots/list_changed" || s.onlyBackend() != nil {
			s.eachRunning(pass)
		}
	}
}
