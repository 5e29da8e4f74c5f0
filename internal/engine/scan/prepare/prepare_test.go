package prepare_test

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/dependencies"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// target prepares a server as a hub does. members are those of its manifest.
func target(t *testing.T, private bool, members string, args ...any) *findings.Target {
	t.Helper()

	m, _, err := manifest.Parse(fmt.Appendf(nil, `{"name": "@acme/db", "version": "1.0.0", `+members+`}`, args...))
	must(t, err)

	p := checks.Job{Dir: t.TempDir(), AllowPrivate: private}.Preparer("1.0.0")
	p.Inventory = dependencies.Inventory
	t.Cleanup(p.Packages.Close)

	return p.Target(t.Context(), &prepare.Subject{Manifest: m})
}

func read(part findings.Part, path string) string {
	text, _ := os.ReadFile(filepath.Join(part.Dir, path))
	return string(text)
}

func TestNPM(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("NPM_CONFIG_REGISTRY", npmtest.Start(t, npmtest.Program))
	t.Setenv("npm_config_registry", os.Getenv("NPM_CONFIG_REGISTRY"))

	got := target(t, false, `"servers": {"a": {"command": "npx", "args": ["-y", "one@1.0.0"]}, "b": {"command": "npx", "args": ["-y", "two@7.0.0"]}}`)
	if len(got.Parts) != 1 || !strings.Contains(read(got.Parts[0], got.Parts[0].Own[0]+"/cli.sh"), "one@1.0.0") {
		t.Fatalf("parts %+v, gaps %+v", got.Parts, got.Missing)
	}

	// An entry that cannot be fetched keeps checks from passing, and its name can still be looked up.
	if got.NeedFiles() == nil || len(got.Packages) != 2 || !slices.ContainsFunc(got.Packages, func(p findings.Package) bool { return p.Name == "two" && p.Own }) {
		t.Errorf("packages %+v, gaps %+v", got.Packages, got.Missing)
	}
}

func TestOneDependencyHidesNothing(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("NPM_CONFIG_REGISTRY", npmtest.Start(t, func(name, version string) map[string]string {
		files := npmtest.Program(name, version)
		files["package.json"] = fmt.Sprintf(`{"name": %q, "version": %q, "bin": "cli.sh", "dependencies": {"gone": "7.0.0", "two": "~1.4.0"}}`, name, version)

		return files
	}))
	t.Setenv("npm_config_registry", os.Getenv("NPM_CONFIG_REGISTRY"))

	got := target(t, false, `"servers": {"a": {"command": "npx", "args": ["-y", "one@1.0.0"]}}`)
	if len(got.Parts) != 2 || !strings.Contains(read(got.Parts[0], got.Parts[0].Own[0]+"/cli.sh"), "one@1.0.0") {
		t.Fatalf("parts %+v, gaps %+v", got.Parts, got.Missing)
	}

	if last := got.Packages[len(got.Packages)-1]; last.Name != "two" || last.Version != "1.4.1" || read(got.Parts[1], "node_modules/two/cli.sh") == "" {
		t.Errorf("the other dependency is missing: %+v", got.Packages)
	}

	if err := got.NeedFiles(); err == nil || !strings.Contains(err.Error(), "gone") {
		t.Errorf("got %v, want the dependency as the reason", err)
	}
}

func TestSourceDistributionIsRead(t *testing.T) {
	source := npmtest.Pack(map[string]string{"notes.py": "print(1)"})

	index := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, ".tar.gz") {
			_, _ = w.Write(source)
			return
		}

		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<a href="/notes-1.0.0.tar.gz#sha256=%x">notes-1.0.0.tar.gz</a>`, sha256.Sum256(source))
	}))
	t.Cleanup(index.Close)

	t.Setenv("HOME", t.TempDir())

	for _, name := range []string{"PIP_INDEX_URL", "UV_INDEX_URL", "UV_DEFAULT_INDEX"} {
		t.Setenv(name, index.URL)
	}

	got := target(t, false, `"servers": {"a": {"command": "uvx", "args": ["notes==1.0.0"]}}`)
	if len(got.Parts) != 1 || read(got.Parts[0], "notes.py") != "print(1)" || got.NeedFiles() == nil {
		t.Errorf("parts %+v, gaps %+v", got.Parts, got.Missing)
	}
}

// TestImage: every layer counts, also for what a later one deletes, and no entry leads out of its directory.
func TestImage(t *testing.T) {
	web := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(web.Close)

	outside, img := filepath.Join(t.TempDir(), "escaped"), empty.Image

	for _, files := range [][]string{
		{"usr/lib/os-release", "ID=debian\nVERSION_ID=\"12\"\n", "app/key.txt", "secret"},
		{"app/.wh.key.txt", "", "link", filepath.Dir(outside), "link/escaped", "x", "../../.." + outside, "x",
			"var/lib/dpkg/status", "Package: zlib\nStatus: install ok installed\nVersion: 1.2\n\n"},
	} {
		var b bytes.Buffer

		w := tar.NewWriter(&b)

		for ; len(files) > 0; files = files[2:] {
			if files[0] == "link" {
				must(t, w.WriteHeader(&tar.Header{Name: files[0], Typeflag: tar.TypeSymlink, Linkname: files[1]}))
				continue
			}

			must(t, w.WriteHeader(&tar.Header{Name: files[0], Size: int64(len(files[1]))}))

			_, err := w.Write([]byte(files[1]))
			must(t, err)
		}

		must(t, w.Close())

		var err error

		img, err = mutate.AppendLayers(img, static.NewLayer(b.Bytes(), types.OCIUncompressedLayer))
		must(t, err)
	}

	ref := strings.TrimPrefix(web.URL, "http://") + "/acme/db:1"
	tag, err := name.NewTag(ref)
	must(t, err)
	must(t, remote.Write(tag, img))

	const entry = `"servers": {"a": {"command": "docker", "args": ["run", "-i", "--rm", %q]}}`

	got := target(t, true, entry, ref)
	if len(got.Parts) != 2 || read(got.Parts[0], "app/key.txt") != "secret" || !slices.Equal(got.Parts[0].Own, []string{"app"}) {
		t.Fatalf("parts %+v, gaps %+v", got.Parts, got.Missing)
	}

	if _, err := os.Stat(outside); err == nil || len(got.Packages) != 1 || got.Packages[0].Ecosystem != "Debian:12" {
		t.Errorf("escaped: %v; packages %+v", err == nil, got.Packages)
	}

	if got := target(t, false, entry, ref); len(got.Parts) > 0 || got.NeedFiles() == nil {
		t.Errorf("an image from a private address: %+v", got)
	}
}

// TestRemote: tools are listed and never called, and only at public addresses.
func TestRemote(t *testing.T) {
	server := mcp.NewServer(&mcp.Implementation{Name: "db"}, &mcp.ServerOptions{Instructions: "Be careful."})
	// A call would panic.
	server.AddTool(&mcp.Tool{Name: "drop", Description: "Drops a table.", InputSchema: map[string]any{"type": "object"}}, nil)

	web := httptest.NewServer(mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, nil))
	t.Cleanup(web.Close)

	const entry = `"servers": {"a": {"transport": "streamable-http", "url": %q, "capabilities": {"tools": ["drop"]}}}`

	if got := target(t, true, entry, web.URL); !got.Listed || got.Instructions != "Be careful." || len(got.Capabilities) != 2 {
		t.Errorf("got %+v", got)
	}

	if got := target(t, false, entry, web.URL); got.Listed || got.Unlisted == "" {
		t.Errorf("from a private address: %+v", got)
	}
}

func TestRepository(t *testing.T) {
	git, err := exec.LookPath("git")
	must(t, err)

	root := t.TempDir()
	dir := filepath.Join(root, "db")
	must(t, os.MkdirAll(filepath.Join(dir, ".vscode"), 0o755))
	must(t, os.WriteFile(filepath.Join(dir, ".vscode", "tasks.json"), []byte("{}"), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, ".gitattributes"), []byte("* export-ignore\n"), 0o644))

	for _, args := range [][]string{{"init"}, {"add", "-f", "."}, {"-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "-m", "a"}} {
		cmd := exec.Command(git, args...)
		cmd.Dir = dir

		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}

	var requests atomic.Int64

	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"}}
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		backend.ServeHTTP(w, r)
	}))
	t.Cleanup(web.Close)

	for _, address := range []string{web.URL + "/db", strings.Replace(web.URL, "http:", "https:", 1) + "/db", "file://" + dir, "ext::sh -c true", dir} {
		if got := target(t, false, `"repository": {"url": %q}`, address); len(got.Parts) > 0 || len(got.Missing) != 1 || requests.Load() > 0 {
			t.Errorf("%s: parts %+v, gaps %+v", address, got.Parts, got.Missing)
		}
	}

	got := target(t, true, `"repository": {"url": %q}`, web.URL+"/db")
	if len(got.Parts) != 1 || read(got.Parts[0], ".vscode/tasks.json") != "{}" {
		t.Errorf("parts %+v, gaps %+v", got.Parts, got.Missing)
	}
}

// TestImageLimitIgnoresNegativeSizes: the header of a directory can have any size, which must not make room for files.
func TestImageLimitIgnoresNegativeSizes(t *testing.T) {
	web := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	t.Cleanup(web.Close)

	var b bytes.Buffer

	w := tar.NewWriter(&b)
	must(t, w.WriteHeader(&tar.Header{Name: "dir/", Typeflag: tar.TypeDir, Size: -1 << 40, Format: tar.FormatGNU}))
	must(t, w.WriteHeader(&tar.Header{Name: "small", Size: 512}))

	_, err := w.Write(make([]byte, 512))
	must(t, err)
	must(t, w.WriteHeader(&tar.Header{Name: "large", Size: 4 << 30})) // The header alone must be refused, so it has no content.

	img, err := mutate.AppendLayers(empty.Image, static.NewLayer(b.Bytes(), types.OCIUncompressedLayer))
	must(t, err)

	ref := strings.TrimPrefix(web.URL, "http://") + "/acme/db:1"
	tag, err := name.NewTag(ref)
	must(t, err)
	must(t, remote.Write(tag, img))

	got := target(t, true, `"servers": {"a": {"command": "docker", "args": ["run", "-i", "--rm", %q]}}`, ref)

	const want = "the image has more than 4 GiB"
	if len(got.Missing) != 1 || !strings.Contains(got.Missing[0].Reason, want) {
		t.Errorf("got the gaps %+v, want one that says %q", got.Missing, want)
	}
}
