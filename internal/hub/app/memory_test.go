package app

import "testing"

// TestMemoryLimit: garbage takes at most a quarter of the live heap and a little more, and small hubs have a fixed limit.
func TestMemoryLimit(t *testing.T) {
	t.Parallel()

	const mib = 1 << 20

	for _, tt := range []struct{ live, other, want int64 }{
		{0, 0, 64 * mib},
		{20 * mib, 10 * mib, 74 * mib},
		{80 * mib, 20 * mib, 136 * mib},
		{4000 * mib, 100 * mib, 5124 * mib},
	} {
		if got := memoryLimit(tt.live, tt.other); got != tt.want {
			t.Errorf("%d MiB live, %d MiB other: limit %d MiB, want %d", tt.live/mib, tt.other/mib, got/mib, tt.want/mib)
		}
	}
}
