package core_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func TestParseRetryAfter(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"": 0, "0": 0, "-5": 0, "60": time.Minute, "99999999": time.Hour, "99999999999999999999": 0, "soon": 0,
		"Fri, 01 May 2026 12:00:30 GMT":  30 * time.Second,
		"Fri, 01 May 2026 11:00:00 GMT":  0,
		"Sat, 02 May 2026 12:00:00 GMT":  time.Hour,
		"Friday, 01-May-26 12:00:30 GMT": 30 * time.Second,
		"Fri May  1 12:00:30 2026":       30 * time.Second,
	} {
		if got := core.ParseRetryAfter(value, now); got != want {
			t.Errorf("%q: %s, want %s", value, got, want)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	busy := core.Errorf(core.Unavailable, "busy")

	busy.RetryAfter = time.Minute
	for err, want := range map[error]time.Duration{
		nil: 0, fmt.Errorf("x"): 0, core.Errorf(core.Unavailable, "down"): 0, busy: time.Minute, fmt.Errorf("x: %w", busy): time.Minute,
	} {
		if got := core.RetryAfter(err); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}
