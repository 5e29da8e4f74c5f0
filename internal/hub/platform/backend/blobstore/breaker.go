package blobstore

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/mcphub/mcphub/internal/hub/platform/limiter"
	"github.com/mcphub/mcphub/internal/lib/stall"
)

const (
	readTime  = 8 * time.Second  // A bucket must begin its answer to a read within this time.
	writeTime = 15 * time.Minute // A write has its upload before the answer, or the copy of a large layer.
)

// breaker keeps requests from piling up at a bucket that has stopped answering. After a read has timed out, it sends one request at a time,
// and fails the others at once, until the bucket answers again.
type breaker struct {
	client   *http.Client
	readTime time.Duration

	mu      sync.Mutex
	answers int64 // answers counts the responses, to tell one slow request from a frozen bucket.
	frozen  bool
	trying  bool // trying reports whether a request is on its way to a frozen bucket.
}

func newBreaker(next s3.HTTPClient) *breaker {
	noRedirects := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	return &breaker{client: &http.Client{Transport: transport{next}, CheckRedirect: noRedirects}, readTime: readTime}
}

// Do implements s3.HTTPClient.
func (b *breaker) Do(r *http.Request) (*http.Response, error) {
	limiter.Leave(r.Context())

	limit := writeTime
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead

	if isRead {
		limit = b.readTime
	}

	done, ok := b.admit(isRead)
	if !ok {
		return nil, noAnswer{}
	}

	ctx, cancel := context.WithCancelCause(r.Context())
	timer := time.AfterFunc(limit, func() { cancel(noAnswer{}) })
	resp, err := stall.Do(b.client, r.WithContext(ctx), stall.Limit)

	timer.Stop()

	if err != nil && errors.Is(context.Cause(ctx), noAnswer{}) {
		err = noAnswer{}
	}

	done(err)

	if err != nil {
		cancel(nil)
		return nil, err
	}

	resp.Body = cancelingBody{resp.Body, cancel}

	return resp, nil
}

// admit reports whether a request may be sent, and returns the function that records its result. Only reads try a frozen bucket,
// because a write would wait too long.
func (b *breaker) admit(isRead bool) (done func(error), ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	isTrial := b.frozen
	if isTrial && (b.trying || !isRead) {
		return nil, false
	}

	b.trying = b.trying || isTrial
	before := b.answers

	return func(err error) {
		b.mu.Lock()
		defer b.mu.Unlock()

		b.trying = b.trying && !isTrial

		switch {
		case err == nil:
			b.answers++
			b.frozen = false
		case isRead && errors.Is(err, noAnswer{}) && b.answers == before:
			b.frozen = true
		}
	}, true
}

// noAnswer is a net.Error that the AWS library does not retry.
type noAnswer struct{}

func (noAnswer) Error() string        { return "the bucket does not answer" }
func (noAnswer) Timeout() bool        { return true }
func (noAnswer) Temporary() bool      { return false }
func (noAnswer) RetryableError() bool { return false }

// transport lets package stall use the client of the AWS library.
type transport struct{ s3.HTTPClient }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) { return t.Do(r) }

type cancelingBody struct {
	io.ReadCloser

	cancel context.CancelCauseFunc
}

func (b cancelingBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
