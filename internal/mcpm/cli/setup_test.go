package cli_test

import (
	"runtime"
	"strings"
	"testing"
)

// TestSetUp: install asks for what a server needs, and starts it before the project changes.
func TestSetUp(t *testing.T) {
	t.Parallel()

	if runtime.GOOS != "linux" {
		t.Skip("servers only start without a question where the sandbox is the default")
	}

	w := newWorld(t)
	w.stock()

	needy := strings.Replace(clock(t, "1.0.0", `["now"]`), `"configuration": {`,
		`"configuration": {"PORT": {"type": "number", "required": true}, "directory": {"type": "filepath", "required": true}, `, 1)
	w.hub.add(t, needy, nil)

	w.width, w.input = 100, "c\nmany\n80\n\nMars\n--title 'two words'\n"
	text := w.show("install", "@acme/clock", "--no-hosts")

	w.input = "y\n\nn\n"
	text += "\n" + w.show("install", "@acme/reports", "--no-hosts")

	w.width, w.input = 0, ""
	text += "\n" + w.transcript(cmds("config clock --json", "list", "install -g @acme/clock --yes --no-hosts")...)
	golden(t, "setup.txt", text)
}
