package core

import (
	"context"
	"errors"
	"strconv"
	"time"
)

// maxRetryAfter is the maximum delay that other services can request.
const maxRetryAfter = time.Hour

// RetryAfter returns how long to wait before a retry, or 0 if err does not suggest one.
func RetryAfter(err error) time.Duration {
	var e *Error
	if errors.As(err, &e) {
		return e.RetryAfter
	}

	return 0
}

// ParseRetryAfter parses a Retry-After header with seconds or a date (RFC 9110, 10.2.3). It returns 0 if it is missing
// or in the past, and at most an hour.
func ParseRetryAfter(value string, now time.Time) time.Duration {
	if n, err := strconv.Atoi(value); err == nil {
		return time.Duration(min(max(n, 0), int(maxRetryAfter/time.Second))) * time.Second
	}

	for _, layout := range []string{"Mon, 02 Jan 2006 15:04:05 GMT", time.RFC850, time.ANSIC} {
		if at, err := time.Parse(layout, value); err == nil {
			return min(max(at.Sub(now), 0), maxRetryAfter)
		}
	}

	return 0
}

// Sleep waits until d has passed, or returns the error of ctx if that is done first.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}
