package e2e

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/rogpeppe/go-internal/testscript"
)

// TestWindows runs the scripts in testdata/windows, in which wmcpm is mcpm.exe under Wine. Hubs and publishers are on Linux.
func TestWindows(t *testing.T) {
	wine, err := filepath.Abs("../scripts/wine.sh")
	if err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command(wine, "start").CombinedOutput(); err != nil {
		testenv.Missing(t, "Wine: "+string(out))
	}

	if err := testenv.Watch(filepath.Dir(wine)); err != nil {
		t.Fatal(err)
	}

	if err := testenv.Build(t.Context(), bin(), []string{"GOOS=windows"}, "../cmd/mcpm", "./testdata/winapp", "./testdata/weather"); err != nil {
		t.Fatal(err)
	}

	home, _ := os.UserHomeDir() // Without it, Wine did not start.

	// A script can have its own copy of the program in its home directory, and names its engine in DOCKER_HOST.
	wrapper := fmt.Sprintf(`#!/bin/sh
user=$HOME program=%[1]s/mcpm.exe
[ ! -e "$user/bin/mcpm.exe" ] || program=$user/bin/mcpm.exe
windows() { printf 'Z:%%s' "$1" | tr / '\\'; }
unset MCPM_HOME XDG_CONFIG_HOME npm_config_cache npm_config_userconfig UV_CACHE_DIR
export HOME='%[3]s' XDG_CACHE_HOME='%[4]s' MCPM_TEST_ENGINE="$DOCKER_HOST" MCPM_LINUX_PROGRAM="$(windows %[1]s/mcpm)"
exec '%[2]s' run %[1]s/winapp.exe run "$(windows "$user")" "$(windows "$program")" "$@"
`, bin(), wine, home, os.Getenv("XDG_CACHE_HOME"))
	if err := os.WriteFile(filepath.Join(bin(), "wmcpm"), []byte(wrapper), 0o755); err != nil {
		t.Fatal(err)
	}

	socket := dockerd(t)
	testscript.Run(t, scripts("testdata/windows", "DOCKER_SOCKET="+socket, "DOCKER_PIPE="+namedPipe(t, wine, dockerDesktop(t, socket))))
}

// dockerDesktop stands in for the proxy that Docker Desktop has in front of its engine: it takes paths of Windows in mounts, and
// their files are open to all users. It returns its address.
func dockerDesktop(t *testing.T, socket string) string {
	t.Helper()

	source, system := regexp.MustCompile(`"Source":("Z:(?:[^"\\]|\\.)*")`), regexp.MustCompile(`"OperatingSystem":"[^"]*"`)

	share := func(field []byte) []byte {
		var path string

		_ = json.Unmarshal(source.FindSubmatch(field)[1], &path) // The engine refuses an empty path.
		path = strings.ReplaceAll(strings.TrimPrefix(path, "Z:"), `\`, "/")
		_ = exec.Command("chmod", "-R", "a+rwx", path).Run() // The engine reports a missing one.

		return fmt.Appendf(nil, `"Source":%q`, path)
	}

	rewrite := func(body io.Reader, re *regexp.Regexp, with func([]byte) []byte) (io.ReadCloser, int64) {
		text, _ := io.ReadAll(body) // The other side reports a part of a message.
		text = re.ReplaceAllFunc(text, with)

		return io.NopCloser(bytes.NewReader(text)), int64(len(text))
	}

	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", strings.TrimPrefix(socket, "unix://"))
		}},
		Rewrite: func(r *httputil.ProxyRequest) {
			if r.Out.URL.Scheme, r.Out.URL.Host = "http", "engine"; strings.HasSuffix(r.Out.URL.Path, "/containers/create") {
				r.Out.Body, r.Out.ContentLength = rewrite(r.Out.Body, source, share)
			}
		},
		ModifyResponse: func(res *http.Response) error {
			if strings.HasSuffix(res.Request.URL.Path, "/info") {
				defer res.Body.Close()

				res.Header.Del("Content-Length")
				res.Body, res.ContentLength = rewrite(res.Body, system, func([]byte) []byte { return []byte(`"OperatingSystem":"Docker Desktop"`) })
			}

			return nil
		},
	})
	t.Cleanup(proxy.Close)

	return proxy.Listener.Addr().String()
}

// namedPipe serves a TCP address at a named pipe of Wine, and returns the address of the pipe.
func namedPipe(t *testing.T, wine, address string) string {
	t.Helper()

	name := fmt.Sprint("mcpm-test-", os.Getpid())
	cmd := exec.Command(wine, "run", filepath.Join(bin(), "winapp.exe"), "pipe", name, address)
	cmd.Stderr = os.Stderr

	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()

	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = errors.Join(in.Close(), cmd.Wait()) })

	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal("the named pipe does not listen: ", err)
	}

	return "npipe:////./pipe/" + name
}
