package gateway

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

const (
	sessionHeader = "Mcp-Session-Id"
	versionHeader = "Mcp-Protocol-Version"
	maxSessions   = 64
	sessionIdle   = time.Hour // sessionIdle says how long a session lives without a request or an open stream.
	keepAlive     = 25 * time.Second
	writeTime     = 30 * time.Second // writeTime is the time for a client to read one message.
	maxWaiting    = 1000             // maxWaiting limits the messages for a client that is not listening.
)

// Handler serves clients over streamable HTTP (MCP 2025-11-25, transports), each in its own session. Requests need the
// token. Host and Origin must be this machine, so that web sites cannot reach the servers, also not by DNS rebinding.
type Handler struct {
	Gateway *Gateway
	Token   string // Token is the bearer token that clients must send.

	// Resumable makes the ID of a session contain all that is needed to continue it, in any handler with the same token.
	Resumable bool

	ctx      context.Context
	mu       sync.Mutex
	sessions map[string]*httpSession
	deleted  []string // deleted has the IDs of the last sessions that their clients have ended.
}

// NewHandler returns a handler whose sessions end with ctx.
func NewHandler(ctx context.Context, g *Gateway, token string) *Handler {
	h := &Handler{Gateway: g, Token: token, ctx: ctx, sessions: map[string]*httpSession{}}
	go h.expire()

	return h
}

// Close ends all sessions and their servers.
func (h *Handler) Close() {
	h.mu.Lock()
	all := h.sessions
	h.sessions = map[string]*httpSession{}
	h.mu.Unlock()

	var wg sync.WaitGroup
	for _, c := range all {
		wg.Go(c.close)
	}

	wg.Wait()
}

// ServeHTTP implements [http.Handler].
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if status, text := h.rejection(r); status != 0 {
		if status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Bearer realm="mcpm"`)
		}

		http.Error(w, text, status)

		return
	}

	switch r.Method {
	case http.MethodPost:
		h.post(w, r)
	case http.MethodGet:
		if c := h.find(w, r); c != nil {
			c.listen(w, r)
		}
	case http.MethodDelete:
		if c := h.find(w, r); c != nil {
			h.end(c)
			w.WriteHeader(http.StatusNoContent)
		}
	default:
		w.Header().Set("Allow", "GET, POST, DELETE")
		http.Error(w, "POST a message, GET a stream, DELETE a session", http.StatusMethodNotAllowed)
	}
}

// rejection returns the status and the reason with which a request is rejected, or 0.
func (h *Handler) rejection(r *http.Request) (status int, text string) {
	if !core.Loopback(r.Host) {
		return http.StatusForbidden, "the Host header must be a local address"
	}

	if o := r.Header.Get("Origin"); o != "" {
		if u, err := url.Parse(o); err != nil || !core.Loopback(u.Host) {
			return http.StatusForbidden, "requests from other websites are not allowed"
		}
	}

	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok || subtle.ConstantTimeCompare([]byte(token), []byte(h.Token)) != 1 {
		return http.StatusUnauthorized, "the bearer token is missing or wrong"
	}

	return 0, ""
}

func quotedText(s string) string { return string(jsonrpc.Encode(s[:min(len(s), 40)])) }

// find returns the session of a request, and sends an error if there is none.
func (h *Handler) find(w http.ResponseWriter, r *http.Request) *httpSession {
	if v := r.Header.Get(versionHeader); v != "" && !slices.Contains(versions, v) {
		http.Error(w, "the MCP version "+quotedText(v)+" has no sessions or is not supported", http.StatusBadRequest)
		return nil
	}

	id := r.Header.Get(sessionHeader)
	if id == "" {
		http.Error(w, "the header "+sessionHeader+" is missing", http.StatusBadRequest)
		return nil
	}

	h.mu.Lock()
	c := h.sessions[id]
	h.mu.Unlock()

	if c == nil {
		c = h.resume(id)
	}

	if c == nil || c.session.isStateless() {
		http.Error(w, "the session has ended; start a new one", http.StatusNotFound)
		return nil
	}

	c.touch()

	return c
}

func (h *Handler) post(w http.ResponseWriter, r *http.Request) {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		http.Error(w, "send application/json", http.StatusUnsupportedMediaType)
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err != nil {
		var large *http.MaxBytesError
		if errors.As(err, &large) {
			http.Error(w, "the message is too large", http.StatusRequestEntityTooLarge)
		}

		return
	}

	in, err := decodeIncoming(body)
	if err != nil {
		answerError(w, http.StatusBadRequest, rpcErrorf(jsonrpc.ParseError, "%v", err))
		return
	}

	if v := r.Header.Get(versionHeader); !in.batch && usesStateless(v, in.messages[0]) {
		h.postStateless(w, r, in.messages[0], body)
		return
	}

	var c *httpSession
	if !in.batch && in.messages[0].Method == "initialize" && r.Header.Get(sessionHeader) == "" {
		c = h.session(h.newSessionID(in.messages[0].Params), nil)
		if c == nil {
			answerError(w, http.StatusServiceUnavailable, tooManySessions())
			return
		}

		w.Header().Set(sessionHeader, c.id)
	} else if c = h.find(w, r); c == nil {
		return
	}

	if in.id() == nil {
		_ = c.session.receive(in)

		w.WriteHeader(http.StatusAccepted)

		return
	}

	c.serveRequest(w, r, in.id(), func() *rpcError { return c.session.receive(in) })
}

func answerError(w http.ResponseWriter, status int, e *rpcError) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(e.Line()) // A write only fails if the client has disconnected.
}

// expire ends unused sessions.
func (h *Handler) expire() {
	tick := time.NewTicker(sessionIdle / 12)
	defer tick.Stop()

	for {
		select {
		case <-h.ctx.Done():
			return
		case <-tick.C:
		}

		h.mu.Lock()
		for id, c := range h.sessions {
			if c.expired() {
				delete(h.sessions, id)

				go c.close()
			}
		}
		h.mu.Unlock()
	}
}

func tooManySessions() *rpcError {
	return rpcErrorf(jsonrpc.InternalError, "the limit of %d sessions is reached", maxSessions)
}

// session returns the session with an ID, and starts it if necessary. It returns nil if there are too many. greeting has
// the params of initialize for a session that is resumed.
func (h *Handler) session(id string, greeting json.RawMessage) *httpSession {
	h.mu.Lock()
	defer h.mu.Unlock()

	if c := h.sessions[id]; c != nil {
		return c
	}

	if len(h.sessions) >= maxSessions && !h.makeRoom() {
		return nil
	}

	c := &httpSession{id: id, streams: map[string]*stream{}, stream: newStream(), used: time.Now()}
	c.session = h.Gateway.open(h.ctx, c.write)
	h.sessions[id] = c

	if greeting != nil {
		c.session.agree(greeting)
	}

	return c
}
