package gateway

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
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

	ctx      context.Context
	mu       sync.Mutex
	sessions map[string]*httpSession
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
			h.mu.Lock()
			delete(h.sessions, c.id)
			h.mu.Unlock()
			c.close()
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

	if v := r.Header.Get(versionHeader); v != "" && !slices.Contains(versions, v) {
		return http.StatusBadRequest, "the MCP version " + quotedText(v) + " is not supported"
	}

	return 0, ""
}

func quotedText(s string) string { return string(jsonrpc.Encode(s[:min(len(s), 40)])) }

// find returns the session of a request, and sends an error if there is none.
func (h *Handler) find(w http.ResponseWriter, r *http.Request) *httpSession {
	id := r.Header.Get(sessionHeader)
	if id == "" {
		http.Error(w, "the header "+sessionHeader+" is missing", http.StatusBadRequest)
		return nil
	}

	h.mu.Lock()
	c := h.sessions[id]
	h.mu.Unlock()

	if c == nil {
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
		answerError(w, http.StatusBadRequest, failed(jsonrpc.ParseError, "%v", err))
		return
	}

	var c *httpSession
	if !in.batch && in.messages[0].Method == "initialize" && r.Header.Get(sessionHeader) == "" {
		if c = h.newSession(); c == nil {
			answerError(w, http.StatusServiceUnavailable, failed(jsonrpc.InternalError, "the limit of %d sessions is reached", maxSessions))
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

	c.serveRequest(w, r, in)
}

func answerError(w http.ResponseWriter, status int, e *rpcError) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(e.Line()) // The client is gone when this fails.
}

// newSession starts a session, or returns nil if there are too many.
func (h *Handler) newSession() *httpSession {
	h.mu.Lock()
	defer h.mu.Unlock()

	if len(h.sessions) >= maxSessions {
		return nil
	}

	c := &httpSession{id: rand.Text(), streams: map[string]*stream{}, stream: newStream(), used: time.Now()}
	c.session = h.Gateway.open(h.ctx, c.write)
	h.sessions[c.id] = c

	return c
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

// serveRequest answers a request: with JSON if there is only the response, otherwise with a stream of events.
func (c *httpSession) serveRequest(w http.ResponseWriter, r *http.Request, in incoming) {
	st := newStream()
	key := string(in.id())

	c.mu.Lock()

	_, again := c.streams[key]
	if !again {
		c.streams[key] = st
	}
	c.mu.Unlock()

	if again {
		answerError(w, http.StatusBadRequest, inProgress(key))
		return
	}

	defer c.removeStream(key, st)

	if e := c.session.receive(in); e != nil {
		answerError(w, http.StatusBadRequest, e)
		return
	}

	c.writeStream(w, r, st, acceptsJSON(r))
}

func acceptsJSON(r *http.Request) bool {
	accept := r.Header.Get("Accept")
	return accept == "" || strings.Contains(accept, "application/json") || strings.Contains(accept, "*/*")
}

// listen serves the stream of messages that belong to no request.
func (c *httpSession) listen(w http.ResponseWriter, r *http.Request) {
	if !strings.Contains(r.Header.Get("Accept"), "text/event-stream") {
		http.Error(w, "accept text/event-stream", http.StatusNotAcceptable)
		return
	}

	c.mu.Lock()
	if c.listening {
		c.mu.Unlock()
		http.Error(w, "this session already has a stream", http.StatusConflict)

		return
	}

	c.listening = true

	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		c.listening = false
		c.mu.Unlock()
	}()

	c.writeStream(w, r, c.stream, false)
}

// writeStream writes the messages of a stream until the last one, or until the session or the client ends.
func (c *httpSession) writeStream(w http.ResponseWriter, r *http.Request, st *stream, json bool) {
	control := http.NewResponseController(w)
	begun := false

	begin := func() {
		if !begun {
			begun = true

			w.Header().Set("Content-Type", "text/event-stream")
			w.Header().Set("Cache-Control", "no-store")
		}
	}
	if !json {
		begin()

		_ = control.Flush()
	}

	alive := time.NewTicker(keepAlive)
	defer alive.Stop()

	for {
		var text []byte

		last := false

		select {
		case <-r.Context().Done():
			return
		case <-c.session.ctx.Done():
			return
		case <-alive.C:
			text = []byte(": still here\n\n")
		case <-st.ready:
			o, ok := st.take()
			if !ok {
				continue
			}

			last = o.last
			if last && !begun {
				answerWhole(w, o)
				return
			}

			if len(o.line) > 0 {
				text = slices.Concat([]byte("event: message\ndata: "), o.line, []byte("\n\n"))
			}
		}

		begin()

		_ = control.SetWriteDeadline(time.Now().Add(writeTime))
		if _, err := w.Write(text); err != nil || control.Flush() != nil || last {
			return
		}
	}
}

// answerWhole sends a response as JSON. A canceled request has none.
func answerWhole(w http.ResponseWriter, o outgoing) {
	if len(o.line) == 0 {
		w.WriteHeader(http.StatusAccepted)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(o.line) // The client is gone when this fails.
}
