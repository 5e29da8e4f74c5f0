package registry_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

func commandJSON(version, command string) string {
	return fmt.Sprintf(`{"name": "@acme/color", "version": %q, "description": "Mixes colors for an assistant.", "license": "MIT", "servers": {"a": %s}}`, version, command)
}

// TestPublishRefusesWhatUsersCannotStart: the hub finds missing files in a bundle from any client.
func TestPublishRefusesWhatUsersCannotStart(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.run(f.Service)
	_, err := f.Publishing.Publish(t.Context(), acme, registry.Publish{
		Format: core.FormatMCP, Manifest: []byte(commandJSON("1.0.0", `{"command": "python", "args": ["-m", "color_mcp.server"]}`)),
	})
	refused(t, "a module without files", err, core.Invalid, `servers.a starts the Python module "color_mcp.server", which would not be published`)

	for version, files := range map[string]map[string]string{
		"1.0.1": {"dist/index.js": `import {z} from "zod"`, "package.json": `{"dependencies":{"zod":"^3"}}`},
		"1.0.2": {"other.js": ""},
		"1.0.3": {"dist/index.js": `import {z} from "zod"`, "package.json": `{"dependencies":{"zod":"^3"}}`, "node_modules/zod/index.js": ""},
	} {
		manifest := commandJSON(version, `{"command": "node", "args": ["${bundle}/dist/index.js"]}`)
		files["mcp.json"] = manifest
		v, err := f.Publishing.Publish(t.Context(), acme, registry.Publish{Format: core.FormatMCP, Manifest: []byte(manifest), Bundle: bytes.NewReader(targz(t, files))})
		must(t, err)
		f.await(version, func() bool { return !f.state(v.ID).Pending() })

		want := core.Rejected
		if version == "1.0.3" {
			want = core.Published
		}

		if got := f.state(v.ID); got != want {
			t.Errorf("%s is %s, want %s", version, got, want)
		}

		stored, err := f.store.VersionByID(t.Context(), v.ID)
		must(t, err)

		if version == "1.0.2" && !strings.Contains(stored.Message, "build it first") {
			t.Errorf("the message %q does not say what to do", stored.Message)
		}
	}
}

// lines is a log for concurrent use.
type lines struct {
	mu sync.Mutex
	b  strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.b.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	return l.b.String()
}

// TestIncompleteVersionsAreLogged: incomplete versions from earlier releases are logged at each start, with the command
// that removes them. Complete ones are only read once.
func TestIncompleteVersionsAreLogged(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.publish("@acme/notes", "1.0.0")
	first := f.publish("@acme/color", "1.0.0")
	srv, err := f.Server(t.Context(), "@acme/color")
	must(t, err)

	old := *first
	old.State = core.Submitted
	old.ID, old.Version = uuid.Must(uuid.NewV7()).String(), "1.1.0"
	old.Manifest = []byte(commandJSON("1.1.0", `{"command": "python", "args": ["-m", "color_mcp.server"]}`))
	old.ManifestDigest = digest.SHA256(old.Manifest)
	must(t, f.store.Submit(t.Context(), core.Submission{Server: srv, Version: &old,
		Steps: []core.Step{{To: core.Validating}, {To: core.Scanning}, {To: core.Published}},
		Event: core.Event{At: f.clock.now(), Action: core.ActionVersionSubmitted, Subject: old.ID}}))

	for range 2 {
		log := &lines{}
		f.log = slog.New(slog.NewTextHandler(log, nil))
		stop := f.run(f.another())
		f.await("the log", func() bool { return strings.Contains(log.String(), "mcpm yank @acme/color@1.1.0") })
		stop()

		if text := log.String(); strings.Count(text, "is missing files and can't start") != 1 || !strings.Contains(text, "color_mcp.server") {
			t.Errorf("it logs %s", text)
		}
	}
}
