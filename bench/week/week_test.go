//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// TestManual runs the nginx configuration of docs/operate/deploy.md through the rolling restart and the failover described there.
func TestManual(t *testing.T) {
	_, noNginx := nginxProgram()
	_, noPostgres := postgresBin()
	_, noRedis := exec.LookPath("redis-server")

	if err := errors.Join(noNginx, noPostgres, noRedis); err != nil || os.Geteuid() != 0 {
		testenv.Missing(t, "root, nginx, Redis, and PostgreSQL: "+err.Error())
	}

	events := []event{{"routes", (*site).checkRoutes, false}, {"refused upload", (*site).checkRefusal, false}, limits, revocation, cacheLoss, deployment, failover}
	if err := run(t.Context(), options{root: "../..", readers: 4}, events, t.Output()); err != nil {
		t.Fatal(err)
	}
}

// checkRoutes checks that metrics are private, and that docker login is sent to the address with TLS.
func (s *site) checkRoutes(context.Context) error {
	for path, want := range map[string]int{"/metrics": http.StatusNotFound, "/readyz": http.StatusOK, "/v2/": http.StatusUnauthorized} {
		resp, err := s.load.client.Get(s.proxy.url() + path)
		if err != nil {
			return err
		}

		resp.Body.Close()

		challenge := resp.Header.Get("WWW-Authenticate")
		if resp.StatusCode != want || (want == http.StatusUnauthorized && !strings.Contains(challenge, `realm="`+s.proxy.url()+`/v2/token"`)) {
			return fmt.Errorf("%s: %s %s", path, resp.Status, challenge)
		}
	}

	return nil
}

// checkRefusal checks that a client gets the reason when a hub refuses an upload without reading it.
func (s *site) checkRefusal(ctx context.Context) error {
	for _, size := range []int{30_000, 500_000, 8 << 20} {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.proxy.url()+"/api/v1/servers/%40acme%2Fdb/versions", bytes.NewReader(make([]byte, size)))
		if err != nil {
			return err
		}

		if status, body, err := send(s.load.client, req); err != nil || status != http.StatusUnauthorized || !json.Valid(body) {
			return fmt.Errorf("%d bytes: %d %s %w", size, status, body, err)
		}
	}

	return nil
}
