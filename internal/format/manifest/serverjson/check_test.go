package serverjson

import (
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	apiv0 "github.com/modelcontextprotocol/registry/pkg/api/v0"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// TestRulesOfTheOfficialRegistry: what only the official registry refuses is a warning.
func TestRulesOfTheOfficialRegistry(t *testing.T) {
	for _, c := range []struct{ kind, version, hint, want string }{
		{"npm", "1.0.0-next.1", "npx", ""},
		{"npm", "next", "npx", "npm-dist-tag"},
		{"pypi", "1.0", "uvx", ""},
		{"npm", "1.0.0", strings.Repeat("x", maxOfficial), "too-large-for-official-registry"},
	} {
		found := Check(&apiv0.ServerJSON{Packages: []model.Package{{RegistryType: c.kind, Identifier: "a", Version: c.version, RunTimeHint: c.hint}}})

		for _, rule := range []string{"npm-dist-tag", "too-large-for-official-registry"} {
			if slices.ContainsFunc(found, func(f Finding) bool { return f.Reference == rule && f.Severity == core.SeverityWarning }) != (rule == c.want) {
				t.Errorf("%s %s: want %q", c.kind, c.version, c.want)
			}
		}
	}
}
