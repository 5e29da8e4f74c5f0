package core

import (
	"context"
	"io"
	"time"
)

// Blobs stores files by the digest of their content.
type Blobs interface {
	// Write stores the content of r, and returns "sha256:<hex>" and the size. A blob is either complete or missing.
	// Writing the same content again is no error. It fails with TooLarge, and stores nothing, if there are more than
	// max bytes.
	Write(ctx context.Context, r io.Reader, max int64) (digest string, size int64, err error)

	// Open returns a reader for length bytes from offset, or to the end if length is negative. It fails with NotFound
	// if there is no such blob, and with Invalid if digest is not "sha256:" and 64 hex digits.
	Open(ctx context.Context, digest string, offset, length int64) (io.ReadCloser, error)

	// Size returns the size in bytes. It fails with NotFound if there is no such blob.
	Size(ctx context.Context, digest string) (int64, error)

	// Remove deletes a blob. It is no error if it does not exist.
	Remove(ctx context.Context, digest string) error

	// List calls fn for each digest in order, until fn fails.
	List(ctx context.Context, fn func(digest string) error) error

	// Check fails with Unavailable if blobs cannot be read and written.
	Check(ctx context.Context) error
}

// Cache stores bytes temporarily. They can disappear at any time.
type Cache interface {
	// Get returns a value, or false if there is none or it has expired. The caller must not change the bytes.
	Get(ctx context.Context, key string) ([]byte, bool)

	// Set stores a value for ttl. The cache may remove it earlier.
	Set(ctx context.Context, key string, value []byte, ttl time.Duration)
}

// Rate is a maximum number of calls in a period.
type Rate struct {
	Limit  int
	Window time.Duration
}

// Allowance is the result of Limiter.Allow.
type Allowance struct {
	OK        bool
	Limit     int
	Remaining int
	Reset     time.Duration // Reset is the time until Remaining is back at Limit.
	Retry     time.Duration // Retry is the time until the next call is allowed, or 0.
}

// Limiter limits the rate of calls.
type Limiter interface {
	// Allow counts a call for key, and returns whether it is within the rate. It allows calls that are spread evenly
	// over the period, and a burst of up to Limit calls.
	Allow(ctx context.Context, key string, rate Rate) Allowance

	// Peek returns what Allow would, without counting a call.
	Peek(ctx context.Context, key string, rate Rate) Allowance
}

// Pinger can check whether it works.
type Pinger interface {
	// Ping fails with Unavailable and the name of the part that does not respond.
	Ping(ctx context.Context) error
}
