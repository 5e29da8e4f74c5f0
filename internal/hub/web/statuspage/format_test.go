package statuspage

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestRunsOfDays(t *testing.T) {
	t.Parallel()

	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	days := []wire.HealthDay{
		{Day: "2026-03-05", UpSeconds: 1000},
		{Day: "2026-03-06", UpSeconds: 999, DownSeconds: 1},
		{Day: "2026-03-07", UpSeconds: 998, DownSeconds: 2},
		{Day: "2026-03-08", UpSeconds: 950, DownSeconds: 50},
		{Day: "2026-03-09", UpSeconds: 949, DownSeconds: 51},
	}

	var got []string

	for _, r := range runsOf(days, now)[1:] { // The first run has the days before the first probe.
		got = append(got, r.title())
	}

	want := []string{"Mar 5 to Mar 6: at least 99.9% up", "Mar 7 to Mar 8: at least 95% up", "Mar 9: less than 95% up", "Mar 10: no data"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the runs (-want +got):\n%s", diff)
	}
}

func TestShortOutageIsNotRoundedAway(t *testing.T) {
	t.Parallel()

	if got := dayUptime(wire.HealthDay{UpSeconds: 86399, DownSeconds: 1}); !strings.HasPrefix(got, "99.9") {
		t.Errorf("a day with one second of downtime has %s, want just below 100%%", got)
	}

	if got := dayUptime(wire.HealthDay{}); got != "No data" {
		t.Errorf("a day without probes has %q, want No data", got)
	}
}

func TestUptimeNeedsADayOfProbes(t *testing.T) {
	t.Parallel()

	for up, want := range map[int64]string{180: "Checked for 3 minutes", 90000: "65.45% uptime"} {
		if got := uptimeText([]wire.HealthDay{{UpSeconds: up}}, new(65.454)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSpanIsInUTC(t *testing.T) {
	t.Parallel()

	start := time.Date(2026, 3, 10, 0, 30, 0, 0, time.FixedZone("Berlin", 3600))

	for end, want := range map[time.Time]string{
		{}:                          "Since Mar 9, 2026, 23:30 UTC",
		start.Add(10 * time.Minute): "Mar 9, 2026, 23:30 to 23:40 UTC",
		start.Add(time.Hour):        "Mar 9, 2026, 23:30 to Mar 10, 2026, 00:30 UTC",
	} {
		if got, _, _ := strings.Cut(Span(start, end), " ("); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
