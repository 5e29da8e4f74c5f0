package idle

import "testing"

func TestMemoryIsReleasedOnceAfterWork(t *testing.T) {
	t.Parallel()

	var seen activity

	for _, step := range []struct {
		name      string
		allocated uint64
		want      bool
	}{
		{"the start", 8 << 20, false},
		{"the first quiet interval", 8<<20 + 100, true},
		{"the next one", 8<<20 + 200, false},
		{"a call", 9 << 20, false},
		{"another call", 10 << 20, false},
		{"the end of the calls", 10 << 20, true},
	} {
		if got := seen.hasSettled(step.allocated); got != step.want {
			t.Errorf("after %s, it releases: %v, want %v", step.name, got, step.want)
		}
	}
}
