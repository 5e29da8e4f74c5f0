package app_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/hub/app"
)

// serving is a hub that listens on ports of its own.
type serving struct {
	*watched
	addrs []string // addrs has the addresses in the order of listen.
	stop  func()
	done  chan error
}

func newServing(t *testing.T, args ...string) *serving {
	t.Helper()

	s := &serving{watched: newWatched(t, append([]string{"--addr=127.0.0.1:0"}, args...)...), done: make(chan error, 1)}
	s.Log = slog.New(slog.DiscardHandler)

	addrs, answer := s.ListenForTest(t)
	s.addrs = addrs

	ctx, stop := context.WithCancel(t.Context())
	s.stop = stop

	go func() { s.done <- answer(ctx) }()

	return s
}

func get(t *testing.T, url string) (*http.Response, string) {
	t.Helper()

	resp, err := http.Get(url)
	must(t, err)

	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	must(t, err)

	return resp, string(body)
}

func TestMetricsOnTheirOwnAddress(t *testing.T) {
	t.Parallel()

	s := newServing(t, "--metrics-addr=127.0.0.1:0", "--base-url=https://example.com/hub")

	for url, want := range map[string]int{
		s.addrs[0] + "/metrics": 404, s.addrs[0] + "/hub/metrics": 404, s.addrs[0] + "/readyz": 200,
		s.addrs[1] + "/metrics": 200, s.addrs[1] + "/readyz": 200, s.addrs[1] + "/healthz": 200, s.addrs[1] + "/api/v1/servers": 404,
	} {
		if resp, _ := get(t, "http://"+url); resp.StatusCode != want {
			t.Errorf("%s: %s", url, resp.Status)
		}
	}

	s.Config.Operation.MetricsAddr = s.addrs[1]
	if state, err := app.AskOwnHub(t.Context(), s.Config, false); err != nil || state != "ready" {
		t.Errorf("%q, %v", state, err)
	}

	s.stop()
	must(t, <-s.done)

	if _, err := app.AskOwnHub(t.Context(), s.Config, true); err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("after the shutdown: %v", err)
	}
}

func TestShutdownDelay(t *testing.T) {
	t.Parallel()

	s := newServing(t, "--shutdown-delay=10m")
	s.Config.Addr = s.addrs[0]

	logged, log := io.Pipe()
	s.Log = slog.New(slog.NewTextHandler(log, nil))
	s.stop()

	_, err := bufio.NewReader(logged).ReadString('\n') // The hub logs when the delay begins.
	must(t, err)
	must(t, logged.Close())

	if _, err := app.AskOwnHub(t.Context(), s.Config, false); err == nil || err.Error() != "not ready; hub: it is shutting down" {
		t.Errorf("/readyz: %v", err)
	}

	if _, err := app.AskOwnHub(t.Context(), s.Config, true); err != nil {
		t.Errorf("/healthz: %v", err)
	}

	if resp, _ := get(t, "http://"+s.addrs[0]+"/api/v1/servers"); resp.StatusCode != http.StatusOK || !resp.Close {
		t.Errorf("a read: %s, closed: %t", resp.Status, resp.Close)
	}
}

func TestHTTP2WithoutTLS(t *testing.T) {
	t.Parallel()

	addrs, answer := newWatched(t, "--addr=127.0.0.1:0").ListenForTest(t)

	go func() { _ = answer(t.Context()) }()

	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)

	client := &http.Client{Transport: &http.Transport{Protocols: protocols}}
	defer client.CloseIdleConnections()

	resp, err := client.Get("http://" + addrs[0] + "/healthz")
	must(t, err)

	defer resp.Body.Close()

	if resp.ProtoMajor != 2 || resp.StatusCode != http.StatusOK {
		t.Errorf("got %s %d", resp.Proto, resp.StatusCode)
	}
}

func TestLogHasNoSecrets(t *testing.T) {
	t.Parallel()

	w := newWatched(t, "--log-format=json", "--provenance-github-token=TopSecret123")
	w.Log.With("hook", &url.URL{Scheme: "https", Host: "example.com", RawQuery: "key=TopSecret"}).
		Warn("redis://:TopSecret@cache failed", "error", errors.New("bad token TopSecret123"), "list", []string{"https://a:Top/Secret@b"})

	if logged := w.Logged.String(); strings.Contains(logged, "Secret") || strings.Count(logged, "MASKED") != 4 {
		t.Errorf("got %s", logged)
	}
}

func TestDatabaseConnections(t *testing.T) {
	t.Parallel()

	database, _ := replicatedSchema(t)

	if got := newWatched(t, "--database", database+"\n", "--database-connections=5").Store.Connections().MaxOpenConnections; got != 5 {
		t.Errorf("got %d connections, want 5", got)
	}
}
