package analyzers_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers/analyzerstest"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

func TestMain(m *testing.M) {
	sandbox.Init()
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// script parses a program, and tries to reach a file and a port of the test.
const script = `
const fs = require('fs'), [home, secret, port] = process.argv.slice(2), dir = home + '/node_modules/@vscode/tree-sitter-wasm';
const { Parser, Language } = require(dir), can = (f) => { try { f(); return true } catch { return false } };
Parser.init().then(async () => {
  const tree = new Parser().setLanguage(await Language.load(dir + '/wasm/tree-sitter-go.wasm')).parse('package main');
  fs.writeFileSync('result', tree.rootNode.toString());
  const say = (connected) => { console.log(can(() => fs.readFileSync(secret)), can(() => fs.writeFileSync(dir + '/x', '')), connected); process.exit(3) };
  require('net').connect(+port, '127.0.0.1').on('data', () => say(true)).on('error', () => say(false)).on('close', () => say(false));
});`

func TestTreeSitterIsConfined(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the sandbox of Windows does not hide files or the network")
	}

	p, err := analyzerstest.Real(t, analyzers.TreeSitter).Open(t.Context(), analyzers.TreeSitter)
	must(t, err)

	defer p.Close()

	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must(t, err)

	defer l.Close()

	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = c.Write([]byte("hello"))
			c.Close()
		}
	}()

	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, nil, 0o644))
	must(t, os.WriteFile(filepath.Join(p.Dir, "script.js"), []byte(script), 0o600))

	out, err := p.Run(t.Context(), nil, "script.js", p.Home, secret, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
	must(t, err)

	result, _ := os.ReadFile(filepath.Join(p.Dir, "result"))
	if string(out.Stdout) != "false false false\n" || out.Code != 3 || !strings.Contains(string(result), "package_clause") {
		t.Errorf("%d %s %s %s", out.Code, out.Stdout, out.Stderr, result)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	if _, err := p.Run(ctx, nil, "-e", "for (;;);"); err == nil || !strings.Contains(err.Error(), "was stopped") {
		t.Errorf("an endless script: %v", err)
	}
}

// empty returns a set without analyzers, whose registries answer everything with other bytes.
func empty(t *testing.T) (*analyzers.Set, *atomic.Int64) {
	t.Helper()

	requests := &atomic.Int64{}
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)

		_, _ = w.Write([]byte("{}"))
	}))
	t.Cleanup(registry.Close)

	s := analyzerstest.Cached()
	s.Dir, s.Large = t.TempDir(), false
	s.Packages.UserHome = t.TempDir()
	s.Packages.Environ = func() []string {
		return []string{"npm_config_registry=" + registry.URL, "UV_DEFAULT_INDEX=" + registry.URL}
	}
	s.Packages.Getenv = func(name string) string {
		return map[string]string{"PATH": os.Getenv("PATH"), "UV_DEFAULT_INDEX": registry.URL}[name]
	}

	return s, requests
}

func wantSkip(t *testing.T, s *analyzers.Set, name, advice string) {
	t.Helper()

	if _, err := s.Open(t.Context(), name); !findings.Skipped(err) || !strings.Contains(err.Error(), advice) {
		t.Errorf("%s: %v, want a skip with %q", name, err, advice)
	}
}

func TestDownloadsNeedConsentAndTheLockedDigest(t *testing.T) {
	s, requests := empty(t)

	wantSkip(t, nil, analyzers.TreeSitter, "not installed")
	wantSkip(t, s, analyzers.Semgrep, "75 MB: mcpm analyzers install")

	s.Packages.Offline = true
	wantSkip(t, s, analyzers.TreeSitter, "mcpm analyzers import")

	if requests.Load() > 0 {
		t.Fatal("it sent a request without consent, or offline")
	}

	s.Packages.Offline, s.Pause = false, time.Hour

	if err := s.Install(t.Context(), analyzers.TreeSitter); core.KindOf(err) != core.Integrity || s.State(analyzers.TreeSitter) != analyzers.Missing {
		t.Errorf("other bytes: %v", err)
	}

	wantSkip(t, s, analyzers.TreeSitter, "could not be downloaded")
	requests.Store(0)
	wantSkip(t, s, analyzers.TreeSitter, "could not be downloaded")

	if requests.Load() > 0 {
		t.Error("it tried again during the pause")
	}
}

// TestImport follows the advice for a machine without a network.
func TestImport(t *testing.T) {
	analyzerstest.Real(t, analyzers.TreeSitter)

	words := strings.Fields(analyzers.All()[0].Command())
	pack := exec.CommandContext(t.Context(), words[0], append(words[1:], "--prefer-offline", "--silent")...)
	pack.Dir = t.TempDir()

	name, err := pack.Output()
	if err != nil {
		testenv.Missing(t, "npm pack: "+err.Error())
	}

	s, requests := empty(t)
	s.Packages.Offline = true
	archive := filepath.Join(pack.Dir, strings.TrimSpace(string(name)))

	must(t, s.Import(archive))

	p, err := s.Open(t.Context(), analyzers.TreeSitter)
	must(t, err)
	p.Close()

	changed := filepath.Join(p.Home, "node_modules/@vscode/tree-sitter-wasm/wasm/tree-sitter.js")
	must(t, os.Chmod(changed, 0o600))
	must(t, os.WriteFile(changed, []byte("changed"), 0o600))

	if _, err := s.Open(t.Context(), analyzers.TreeSitter); err == nil || findings.Skipped(err) {
		t.Errorf("a changed file: %v", err)
	}

	if err := s.Import(changed); core.KindOf(err) != core.Integrity {
		t.Errorf("another file: %v", err)
	}

	must(t, s.Import(archive))

	p, err = s.Open(t.Context(), analyzers.TreeSitter)
	must(t, err)
	p.Close()

	if requests.Load() > 0 {
		t.Error("it sent a request")
	}
}
