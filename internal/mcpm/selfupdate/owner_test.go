package selfupdate

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// TestOwner: hints only have names that the release was built with.
func TestOwner(t *testing.T) {
	const names = "npm=%40acme%2Fmcpm&homebrew=acme%2Ftap%2Fmcpm&scoop=acme%2Facme-mcpm&winget=Acme.Mcpm&homepage=https%3A%2F%2Facme.example"

	for _, c := range []struct{ program, names, want string }{
		{"/lib/node_modules/@acme/mcpm-linux-x64/bin/mcpm", names, "npm install -g @acme/mcpm@latest"},
		{"/opt/homebrew/Cellar/mcpm/1.0.0/bin/mcpm", names, "brew upgrade acme/tap/mcpm"},
		{"C:/Users/a/scoop/apps/acme-mcpm/1.0.0/mcpm.exe", names, "scoop update acme-mcpm"},
		{"C:/Users/a/WinGet/Packages/x/mcpm.exe", names, "winget upgrade --exact --id Acme.Mcpm"},
		{"C:/ProgramData/chocolatey/lib/x/mcpm.exe", names, "upgrade the package that contains C:/"},
		{"/lib/node_modules/x/mcpm", "", "upgrade the package that contains /lib/node_modules/x/mcpm"},
		{"/nix/store/x/bin/mcpm", names, "upgrade the package that contains"},
		{"/usr/bin/mcpm", names, " file from https://acme.example, then run: sudo "},
	} {
		if by := Owner(c.program, c.names, func(string) string { return "" }); by == nil || !strings.Contains(by.Command, c.want) {
			t.Errorf("%s: %+v", c.program, by)
		}
	}

	if e := WithHomepage(core.Errorf(core.Unavailable, "no hub"), names).(*core.Error); !strings.HasSuffix(e.Hint, "at https://acme.example") {
		t.Error(e.Hint)
	}

	if e := WithHomepage(core.Errorf(core.Unavailable, "no hub"), "").(*core.Error); !strings.HasSuffix(e.Hint, "go install ./cmd/mcpm") {
		t.Error(e.Hint)
	}

	if by := Owner("/home/a/.local/bin/mcpm", names, func(string) string { return "" }); by != nil {
		t.Errorf("%+v", by)
	}
}
