// Package fetch downloads documents and files from package registries. Documents are cached with their ETag, and files
// continue after a broken connection. It knows no registry: callers pass URLs with their headers.
package fetch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/neterr"
	"github.com/mcphub/mcphub/internal/lib/redact"
	"github.com/mcphub/mcphub/internal/lib/stall"
)

// Client sends requests to registries. It is safe for concurrent use.
type Client struct {
	HTTP    *http.Client
	Dir     string // Dir is the cache of documents. It is "" for none.
	Offline bool   // Answer from the cache, or fail with Unavailable.

	// Trace is called for each request. It may be nil.
	Trace func(method, url, answer string, took time.Duration)

	// Sleep waits before another attempt. The default is core.Sleep.
	Sleep func(ctx context.Context, d time.Duration) error

	// Stall is the time without data after which an answer counts as interrupted. The default is a minute.
	Stall time.Duration

	// Warnf tells the user why a request takes long. It may be nil.
	Warnf func(format string, args ...any)

	// Note returns a likely reason why a registry refuses a request or lacks a package, or "". It may be nil.
	Note func() string

	// Advice replaces the usual hints for these cases, for a registry that does not come from the settings of npm or pip.
	Advice string

	warned sync.Map
}

// Received counts the bytes that this process has downloaded.
var Received atomic.Int64

type countingBody struct{ io.ReadCloser }

func (c countingBody) Read(b []byte) (int, error) {
	n, err := c.ReadCloser.Read(b)
	Received.Add(int64(n))

	return n, err
}

// Request is a request for a document or a file.
type Request struct {
	URL    string
	Accept string      // Accept lists media types, or is "" for any.
	Header http.Header // Header has the credentials; they are not sent to another host after a redirect.

	// Arrived, if not nil, is called during Download with the bytes received so far and the announced size. It only applies to files
	// that fit into memory.
	Arrived func(text []byte, size int)
}

const (
	attempts     = 4
	busyAttempts = 9 // busyAttempts add up to pauses of 76 seconds.
	firstPause   = 300 * time.Millisecond
	longPause    = 4 * time.Second // longPause is the shortest pause that causes a warning.
	longestWait  = 2 * time.Minute // longestWait limits the sum of the pauses for one request.
	maxDocument  = 128 << 20       // maxDocument is in bytes; the longest known document of npm has 60 MB.
)

// send sends a request, and repeats it while the registry is busy or does not respond. The answer has one of the wanted
// statuses.
func (c *Client) send(ctx context.Context, r Request, header http.Header, wanted ...int) (res *http.Response, err error) {
	err = c.withRetries(ctx, r, func() error {
		res, err = c.sendOnce(ctx, r, header, wanted)
		return err
	})

	return res, err
}

// sendOnce sends a request. The body of the answer fails when it stalls.
func (c *Client) sendOnce(ctx context.Context, r Request, header http.Header, wanted []int) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.URL, nil)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "%.200q is not a valid URL", r.URL)
	}

	for _, h := range []http.Header{r.Header, header} {
		for name, values := range h {
			req.Header[name] = values
		}
	}

	if r.Accept != "" {
		req.Header.Set("Accept", r.Accept)
	}

	began := time.Now()

	res, err := stall.Do(c.HTTP, req, cmp.Or(c.Stall, stall.Limit))
	if err != nil {
		c.trace(req, err.Error(), began)
		return nil, connectionError(ctx, req.URL, err)
	}

	c.trace(req, res.Status, began) //nolint:forbidigo // It is only traced.

	if slices.Contains(wanted, res.StatusCode) {
		res.Body = countingBody{res.Body}
		return res, nil
	}

	discard(res)

	return nil, c.statusError(req.URL, res)
}

func (c *Client) trace(r *http.Request, answer string, began time.Time) {
	if c.Trace != nil {
		c.Trace(r.Method, redact.URL(r.URL), answer, time.Since(began))
	}
}

// connectionError converts an error of the connection.
func connectionError(ctx context.Context, at *url.URL, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}

	var known *core.Error
	if errors.As(err, &known) {
		return known
	}

	if reason, hint := neterr.Proxy(err); reason != "" {
		return core.Errorf(core.Unavailable, "cannot reach the registry %s: %s", at.Host, reason).WithHint("%s", hint).WithCause(err)
	}

	var detail *url.Error
	if errors.As(err, &detail) {
		err = detail.Err // The URL may contain credentials.
	}

	return core.Errorf(core.Unavailable, "cannot reach the registry %s: %v", at.Host, err).
		WithHint("check your connection, proxy, and registry settings").WithCause(&retry.Temporary{Err: err})
}

// status is the cause of errors about an answer.
type status int

func (s status) Error() string { return fmt.Sprintf("status %d", int(s)) }

// Status returns the HTTP status that caused an error, or 0.
func Status(err error) int {
	code, _ := errors.AsType[status](err)
	return int(code)
}

// unsetRE matches an unexpanded variable in a login from .npmrc. Like npm, mcpm sends ${NAME} literally if the variable is not
// set.
var unsetRE = lazyregexp.New(`\$\{(\w+)\}`)

// Hint returns advice for a request that was refused or not found. sent holds the request's headers, and usual is the default
// hint.
func (c *Client) Hint(sent http.Header, usual string) string {
	if m := unsetRE.FindStringSubmatch(sent.Get("Authorization")); m != nil {
		return "set the variable " + m[1] + ": your .npmrc takes the login from it, and it is not set"
	}

	if c.Note != nil && c.Note() != "" {
		return usual + "\n" + c.Note()
	}

	return cmp.Or(c.Advice, usual)
}

// statusError converts the status of an answer.
func (c *Client) statusError(at *url.URL, res *http.Response) error {
	what := at.Host + at.EscapedPath()
	cause := status(res.StatusCode)

	var sent http.Header
	if res.Request != nil {
		sent = res.Request.Header
	}

	login := sent.Get("Authorization")

	code := res.StatusCode
	switch {
	case code == http.StatusNotFound || code == http.StatusGone:
		return core.Errorf(core.NotFound, "the registry does not have %s", what).WithCause(cause)
	case code == http.StatusUnauthorized && login != "" && !unsetRE.MatchString(login):
		return core.Errorf(core.Unauthenticated, "the registry refused your password or token for %s", what).
			WithHint("%s", c.Hint(sent, "it may be wrong or expired; replace it in .npmrc for npm, or in the configuration of uv or pip, or .netrc")).
			WithCause(cause)
	case code == http.StatusUnauthorized:
		return core.Errorf(core.Unauthenticated, "the registry asks for a password or token for %s", what).
			WithHint("%s", c.Hint(sent, "for npm, run npm login or put the token into .npmrc; for PyPI, use the configuration of uv or pip, or .netrc")).
			WithCause(cause)
	case code == http.StatusForbidden:
		return core.Errorf(core.Forbidden, "the registry does not allow access to %s", what).
			WithHint("%s", c.Hint(sent, "check the token in your configuration")).WithCause(cause)
	case code == http.StatusTooManyRequests || code >= http.StatusInternalServerError:
		return core.Errorf(core.Unavailable, "the registry %s does not work at the moment (status %d)", at.Host, code).WithHint("try again later").
			WithCause(retry.Busy(res, cause))
	default:
		_, hint := neterr.Status(res)

		return core.Errorf(core.Unavailable, "the registry answered the request for %s with %s", what, neterr.Describe(res)).
			WithHint("%s", cmp.Or(hint, "check your registry settings")).WithCause(cause)
	}
}
