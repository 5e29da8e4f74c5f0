package cli_test

import (
	"os"
	"strings"
	"testing"
)

// A hub answers for the old and the new name of a server, whose manifests keep the name that they were published with.
func TestRenamedServer(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.hub.add(t, clock(t, "1.0.0", `["now"]`), nil)
	w.hub.versions["acme/watch"] = w.hub.versions["acme/clock"]

	w.must("install", "@acme/watch", "--yes", "--no-hosts", "--no-start")
	w.must("export", "@acme/watch", "--format", "server.json")
	w.must("install", "--no-hosts")

	if err := os.RemoveAll(w.path("home", ".mcpm")); err != nil {
		t.Fatal(err)
	}

	w.must("ci")
	w.must("ci", "--offline")

	for _, file := range []string{"shop/mcp.json", "shop/mcpm-lock.json"} {
		w.write(file, strings.ReplaceAll(w.read(file), "acme/watch", "acme/other"))
	}

	w.says(6, "does not match the lockfile", "ci --offline")
}
