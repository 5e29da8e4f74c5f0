package quiet

import (
	"testing"
	"time"
)

// TestEnd: measurements in a disturbed or incomplete window do not count, unless no window was quiet.
func TestEnd(t *testing.T) {
	start := time.Now()
	call := func(from, to float64) Call {
		at := func(x float64) time.Time { return start.Add(time.Duration(x * float64(window))) }
		return Call{at(from), at(to)}
	}

	calls := []Call{call(0.1, 0.2), call(0.9, 1.1), call(1.2, 1.3), call(1.9, 2.1), call(2.1, 2.4), call(2.9, 3.1)}
	for _, test := range []struct {
		windows []bool
		times   int
		quiet   time.Duration
	}{
		{[]bool{true, false, true}, 2, 2 * window}, {[]bool{false, false, false}, len(calls), 0},
		{[]bool{false, false, false, true}, len(calls), 0}, {[]bool{true, true, true}, 5, 3 * window},
	} {
		w := &Watch{stop: make(chan struct{}), done: make(chan struct{}), start: start, windows: test.windows}
		close(w.done)

		times, quiet := w.End(calls)
		if len(times) != test.times || quiet != test.quiet {
			t.Errorf("%v: %d calls in %s", test.windows, len(times), quiet)
		}
	}
}

func TestProcessors(t *testing.T) {
	all, stolen := processors()
	if stolen < 0 || stolen > all {
		t.Errorf("%d of %d stolen", stolen, all)
	}
}
