package app_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// bucketAt returns the setting for a bucket on a local server.
func bucketAt(t *testing.T, endpoint string) string {
	t.Setenv("AWS_ACCESS_KEY_ID", "tests")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "tests")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_MAX_ATTEMPTS", "1")

	return "--blobs=s3://hub?region=any&use_path_style=true&endpoint=" + endpoint
}

func TestHubStartsWithoutItsBucket(t *testing.T) {
	w := newWatched(t, bucketAt(t, "http://"+testenv.Address()))

	w.reports(`"status":"ready"`, `"blobs":"down"`, `"error":"blobs cannot be read: connection refused"`,
		`mcphub_up{part="blobs"} 0`, `mcphub_degraded{part="storage"} 1`, "msg=degraded part=storage")
}

func TestFrozenBucketLeavesSignInAndRecalls(t *testing.T) {
	asked := make(chan bool, 1000)
	answered := make(chan int, 1000)
	frozen := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		asked <- true

		<-r.Context().Done()
	}))
	t.Cleanup(frozen.Close)

	before := newFronted(t, "unpurged", core.Public)
	hub := newWatched(t, bucketAt(t, frozen.URL), "--database", before.Config.Backends().Database, "--rate-limit=0")

	waiting, stop := context.WithCancel(t.Context())

	var visitors sync.WaitGroup

	defer visitors.Wait()
	defer stop()

	// These are more than the pages that the hub renders at once.
	for range min(20*runtime.GOMAXPROCS(0), cap(answered)) {
		visitors.Go(func() {
			r := httptest.NewRequestWithContext(waiting, "GET", "/servers/@acme/zebra/files?"+core.NewID(), nil)
			w := httptest.NewRecorder()
			hub.Handler.ServeHTTP(w, r)

			answered <- w.Code
		})
	}

	select {
	case <-asked:
	case status := <-answered:
		t.Fatalf("the page answered %d without the bucket", status)
	}

	for _, path := range []string{"/readyz", "/login", "/search?q=okapi", "/api/v1/recalls", "/api/v1/servers/acme%2Fzebra/versions/1.0.0"} {
		w := httptest.NewRecorder()
		hub.Handler.ServeHTTP(w, httptest.NewRequest("GET", path, nil))

		if w.Code != http.StatusOK {
			t.Errorf("%s: %d %.200s", path, w.Code, w.Body)
		}
	}

	if strings.Contains(hub.Logged.String(), "does not answer") {
		t.Error("the requests were only answered after the bucket had timed out")
	}
}
