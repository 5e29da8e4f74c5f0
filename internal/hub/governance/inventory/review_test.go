package inventory

import "testing"

func TestOutcomes(t *testing.T) {
	for name, test := range map[string]struct {
		open     Open
		now      Exposure
		lacksOSV bool
		want     string
	}{
		"a machine runs it":            {now: Exposure{Running: 1, Unknown: 1}},
		"all have stopped it":          {now: Exposure{Stopped: 2}, want: Fixed},
		"one could not check":          {now: Exposure{Stopped: 2, Unknown: 1}, want: Unseen},
		"one left long ago":            {open: Open{Unseen: true}, now: Exposure{Stopped: 2}, want: Unseen},
		"the advisory was withdrawn":   {open: Open{FromOSV: true}, want: Lapsed},
		"the hub lost its copy of OSV": {open: Open{FromOSV: true}, lacksOSV: true},
		"the hub's own needs no OSV":   {now: Exposure{Stopped: 1}, lacksOSV: true, want: Fixed},
	} {
		test.open.observe(test.now, false, !test.lacksOSV)

		if test.open.Outcome != test.want {
			t.Errorf("%s: got %q, want %q", name, test.open.Outcome, test.want)
		}
	}
}
