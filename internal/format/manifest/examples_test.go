package manifest_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/manifest"
)

func TestExamples(t *testing.T) {
	for example, want := range map[string]string{
		`{"request": "What time is it?"}`:                              "",
		`{"tool": "now", "arguments": {"zone": "UTC"}, "result": "a"}`: "",
		`{"resource": "clock://utc"}`:                                  "",
		`{}`:                                                           "needs a request",
		`{"request": "Now?", "arguments": {}}`:                         "needs a request",
		`{"tool": "now", "prompt": "now"}`:                             "only one of",
		`{"tool": "now", "arguments": [1]}`:                            "must be an object",
		`{"tool": "later"}`:                                            `declares no tool "later"`,
		`{"request": "` + strings.Repeat("a", 501) + `"}`:              "at most 500",
	} {
		m, _, err := manifest.Parse([]byte(`{"name": "@acme/clock", "version": "1.0.0", "description": "Tells the time.", "license": "MIT",
			"servers": {"s": {"url": "https://clock.example/mcp", "capabilities": {"tools": ["now"]}}}, "examples": [` + example + `]}`))
		if err != nil {
			t.Fatal(err)
		}

		got := ""

		for _, issue := range m.Validate(manifest.ForPublish) {
			if strings.HasPrefix(issue.Path, "examples[0]") {
				got += issue.Message
			}
		}

		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%.60s: %q", example, got)
		}
	}
}
