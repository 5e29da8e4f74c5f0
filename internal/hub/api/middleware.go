package api

import (
	"context"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/cdn"
	"github.com/mcphub/mcphub/internal/hub/runtime/hosting"
)

// Keys of values in the context of a request.
type contextKey int

const (
	keyRequestID contextKey = iota
	keyActor
	keyActorErr
	keyClient
	keyHead // keyHead marks a request whose original method was HEAD.
)

const headerRequestID = "X-Request-Id"

// Rate limit headers of draft-ietf-httpapi-ratelimit-headers-06.
const (
	headerLimit     = "RateLimit-Limit"
	headerRemaining = "RateLimit-Remaining"
	headerReset     = "RateLimit-Reset"
)

// requestID sets the request ID, see newRequestID.
func (s *server) requestID(c *gin.Context) {
	c.Writer.Header()[headerRequestID] = []string{newRequestID(c.Request)}
}

// newRequestID returns the client's ID if it is a plain word, or else a new one.
func newRequestID(r *http.Request) string {
	if given := r.Header[headerRequestID]; len(given) > 0 && isPlainWord(given[0]) {
		return given[0]
	}

	var b [10]byte
	binary.LittleEndian.PutUint64(b[:], rand.Uint64())
	binary.LittleEndian.PutUint16(b[8:], uint16(rand.Uint32()))

	return base32.HexEncoding.EncodeToString(b[:])
}

// nameContext adds the request ID to the context, for logs.
func nameContext(c *gin.Context) {
	c.Request = c.Request.WithContext(context.WithValue(c.Request.Context(), keyRequestID, requestIDOf(c)))
}

// contextRequestID returns the request ID of nameContext.
func contextRequestID(ctx context.Context) string {
	id, _ := ctx.Value(keyRequestID).(string)
	return id
}

func isPlainWord(s string) bool {
	if len(s) < 8 || len(s) > 64 {
		return false
	}

	for i := range len(s) {
		b := s[i]
		if (b < 'a' || b > 'z') && (b < 'A' || b > 'Z') && (b < '0' || b > '9') && b != '-' && b != '_' {
			return false
		}
	}

	return true
}

// requestIDOf returns the ID set by requestID, which is stored in the response header.
func requestIDOf(c *gin.Context) string {
	if v := c.Writer.Header()[headerRequestID]; len(v) == 1 {
		return v[0]
	}

	return ""
}

// measure records metrics and logs requests. It logs successful reads only if configured.
func (s *server) measure(c *gin.Context) {
	start := time.Now()

	c.Next()
	took := time.Since(start)
	status := c.Writer.Status()
	s.observe(c.FullPath(), c.Request, status, took)

	if !s.AccessLog && status < 500 && (onlyReads(c.Request) || s.isHosted(c)) {
		return
	}

	level := slog.LevelInfo
	if status >= 500 && !errors.Is(c.Request.Context().Err(), context.Canceled) { // A client that hangs up is no fault of the hub.
		level = slog.LevelError
	}

	s.Log.LogAttrs(c.Request.Context(), level, "request", slog.String("request_id", requestIDOf(c)),
		slog.String("method", c.Request.Method), slog.String("path", c.Request.URL.Path), slog.Int("status", status),
		slog.Duration("took", took), slog.Int("bytes", c.Writer.Size()), slog.String("client", s.proxies.client(c.Request)))
}

// recoverPanic converts a panic to a 500 with the request ID, and logs the stack trace.
func (s *server) recoverPanic(c *gin.Context) {
	defer func() {
		p := recover()
		if p == nil {
			return
		}

		if p == http.ErrAbortHandler { //nolint:errorlint // net/http documents this exact value.
			panic(p)
		}

		s.Log.Error("panic", "request_id", requestIDOf(c), "path", c.Request.URL.Path, "panic", p, "stack", string(debug.Stack()))

		if !c.Writer.Written() {
			sendProblem(c, errors.New("panic"))
		}

		c.Abort()
	}()

	c.Next()
}

// Constant header values; net/http only reads them.
var (
	anyOrigin      = []string{"*"}
	exposedHeaders = []string{"*"} // The wildcard works for pages that send no cookies (Fetch standard, section 3.3.5).
	jsonType       = []string{"application/json"}
	listCaching    = []string{cdn.Brief}
	varyEncoding   = []string{cdn.VaryJSON}
	gzipEncoding   = []string{"gzip"}
)

// cors allows pages of all origins to read, and to write with their own token. This is safe, since these APIs do not
// use cookies. HTML pages are excluded.
func (s *server) cors(c *gin.Context) {
	p := c.Request.URL.Path
	if !strings.HasPrefix(p, "/v0") && !strings.HasPrefix(p, "/api/") && !strings.HasPrefix(p, "/openapi") && p != "/mcp" &&
		!strings.HasPrefix(p, "/oauth/") && !strings.HasPrefix(p, "/.well-known/") && !strings.HasPrefix(p, wire.ConnectPrefix) {
		return
	}

	s.guardLocalMCP(c)

	if c.IsAborted() {
		return
	}

	h := c.Writer.Header()
	h["Access-Control-Allow-Origin"] = anyOrigin
	h["Access-Control-Expose-Headers"] = exposedHeaders

	if c.Request.Method != http.MethodOptions {
		return
	}

	h.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE, OPTIONS")
	h.Set("Access-Control-Allow-Headers", "*, Authorization, Content-Type, Idempotency-Key")
	h.Set("Access-Control-Max-Age", "86400")
	c.AbortWithStatus(http.StatusNoContent)
}

// cleanPath rejects NUL bytes and redirects trailing slashes to the clean path. The target only consists of path and
// query, so an absolute request line or a leading "//" cannot redirect to another host.
func (s *server) cleanPath(c *gin.Context) {
	u := c.Request.URL
	if strings.Contains(u.Path, "\x00") || strings.Contains(u.RawQuery, "%00") || strings.Contains(u.RawQuery, "\x00") {
		sendProblem(c, core.Errorf(core.Malformed, "the URL contains a NUL byte"))
		return
	}

	if u.Path == "/" || !strings.HasSuffix(u.Path, "/") {
		return
	}

	target := url.URL{Path: s.Prefix + path.Clean(u.Path), RawQuery: u.RawQuery}
	if raw := u.RawPath; raw != "" {
		target.RawPath = s.Prefix + path.Clean(raw)
	}

	c.Redirect(http.StatusPermanentRedirect, target.String())
	c.Abort()
}

// identify determines the caller. It stores the error of invalid credentials for authenticate, and names them in a
// header, since some public reads work regardless.
func (s *server) identify(c *gin.Context) {
	header := c.GetHeader("Authorization")
	if header == "" {
		return
	}

	actor, err := s.caller(c, header)
	if core.KindOf(err) == core.Unauthenticated && hasBearer(c.Request) {
		c.Header("WWW-Authenticate", `Bearer error="invalid_token"`)
	}

	ctx := c.Request.Context()
	if err != nil {
		ctx = context.WithValue(ctx, keyActorErr, err)
	} else {
		ctx = context.WithValue(ctx, keyActor, actor)
	}

	c.Request = c.Request.WithContext(ctx)
}

// hasBearer reports whether a request has a credential for the hub. Other schemes may be meant for a proxy.
func hasBearer(r *http.Request) bool {
	scheme, _, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.EqualFold(scheme, "Bearer")
}

// actorOf returns the caller, or the error of identify.
func actorOf(ctx context.Context) (core.Actor, error) {
	if err, ok := ctx.Value(keyActorErr).(error); ok {
		return core.Actor{}, err
	}

	if a, ok := ctx.Value(keyActor).(core.Actor); ok {
		return a, nil
	}

	return core.Actor{Scopes: []core.Scope{core.ScopeRead}, RequestID: contextRequestID(ctx)}, nil
}

// limit applies rate limits per account, key or address, with the RateLimit headers of
// draft-ietf-httpapi-ratelimit-headers-06.
func (s *server) limit(c *gin.Context) {
	client := network(s.proxies.client(c.Request))
	c.Set(keyClient, client)

	key := "a:" + client
	most := s.RateLimit
	if a, ok := c.Request.Context().Value(keyActor).(core.Actor); ok && a.AccountID != "anonymous" {
		key = "k:" + a.AccountID + a.KeyID
		most = s.KeyRateLimit
	}

	p := c.Request.URL.Path
	monitoring := p == "/healthz" || p == "/readyz" || p == "/metrics"

	if most > 0 && !monitoring && !s.isHosted(c) {
		s.count(c, key, core.Rate{Limit: most, Window: time.Minute})
	}
}

func (s *server) count(c *gin.Context, key string, rate core.Rate) {
	a := s.Limiter.Allow(c.Request.Context(), key, rate)
	h := c.Writer.Header()
	h[headerLimit] = []string{strconv.Itoa(a.Limit)}
	h[headerRemaining] = []string{strconv.Itoa(a.Remaining)}

	h[headerReset] = []string{strconv.Itoa(seconds(a.Reset))}
	if a.OK {
		return
	}

	h.Set("Retry-After", strconv.Itoa(max(1, seconds(a.Retry))))
	sendProblem(c, core.Errorf(core.RateLimited, "rate limit exceeded: %d requests per %s", rate.Limit, windowName(rate.Window)).
		WithHint("try again in %d seconds, or use an API key, which has its own limit", max(1, seconds(a.Retry))))
}

// windowName returns "minute" or "30s".
func windowName(window time.Duration) string {
	if window == time.Minute {
		return "minute"
	}

	return window.String()
}

// seconds rounds up, so that clients do not retry too early.
func seconds(d time.Duration) int { return int((d + time.Second - 1) / time.Second) }

func (s *server) noRoute(c *gin.Context) {
	p := c.Request.URL.Path

	e := core.Errorf(core.NotFound, "%s does not exist", p).WithHint("see the API documentation: %s/docs/api", s.BaseURL)
	if strings.HasPrefix(p, "/servers") {
		e.Hint = "did you mean " + s.BaseURL + "/v0.1" + p + " or " + s.BaseURL + "/api/v1" + p + "?"
	}

	sendProblem(c, e)
}

func (s *server) noMethod(c *gin.Context) {
	p := wire.NewProblem(core.Errorf(core.Malformed, "%s is not allowed for %s", c.Request.Method, c.Request.URL.Path), requestIDOf(c))
	p.Status = http.StatusMethodNotAllowed
	p.Title = http.StatusText(http.StatusMethodNotAllowed)
	writeProblem(c, p)
}

// caller returns the actor for an Authorization header. A token that is restricted to /mcp is only valid there.
func (s *server) caller(c *gin.Context, header string) (core.Actor, error) {
	if s.isSCIM(c) {
		return s.SCIM.Actor(c.Request.Context(), header, requestIDOf(c))
	}

	if c.FullPath() == connectRoute {
		return s.Hosting.Caller(c.Request.Context(), endpointOf(c), header, requestIDOf(c))
	}

	if strings.HasPrefix(bearerOf(c), hosting.TicketPrefix) && (onlyReads(c.Request) || strings.HasPrefix(c.FullPath(), runnerPrefix)) {
		return s.Hosting.TicketActor(c.Request.Context(), bearerOf(c))
	}

	if c.Request.URL.Path == "/mcp" && s.OAuth != nil {
		return s.OAuth.ActorAt(c.Request.Context(), s.OAuth.MCP(), header, requestIDOf(c))
	}

	actor, err := s.Auth.Actor(c.Request.Context(), header, requestIDOf(c))
	if err != nil {
		return core.Actor{}, err
	}

	if only := actor.Login.Resource; only != "" && only != s.BaseURL+c.Request.URL.Path {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "this token is only valid for %s", only)
	}

	return actor, nil
}

// onlyReads reports whether the method of a request changes nothing.
func onlyReads(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
}
