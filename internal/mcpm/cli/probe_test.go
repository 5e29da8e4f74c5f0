package cli_test

import (
	"os"
	"path/filepath"
	"testing"
)

// ownClock is the mcp.json of the clock server, whose program is on the PATH.
func ownClock(t *testing.T) string {
	t.Helper()

	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	if err := os.Symlink(exe, filepath.Join(dir, "clock-server")); err != nil {
		t.Skip(err)
	}

	// Programs are started from the PATH of the process, so these tests are not parallel.
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))

	return `{
  "name": "@acme/clock",
  "version": "1.0.0", // raise it
  "description": "Tells the time everywhere",
  "keywords": ["time"],
  "servers": {
    "default": {
      "command": "clock-server",
      "env": {"CLI_TEST_SERVER": "1", "CLOCK_ZONE": "${ZONE}"},
      "capabilities": {
        "tools": [
          // what all came for
          {"name": "now", "description": "Say when it is", "schema": {"type": "object"}},
          "later" // one day
        ]
      }
    }
  },
  "configuration": {"ZONE": {"description": "time zone", "default": "UTC"}}
}
`
}

// TestProbeRenews: init --probe only updates the capabilities in an existing mcp.json.
func TestProbeRenews(t *testing.T) {
	w := newWorld(t)
	w.write("shop/mcp.json", ownClock(t))
	out := w.transcript(cmds("init --probe --name @acme/other", "init --probe", "init --probe --yes")...)
	out += "\n-- mcp.json --\n" + w.read("shop/mcp.json")
	w.write("shop/mcp.json",
		`{"name": "@acme/files", "version": "1.0.0", "description": "Reads files", "servers": {"npm": {"package": {"registryType": "npm", "identifier": "files",
		"version": "1.0.0", "transport": {"type": "stdio"}, "packageArguments": [{"type": "positional", "valueHint": "directory", "isRequired": true}]}}}}`)
	golden(t, "init-probe.txt", out+"\n"+w.transcript(cmds("init --probe")...))
}
