package web_test

import (
	"bytes"
	"image"
	"image/png"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/web/pictures"
)

// TestPictures: icons and the pictures of readmes come from this hub, whether they are in the bundle or on another host.
func TestPictures(t *testing.T) {
	t.Parallel()

	var drawn bytes.Buffer
	must(t, png.Encode(&drawn, image.NewNRGBA(image.Rect(0, 0, 8, 8))))

	host := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/icon.png" {
			http.NotFound(w, r)
			return
		}

		_, _ = w.Write(drawn.Bytes())
	}))
	t.Cleanup(host.Close)

	s := newSite(t)
	dir := t.TempDir()

	for name, text := range map[string]string{
		"mcp.json": `{"name": "@acme/shots", "version": "1.0.0", "title": "Shots", "description": "Takes pictures.", "icons": [{"src": "` +
			host.URL + `/icon.png"}], "servers": {"x": {"command": "bin/x"}}}`,
		"README.md":  "# Shots\n\n![Local](docs/a.png) ![Other](" + host.URL + "/icon.png) ![Gone](gone.png) ![Drawing](a.svg)\n",
		"docs/a.png": drawn.String(),
		"bin/x":      "#!/bin/sh\n",
	} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}

	files, err := bundle.Pack(dir, bundle.Options{})
	must(t, err)

	var packed bytes.Buffer

	_, err = bundle.Write(&packed, dir, files, bundle.Options{})
	must(t, err)

	owner := core.System("test")
	owner.Namespaces = []string{"acme"}
	manifest, err := os.ReadFile(filepath.Join(dir, "mcp.json"))
	must(t, err)
	_, err = s.registry.Publishing.Publish(t.Context(), owner, registry.Publish{Format: core.FormatMCP, Manifest: manifest, Bundle: &packed})
	must(t, err)

	runner := jobs.New(jobs.Config{Store: s.store, Log: slog.New(slog.DiscardHandler), Now: time.Now, Worker: "test"})
	s.registry.AddJobs(runner)
	must(t, runner.Drain(t.Context()))

	s.config.Cache = nil // The cache has pages from before.
	s.config.Pictures = pictures.New(pictures.Config{Dir: t.TempDir(), Client: host.Client()})
	s.handler = newHandler(s.config)

	page := s.page("GET", "/servers/@acme/shots", nil, 200)
	has(t, "the icon", page, `src="/tools/servers/@acme/shots/icon"`)

	if w := s.send("GET", "/servers/@acme/shots/icon", nil); w.Header().Get("Content-Type") != "image/png" {
		t.Errorf("the icon is %s", w.Header().Get("Content-Type"))
	}

	found := regexp.MustCompile(`src="/tools(/servers/[^"]+/pictures/[0-9a-f]+)" alt="(\w+)"`).FindAllStringSubmatch(page, -1)
	if len(found) != 2 {
		t.Fatalf("%d pictures: %v", len(found), found)
	}

	for _, f := range found {
		w := s.send("GET", f[1], nil)
		if want := map[string]int{"Local": 200, "Other": 200}[f[2]]; w.Code != want ||
			(want == 200 && (!bytes.Equal(w.Body.Bytes(), drawn.Bytes()) || !strings.Contains(w.Header().Get("Content-Security-Policy"), "sandbox"))) {
			t.Errorf("%s: %d, %v", f[2], w.Code, w.Header())
		}
	}

	if w := s.send("GET", "/servers/@acme/shots/v/1.0.0/pictures/0123", nil); w.Code != 404 {
		t.Errorf("a picture that the readme does not show: %d", w.Code)
	}

	host.Close()

	s.config.Pictures = pictures.New(pictures.Config{Dir: t.TempDir()})
	s.handler = newHandler(s.config)

	if w := s.send("GET", "/servers/@acme/shots/icon", nil); w.Header().Get("Content-Type") != "image/svg+xml" || !strings.Contains(w.Body.String(), ">S</text>") {
		t.Errorf("without the host the icon is %s", w.Body)
	}

	hasNot(t, "a hub that asks no other host", s.page("GET", "/servers/@acme/shots", nil, 200), "<img class=", `alt="Other"`)
}
