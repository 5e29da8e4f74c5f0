package cli_test

import (
	"regexp"
	"strings"
	"testing"
)

// TestToolsLocked: if the tools in the lockfile differ from the locked manifest, commands fail.
func TestToolsLocked(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
	w.must("install", "@acme/clock", "--yes", "--no-hosts")
	lock := w.read("shop/mcpm-lock.json")

	changed := regexp.MustCompile(`"tools": "sha256:..`).ReplaceAllString(lock, `"tools": "sha256:zz`)
	if changed == lock {
		t.Fatal(lock)
	}

	w.write("shop/mcpm-lock.json", changed)

	for _, verb := range []string{"run @acme/clock", "ci", "ci --offline"} {
		if code, _, errw := w.mcpm(strings.Fields(verb)...); code != 6 ||
			!strings.Contains(errw, "@acme/clock 1.0.0") || !strings.Contains(errw, "its tools do not match the lockfile") {
			t.Errorf("%s: exit %d, %s", verb, code, errw)
		}
	}
}

// TestVersionLocked: if the name or version in the lockfile differs from the locked manifest, commands fail, also
// without a hub.
func TestVersionLocked(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, looker, tgz(t, map[string]string{"look.sh": "#!/bin/sh\n"}))
	w.must("install", "@acme/looker", "--yes", "--no-hosts")

	asked, lock := w.read("shop/mcp.json"), w.read("shop/mcpm-lock.json")
	for _, change := range []struct{ name, old, new string }{
		{"@acme/looker", `"version": "1.0.0"`, `"version": "1.1.0"`},
		{"@acme/seer", "@acme/looker", "@acme/seer"},
	} {
		w.write("shop/mcp.json", strings.ReplaceAll(asked, change.old, change.new))
		w.write("shop/mcpm-lock.json", strings.ReplaceAll(lock, change.old, change.new))

		for _, verb := range []string{"run " + change.name, "--offline ci", "install", "--offline install"} {
			code, _, errw := w.mcpm(strings.Fields(verb)...)
			if code != 6 || !strings.Contains(errw, `manifest  "@acme/looker" "1.0.0"`) || !strings.Contains(errw, "restore mcpm-lock.json") {
				t.Errorf("%s: exit %d, %s", verb, code, errw)
			}
		}
	}
}

// TestInitNotBuilt: the file for node becomes a file of the bundle even if it is not built yet.
func TestInitNotBuilt(t *testing.T) {
	t.Parallel()

	w := newWorld(t)

	_, out, errw := w.mcpm("init", "--yes", "--dry-run", "--name", "@acme/weather",
		"--description", "Weather for all", "--command", "node dist/index.js --config none.js")
	if !strings.Contains(out, `"${bundle}/dist/index.js"`) || !strings.Contains(out, `"none.js"`) {
		t.Errorf("%s%s", out, errw)
	}
}
