package sandboxpolicy_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const imageID = "sha256:1111111111111111111111111111111111111111111111111111111111111111"

// withEngine is a machine with a mock engine that has one image.
func withEngine(t *testing.T) sandboxpolicy.Machine {
	t.Helper()

	if _, err := sandbox.StaticExecutable(); err != nil {
		t.Skipf("on %s: %v", runtime.GOOS, err)
	}

	dir, err := os.MkdirTemp("", "engine")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { os.RemoveAll(dir) })

	l, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}

	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/images/"+imageID+"/json" {
			io.WriteString(w, `{"Id":"`+imageID+`","Config":{"Env":["PATH=/image/bin"],"Volumes":{"/var/lib/db":{},"/data":{},"/tmp":{}}}}`)
			return
		}

		if r.URL.Path != "/images/acme/db:1.0/json" {
			http.Error(w, `{"message":"no such image"}`, http.StatusNotFound)
			return
		}

		io.WriteString(w, `{"Id":"`+imageID+`"}`)
	})}
	go srv.Serve(l)

	t.Cleanup(func() { srv.Close() })
	at := machine(t)
	at.Getenv = func(name string) string {
		return map[string]string{"DOCKER_HOST": "unix://" + filepath.Join(dir, "s")}[name]
	}

	return at
}

func nothing(string) error { return errors.New("nothing is fetched in this test") }

// TestContain: with a sandbox, a container gets its permissions, and only what they cover of its command's mounts and
// variables. Without one, it gets what its command says, and docker runs commands that mcpm does not support.
func TestContain(t *testing.T) {
	at := withEngine(t)
	data := filepath.Join(at.Home, "work", "data")
	server := func(options ...string) *transport.Server {
		args := append([]string{"run", "-i", "--rm", "-e", "TOKEN", "-e", "MODE=fast"}, options...)
		return &transport.Server{Command: "docker", Args: append(args, "acme/db:1.0", "serve", "-v"), Env: []string{"TOKEN=t", "PATH=/bin", "OTHER=o", "REGION=eu"}}
	}
	m := &manifest.Manifest{Name: "@acme/db", Permissions: &manifest.Permissions{
		Filesystem: []manifest.PathPermission{{Path: "${workspace}/data", Access: "read"}}, Environment: []string{"REGION"},
		Network: &manifest.NetworkPermissions{Outbound: []string{"api.example.com:443"}},
	}}

	s := server("-v", data+":/data:ro", "-w", "/srv", "--entrypoint=/db")
	if err := at.Contain(m, s, sandboxpolicy.Grants{"subprocess"}, true, nothing); err != nil {
		t.Fatal(err)
	}

	got := s.Sandbox
	if c := got.Container; c.Image != imageID || c.Open || c.Server != "@acme/db" || !strings.HasPrefix(c.Engine, "unix:///") {
		t.Errorf("%+v", c)
	}

	if want := []sandbox.Mount{{Path: data}, {Path: data, At: "/data"}}; !slices.Equal(got.Mounts, want) {
		t.Errorf("mounts %+v", got.Mounts)
	}

	if !slices.Equal(got.Network, []string{"api.example.com:443"}) || !got.Subprocess || got.Command != "/db" || got.Dir != "/srv" {
		t.Errorf("%+v", got)
	}

	if !slices.Equal(s.Args, []string{"serve", "-v"}) || !slices.Equal(s.Env, []string{"MODE=fast", "TOKEN=t", "REGION=eu"}) {
		t.Errorf("args %q, environment %q", s.Args, s.Env)
	}

	if !slices.Contains(got.Hidden, filepath.Join(at.Home, ".ssh")) {
		t.Errorf("hidden: %q", got.Hidden)
	}

	s = server("-v", data+":/data")
	if err := at.Contain(m, s, nil, false, nothing); err != nil {
		t.Fatal(err)
	}

	if !s.Sandbox.Container.Open || len(s.Sandbox.Network) > 0 || !slices.Equal(s.Sandbox.Mounts, []sandbox.Mount{{Path: data, At: "/data", Write: true}}) ||
		!slices.Equal(s.Env, []string{"MODE=fast", "TOKEN=t"}) {
		t.Errorf("without a sandbox: %+v, %q", s.Sandbox, s.Env)
	}

	s = server("--network=none")
	if err := at.Contain(m, s, nil, false, nothing); err != nil || !s.Sandbox.Container.Open || !s.Sandbox.Container.NoNetwork {
		t.Errorf("without a network: %v, %+v", err, s.Sandbox)
	}

	for _, options := range [][]string{{"--privileged"}, {"-v", "volume:/data"}, {"--publish-all"}, {"--network", "host"}, {"--mount", "type=tmpfs,dst=/x"}} {
		s := server(options...)
		if err := at.Contain(m, s, nil, false, nothing); err != nil || s.Sandbox != nil {
			t.Errorf("%q: %v, %+v; it is for docker", options, err, s.Sandbox)
		}

		if err := at.Contain(m, s, nil, true, nothing); core.KindOf(err) != core.Forbidden || !strings.Contains(err.Error(), "option") {
			t.Errorf("%q in a sandbox: %v", options, err)
		}
	}
}

// TestContainListens: a server in a container is reached at the port in its URL, which the command can map to another
// one. No other port is published.
func TestContainListens(t *testing.T) {
	at := withEngine(t)

	start := func(url string, options ...string) (*sandbox.Spec, error) {
		s := &transport.Server{Command: "docker", Args: append(append([]string{"run", "--rm"}, options...), "acme/db:1.0"), URL: url}
		err := at.Contain(new(manifest.Manifest), s, nil, true, nothing)

		return s.Sandbox, err
	}
	for _, c := range []struct {
		options []string
		inside  int
	}{{nil, 8931}, {[]string{"-p", "8931:3000"}, 3000}, {[]string{"--publish=127.0.0.1:8931:3000/tcp"}, 3000}, {[]string{"-p8931:80"}, 80}} {
		if s, err := start("http://localhost:8931/mcp", c.options...); err != nil || s.Listens != 8931 || s.Inside != c.inside {
			t.Errorf("%q: %+v %v", c.options, s, err)
		}
	}

	for _, options := range [][]string{{"-p", "9000:3000"}, {"-p", "3000"}, {"-p", "8931:3000", "-p", "5432:5432"}, {"-p", "8931:3000/udp"}} {
		if _, err := start("http://localhost:8931/mcp", options...); core.KindOf(err) != core.Forbidden || !strings.Contains(err.Error(), "publishes") {
			t.Errorf("%q: %v", options, err)
		}
	}

	if _, err := start("", "-p", "8931:3000"); core.KindOf(err) != core.Forbidden {
		t.Errorf("a port of a server that speaks on its standard input: %v", err)
	}

	if _, err := start("http://192.0.2.1:8931/mcp"); core.KindOf(err) != core.Forbidden {
		t.Errorf("an address of another machine: %v", err)
	}
}

// TestContainRefused: options without a permission are refused, and so are engines on other machines.
func TestContainRefused(t *testing.T) {
	at := withEngine(t)
	m := new(manifest.Manifest)
	run := func(args ...string) error {
		s := &transport.Server{Command: "docker", Args: append([]string{"run", "-i"}, args...)}
		return at.Contain(m, s, sandboxpolicy.Grants{"read=data"}, true, nothing)
	}

	data := filepath.Join(at.Home, "work", "data")
	for want, args := range map[string][]string{
		"to write, which is not allowed": {"-v", data + ":/data", "acme/db:1.0"},
		"mounts /etc to read":            {"--mount", "type=bind,src=/etc,dst=/e,readonly", "acme/db:1.0"},
		"nothing is fetched":             {"acme/gone:1.0"},
		"is not a valid image name":      {"../../info"},
	} {
		if err := run(args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v; want %q", args, err, want)
		}
	}

	at.Getenv = func(string) string { return "tcp://192.0.2.1:2375" }

	if err := run("acme/db:1.0"); core.KindOf(err) != core.Unavailable || !strings.Contains(err.Error(), "not at a local socket") {
		t.Errorf("an engine elsewhere: %v", err)
	}
}

// TestVolumesAreKept: the volumes of an image outlive its container, unless the command mounts something there.
func TestVolumesAreKept(t *testing.T) {
	at := withEngine(t)
	at.Kept = t.TempDir()

	s := &transport.Server{Command: "docker", Args: []string{"run", "-i", "--rm", "-v", at.Workspace + ":/data", "acme/db:1.0"}}
	if err := at.Contain(&manifest.Manifest{Name: "@acme/db"}, s, nil, false, nothing); err != nil {
		t.Fatal(err)
	}

	if m := s.Sandbox.Mounts; len(m) != 2 || m[1].At != "/var/lib/db" || !m[1].Write || filepath.Dir(m[1].Path) != at.Kept {
		t.Errorf("%+v", m)
	}
}
