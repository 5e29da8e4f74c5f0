package app_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// reporting is a hub with the server @acme/db, and a clock that stands still.
type reporting struct {
	*watched

	now   time.Time
	reads int
}

func newReporting(t *testing.T, args ...string) *reporting {
	t.Helper()

	r := &reporting{watched: newWatched(t, args...), now: app.Now()}
	r.Usage.Now = func() time.Time { return r.now }

	owner := core.System("test")
	owner.Namespaces = []string{"acme"}
	_, err := r.Registry.Publishing.Publish(t.Context(), owner, registry.Publish{Format: core.FormatMCP, Manifest: []byte(`{"name": "@acme/db", "version": "1.0.0",
		"description": "Reads databases.", "servers": {"db": {"url": "https://db.example.com/mcp", "capabilities": {"tools": [{"name": "query"}]}}}}`)})
	must(t, err)

	return r
}

func (r *reporting) send(address string, daysAgo int, id string, u wire.Usage) int {
	day := wire.UsageDay{Day: r.now.AddDate(0, 0, -daysAgo).Format(time.DateOnly), ID: id, Usage: u}

	for _, label := range []string{"tool:query", "tool:visit-example.com", "version:1.0.0", "version:latest", "version:9.9.9", "application:Zed", "application:Ada"} {
		kind, name, _ := strings.Cut(label, ":")
		day.Parts = append(day.Parts, wire.UsagePart{Kind: kind, Name: name, Usage: u})
	}

	req := httptest.NewRequest(http.MethodPost, "/api/v1/servers/@acme%2Fdb/usage", bytes.NewReader(core.JSON(wire.UsageReport{Days: []wire.UsageDay{day}})))
	req.RemoteAddr = net.JoinHostPort(address, "1")
	req.Header.Set("Content-Type", "application/json")

	answer := httptest.NewRecorder()
	r.Handler.ServeHTTP(answer, req)

	return answer.Code
}

// honest sends the reports of some senders with 100 calls each.
func (r *reporting) honest(senders, daysAgo int, failed int64) {
	r.t.Helper()

	for i := range senders {
		if code := r.send(fmt.Sprint("192.0.2.", i), daysAgo, "id", wire.Usage{Calls: 100, Errors: failed, P50: 40, P95: 300, Tokens: 50}); code != http.StatusNoContent {
			r.t.Fatalf("a report got status %d, want 204", code)
		}
	}
}

func (r *reporting) get(path string) string {
	r.t.Helper()

	answer := httptest.NewRecorder()
	r.Handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, path, nil))

	if answer.Code != http.StatusOK {
		r.t.Fatalf("%s: %d %s", path, answer.Code, answer.Body)
	}

	return answer.Body.String()
}

func (r *reporting) figures() (m wire.Metrics) {
	r.t.Helper()
	must(r.t, r.Jobs.RunTask(r.t.Context(), "usage-figures"))

	r.reads++ // Another query gets past the cache.
	must(r.t, json.Unmarshal([]byte(r.get(fmt.Sprint("/api/v1/servers/@acme%2Fdb/metrics?days=", 30+r.reads))), &m))

	return m
}

func TestUsageReachesTheAPIAndThePage(t *testing.T) {
	t.Parallel()

	r := newReporting(t)
	r.honest(4, 1, 2)

	if m := r.figures(); m.Total != nil || len(m.Days)+len(m.Parts) > 0 {
		t.Fatalf("got %+v, want no figures of four senders", m)
	}

	r.honest(5, 1, 2)

	m := r.figures()
	if want := (wire.Figures{Senders: 5, Calls: 500, ErrorRate: 0.02, P50: 40, P95: 300, Tokens: 50}); m.Total == nil || *m.Total != want {
		t.Fatalf("got %+v, want %+v", m.Total, want)
	}

	if page := r.get("/servers/@acme/db/activity"); !strings.Contains(page, "2.0%") || !strings.Contains(page, "Error rate by day") {
		t.Errorf("the page lacks the figures:\n%s", page)
	}
}

func TestInvalidUsageIsRefused(t *testing.T) {
	t.Parallel()

	r := newReporting(t)

	for i, c := range []struct {
		daysAgo int
		wire.Usage
	}{
		{9, wire.Usage{Calls: 1}}, {1, wire.Usage{Calls: 1 << 62}}, {1, wire.Usage{Calls: 1, Errors: -1}},
	} {
		if code := r.send("192.0.2.1", c.daysAgo, "id", c.Usage); code != http.StatusUnprocessableEntity {
			t.Errorf("report %d: status %d, want 422", i, code)
		}
	}
}

// dying stores points, and then fails like a hub that is killed before it notes that.
type dying struct{ core.TimeSeries }

func (d dying) PutPoints(ctx context.Context, series string, points []core.Point) error {
	return errors.Join(d.TimeSeries.PutPoints(ctx, series, points), context.Canceled)
}

func TestLostSeriesLoseNothing(t *testing.T) {
	t.Parallel()

	r := newReporting(t, "--series", "influxdb://"+testenv.Address()+"/hub")
	r.honest(5, 1, 2)
	r.reports(`"series"`, "InfluxDB does not answer")

	for _, path := range []string{"/servers/@acme/db/activity", "/api/v1/servers/@acme%2Fdb/metrics"} {
		if text := r.get(path); !strings.Contains(text, "not available right now") && !strings.Contains(text, `"unavailable":true`) {
			t.Errorf("%s does not say that figures are missing:\n%s", path, text)
		}
	}

	for _, r.Usage.Series = range []core.TimeSeries{r.Series, dying{r.Store}} {
		if r.Jobs.RunTask(t.Context(), "usage-figures") == nil {
			t.Fatal("the task did not fail")
		}
	}

	r.Usage.Series = r.Store
	if m := r.figures(); m.Total == nil || m.Total.Calls != 500 || m.Parts[0].Calls != 500 {
		t.Fatalf("%+v", m)
	}
}
