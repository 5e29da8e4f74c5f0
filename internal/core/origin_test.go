package core_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

func TestCopiedFrom(t *testing.T) {
	for origin, want := range map[string]string{
		"official":         "imported from the official MCP Registry",
		"mcpm.sh":          "imported from mcpm.sh",
		"hub.acme.example": "mirrored from hub.acme.example",
	} {
		if got := core.CopiedFrom(origin); got != want {
			t.Errorf("%s: got %q, want %q", origin, got, want)
		}
	}
}
