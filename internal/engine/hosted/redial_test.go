package hosted

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"syscall"
	"testing"
)

func TestOnlyUnsentRequestsAreRepeated(t *testing.T) {
	var requests, refusals atomic.Int32

	hub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)

		if r.URL.Path == "/crash" {
			panic(http.ErrAbortHandler)
		}

		_, _ = io.Copy(w, r.Body)
	}))
	defer hub.Close()

	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if refusals.Add(-1) >= 0 {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}

		return new(net.Dialer).DialContext(ctx, network, address)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}

	for _, c := range []struct {
		path               string
		balanced, answered bool
		refusals, requests int32
	}{
		{path: "/", balanced: true, refusals: maxDials - 1, answered: true, requests: 1},
		{path: "/", balanced: true, refusals: maxDials},
		{path: "/", refusals: 1},
		{path: "/crash", balanced: true, requests: 1},
	} {
		requests.Store(0)
		refusals.Store(c.refusals)

		err := Peer{HTTP: client, URL: hub.URL, Balanced: c.balanced}.Ask(t.Context(), c.path, "text", new(string))
		if (err == nil) != c.answered || requests.Load() != c.requests {
			t.Errorf("%+v: %d requests, %v", c, requests.Load(), err)
		}
	}
}
