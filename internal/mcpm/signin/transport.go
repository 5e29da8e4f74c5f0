package signin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/go-sdk/oauthex"
	"github.com/rogpeppe/go-internal/lockedfile"
)

// requestTimeout bounds a request to an authorization server.
const requestTimeout = 30 * time.Second

// Client returns the HTTP client for a remote server. It sends the token to that server and to no other address, and its
// errors say how to sign in. A server with an Authorization header gets the plain client.
func (k Store) Client(s *transport.Server) *http.Client {
	at, err := url.Parse(s.URL)
	if err != nil || !s.Remote() || s.Command != "" {
		return k.HTTP
	}

	for header := range s.Headers {
		if strings.EqualFold(header, "Authorization") {
			return k.HTTP
		}
	}

	out := new(http.Client)
	if k.HTTP != nil {
		*out = *k.HTTP
	}

	next := out.Transport
	if next == nil {
		next = http.DefaultTransport
	}

	t := &tokenTransport{Store: k, next: next, at: at, url: s.URL}
	if k.Lender != nil {
		t.lent = k.Lender(s.URL)
	}

	out.Transport = t

	return out
}

type tokenTransport struct {
	Store
	next http.RoundTripper
	at   *url.URL
	url  string
	lent Tokens

	mu      sync.Mutex
	loaded  bool
	session *remoteauth.Session // session is nil for none.
}

// RoundTrip implements [http.RoundTripper].
func (t *tokenTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.Scheme != t.at.Scheme || req.URL.Host != t.at.Host || req.Header.Get("Authorization") != "" {
		return t.next.RoundTrip(req)
	}

	token, err := t.token(req.Context(), "")
	if err != nil {
		return nil, err
	}

	resp, err := t.next.RoundTrip(withToken(req, token))
	if err != nil {
		return resp, err
	}

	if resp.StatusCode != http.StatusUnauthorized && resp.StatusCode != http.StatusForbidden {
		return resp, nil
	}

	if resp.StatusCode == http.StatusForbidden {
		return t.handleForbidden(resp)
	}

	if token == "" {
		return nil, t.signInError(resp, "%s requires you to sign in", t.Name)
	}

	again := req
	if req.Body != nil && req.Body != http.NoBody {
		if req.GetBody == nil {
			return nil, t.signInError(resp, "%s no longer accepts the stored token", t.Name)
		}

		again = req.Clone(req.Context())
		if again.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}

	_ = resp.Body.Close()

	if token, err = t.token(req.Context(), token); err != nil {
		return nil, err
	}

	if resp, err = t.next.RoundTrip(withToken(again, token)); err == nil && resp.StatusCode == http.StatusUnauthorized {
		return nil, t.signInError(resp, "%s no longer accepts the stored token", t.Name)
	}

	return resp, err
}

// signInError closes a response, and returns an error that says how to sign in.
func (t *tokenTransport) signInError(resp *http.Response, format string, args ...any) error {
	_ = resp.Body.Close()
	return core.Errorf(core.Unauthenticated, format, args...).WithHint("%s", t.authCommand())
}

func (k Store) authCommand() string {
	if k.Project.Global {
		return "mcpm auth -g " + k.Name.String()
	}

	return "mcpm auth " + k.Name.String()
}

// handleForbidden passes a response on, unless it asks for more scopes.
func (t *tokenTransport) handleForbidden(resp *http.Response) (*http.Response, error) {
	challenges, err := oauthex.ParseWWWAuthenticate(resp.Header["Www-Authenticate"])
	if err != nil {
		return resp, nil //nolint:nilerr // The response has no challenge that mcpm knows.
	}

	for _, c := range challenges {
		if c.Params["error"] != "insufficient_scope" {
			continue
		}

		scopes := ""
		for _, scope := range strings.Fields(c.Params["scope"]) {
			scopes += " --scope " + progress.Clean(scope)
		}

		_ = resp.Body.Close()

		return nil, core.Errorf(core.Forbidden, "%s requires more permissions than you granted when you signed in", t.Name).WithHint("%s%s", t.authCommand(), scopes)
	}

	return resp, nil
}

func withToken(req *http.Request, token string) *http.Request {
	if token == "" {
		return req
	}

	req = req.Clone(req.Context())
	req.Header.Set("Authorization", "Bearer "+token)

	return req
}

// token returns the token to send, or "". It renews one that expired or was refused.
func (t *tokenTransport) token(ctx context.Context, refused string) (string, error) {
	if t.lent != nil {
		return t.lent(ctx, refused)
	}

	t.mu.Lock()
	defer t.mu.Unlock()

	if !t.loaded {
		if err := t.load(ctx); err != nil {
			return "", err
		}

		t.loaded = true
	}

	s := t.session
	if s == nil {
		return "", nil
	}

	if s.HasValidToken(t.Now()) && s.Access != refused {
		return s.Access, nil
	}
	// Another mcpm process may be renewing the token, and a refresh token often works only once. So take the lock and read the session
	// again.
	unlock, err := t.lock()
	if err != nil {
		return "", err
	}
	defer unlock()

	if err := t.load(ctx); err != nil {
		return "", err
	}

	s = t.session
	if s == nil {
		return "", nil
	}

	if s.HasValidToken(t.Now()) && s.Access != refused {
		return s.Access, nil
	}

	if s.Refresh == "" {
		return "", core.Errorf(core.Unauthenticated, "the sign-in for %s has expired", t.Name).WithHint("%s", t.authCommand())
	}

	ctx, cancel := lingering(ctx)
	defer cancel()

	renewed := *s
	if err := renewed.Renew(ctx, AuthClient(t.HTTP, t.UserAgent, t.at), t.Now()); err != nil {
		if core.KindOf(err) == core.Unauthenticated {
			return "", core.Errorf(core.Unauthenticated, "the sign-in for %s has expired", t.Name).WithHint("%s", t.authCommand()).WithCause(err)
		}

		return "", err
	}

	if _, err := t.Write(ctx, &renewed); err != nil {
		return "", err
	}

	t.session = &renewed

	return renewed.Access, nil
}

// lingering returns a context that ends a little after its parent. A canceled call must not lose the answer to a refresh token that
// is already used up.
func lingering(parent context.Context) (context.Context, context.CancelFunc) {
	const linger = 5 * time.Second

	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() { time.AfterFunc(linger, cancel) })

	return ctx, func() {
		stop()
		cancel()
	}
}

// load reads the session. It ignores one for another address, so that a changed address never gets the token.
func (t *tokenTransport) load(ctx context.Context) error {
	s, err := t.Read(ctx)
	if err != nil {
		return err
	}

	if s != nil && s.URL != t.url {
		s = nil
	}

	t.session = s

	return nil
}

func (k Store) lock() (unlock func(), err error) {
	h, err := k.Values.Home()
	if err != nil {
		return nil, err
	}

	dir := filepath.Join(h.Dir, "locks")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	sum := sha256.Sum256([]byte(k.Project.Dir + "\x00" + string(k.Name)))

	return lockedfile.MutexAt(filepath.Join(dir, "sign-in-"+hex.EncodeToString(sum[:8])+".lock")).Lock()
}

// AuthClient returns the client for the authorization server that a server names. It only allows public addresses, unless
// the server itself is in a private network.
func AuthClient(base *http.Client, userAgent string, at *url.URL) *http.Client {
	c := safehttp.NewClient(safehttp.Options{
		AllowPrivate: remoteauth.IsPrivate(at.Hostname()), Timeout: requestTimeout, UserAgent: userAgent, Proxy: http.ProxyFromEnvironment,
	})
	if base != nil && base.Transport != nil && remoteauth.IsPrivate(at.Hostname()) {
		c.Transport = base.Transport
	}

	return c
}
