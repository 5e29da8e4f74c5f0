package wire

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"mime"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/lib/certs"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
	"github.com/mcphub/mcphub/internal/lib/stall"
)

// Limits of the client. A response above maxJSON is rejected.
const (
	maxJSON       = 32 << 20
	maxProblem    = 1 << 20
	maxRetryAfter = 20 * time.Second
)

// ClientOptions configure a Client. The zero value is usable.
type ClientOptions struct {
	// Token returns the bearer token to send, or "" for none. rejected is "" at first. After a 401, Token is called once more
	// with the refused token, so that it can get a new one.
	Token func(ctx context.Context, rejected string) (string, error)

	// Discreet sends the token only if the hub requires sign-in, for requests that should say nothing about the user.
	Discreet bool

	// Enrollment is the code of an enrolled machine, or "". A hub that requires sign-in gets it before the token, so that recalls also
	// reach a machine whose user is signed out.
	Enrollment string

	UserAgent string
	HTTP      *http.Client  // The default client has a timeout for each step of a connection.
	Attempts  int           // Attempts says how often a repeatable request is tried. The default is 4.
	Backoff   time.Duration // Backoff is the pause before the second attempt. It doubles each time, and its default is 150 ms.

	// Trace, when set, is called for each request with its status or error.
	Trace func(method, url, answer string, took time.Duration)
}

// Client calls /api/v1 of one hub. It is safe for concurrent use. Errors are *core.Error: the hub's own, or Unavailable if the
// hub could not be reached or sent an invalid response.
type Client struct {
	base *url.URL
	opts ClientOptions
	http *http.Client
}

// SignInHeader marks the refusal of a hub that requires sign-in. Clients then send their token also with anonymous requests.
const SignInHeader = "Mcphub-Sign-In"

// HiddenByRule is in the error about a missing server if a rule of its organization may be the reason. The reason follows it.
const HiddenByRule = ", or is hidden from you: "

// EnrollmentHeader carries ClientOptions.Enrollment.
const EnrollmentHeader = "Mcphub-Enrollment"

// NewClient makes a client for the hub at base, an http or https URL that may carry a path prefix.
func NewClient(base string, opts ClientOptions) (*Client, error) {
	u, err := url.Parse(strings.TrimRight(base, "/"))
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, core.Errorf(core.Invalid, "registry %q is not an http or https URL", redact.Address(base)).
			WithHint("for example https://hub.example.com")
	}

	if u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return nil, core.Errorf(core.Invalid, "registry %q must be a plain URL without password, query or fragment", redact.URL(u)).
			WithHint("use mcpm login to store a credential")
	}

	if opts.Attempts <= 0 {
		opts.Attempts = 4
	}

	if opts.Backoff <= 0 {
		opts.Backoff = 150 * time.Millisecond
	}

	c := &Client{base: u, opts: opts}

	h := http.Client{}
	if opts.HTTP != nil {
		h = *opts.HTTP
	} else {
		h.Transport = newTransport()
	}

	if opts.Trace != nil {
		h.Transport = tracingTransport{cmp.Or(h.Transport, http.DefaultTransport), opts.Trace}
	}

	h.CheckRedirect = checkRedirect
	c.http = &h

	return c, nil
}

func newTransport() *http.Transport {
	return certs.Use(&http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           (&net.Dialer{Timeout: 10 * time.Second, KeepAlive: 30 * time.Second}).DialContext,
		TLSHandshakeTimeout:   10 * time.Second,
		ResponseHeaderTimeout: 60 * time.Second,
		IdleConnTimeout:       30 * time.Second,
		MaxIdleConnsPerHost:   8,
		ForceAttemptHTTP2:     true,
	})
}

// Base returns the hub's address without a slash at the end.
func (c *Client) Base() string { return c.base.String() }

// Anonymous returns a client that uses the same connections, but sends no token and does not repeat requests.
func (c *Client) Anonymous() *Client {
	out := &Client{base: c.base, opts: c.opts, http: c.http}
	out.opts.Token = nil
	out.opts.Attempts = 1

	return out
}

// checkRedirect follows redirects of reads only, and never takes a token to another host or from https
// to http.
func checkRedirect(req *http.Request, via []*http.Request) error {
	first := via[0]
	switch {
	case len(via) >= 5:
		return core.Errorf(core.Unavailable, "%s has a redirect loop", redact.URL(first.URL))
	case first.Method != http.MethodGet && first.Method != http.MethodHead:
		return http.ErrUseLastResponse
	case first.URL.Scheme == "https" && req.URL.Scheme != "https":
		return core.Errorf(core.Unavailable, "%s redirects from https to %s", first.URL.Host, req.URL.Scheme)
	case req.URL.Host != first.URL.Host && first.Header.Get("Authorization") != "":
		return core.Errorf(core.Unavailable, "%s redirects to %s; mcpm does not send your token to another host", first.URL.Host, req.URL.Host).
			WithHint("set the registry to the new URL")
	}

	return nil
}

// call is one request as the methods of Client describe it.
type call struct {
	method  string
	path    []string // path holds the segments after /api/v1, unescaped.
	query   url.Values
	header  http.Header
	in      any
	body    func() (io.ReadCloser, int64, error) // body returns a body that is not JSON. It is called for each attempt.
	repeat  bool                                 // The request is safe to send twice.
	noToken bool                                 // noToken withholds the token, unless the hub requires sign-in for the request.

	required bool // required means that the hub has demanded sign-in for this request.
	enrolled bool // enrolled sends the enrollment code.
}

// do runs a call and decodes its JSON answer into out, which may be nil.
func (c *Client) do(ctx context.Context, r call, out any) error {
	resp, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if out == nil || resp.StatusCode == http.StatusNoContent {
		_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, maxProblem))
		return nil
	}

	data, err := readLimited(resp.Body, maxJSON)
	if err != nil {
		return c.unreachable(ctx, err)
	}

	if err := json.Unmarshal(data, out); err != nil && bytes.HasPrefix(bytes.TrimSpace(data), []byte("<")) {
		return core.Errorf(core.Unavailable, "%s sent a web page instead of data", c.base).
			WithHint("if a proxy or your network requires a sign-in, sign in; otherwise check that %s is an mcphub", c.base).WithCause(err)
	} else if err != nil {
		return core.Errorf(core.Unavailable, "%s sent an invalid response for %s", c.base, r.path[0]).
			WithHint("check that %s is an mcphub, or use another one: --registry URL", c.base).WithCause(err)
	}

	return nil
}

// send runs a call until it has an answer below 400, or gives up with a *core.Error.
func (c *Client) send(ctx context.Context, r call) (resp *http.Response, err error) {
	policy := retry.Policy{Attempts: 1, FirstPause: c.opts.Backoff, MaxPause: maxRetryAfter, Jitter: rand.Float64}
	if r.repeat || r.method == http.MethodGet {
		policy.Attempts = c.opts.Attempts
	}

	rejected := ""

	err = policy.Do(ctx, func() error {
		resp, err = c.authorized(ctx, r, &rejected)

		switch {
		case err != nil && connectionFailed(err) && ctx.Err() == nil:
			return &retry.Temporary{Err: err}
		case err != nil || resp.StatusCode < 400:
			return err
		case retryable(resp.StatusCode):
			return retry.Busy(resp, problemOf(resp))
		}

		return problemOf(resp)
	})
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}

	return resp, nil
}

// authorized makes a request. If the hub rejects the token for the first time, it stores the token in rejected, and repeats the
// request with a new one.
func (c *Client) authorized(ctx context.Context, r call, rejected *string) (*http.Response, error) {
	resp, token, err := c.once(ctx, r, *rejected)
	closed := func() bool {
		return err == nil && resp.StatusCode == http.StatusUnauthorized && resp.Header.Get(SignInHeader) != ""
	}

	if closed() && c.opts.Enrollment != "" {
		resp.Body.Close()

		r.enrolled = true
		resp, token, err = c.once(ctx, r, *rejected)
	}

	if closed() && c.withholdsToken(r) {
		resp.Body.Close()

		r.required = true
		resp, token, err = c.once(ctx, r, *rejected)
	}

	if err != nil {
		return resp, err
	}

	if resp.StatusCode != http.StatusUnauthorized || token == "" || *rejected != "" {
		return resp, nil
	}

	*rejected = token
	problem := problemOf(resp)

	if next, err := c.opts.Token(ctx, token); err != nil || next == "" || next == token {
		return nil, problem
	}

	resp, _, err = c.once(ctx, r, token)

	return resp, err
}

// withholdsToken reports whether a request is sent without the token that the client may have.
func (c *Client) withholdsToken(r call) bool {
	return c.opts.Token != nil && (r.noToken || c.opts.Discreet) && !r.required
}

// once makes one HTTP request. It returns the token it sent.
func (c *Client) once(ctx context.Context, r call, rejected string) (*http.Response, string, error) {
	body := io.ReadCloser(http.NoBody)
	size := int64(0)
	switch {
	case r.in != nil:
		data, err := json.Marshal(r.in)
		if err != nil {
			return nil, "", fmt.Errorf("encode request: %w", err)
		}

		body = io.NopCloser(bytes.NewReader(data))
		size = int64(len(data))
	case r.body != nil:
		var err error
		if body, size, err = r.body(); err != nil {
			return nil, "", err
		}
	}

	req, err := http.NewRequestWithContext(ctx, r.method, c.url(r.path, r.query), body)
	if err != nil {
		return nil, "", err
	}

	req.ContentLength = size
	for k, v := range r.header {
		req.Header[k] = v
	}

	if r.enrolled {
		req.Header.Set(EnrollmentHeader, c.opts.Enrollment)
	}

	if r.in != nil {
		req.Header.Set("Content-Type", "application/json")
	}

	if req.Header.Get("Accept") == "" {
		req.Header.Set("Accept", "application/json, application/problem+json")
	}

	if c.opts.UserAgent != "" {
		req.Header.Set("User-Agent", c.opts.UserAgent)
	}

	token := ""
	if c.opts.Token != nil && !c.withholdsToken(r) {
		if token, err = c.opts.Token(ctx, rejected); err != nil {
			return nil, "", err
		}

		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
	}

	resp, err := stall.Do(c.http, req, stall.Limit)

	return resp, token, err
}

// url joins the base, /api/v1 and path segments; each segment is escaped whole, so a name stays one.
func (c *Client) url(path []string, query url.Values) string {
	var b strings.Builder
	b.WriteString(c.base.String())
	b.WriteString("/api/v1")

	for _, p := range path {
		b.WriteByte('/')
		b.WriteString(escapeSegment(p))
	}

	if len(query) > 0 {
		b.WriteByte('?')
		b.WriteString(query.Encode())
	}

	return b.String()
}

// escapeSegment escapes one path segment. "@" and "+" are legal in a path, but proxies disagree on them.
func escapeSegment(s string) string {
	return strings.NewReplacer("@", "%40", "+", "%2B").Replace(url.PathEscape(s))
}

// unreachable converts a transport error to an error for users.
func (c *Client) unreachable(ctx context.Context, err error) error {
	var e *core.Error
	if errors.As(err, &e) {
		return e
	}

	if errors.Is(ctx.Err(), context.Canceled) {
		return context.Canceled
	}

	why := err.Error()

	var ue *url.Error
	if errors.As(err, &ue) {
		why = ue.Err.Error()
		if ue.Timeout() {
			why = "timeout"
		}
	}

	hint := "check the URL and that the hub is running, or use another one: --registry URL"
	if unknown := (x509.UnknownAuthorityError{}); errors.As(err, &unknown) {
		hint = "if the hub belongs to your company, set NODE_EXTRA_CA_CERTS to the file with the company's certificate"
	} else if reason, _ := neterr.Certificate(err); reason != "" {
		why = reason
		hint = "check the clock of this machine and the URL, or ask the operator of the hub for a valid certificate"
	} else if reason, advice := neterr.Proxy(err); reason != "" {
		why = reason
		hint = advice
	} else if errors.Is(err, http.ErrSchemeMismatch) {
		why = "it does not use TLS"
		hint = "write http:// instead of https://, or check the port"
	}

	return core.Errorf(core.Unavailable, "cannot reach the hub at %s: %s", c.base, why).WithHint("%s", hint).WithCause(&UnreachableError{Hub: c.Base(), Err: err})
}

// UnreachableError is the cause of an error when a hub did not answer at all.
type UnreachableError struct {
	Hub string
	Err error
}

func (e *UnreachableError) Error() string { return e.Err.Error() }

// Unwrap returns the failure of the connection.
func (e *UnreachableError) Unwrap() error { return e.Err }

func connectionFailed(err error) bool {
	var e *core.Error
	return !errors.As(err, &e) && !errors.Is(err, context.Canceled)
}

func retryable(status int) bool {
	switch status {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}

	return false
}

// problemOf reads an error answer and closes it.
func problemOf(resp *http.Response) error {
	defer resp.Body.Close()

	data, _ := readLimited(resp.Body, maxProblem)
	mt, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type"))

	var p Problem
	if strings.HasSuffix(mt, "json") && json.Unmarshal(data, &p) == nil && (p.Detail != "" || p.Error != "") {
		p.Status = resp.StatusCode

		e := p.HubError()
		if e.Kind == "" {
			e.Kind = core.Unavailable // An internal error of the hub counts as Unavailable for the caller.
		}

		if p.RequestID != "" && p.Status >= 500 {
			e.Message += " (request " + p.RequestID + ")"
		}

		return e
	}

	kind := KindOf(resp.StatusCode)
	if kind == "" {
		kind = core.Unavailable
	}

	if reason, hint := neterr.Status(resp); reason != "" {
		return core.Errorf(kind, "%s responded with %s: %s", resp.Request.URL.Host, resp.Status, reason).WithHint("%s", hint) //nolint:forbidigo // neterr.Status gave the reason.
	}

	return core.Errorf(kind, "%s responded with %s", resp.Request.URL.Host, resp.Status). //nolint:forbidigo // neterr.Status knows no reason.
												WithHint("check that %s is an mcphub and that the path before /api is correct", resp.Request.URL.Host)
}

// readLimited reads all of r, and fails when that is more than limit bytes.
func readLimited(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		return nil, core.Errorf(core.Unavailable, "the hub's response is larger than %d MiB", limit>>20)
	}

	return data, err
}
