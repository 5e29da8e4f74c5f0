package fetch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/retry"
)

// busy are the statuses of registries and proxies that probably work again soon.
var busy = []int{http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout}

// repeat calls request until it succeeds or fails for good. Only a busy registry is worth a long wait: a wrong address
// should fail at once.
func (c *Client) repeat(ctx context.Context, r Request, request func() error) error {
	var (
		last   error
		tries  int
		waited time.Duration
	)

	pause := func(ctx context.Context, d time.Duration) error {
		if waited += d; waited > longestWait || (tries >= attempts && !slices.Contains(busy, Status(last))) {
			return last
		}

		if d >= longPause {
			c.warn(r, "is busy; waiting up to 2 minutes")
		} else if errors.Is(last, errStalled) {
			c.warn(r, stalled)
		}

		if c.Sleep != nil {
			return c.Sleep(ctx, d)
		}

		return core.Sleep(ctx, d)
	}

	return retry.Policy{Attempts: busyAttempts, FirstPause: firstPause, MaxPause: longestWait, Sleep: pause}.Do(ctx, func() error {
		tries++
		last = request()

		return last
	})
}

// warn says something about the host of a request once, since many requests wait at the same time.
func (c *Client) warn(r Request, text string) {
	at, err := url.Parse(r.URL)
	if err != nil || c.Warnf == nil {
		return
	}

	if _, known := c.warned.LoadOrStore(at.Host+" "+text, true); !known {
		c.Warnf("%s %s", at.Host, text)
	}
}

const stalled = "stopped sending data; trying again"

var errStalled = errors.New("no data arrived")

// watchedBody cancels its request if a read takes too long. The time between reads does not count, since the caller may
// be busy.
type watchedBody struct {
	io.ReadCloser
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	limit  time.Duration
}

func watchStalls(ctx context.Context, cancel context.CancelCauseFunc, body io.ReadCloser, limit time.Duration) io.ReadCloser {
	timer := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %s", errStalled, limit)) })
	timer.Stop()

	return &watchedBody{ReadCloser: body, ctx: ctx, cancel: cancel, timer: timer, limit: limit}
}

// Read implements io.Reader.
func (w *watchedBody) Read(b []byte) (int, error) {
	w.timer.Reset(w.limit)
	n, err := w.ReadCloser.Read(b)
	w.timer.Stop()

	if err != nil && !errors.Is(err, io.EOF) && errors.Is(context.Cause(w.ctx), errStalled) {
		err = context.Cause(w.ctx)
	}

	return n, err
}

// Close implements io.Closer.
func (w *watchedBody) Close() error {
	defer w.cancel(nil)
	return w.ReadCloser.Close()
}
