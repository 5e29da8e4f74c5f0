package fetch_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

// TestStall: an answer that stops, as behind a scanning proxy, is requested again, and fails in the end.
func TestStall(t *testing.T) {
	const text = "the whole text of an archive"

	for _, recovers := range []bool{true, false} {
		var asked atomic.Int32

		c, base := client(t, func(w http.ResponseWriter, r *http.Request) {
			if asked.Add(1) > 1 && recovers {
				http.ServeContent(w, r, "", time.Time{}, strings.NewReader(text))
				return
			}

			w.Header().Set("Content-Length", fmt.Sprint(len(text)))
			fmt.Fprint(w, text[:9])
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		})

		warnings := 0
		c.Stall, c.Warnf = 200*time.Millisecond, func(string, ...any) { warnings++ }

		check := func(got []byte, err error) {
			t.Helper()

			if recovers != (string(got) == text) || (!recovers && (core.KindOf(err) != core.Unavailable || !strings.Contains(err.Error(), "no data arrived"))) {
				t.Errorf("recovers %v: %q, %v", recovers, got, err)
			}

			asked.Store(0)
		}

		check(c.Get(t.Context(), fetch.Request{URL: base}))

		body, err := c.Open(t.Context(), fetch.Request{URL: base})
		if err != nil {
			t.Fatal(err)
		}

		check(io.ReadAll(body))
		body.Close()

		if warnings != 1 {
			t.Errorf("%d warnings", warnings)
		}
	}
}

func TestBusyRegistry(t *testing.T) {
	for _, c := range []struct {
		status      int
		after       string
		busyFor     time.Duration
		works, told bool
		most        time.Duration
	}{
		{http.StatusTooManyRequests, "60", time.Minute, true, true, time.Minute},
		{http.StatusServiceUnavailable, "", time.Minute, true, true, 80 * time.Second},
		{http.StatusServiceUnavailable, "", time.Second, true, false, 3 * time.Second},
		{http.StatusTooManyRequests, "60", time.Hour, false, true, 2 * time.Minute},
		{http.StatusTooManyRequests, "3600", time.Hour, false, false, 0},
		{http.StatusInternalServerError, "", time.Hour, false, false, 3 * time.Second},
	} {
		var waited atomic.Int64

		cl, base := client(t, func(w http.ResponseWriter, _ *http.Request) {
			if time.Duration(waited.Load()) < c.busyFor {
				w.Header().Set("Retry-After", c.after)
				w.WriteHeader(c.status)
			}
		})

		told := false
		cl.Warnf = func(string, ...any) { told = true }
		cl.Sleep = func(_ context.Context, d time.Duration) error {
			waited.Add(int64(d))
			return nil
		}

		_, err := cl.Get(t.Context(), fetch.Request{URL: base})
		if (err == nil) != c.works || told != c.told || time.Duration(waited.Load()) > c.most {
			t.Errorf("%+v: %v after %s, told: %v", c, err, time.Duration(waited.Load()), told)
		}
	}
}

func TestSecured(t *testing.T) {
	registry, _ := url.Parse("https://acme.example/npm")

	for file, want := range map[string]string{
		"http://acme.example/a.tgz": "https://acme.example/a.tgz", "http://acme.example:80/a.tgz": "https://acme.example/a.tgz",
		"https://ACME.example:443/a.tgz": "https://acme.example/a.tgz", "http://acme.example:8081/a.tgz": "http://acme.example:8081/a.tgz",
		"http://other.example/a.tgz": "http://other.example/a.tgz",
	} {
		if u, _ := url.Parse(file); fetch.Secured(u, registry).String() != want {
			t.Errorf("%s: %s", file, fetch.Secured(u, registry))
		}
	}
}
