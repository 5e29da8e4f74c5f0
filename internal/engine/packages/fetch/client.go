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
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
	"github.com/mcphub/mcphub/internal/lib/neterr"
)

// Client sends requests to registries. It is safe for concurrent use.
type Client struct {
	HTTP    *http.Client
	Dir     string // Dir is the cache of documents. It is "" for none.
	Offline bool   // Offline means to answer from the cache, or fail with Unavailable.

	// Trace tells of each request. It may be nil.
	Trace func(method, url, answer string, took time.Duration)

	// Sleep waits before another attempt. The default is core.Sleep.
	Sleep func(ctx context.Context, d time.Duration) error
}

// Request is a request for a document or a file.
type Request struct {
	URL    string
	Accept string      // Accept lists media types, or is "" for any.
	Header http.Header // Header has the credentials; they are not sent to another host after a redirect.

	// Arrived, if not nil, sees what Download has received so far of a file that fits into memory, and its announced size.
	Arrived func(text []byte, size int)
}

// These are the limits of requests.
const (
	attempts     = 4
	firstPause   = 300 * time.Millisecond
	longestPause = 30 * time.Second
	maxDocument  = 128 << 20 // maxDocument is in bytes; the longest known document of npm has 60 MB.
)

// send sends a request, and repeats it while the registry is busy or does not respond. The answer has one of the wanted
// statuses.
func (c *Client) send(ctx context.Context, r Request, header http.Header, wanted ...int) (res *http.Response, err error) {
	policy := retry.Policy{Attempts: attempts, FirstPause: firstPause, MaxPause: longestPause, Sleep: c.Sleep}

	err = policy.Do(ctx, func() error {
		res, err = c.once(ctx, r, header, wanted)
		return err
	})

	return res, err
}

func (c *Client) once(ctx context.Context, r Request, header http.Header, wanted []int) (*http.Response, error) {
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

	res, err := c.HTTP.Do(req)
	if err != nil {
		c.trace(req, err.Error(), began)
		return nil, unreachable(ctx, req.URL, err)
	}

	c.trace(req, res.Status, began)

	for _, status := range wanted {
		if res.StatusCode == status {
			return res, nil
		}
	}

	_, _ = io.Copy(io.Discard, io.LimitReader(res.Body, 64<<10)) // Reading the body lets the connection be used again.
	res.Body.Close()

	return nil, refused(req.URL, res)
}

func (c *Client) trace(r *http.Request, answer string, began time.Time) {
	if c.Trace != nil {
		c.Trace(r.Method, r.URL.Redacted(), answer, time.Since(began))
	}
}

// unreachable converts an error of the connection.
func unreachable(ctx context.Context, at *url.URL, err error) error {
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

// refused converts the status of an answer.
func refused(at *url.URL, res *http.Response) error {
	what := at.Host + at.EscapedPath()

	switch code := res.StatusCode; {
	case code == http.StatusNotFound || code == http.StatusGone:
		return core.Errorf(core.NotFound, "the registry does not have %s", what)
	case code == http.StatusUnauthorized:
		return core.Errorf(core.Unauthenticated, "the registry asks for a password or token for %s", what).
			WithHint("for npm, run npm login or put the token into .npmrc; for PyPI, use the configuration of uv or pip, or .netrc")
	case code == http.StatusForbidden:
		return core.Errorf(core.Forbidden, "the registry does not allow access to %s", what).WithHint("check the token in your configuration")
	case code == http.StatusTooManyRequests || code >= http.StatusInternalServerError:
		cause := fmt.Errorf("status %d", code)

		return core.Errorf(core.Unavailable, "the registry %s does not work at the moment (status %d)", at.Host, code).WithHint("try again later").
			WithCause(retry.Busy(res, cause))
	default:
		_, hint := neterr.Status(res)

		return core.Errorf(core.Unavailable, "the registry answered the request for %s with %s", what, neterr.Describe(res)).
			WithHint("%s", cmp.Or(hint, "check your registry settings"))
	}
}
