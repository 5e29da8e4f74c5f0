package signin

import (
	"bufio"
	"context"
	"crypto/subtle"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/go-sdk/auth"
)

// Callback receives the browser's response on this machine (RFC 8252 section 7.3).
type Callback struct {
	URL     string
	server  *http.Server
	results chan result
	state   atomic.Pointer[string]
}

// Expect sets the sign-in that is accepted. All other requests are refused.
func (c *Callback) Expect(state string) { c.state.Store(&state) }

// pageWasOpened reports whether a sign-in page was opened. If none was, the failure happened earlier, while finding the authorization
// server or registering with it.
func (c *Callback) pageWasOpened() bool { return c.state.Load() != nil }

type result struct {
	found *auth.AuthorizationResult
	err   error
}

func Listen(port int) (*Callback, error) {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return nil, core.Errorf(core.Unavailable, "cannot receive the browser's response: %v", err).WithHint("choose another --port")
	}

	c := &Callback{URL: "http://" + l.Addr().String() + "/callback", results: make(chan result, 1)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /callback", c.serveCallback)

	c.server = &http.Server{
		Handler:           mux,
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       10 * time.Second,
		MaxHeaderBytes:    32 << 10,
	}
	go func() { _ = c.server.Serve(l) }()

	return c, nil
}

func (c *Callback) Close() {
	ctx, stop := context.WithTimeout(context.Background(), time.Second)
	defer stop()

	if c.server.Shutdown(ctx) != nil {
		_ = c.server.Close()
	}
}

// accept takes the query of a response that contains the secret state. It returns a text for the user.
func (c *Callback) accept(q url.Values) (text string, ok bool) {
	if state := c.state.Load(); state == nil || *state == "" || subtle.ConstantTimeCompare([]byte(*state), []byte(q.Get("state"))) != 1 {
		return "This sign-in does not match the one that mcpm started.", false
	}

	res := result{found: &auth.AuthorizationResult{Code: q.Get("code"), State: q.Get("state"), Iss: q.Get("iss")}}
	text = "You are signed in. You can close this page and return to the terminal."

	switch {
	case q.Get("error") != "":
		res = result{err: core.Errorf(core.Forbidden, "the sign-in failed: %s", progress.Clean(q.Get("error"))).WithCause(remoteauth.Refusal(q.Get("error")))}
		text = "The sign-in failed. You can close this page and return to the terminal."
	case res.found.Code == "":
		return "The address contains no code.", false
	}

	select {
	case c.results <- res:
	default:
	}

	return text, true
}

// ReadPasted reads redirect URLs that the user pastes, until one is accepted. A browser on another machine cannot reach the
// callback, so the user copies the URL from its address bar.
func (c *Callback) ReadPasted(in io.Reader, refused func(text string)) {
	for lines := bufio.NewScanner(in); lines.Scan(); {
		line := strings.Trim(lines.Text(), " \t\r\"'")
		if line == "" {
			continue
		}

		_, query, _ := strings.Cut(line, "?")
		query, _, _ = strings.Cut(query, "#")
		q, _ := url.ParseQuery(query) // A query without a valid state is refused by accept.

		text, ok := c.accept(q)
		if ok {
			return
		}

		refused(text)
	}
}

func (c *Callback) serveCallback(w http.ResponseWriter, r *http.Request) {
	text, ok := c.accept(r.URL.Query())
	if !ok {
		http.Error(w, text, http.StatusBadRequest)
		return
	}

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Referrer-Policy", "no-referrer")
	fmt.Fprintln(w, text)
}

func (c *Callback) Wait(ctx context.Context) (*auth.AuthorizationResult, error) {
	select {
	case res := <-c.results:
		return res.found, res.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
