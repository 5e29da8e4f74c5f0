package cli_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestOpen(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.hub.home = map[string]string{
		"@acme/postgres": "https://acme.example/pg?a=1&b=$(reboot)", "@acme/reports": "javascript:alert(1)", "io.github.acme/tickets": "file:///etc/passwd",
	}
	text := w.transcript(cmds("open @acme/postgres", "open @acme/postgres --json",
		"open @acme/postgres --repository", "open @acme/postgres@1.4.0", "open @acme/nothing",
		"open @acme/postgres --repository --homepage", "open @acme/reports --homepage", "open io.github.acme/tickets --homepage")...)
	golden(t, "open.txt", text)

	if len(w.shown) > 0 {
		t.Errorf("without a terminal %q was opened", w.shown)
	}

	w.width = 80
	w.must("open", "@acme/postgres")
	w.must("open", "@acme/postgres", "--print")
	w.must("open", "@acme/postgres", "--homepage")
	w.mcpm("open", "@acme/reports", "--homepage")

	want := []string{w.hub.URL + "/servers/@acme/postgres", "https://acme.example/pg?a=1&b=$(reboot)"}
	if diff := cmp.Diff(want, w.shown); diff != "" {
		t.Errorf("the browser was sent elsewhere (-want +got):\n%s", diff)
	}
}

// completed returns the suggestions for a shell.
func (w *world) completed(args ...string) []string {
	_, out, _ := w.mcpm(append([]string{"__complete"}, args...)...)

	var names []string

	for line := range strings.Lines(out) {
		name, about, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if strings.ContainsAny(about, "\t\x1b") {
			w.t.Errorf("%q is not fit for a shell", about)
		}

		if !strings.HasPrefix(name, ":") && name != "" {
			names = append(names, name)
		}
	}

	slices.Sort(names)

	return names
}

func TestComplete(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.must("install", "io.github.acme/tickets", "--yes", "--no-hosts", "-q")

	for _, tt := range []struct {
		args string
		want []string
	}{
		{"install @acme/p", []string{"@acme/postgres"}},
		{"install acme/p", []string{"acme/postgres"}},
		{"install @ acme/p", []string{"acme/postgres"}},
		{"install io.github.acme/", []string{"io.github.acme/tickets"}},
		{"install post", []string{"acme/postgres"}},
		{"info @acme/postgres @acme/p", nil},
		{"run i", []string{"io.github.acme/tickets"}},
		{"run @acme/p", nil},
		{"export --format s", []string{"compose", "cyclonedx", "mcpb", "oci", "sbom", "server.json", "spdx"}},
		{"-C ../home run i", nil},
		{"--offline install @acme/p", nil},
		{"install ../../x", nil},
	} {
		if diff := cmp.Diff(tt.want, w.completed(strings.Fields(tt.args)...)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.args, diff)
		}
	}
}

func TestCompleteFlags(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.write("shop/mcp.json", `{"workspaces": ["api"]}`)
	w.write("shop/api/mcp.json", `{}`)

	for command, want := range map[string]string{"export --format": "compose", "init --template": "python", "install --workspace": "api"} {
		got := w.completed(append(strings.Fields(command), "")...)
		if !slices.Contains(got, want) {
			t.Errorf("%s: got %q, want %q among them", command, got, want)
		}
	}
}

// silentHub is a transport that never responds.
type silentHub struct{}

func (silentHub) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// TestCompleteNeverHangs: if the hub does not respond, installed servers are suggested within a second.
func TestCompleteNeverHangs(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.must("install", "io.github.acme/tickets", "--yes", "--no-hosts", "-q")
	w.http = &http.Client{Transport: silentHub{}}

	synctest.Test(t, func(t *testing.T) {
		done := make(chan []string, 1)

		go func() { done <- w.completed("install", "i") }()

		select {
		case got := <-done:
			if len(got) != 1 {
				t.Errorf("got %q, want the installed server", got)
			}
		case <-time.After(time.Second):
			t.Error("the completion still waits for the hub")
		}
	})
}
