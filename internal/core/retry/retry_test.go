package retry

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"
)

func TestDo(t *testing.T) {
	busy := func(after time.Duration) error {
		return fmt.Errorf("request: %w", &Temporary{Err: io.EOF, After: after})
	}

	for name, c := range map[string]struct {
		results []error
		pauses  string
	}{
		"success":                 {[]error{busy(0), nil}, "[1s]"},
		"a permanent failure":     {[]error{io.EOF}, "[]"},
		"all attempts fail":       {[]error{busy(0), busy(0), busy(0), busy(0), busy(0)}, "[1s 2s 4s 5s]"},
		"a requested pause":       {[]error{busy(3 * time.Second), busy(time.Second), nil}, "[3s 2s]"},
		"a pause above the limit": {[]error{busy(time.Minute)}, "[]"},
	} {
		var pauses []time.Duration

		policy := Policy{Attempts: 5, FirstPause: time.Second, MaxPause: 5 * time.Second, Sleep: func(_ context.Context, d time.Duration) error {
			pauses = append(pauses, d)
			return nil
		}}

		err := policy.Do(t.Context(), func() error { return c.results[len(pauses)] })
		if !errors.Is(err, c.results[len(c.results)-1]) || fmt.Sprint(pauses) != c.pauses {
			t.Errorf("%s: %v after the pauses %v", name, err, pauses)
		}
	}
}
