package releaseage

import (
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 6, 10, 0, 0, 0, 0, time.UTC)

func TestParse(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"7": 7 * Day, "0.5": 12 * time.Hour, "7 days": 7 * Day, "1 week": 7 * Day, "3d": 3 * Day, "1d12h": 36 * time.Hour, "2 days, 1 hour": 49 * time.Hour,
		"P7D": 7 * Day, "PT90M": 90 * time.Minute, "P1DT1H": 25 * time.Hour, "2026-06-09T02:00:00+02:00": Day, "2026-06-09T00:00:00.000Z": Day,
	} {
		if got, err := Parse("x", text, Day, now); err != nil || now.Sub(got.Before) != want {
			t.Errorf("%q: %v, %v", text, now.Sub(got.Before), err)
		}
	}

	for _, text := range []string{"", "0", "false", "null", "P0D"} {
		if got, err := Parse("x", text, Day, now); err != nil || !got.Before.IsZero() {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}

	for _, text := range []string{"7", "-1", "P", "1 month", "P1M", "soon", "NaN", "1e99 days", "99999999 weeks"} {
		if got, err := Parse("x", text, 0, now); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("P1DT2H")
	f.Add("1 day, 2h ago")

	f.Fuzz(func(t *testing.T, text string) {
		limit, err := Parse("x", text, Day, now)
		if _, isTime := parseTime(strings.TrimSpace(text)); err == nil && !isTime && limit.Before.After(now) {
			t.Errorf("%q is in the future", text)
		}
	})
}

func TestStrictestRule(t *testing.T) {
	rules := Rules{
		{Limit: Limit{now.Add(-Day), "day"}, Except: []string{"@acme/*"}, Indexes: map[string]time.Time{"https://acme.example/simple": {}}},
		{Limit: Limit{now.Add(-7 * Day), "week"}, Except: []string{"@acme/*", "own"}, Packages: map[string]time.Time{"zod": {}}},
	}

	for _, c := range [][3]string{{"a", "", "week"}, {"zod", "", "day"}, {"@acme/db", "", ""}, {"own", "https://acme.example/simple/", ""}} {
		if got := rules.For(c[0], c[1]).Setting; got != c[2] {
			t.Errorf("%v: %q", c, got)
		}
	}
}
