package manifest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/manifest"
)

// TestManyUnknownNames: the cost of a manifest grows with its size, counted in allocations. Suggestions compare names
// with each other, and 40 KB of them once took minutes.
func TestManyUnknownNames(t *testing.T) {
	cost := func(n int) float64 {
		var fields, configuration, variables strings.Builder
		for i := range n {
			fmt.Fprintf(&fields, `"field%d": 1, `, i)
			fmt.Fprintf(&configuration, `"CONF%d": {}, `, i)
			fmt.Fprintf(&variables, "${VAR%d}", i)
		}

		text := fmt.Appendf(nil, `{"name": "@acme/x", "version": "1.0.0", "description": "Does things", %s
			"configuration": {%s "LAST": {}}, "servers": {"a": {"command": "x", "args": ["%s"]}}}`, fields.String(), configuration.String(), variables.String())

		return testing.AllocsPerRun(1, func() {
			m, _, err := manifest.Parse(text)
			if err != nil {
				t.Fatal(err)
			}

			m.Validate(manifest.ForPublish)
		})
	}
	if one, two := cost(2000), cost(4000); two > 2.2*one {
		t.Errorf("%.0f allocations, and %.0f for twice the names", one, two)
	}
}
