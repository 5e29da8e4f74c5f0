package app_test

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/hubtest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// watched is a hub without background work, whose checks a test runs.
type watched struct {
	*hubtest.Hub
	t testing.TB
}

func newWatched(t testing.TB, args ...string) *watched {
	t.Helper()

	return &watched{Hub: hubtest.New(t, args...), t: t}
}

// reports runs all checks, and fails unless /readyz, /metrics, and the log together have all texts.
func (w *watched) reports(texts ...string) {
	w.t.Helper()

	w.Health.Check(w.t.Context())

	all := httptest.NewRecorder()
	for _, path := range []string{"/readyz", "/metrics"} {
		w.Handler.ServeHTTP(all, httptest.NewRequest(http.MethodGet, path, nil))
	}

	for _, text := range texts {
		if !strings.Contains(all.Body.String()+w.Logged.String(), text) {
			ready, _, _ := strings.Cut(all.Body.String(), "#")
			w.t.Errorf("no %q in\n%s\n%s", text, ready, &w.Logged)
		}
	}
}

func TestHealthOfJobs(t *testing.T) {
	t.Parallel()

	ctx, w := t.Context(), newWatched(t, "--role", "web")
	w.reports(`"status":"ready"`, `"error":"no worker is running, so bundles cannot be published"`,
		"mcphub_workers 0", `mcphub_degraded{part="jobs"} 1`, "--role worker")

	actor := core.Actor{AccountID: "acme", Scopes: []core.Scope{core.ScopePublish}, Namespaces: []string{"acme"}}
	_, err := w.Registry.Publishing.Publish(ctx, actor, registry.Publish{Format: core.FormatMCP, Bundle: strings.NewReader("unchecked"),
		Manifest: []byte(`{"name": "@acme/db", "version": "1.0.0", "description": "Queries a database.", "license": "MIT", "servers": {"db": {"command": "bin/db"}}}`)})
	must(t, err)
	w.reports("no worker is running; 1 publish is waiting, the oldest for ", `mcphub_jobs{state="waiting"} 1`)

	worker := newWatched(t, "--role", "worker", "--database", "sqlite:"+w.Config.Data+"/"+config.DatabaseFile)
	worker.reports()
	w.reports("mcphub_workers 1", `mcphub_degraded{part="jobs"} 0`, "msg=recovered part=jobs")

	job, err := w.Store.ClaimJob(ctx, "test", core.JobPublish, app.Now(), app.Now().Add(time.Minute))
	must(t, err)
	must(t, w.Store.ParkJob(ctx, job.ID, "test", "blobs cannot be read"))
	w.reports(`"error":"1 job failed too often"`, `mcphub_jobs{state="failed"} 1`)

	_, err = w.Registry.Oversight.RetryJobs(ctx, core.System("test"))
	must(t, err)
	worker.Health.SignOff(ctx)
	w.reports("no worker is running; 1 publish is waiting", `mcphub_jobs{state="failed"} 0`)
}

func TestHealthOfParts(t *testing.T) {
	t.Parallel()

	proxy := httptest.NewTLSServer(nil)
	defer proxy.Close()

	w := newWatched(t, "--base-url", proxy.URL, "--check-certificate")
	must(t, os.RemoveAll(w.Blobs.Dir()))
	must(t, w.Store.Close())

	w.reports(`"status":"not ready"`, `"errors":{"database":"the database (sqlite) does not answer"}`, `"error":"blobs cannot be read"`,
		`mcphub_up{part="database"} 0`, `mcphub_up{part="search"} 1`, "sql: database is closed", `mcphub_database_connections{state="busy"} 0`,
		`"error":"cannot connect to base-url: the certificate is signed by an unknown authority"`, "\nmcphub_certificate_expiry_timestamp_seconds ",
		`mcphub_disk_free_bytes{directory="data"}`)
}

func TestCrashIsLogged(t *testing.T) {
	t.Parallel()

	var out bytes.Buffer

	data, log := t.TempDir(), slog.New(slog.NewTextHandler(&out, nil))
	app.MarkRunning(data, log)()
	app.MarkRunning(data, log) // This run never stops.

	if out.Len() > 0 {
		t.Errorf("after a shutdown: %s", &out)
	}

	app.MarkRunning(data, log)

	if !strings.Contains(out.String(), "crashed or was killed") {
		t.Errorf("after a crash: %s", &out)
	}
}

func must(t testing.TB, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func TestHealthOfEmailAndTasks(t *testing.T) {
	t.Parallel()

	ctx, w := t.Context(), newWatched(t, "--smtp-url", "smtp://"+testenv.Address())
	w.reports(`mcphub_degraded{part="email"} 0`, `mcphub_queue_jobs{kind="scan",state="waiting"} 0`, `mcphub_follower_lag_events{task="security"}`)

	w.Auth.Mail(ctx, "dev@example.com", core.Notice{Subject: "Hello"})
	w.Jobs.Follow(jobs.Follower{Name: "broken", Handle: func(context.Context, []core.Event) error { panic("a bug") }})
	must(t, w.Store.WriteRecords(ctx, core.Event{Action: "access.changed"}))

	for _, name := range []string{core.JobEmail, "broken"} {
		if w.Jobs.Drain(ctx, name) == nil {
			t.Fatal(name, "did not fail")
		}
	}

	w.reports(`"error":"1 email could not be sent"`, `mcphub_degraded{part="email"} 1`, `mcphub_queue_jobs{kind="email",state="waiting"} 1`,
		`"error":"background work failed: broken"`, `mcphub_task_failing{task="broken"} 1`, `mcphub_jobs{state="waiting"} 0`)
}
