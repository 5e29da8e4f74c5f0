package engine_test

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox/engine"
)

// at is a machine with environment variables.
func at(home string, env map[string]string) engine.Place {
	return engine.Place{Home: home, Getenv: func(name string) string { return env[name] }}
}

// listening is a socket with a server.
func listening(t *testing.T, handler http.Handler) string {
	t.Helper()

	dir, err := os.MkdirTemp("", "engine")
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { os.RemoveAll(dir) })

	l, err := net.Listen("unix", filepath.Join(dir, "docker.sock"))
	if err != nil {
		t.Fatal(err)
	}

	srv := &http.Server{Handler: handler}
	go srv.Serve(l)

	t.Cleanup(func() { srv.Close() })

	return filepath.Join(dir, "docker.sock")
}

// TestFind: the configured engine is found in the same way as by its own program. Engines on other machines are refused
// with the reason.
func TestFind(t *testing.T) {
	socket := listening(t, http.NotFoundHandler())
	home := t.TempDir()

	id := sha256.Sum256([]byte("mine"))
	for file, text := range map[string]string{
		".docker/config.json": `{"currentContext": "mine"}`,
		".docker/contexts/meta/" + hex.EncodeToString(id[:]) + "/meta.json": `{"Endpoints": {"docker": {"Host": "unix://` + socket + `"}}}`,
	} {
		path := filepath.Join(home, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for name, try := range map[string]struct {
		runtime, home string
		env           map[string]string
	}{
		"DOCKER_HOST":      {"docker", "/none", map[string]string{"DOCKER_HOST": "unix://" + socket}},
		"any":              {"", "/none", map[string]string{"DOCKER_HOST": "unix:///none", "CONTAINER_HOST": "unix://" + socket}},
		"a context":        {"docker", home, nil},
		"XDG_RUNTIME_DIR":  {"docker", "/none", map[string]string{"XDG_RUNTIME_DIR": filepath.Dir(socket)}},
		"a path of podman": {"/usr/bin/podman", "/none", map[string]string{"CONTAINER_HOST": "unix://" + socket}},
	} {
		c, err := engine.Find(try.runtime, at(try.home, try.env))
		if err != nil || c.Address != "unix://"+socket {
			t.Errorf("%s: %v, %v", name, c, err)
		}
	}

	for host, want := range map[string]string{
		"tcp://192.0.2.1:2375": "not at a local socket", "ssh://me@example.com": "not at a local socket", "unix:///none/at/all": "no container engine",
	} {
		if _, err := engine.Find("docker", at("/none", map[string]string{"DOCKER_HOST": host})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", host, err, want)
		}
	}

	if c, err := engine.New("unix:///home/me/.docker/desktop/docker.sock"); err != nil || !c.Virtual {
		t.Errorf("Docker Desktop: %+v, %v", c, err)
	}

	if _, err := engine.Find("lxc", at("/none", nil)); err == nil {
		t.Error("lxc is taken for an engine")
	}
}

// TestAnswers: hostile and broken responses give a short error on one line, and missing objects have their own kind of
// error.
func TestAnswers(t *testing.T) {
	socket := listening(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/images/gone/json":
			http.Error(w, `{"message":"no such image"}`, http.StatusNotFound)
		case "/images/odd/json":
			w.WriteHeader(http.StatusInternalServerError)
			fmt.Fprintf(w, `{"message":"a\nb\u001b[31m%s"}`, strings.Repeat("x", 1000))
		case "/images/endless/json":
			for range 20 << 10 {
				if _, err := w.Write(make([]byte, 1<<10)); err != nil {
					return
				}
			}
		case "/info":
			io.WriteString(w, `{"ServerVersion":"4.3.1","BuildahVersion":"1.28","SecurityOptions":["name=rootless"],"PidsLimit":true}`)
		case "/containers/busy":
			w.WriteHeader(http.StatusConflict)
		case "/containers/create":
			io.WriteString(w, `{}`)
		}
	}))

	c, err := engine.New("unix://" + socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if _, err := c.Image(t.Context(), "gone"); !errors.Is(err, engine.ErrNotFound) {
		t.Errorf("gone: %v", err)
	}

	if _, err := c.Image(t.Context(), "odd"); err == nil || len(err.Error()) > 700 ||
		strings.ContainsAny(err.Error(), "\n\x1b") || errors.Is(err, engine.ErrNotFound) {
		t.Errorf("odd: %q", err)
	}

	if _, err := c.Image(t.Context(), "endless"); err == nil {
		t.Error("an endless answer is taken for an image")
	}

	for _, ref := range []string{"../info", "a/json?x", "a%2f", "a#b", "//x"} {
		if _, err := c.Image(t.Context(), ref); err == nil || !strings.Contains(err.Error(), "not a valid image name") {
			t.Errorf("%s: %v", ref, err)
		}
	}

	if info, err := c.Info(t.Context()); err != nil || !info.Podman || !info.Rootless || !info.PidsLimit {
		t.Errorf("%+v, %v", info, err)
	}

	if err := c.Remove(t.Context(), "busy"); err != nil {
		t.Errorf("one that is being removed: %v", err)
	}

	if _, _, err := c.Create(t.Context(), new(engine.Config)); err == nil {
		t.Error("a container without a name is taken")
	}
}

// TestNewEngine: future engines refuse paths without a version, and report errors only in errorDetail.
func TestNewEngine(t *testing.T) {
	socket := listening(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/_ping":
			w.Header().Set("Api-Version", "1.55")
		case "/v1.55/info":
			io.WriteString(w, `{"ServerVersion":"40.0.0"}`)
		case "/v1.55/images/create":
			io.WriteString(w, `{"status":"Pulling"}`+"\n"+`{"errorDetail":{"message":"manifest unknown"}}`)
		default:
			http.Error(w, `{"message":"a version is required"}`, http.StatusBadRequest)
		}
	}))

	c, err := engine.New("unix://" + socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if info, err := c.Info(t.Context()); err != nil || info.ServerVersion != "40.0.0" {
		t.Errorf("%+v, %v", info, err)
	}

	if err := c.Pull(t.Context(), "acme/weather", "sha256:0", nil, func(int64, int64) {}); err == nil || err.Error() != "manifest unknown" {
		t.Errorf("pull: %v", err)
	}

	if _, err := c.Import(t.Context(), strings.NewReader("")); err == nil || err.Error() != "manifest unknown" {
		t.Errorf("import: %v", err)
	}
}

// TestRemoveTriesAgain: Docker fails to remove a container that exits while it is being killed, and has by then canceled its
// automatic removal.
func TestRemoveTriesAgain(t *testing.T) {
	var attempts atomic.Int32

	socket := listening(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/containers/exiting":
			if attempts.Add(1) == 1 {
				http.Error(w, `{"message":"could not kill the container"}`, http.StatusInternalServerError)
			}
		case "/containers/stuck":
			http.Error(w, `{"message":"the disk is busy"}`, http.StatusInternalServerError)
		}
	}))

	c, err := engine.New("unix://" + socket)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if err := c.Remove(t.Context(), "exiting"); err != nil {
		t.Errorf("a container that exits: %v", err)
	}

	if err := c.Remove(t.Context(), "stuck"); err == nil || !strings.Contains(err.Error(), "the disk is busy") {
		t.Errorf("a container that cannot be removed: %v", err)
	}
}
