package cli_test

import (
	"strings"
	"testing"
)

// TestPublishCompares: a server is not published if its tools differ from mcp.json, unless it cannot start here.
func TestPublishCompares(t *testing.T) {
	w := newWorld(t)
	w.vars["MCPM_TOKEN"] = "good"
	text := ownClock(t)
	w.write("shop/mcp.json", text)
	out := w.transcript(cmds("publish", "publish --no-test --dry-run", "init --probe -q", "publish")...)
	w.write("shop/mcp.json", strings.NewReplacer("clock-server", "no-such-program", "1.0.0", "1.1.0").Replace(text))
	golden(t, "publish-tools.txt", out+"\n"+w.show("publish"))
}
