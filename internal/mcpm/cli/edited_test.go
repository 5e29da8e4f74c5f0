package cli_test

import (
	"strings"
	"testing"
)

// TestEditedWhileInstalling: the user edits mcp.json while mcpm downloads. Both changes are kept.
func TestEditedWhileInstalling(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	for _, name := range []string{"@acme/first", "@acme/second"} {
		w.hub.add(t, `{"name": "`+name+
			`", "version": "1.0.0", "description": "Runs from its own files", "servers": {"default": {"command": "./run.sh"}}}`,
			tgz(t, map[string]string{"run.sh": "#!/bin/sh\n# " + name}))
	}

	w.write("shop/mcp.json", "{\n  \"dependencies\": {}\n}\n")
	w.hub.downloading = func() {
		w.write("shop/mcp.json", "{\n  // for the shop\n  \"license\": \"MIT\",\n  \"dependencies\": {}\n}\n")
	}

	if code, _, stderr := w.mcpm("install", "@acme/first", "--yes", "--no-hosts"); code != 0 {
		t.Fatal(stderr)
	}

	if got := w.read("shop/mcp.json"); !strings.Contains(got, "// for the shop") || !strings.Contains(got, "@acme/first") {
		t.Errorf("mcp.json is now\n%s", got)
	}

	// If the file is invalid, nothing changes.
	w.hub.downloading = func() { w.write("shop/mcp.json", "{ half a") }
	lock := w.read("shop/mcpm-lock.json")

	code, _, stderr := w.mcpm("install", "@acme/second", "--yes", "--no-hosts")
	if code == 0 || !strings.Contains(stderr, "mcp.json") || w.read("shop/mcp.json") != "{ half a" || w.read("shop/mcpm-lock.json") != lock {
		t.Errorf("exit %d, %s, and mcp.json is now\n%s", code, stderr, w.read("shop/mcp.json"))
	}
}
