package guard_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/guard"
)

// TestHiddenTools: tools that are denied or not selected are not in the list, and cannot be called.
func TestHiddenTools(t *testing.T) {
	working := func(c *guard.Config) { c.Pins = nil }
	for name, tt := range map[string]struct {
		settings []setting
		says     string
	}{
		"denied":                   {[]setting{ruled(t, `{"guard":{"*":{"tools":{"drop*":"deny"}}}}`)}, "forbids it"},
		"not selected":             {[]setting{func(c *guard.Config) { c.Only = []string{"que*"} }}, "not among the tools that the user selected"},
		"denied in a working copy": {[]setting{ruled(t, `{"guard":{"*":{"tools":{"drop*":"deny"}}}}`), working}, "forbids it"},
	} {
		r := newRig(t, t.TempDir(), tools(query, drop), tt.settings...)
		if got := r.ask(listTools); strings.Contains(got, `"drop"`) || !strings.Contains(got, `"query"`) {
			t.Errorf("%s: the list is %s", name, got)
		}

		if got := r.ask(callOf(2, "drop", "{}")); !strings.Contains(got, tt.says) || r.reached(`"drop"`) {
			t.Errorf("%s: %s", name, got)
		}

		if got := r.ask(callOf(3, "query", "{}")); !strings.Contains(got, "done") {
			t.Errorf("%s: %s", name, got)
		}
	}
}
