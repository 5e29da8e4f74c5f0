package pypi

import (
	"crypto/md5"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/engine/packages/releaseage"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// htmlIndex serves a world as private indexes do: in HTML, without metadata files, and with relative links after a redirect.
type htmlIndex struct {
	world     world
	digest    func(file []byte) string
	head      string
	downloads atomic.Int32
}

func (h *htmlIndex) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if project, ok := strings.CutPrefix(r.URL.Path, "/simple/"); ok {
		http.Redirect(w, r, "/repository/hosted/simple/"+project, http.StatusFound)
		return
	}

	page := ""

	for _, key := range slices.Sorted(maps.Keys(h.world)) {
		name, version, _ := strings.Cut(key, " ")

		tags := h.world[key].tags
		if tags == nil {
			tags = []string{"py3-none-any"}
		}

		for _, tag := range tags {
			o, file := h.world[key], name+"-"+version+"-"+tag+".whl"
			o.files = map[string]string{name + ".tag": tag + o.builds}

			switch r.URL.Path {
			case "/repository/hosted/packages/" + file:
				h.downloads.Add(1)

				_, _ = w.Write(o.wheel(name, version))

				return
			case "/repository/hosted/simple/" + name + "/":
				page += fmt.Sprintf(`<a href="../../packages/%s%s" data-upload-time=%q>%[1]s</a>`, file, h.digest(o.wheel(name, version)), o.date)
			}
		}
	}

	if page == "" {
		http.NotFound(w, r)
		return
	}

	fmt.Fprintf(w, "<!DOCTYPE html><html><head>%s</head><body>%s</body></html>", h.head, page)
}

func withSHA256(file []byte) string { return fmt.Sprintf("#sha256=%x", sha256.Sum256(file)) }

// machine returns an engine with an empty store.
func (h *htmlIndex) machine(t *testing.T) *Engine {
	e, _ := serve(t, h)
	e.Store = contentstore.Store{Dir: t.TempDir()}
	t.Cleanup(e.Close)

	return e
}

// installedTag installs a lock, and returns which wheel of b it has.
func installedTag(t *testing.T, e *Engine, l *Lock) (string, error) {
	b, err := e.Store.NewBuilder()
	if err == nil {
		err = e.Install(t.Context(), "a", l.Packages, b)
	}

	tag, _ := os.ReadFile(filepath.Join(b.Dir(), "b.tag"))

	return string(tag), err
}

// TestIndexesWithoutSHA256: Gemfury and older versions of Nexus state an MD5, and a directory on a web server nothing.
func TestIndexesWithoutSHA256(t *testing.T) {
	for name, digest := range map[string]func([]byte) string{
		"md5": func(file []byte) string { return fmt.Sprintf("#md5=%x", md5.Sum(file)) }, "none": func([]byte) string { return "" },
	} {
		w, _ := parseWorld("a 1.0 | b\nb 1.0 tag:py3-none-manylinux_2_17_x86_64 tag:py3-none-win_amd64 tag:py3-none-linux_s390x")
		h := &htmlIndex{world: w, digest: digest}
		e := h.machine(t)

		l, err := e.Resolve(t.Context(), Package{Name: "a"})
		if err != nil {
			t.Fatal(name, err)
		}

		if tag, err := installedTag(t, e, l); err != nil || !strings.Contains(tag, "manylinux") || h.downloads.Load() != 3 {
			t.Errorf("%s: %s after %d downloads: %v", name, tag, h.downloads.Load(), err)
		}

		windows := h.machine(t)
		windows.Python = wheel.CPython(wheel.System{OS: "win32", Machine: "AMD64"}, 12, 1)

		if tag, err := installedTag(t, windows, l); err != nil || tag != "py3-none-win_amd64" {
			t.Errorf("%s on Windows: %s, %v", name, tag, err)
		}

		replaced := &htmlIndex{world: maps.Clone(w), digest: digest}
		replaced.world["b 1.0"] = offer{tags: w["b 1.0"].tags, builds: "again"}

		if _, err := installedTag(t, replaced.machine(t), l); core.KindOf(err) != core.Integrity {
			t.Errorf("%s with a replaced file: %v", name, err)
		}
	}

	wrong := &htmlIndex{world: world{"a 1.0": {}}, digest: func([]byte) string { return "#md5=" + strings.Repeat("0", 32) }}
	if _, err := wrong.machine(t).Resolve(t.Context(), Package{Name: "a"}); core.KindOf(err) != core.Integrity {
		t.Errorf("a wrong MD5: %v", err)
	}
}

func TestIndexThatForbidsWhatItLacks(t *testing.T) {
	_, torch := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))

	for _, absent := range [][]int{nil, {http.StatusForbidden}} {
		e, _ := serve(t, world{"a 1.0": {}})
		e.Indexes = append([]Index{{URL: torch, Absent: absent}}, e.Indexes...)

		if _, err := e.Resolve(t.Context(), Package{Name: "a"}); (err == nil) != (absent != nil) {
			t.Errorf("%v: %v", absent, err)
		}
	}
}

func TestCredentialsOfFiles(t *testing.T) {
	token := func(text string) http.Header { return http.Header{"Authorization": {text}} }
	list := []Index{{URL: "https://acme.example/projects/1/simple", Header: token("one")}, {URL: "https://acme.example/projects/2/simple", Header: token("two")}}

	for at, want := range map[string]string{
		"https://acme.example:443/projects/2/files/a.whl": "https://acme.example/projects/2/files/a.whl two",
		"http://acme.example/projects/1/files/a.whl":      "https://acme.example/projects/1/files/a.whl one",
		"https://files.example/projects/1/a.whl":          "https://files.example/projects/1/a.whl ",
	} {
		if r := requestFor(list, at); r.URL+" "+r.Header.Get("Authorization") != want {
			t.Errorf("%s: %+v", at, r)
		}
	}
}

// TestWait: the waiting time of uv limits the choice, and not what is locked.
func TestWait(t *testing.T) {
	w, _ := parseWorld("a 1.0 2026-01-01 | b\nb 1.0 2025-12-01\nb 1.1 2026-03-01\nc 1.0")
	h := &htmlIndex{world: w, digest: withSHA256}
	careful := func() *Engine {
		e := h.machine(t)
		e.Wait = func(string, string) releaseage.Limit {
			return releaseage.Limit{Before: time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC), Setting: "exclude-newer of uv"}
		}

		return e
	}

	if l, err := careful().Resolve(t.Context(), Package{Name: "a"}); err != nil || here(t, l, linux()) != "a 1.0, b 1.0" {
		t.Fatal(l, err)
	}

	_, err := careful().Resolve(t.Context(), Package{Name: "c"})
	if known, ok := errors.AsType[*core.Error](err); !ok || !strings.Contains(known.Message, "has no date") || !strings.Contains(known.Hint, "exclude-newer of uv") {
		t.Error(err)
	}

	l, err := h.machine(t).Resolve(t.Context(), Package{Name: "a"})
	if err != nil || here(t, l, linux()) != "a 1.0, b 1.1" {
		t.Fatal(l, err)
	}

	if _, err := installedTag(t, careful(), l); err != nil {
		t.Error(err)
	}
}

// TestOldServersOnPrivateIndexes: the dates in HTML also keep the major versions of a server's time.
func TestOldServersOnPrivateIndexes(t *testing.T) {
	w, _ := parseWorld("a 1.0 2025-01-01 | b\nb 1.0 2024-12-01\nb 1.5 2025-06-01\nb 2.0 2026-01-01")

	l, err := (&htmlIndex{world: w, digest: withSHA256}).machine(t).Resolve(t.Context(), Package{Name: "a"})
	if err != nil || here(t, l, linux()) != "a 1.0, b 1.5" {
		t.Fatal(l, err)
	}
}

func TestProjectStatus(t *testing.T) {
	for status, want := range map[string]string{"active": "", "archived": "the PyPI project a is archived: moved", "quarantined": "the PyPI project a is quarantined: moved"} {
		head := `<meta name="pypi:project-status" content="` + status + `"><meta name="pypi:project-status-reason" content="moved">`
		e, said := (&htmlIndex{world: world{"a 1.0": {}}, digest: withSHA256, head: head}).machine(t), ""
		e.Fetch.Warnf = func(format string, args ...any) { said = fmt.Sprintf(format, args...) }

		_, err := e.Resolve(t.Context(), Package{Name: "a"})
		if err != nil {
			said = err.Error()
		}

		p, _ := readPage("a", "http://127.0.0.1/", []byte(`{"project-status": {"status": "`+status+`", "reason": "moved"}, "files": []}`))
		if said != want || p.notice("a") != want || (err != nil) != (status == "quarantined") {
			t.Errorf("%s: %q and %q", status, said, p.notice("a"))
		}
	}
}

func TestMissingProjectNamesItsUser(t *testing.T) {
	w, _ := parseWorld("a 1.0 | b\nb 2.0 | gone")
	e, _ := serve(t, w)

	if _, err := e.Resolve(t.Context(), Package{Name: "a"}); err == nil || !strings.Contains(err.Error(), "there is no PyPI package gone (needed by b 2.0)") {
		t.Error(err)
	}
}

func TestDevpiWithoutSimple(t *testing.T) {
	routes := http.NewServeMux()
	routes.Handle("/root/team/+simple/", http.StripPrefix("/root/team", world{"a 1.0": {}}))
	routes.Handle("/files/", world{"a 1.0": {}})

	e, at := serve(t, routes)
	e.Indexes[0].URL = strings.TrimSuffix(at, "simple") + "root/team/"

	if _, err := e.Resolve(t.Context(), Package{Name: "a"}); err != nil {
		t.Error(err)
	}
}

func TestSignInPage(t *testing.T) {
	for text, foreign := range map[string]bool{
		`<!DOCTYPE html><title>Sign in</title><a href="/help?next=/simple/a/">Help</a>`: true,
		`<form method="post"><input name="user"></form>`:                                true,
		`<title>Links for a</title>`:                                                    false,
		`<html><body></body></html>`:                                                    false,
	} {
		e, _ := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }))

		if _, err := e.Releases(t.Context(), "a"); (err != nil) != foreign || (foreign && !strings.Contains(err.Error(), "sent a web page")) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestHeader(t *testing.T) {
	e, _ := serve(t, world{"a 1.0": {}})

	if fields, err := e.Header(t.Context(), "A", "1.0"); err != nil || !slices.Equal(fields["version"], []string{"1.0"}) {
		t.Error(fields, err)
	}
}
