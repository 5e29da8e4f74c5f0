package describe_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
)

func TestUndented(t *testing.T) {
	for text, want := range map[string]string{
		"":          "",
		"One line.": "One line.",
		"\n    Searches.\n\n      - a\n    b\n    ": "Searches.\n\n  - a\nb",
		"Searches.\n  a\nb":                         "Searches.\n  a\nb",
		"Searches.\n\ta\n\t b":                      "Searches.\na\n b",
	} {
		if got := describe.Undented(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestAsksForHosts(t *testing.T) {
	for want, hosts := range map[string][]string{
		"No network access.":                                {},
		"Connects to any website.":                          {"*:443", "*:80"},
		"Connects to *.acme.example:443 only.":              {"*.acme.example:443"},
		"Connects to any website and db.acme.example:5432.": {"*:443", "db.acme.example:5432"},
	} {
		asks := describe.Asks(&manifest.Manifest{Permissions: &manifest.Permissions{Network: &manifest.NetworkPermissions{Outbound: hosts}}})
		if len(asks) != 1 || asks[0].Text != want {
			t.Errorf("%v: got %v, want %q", hosts, asks, want)
		}
	}
}
