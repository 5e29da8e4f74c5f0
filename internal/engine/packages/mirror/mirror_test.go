package mirror

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const registry = "https://registry.test"

// newOffline starts a mirror with one npm package and one PyPI project, which downloads nothing.
func newOffline(t *testing.T, opts Options) string {
	t.Helper()

	s := httptest.NewServer(offlineHandler(t, opts))
	t.Cleanup(s.Close)

	return s.URL
}

func offlineHandler(t *testing.T, opts Options) http.Handler {
	t.Helper()

	opts.Dir, opts.Offline = t.TempDir(), true

	write(t, filepath.Join(opts.Dir, "npm", "registry"), registry)
	cache(t, opts.Dir, registry+"/@acme%2fleft", `{"name":"@acme/left","dist-tags":{"latest":"1.0.0"},"time":{"1.0.0":"2026-01-02T03:04:05.000Z"},"versions":{
		"1.0.0":{"name":"@acme/left","version":"1.0.0","description":"long","scripts":{"postinstall":"make"},"dependencies":{"once":"1"},"dist":{"tarball":"`+registry+`/@acme/left/-/left-1.0.0.tgz","integrity":"sha512-x"}},
		"0.9.0":{"name":"@acme/left","version":"0.9.0"}}}`)
	cache(t, opts.Dir, registry+"/@acme/left/-/left-1.0.0.tgz", "0123456789")

	write(t, filepath.Join(opts.Dir, "pypi", "pages", "my-time.json"), `{"name":"my-time","files":[
		{"filename":"my_time-1.0-py3-none-any.whl","hashes":{"sha256":"ab"},"requires-python":">=3.10"},
		{"filename":"my_time-0.9.tar.gz","hashes":{"sha256":"cd"},"yanked":"is \"slow\""},
		{"filename":"my_time-0.8.tar.gz","hashes":{"sha256":"ef"},"yanked":"`+noReason+`"}]}`)

	var wheel bytes.Buffer

	z := zip.NewWriter(&wheel)
	for _, name := range []string{"my_time/METADATA", "my_time-1.0.dist-info/METADATA"} {
		f, err := z.Create(name)
		if err != nil {
			t.Fatal(err)
		}

		fmt.Fprintf(f, "in %s", name)
	}

	if err := z.Close(); err != nil {
		t.Fatal(err)
	}

	write(t, filepath.Join(opts.Dir, "pypi", "files", "my_time-1.0-py3-none-any.whl"), wheel.String())

	m, err := New(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}

	return m.Handler()
}

func write(t *testing.T, path, text string) {
	t.Helper()

	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// cache writes a response as npm does, after an older one and one with another key.
func cache(t *testing.T, dir, url, text string) {
	t.Helper()

	key := "make-fetch-happen:request-cache:" + url
	name := fmt.Sprintf("%x", sha256.Sum256([]byte(key)))
	sum := sha512.Sum512([]byte(text))
	integrity := "sha512-" + base64.StdEncoding.EncodeToString(sum[:])
	index := fmt.Sprintf(
		"\nsum\t{\"key\":%q,\"integrity\":\"sha512-old\"}\nsum\t{\"key\":%q,\"integrity\":%q}\nsum\t{\"key\":\"other\",\"integrity\":null}", key, key, integrity)
	digest := hex.EncodeToString(sum[:])

	write(t, filepath.Join(dir, "npm", "_cacache", "index-v5", name[:2], name[2:4], name[4:]), index)
	write(t, filepath.Join(dir, "npm", "_cacache", "content-v2", "sha512", digest[:2], digest[2:4], digest[4:]), text)
}

// get returns a response. The header is a name and a value, or empty.
func get(t *testing.T, url, header string) (*http.Response, string) {
	t.Helper()

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}

	if name, value, ok := strings.Cut(header, ": "); ok {
		req.Header.Set(name, value)
	}

	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}

	return resp, string(body)
}

func TestResponses(t *testing.T) {
	url := newOffline(t, Options{})

	tests := []struct {
		name, path, header string
		status             int
		kind               string
		has, lacks         []string
	}{
		{
			"long document", "/npm/@acme/left", "Accept: application/json", 200, "application/json",
			[]string{url + "/npm/@acme/left/-/left-1.0.0.tgz", `"time"`, `"description"`}, []string{registry, "0.9.0"},
		},
		{
			"short document", "/npm/@acme%2fleft", "Accept: " + shortForm + "; q=1.0, */*", 200, shortForm,
			[]string{url + "/npm/@acme/left/-/left-1.0.0.tgz", `"hasInstallScript":true`, `"once"`}, []string{registry, `"time"`, `"description"`, `"scripts"`},
		},
		{"tarball", "/npm/@acme/left/-/left-1.0.0.tgz", "", 200, "application/octet-stream", []string{"0123456789"}, nil},
		{"part of a tarball", "/npm/@acme/left/-/left-1.0.0.tgz", "Range: bytes=7-", 206, "application/octet-stream", []string{"789"}, []string{"6"}},
		{"missing document", "/npm/right", "", 404, "application/json", []string{"offline"}, nil},
		{"missing tarball", "/npm/@acme/left/-/left-2.0.0.tgz", "", 404, "application/json", []string{"@acme/left@2.0.0", "offline"}, nil},
		{"tarball of another package", "/npm/@acme/left/-/right-1.0.0.tgz", "", 404, "application/json", []string{"not a tarball"}, nil},
		{"option as a name", "/npm/--registry=x", "", 404, "application/json", []string{"not the name"}, nil},
		{"option as a version", "/npm/left/-/left---force.tgz", "", 404, "application/json", []string{"not a tarball"}, nil},

		{
			"page in JSON", "/simple/my-time/", "Accept: " + jsonPages, 200, jsonPages, []string{
				`"url":"` + url + `/simple/my-time/my_time-1.0-py3-none-any.whl"`, `"core-metadata":true`, `"yanked":"is \"slow\""`, `"yanked":true`, `"sha256":"ab"`,
			}, []string{noReason},
		},
		{
			"page in HTML", "/simple/my-time/", "Accept: text/html", 200, "text/html", []string{
				"my_time-0.9.tar.gz#sha256=cd", `data-requires-python="&gt;=3.10"`, `data-yanked="is &#34;slow&#34;"`, `data-yanked=""`,
			}, []string{"none given"},
		},
		{"name that is not normalized", "/simple/My_.Time/", "", 301, "text/html; charset=utf-8", []string{"/simple/my-time/"}, nil},
		{
			"metadata", "/simple/my-time/my_time-1.0-py3-none-any.whl.metadata", "",
			200, "text/plain; charset=utf-8", []string{"in my_time-1.0.dist-info/METADATA"}, nil,
		},
		{"part of a wheel", "/simple/my-time/my_time-1.0-py3-none-any.whl", "Range: bytes=0-1", 206, "application/octet-stream", []string{"PK"}, nil},
		{"missing page", "/simple/other/", "", 404, "application/json", []string{"offline"}, nil},
		{"missing file", "/simple/my-time/my_time-0.9.tar.gz", "", 404, "application/json", []string{"offline"}, nil},
		{"file that is not listed", "/simple/my-time/..%2f..%2fregistry", "", 404, "application/json", []string{"has no file"}, nil},
		{"option as a project", "/simple/--help/", "", 404, "application/json", []string{"not the name"}, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			resp, body := get(t, url+tt.path, tt.header)
			if resp.StatusCode != tt.status || resp.Header.Get("Content-Type") != tt.kind {
				t.Errorf("%d %s, want %d %s", resp.StatusCode, resp.Header.Get("Content-Type"), tt.status, tt.kind)
			}

			for _, s := range tt.has {
				if !strings.Contains(body, s) {
					t.Errorf("no %s in %s", s, body)
				}
			}

			for _, s := range tt.lacks {
				if strings.Contains(body, s) {
					t.Errorf("%s in %s", s, body)
				}
			}
		})
	}
}

func TestUnchanged(t *testing.T) {
	url := newOffline(t, Options{})

	for _, path := range []string{"/npm/@acme/left", "/npm/@acme/left/-/left-1.0.0.tgz", "/simple/my-time/", "/simple/my-time/my_time-1.0-py3-none-any.whl"} {
		first, _ := get(t, url+path, "")
		if again, body := get(t, url+path, "If-None-Match: "+first.Header.Get("ETag")); again.StatusCode != http.StatusNotModified || body != "" {
			t.Errorf("%s: %d %q", path, again.StatusCode, body)
		}
	}
}

func TestUncompressed(t *testing.T) {
	url := newOffline(t, Options{})

	if resp, body := get(t, url+"/npm/@acme/left", "Accept-Encoding: identity"); resp.Header.Get("Content-Encoding") != "" || !json.Valid([]byte(body)) {
		t.Errorf("%v %q", resp.Header, body)
	}
}

func TestSlow(t *testing.T) {
	for name, opts := range map[string]Options{"delay": {Delay: time.Second}, "bandwidth": {Bandwidth: 10}} {
		t.Run(name, func(t *testing.T) {
			handler := offlineHandler(t, opts)

			synctest.Test(t, func(t *testing.T) {
				var sent atomic.Bool

				response := httptest.NewRecorder()

				go func() {
					handler.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/npm/@acme/left/-/left-1.0.0.tgz", nil))
					sent.Store(true)
				}()

				time.Sleep(time.Second - 2*oversleep)

				if sent.Load() {
					t.Error("the response came too early")
				}

				time.Sleep(3 * oversleep)

				if !sent.Load() {
					t.Fatal("the response did not come after a second")
				}

				if got := response.Body.String(); got != "0123456789" {
					t.Errorf("got %q, want the archive", got)
				}
			})
		})
	}
}

func TestFill(t *testing.T) {
	m, err := New(t.Context(), Options{Dir: offlineDir(t), Offline: true})
	if err != nil {
		t.Fatal(err)
	}

	tests := []struct{ kind, name, version, want string }{
		{"npm", "done", "1.0.0", ""},
		{"npm", "left", "1.0.0", "offline"},
		{"npm", "--force", "", "not the type and name"},
		{"pypi", "left", "--force", "not a version"},
		{"cargo", "left", "", "not the type and name"},
	}
	for _, tt := range tests {
		if err := m.Fill(tt.kind, tt.name, tt.version); (err == nil) != (tt.want == "") || (err != nil && !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("Fill(%s, %s, %s) = %v, want %q", tt.kind, tt.name, tt.version, err, tt.want)
		}
	}
}

func offlineDir(t *testing.T) string {
	t.Helper()

	dir := t.TempDir()
	write(t, filepath.Join(dir, "npm", "registry"), registry)
	write(t, filepath.Join(dir, "filled", "npm%20done@1.0.0"), "")

	return dir
}
