package uptime_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe/probetest"
)

var unavailable = probetest.Status(http.StatusServiceUnavailable, "")

// working returns a world with the server db at a.test, which was probed once.
func working(t *testing.T) *world {
	w := newWorld(t)
	w.serve("a.test", &probetest.Server{})
	w.publish("db", "1.0.0", at("a.test"))

	if h := w.next("db"); h.State != core.HealthUp || h.Source != uptime.FromProbe {
		t.Fatalf("got %+v", h)
	}

	w.wantEvents("health")

	return w
}

func TestOneFailedProbeIsNoIncident(t *testing.T) {
	w := working(t)

	for range 3 {
		w.serve("a.test", unavailable)
		w.next("db")
		w.serve("a.test", &probetest.Server{})
		w.next("db")
	}

	w.wantEvents("")

	if h := w.health("db"); len(w.incidents("db")) > 0 || h.Days[0].Failed != 3 || h.Days[0].DownSeconds != 180 {
		t.Errorf("got %+v", h)
	}
}

func TestIncident(t *testing.T) {
	w := working(t)
	w.serve("a.test", unavailable)

	start := w.next("db").CheckedAt

	if h := w.next("db"); h.State != core.HealthDown || h.Outage == nil || !h.Outage.Start.Equal(start) || h.CheckedAt.Sub(start) != time.Minute {
		t.Errorf("got %+v", h)
	}

	w.restart(w.Config)
	w.pass(20 * time.Minute)
	w.serve("a.test", &probetest.Server{Token: "t"})

	h, groups := w.next("db"), w.incidents("db")
	if g := groups[0]; len(groups) != 1 || !g.Start.Equal(start) || !g.End.Equal(h.CheckedAt) || g.Reason != "HTTP 503 Service Unavailable" {
		t.Errorf("got %+v", groups)
	}

	if h.State != core.HealthSignIn || h.Outage != nil || h.Days[0].DownSeconds != int64(h.CheckedAt.Sub(start).Seconds()) {
		t.Errorf("got %+v", h)
	}

	w.wantEvents("down recovered")
}

func TestFlappingIsDampedAndGrouped(t *testing.T) {
	w := working(t)

	for range 5 {
		for _, h := range []http.Handler{unavailable, &probetest.Server{}} {
			w.serve("a.test", h)
			w.next("db")
			w.next("db")
		}
	}

	w.next("db")
	w.wantEvents("down recovered down recovered")

	w.pass(time.Hour)
	w.serve("a.test", unavailable)
	w.pass(10 * time.Minute)

	if groups := w.incidents("db"); len(groups) != 2 || len(groups[0].Incidents) != 1 || len(groups[1].Incidents) != 2 {
		t.Errorf("got %+v", groups)
	}
}

func TestIncidentsAtOneHostAreGrouped(t *testing.T) {
	w := newWorld(t)
	w.serve("a.test", unavailable)
	w.serve("b.test", unavailable)

	for name, host := range map[string]string{"db": "a.test", "files": "a.test", "mail": "b.test"} {
		w.publish(name, "1.0.0", at(host))
	}

	w.pass(2 * time.Minute)

	list, err := w.ListIncidents(t.Context(), 0, core.Query{Where: core.Columns{"scope": "acme"}})
	must(t, err)

	var got []string
	for _, g := range list.Groups {
		got = append(got, strings.Join(g.Services(), "+"))
	}

	slices.Sort(got)

	if fmt.Sprint(got) != "[@acme/db+@acme/files @acme/mail]" {
		t.Errorf("got %v", got)
	}
}

func TestHubWithoutNetwork(t *testing.T) {
	w := working(t)
	w.serve("b.test", &probetest.Server{})
	w.publish("mail", "1.0.0", at("b.test"))
	w.pass(interval)
	w.wantEvents("health")

	w.serve("a.test", nil)
	w.serve("b.test", nil)
	w.pass(3 * interval)
	w.wantEvents("health health")

	if h := w.health("db"); h.State != core.HealthUnknown || h.Reason != "the hub has no network" || h.Days[0].DownSeconds > 0 {
		t.Errorf("got %+v", h)
	}

	w.serve("b.test", &probetest.Server{})
	w.pass(3 * interval)

	if h := w.health("db"); h.State != core.HealthDown || w.health("mail").State != core.HealthUp {
		t.Errorf("with a network: %+v", h)
	}
}

func TestOnlyServerNeedsNetworkCheck(t *testing.T) {
	w := working(t)
	w.serve("a.test", nil)
	w.pass(2 * interval)

	if h := w.health("db"); h.State != core.HealthUnknown {
		t.Errorf("without a witness: %+v", h)
	}

	w.NetworkCheck = "https://check.test/"
	w.serve("check.test", http.NotFoundHandler())
	w.pass(2 * interval)

	if h := w.health("db"); h.State != core.HealthDown {
		t.Errorf("with a witness: %+v", h)
	}
}

func TestNetworkCheckAlsoCountsForThisMachine(t *testing.T) {
	w := working(t)
	w.NetworkCheck = "https://check.test/"
	w.publish("local", "1.0.0", at("127.0.0.1"))
	w.pass(3 * interval)

	if h := w.health("local"); h.State != core.HealthUnknown || h.Reason != "the hub has no network" {
		t.Errorf("got %+v", h)
	}
}

func TestBackOffAndRetryAfter(t *testing.T) {
	w := working(t)
	w.serve("a.test", unavailable)

	for range 18 {
		w.next("db")
	}

	if before := w.health("db").CheckedAt; w.next("db").CheckedAt.Sub(before) != time.Hour {
		t.Errorf("a dead server is probed after %s", w.health("db").CheckedAt.Sub(before))
	}

	w.serve("b.test", probetest.Status(http.StatusTooManyRequests, "", "Retry-After", "1800"))
	w.publish("mail", "1.0.0", at("b.test"))
	w.next("mail")
	w.publish("calendar", "1.0.0", at("b.test"))

	before := w.requestsTo("b.test")
	w.pass(29 * time.Minute)

	if w.requestsTo("b.test") != before {
		t.Error("the host was not left alone")
	}

	if h := w.next("calendar"); h.Outage != nil {
		t.Errorf("got %+v", h)
	}
}

func TestProbesAreSpreadAndLimited(t *testing.T) {
	w, good := newWorld(t), &probetest.Server{Stateless: true}

	var (
		mu            sync.Mutex
		running, most int
	)

	w.serve("a.test", http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		mu.Lock()
		running++
		most = max(most, running)
		mu.Unlock()

		good.ServeHTTP(rw, r)

		mu.Lock()
		running--
		mu.Unlock()
	}))

	const servers = 40

	for i := range servers {
		w.publish(fmt.Sprint("s", i), "1.0.0", at("a.test"))
	}

	w.pass(2 * interval)

	perProbe := 5

	for range interval / time.Minute {
		before := w.requestsTo("a.test")

		w.pass(time.Minute)

		if w.requestsTo("a.test")-before > perProbe*servers*3/4 {
			t.Errorf("%d requests in one minute", w.requestsTo("a.test")-before)
		}
	}

	if most > 2 {
		t.Errorf("%d requests at once", most)
	}
}

func TestScopes(t *testing.T) {
	w := working(t)
	w.mirror("com.example/installed", "b.test")
	w.mirror("com.example/other", "c.test")
	w.serve("b.test", &probetest.Server{})
	w.serve("c.test", &probetest.Server{})
	w.pass(interval)

	v, err := w.Registry.Version(t.Context(), "com.example/installed", "latest")
	must(t, err)

	if w.requestsTo("b.test") > 0 {
		t.Error("a mirrored server was probed before its install")
	}

	w.NoteUse(v)
	must(t, w.store.AddDownloads(t.Context(), map[string]int64{v.ServerID: 1}))
	w.run("monitor-installs")

	for _, tt := range []struct {
		scope uptime.Scope
		hosts []string
		want  string
	}{{uptime.Used, nil, "up up unknown"}, {uptime.All, nil, "up up up"}, {uptime.All, []string{"B.test"}, "unknown up unknown"}, {uptime.Off, nil, "unknown unknown unknown"}} {
		c := w.Config
		c.Scope, c.Hosts = tt.scope, tt.hosts

		w.restart(c)

		if tt.scope != uptime.Off {
			w.pass(time.Hour)
		}

		if got := fmt.Sprintf("%s %s %s", w.health("db").State, w.health("com.example/installed").State, w.health("com.example/other").State); got != tt.want {
			t.Errorf("%s %v: %s, want %s", tt.scope, tt.hosts, got, tt.want)
		}
	}
}

func TestWithdrawalEndsProbesAndIncident(t *testing.T) {
	w := working(t)
	w.serve("a.test", unavailable)
	w.pass(2 * interval)

	_, err := w.Registry.Lifecycle.ChangeState(t.Context(), w.owner, "acme/db", "1.0.0", registry.Change{To: core.Yanked, Message: "gone"})
	must(t, err)
	must(t, w.runner.Drain(t.Context()))

	before := w.requestsTo("a.test")
	w.pass(2 * interval)

	if w.requestsTo("a.test") != before || w.health("db").State != core.HealthUnknown || w.incidents("db")[0].End.IsZero() {
		t.Errorf("got %+v, %+v", w.health("db"), w.incidents("db"))
	}
}

func TestEntriesThatNeedValues(t *testing.T) {
	w := newWorld(t)
	w.serve("a.test", probetest.Status(http.StatusBadRequest, "no key"))
	w.publish("keyed", "1.0.0", `{"remote": {"type": "streamable-http", "url": "https://a.test/mcp", "headers": [{"name": "X-Key", "isRequired": true}]}}`)
	w.publish("tenant", "1.0.0", `{"remote": {"type": "streamable-http", "url": "https://{tenant}.test/mcp", "variables": {"tenant": {"isRequired": true}}}}`)

	if keyed, tenant := w.next("keyed"), w.health("tenant"); keyed.State != core.HealthSignIn || tenant.Source != "" {
		t.Errorf("got %+v and %+v", keyed, tenant)
	}
}

func TestStartsOfScans(t *testing.T) {
	const entry = `{"command": "npx", "args": ["-y", "db@1.0.0"]}`

	w := newWorld(t)
	first := w.publish("db", "1.0.0", entry)
	must(t, w.NoteStart(t.Context(), first, findings.Start{State: core.HealthUp, Millis: 400}, w.clock()))

	if h := w.health("db"); h.State != core.HealthUp || h.Source != uptime.FromScan || h.MeanMillis != 400 || h.Uptime != nil {
		t.Errorf("got %+v", h)
	}

	second := w.publish("db", "1.1.0", entry)
	must(t, w.NoteStart(t.Context(), first, findings.Start{State: core.HealthUp}, w.clock().Add(time.Second)))

	if h := w.health("db"); h.State != core.HealthUnknown {
		t.Errorf("an older version counts: %+v", h)
	}

	must(t, w.NoteStart(t.Context(), second, findings.Start{State: core.HealthDown, Reason: "it exited"}, w.clock()))

	if h := w.health("db"); h.State != core.HealthDown || h.Outage != nil {
		t.Errorf("got %+v", h)
	}
}

func TestCredentialAndTool(t *testing.T) {
	w, guarded, listed := newWorld(t), &probetest.Server{Token: "Bearer sesame"}, 0
	w.Listed = func(context.Context, *core.Server, string, []core.Capability) error { listed++; return nil }
	w.serve("a.test", guarded)
	v := w.publish("db", "1.0.0", at("a.test"))

	must(t, w.SetCheck(t.Context(), w.owner, "acme/db", uptime.NewHealthCheck{Credential: "Bearer sesame"}))

	if h := w.next("db"); h.State != core.HealthUp || listed > 0 || slices.Contains(guarded.Methods(), "tools/call") {
		t.Errorf("got %+v, %d lists, %v", h, listed, guarded.Methods())
	}

	if record, err := w.store.Record(t.Context(), "", "health check", v.ServerID); err != nil || strings.Contains(string(record.Data), "sesame") {
		t.Errorf("stored: %+v, %v", record, err)
	}

	must(t, w.store.SetVisibility(t.Context(), v.ServerID, core.Private, core.Event{}))
	must(t, w.SetCheck(t.Context(), w.owner, "acme/db", uptime.NewHealthCheck{Tool: "broken"}))
	w.next("db")

	if h := w.next("db"); h.Outage == nil || h.Outage.Cause != "tool" || listed != 2 {
		t.Errorf("got %+v, %d lists", h, listed)
	}

	w.serve("b.test", guarded)
	w.publish("db", "1.1.0", at("b.test"))

	check, err := w.Check(t.Context(), w.owner, "acme/db")
	if h := w.next("db"); err != nil || h.State != core.HealthSignIn || check.CredentialUsed {
		t.Errorf("at another host: %+v, %+v, %v", h, check, err)
	}
}

func TestInvalidChecks(t *testing.T) {
	w := working(t)

	for _, in := range []uptime.NewHealthCheck{
		{Tool: "a\nb"}, {Arguments: []byte(`{}`)}, {Tool: "t", Arguments: []byte(`[]`)}, {Tool: "t", Arguments: []byte(`null`)},
		{Credential: "a\r\nb"}, {Header: "host", Credential: "x"}, {Header: "mcp-session-id", Credential: "x"}, {Header: "a b", Credential: "x"},
	} {
		if err := w.SetCheck(t.Context(), w.owner, "acme/db", in); core.KindOf(err) != core.Invalid {
			t.Errorf("%+v: %v", in, err)
		}
	}
}

func TestDaysOutlastTheSeriesAndTheHub(t *testing.T) {
	w := working(t)
	w.pass(interval)

	w.advance(48 * time.Hour) // No hub runs.
	w.pass(interval)

	w.series.gone = true
	if err := w.runner.RunTask(t.Context(), "uptime-days"); err == nil {
		t.Error("the task does not report the store")
	}

	before := w.health("db")
	if !before.HistoryMissing || len(before.Days) != 2 || before.Days[0].UpSeconds > 1500 || *before.Uptime != 100 {
		t.Errorf("got %+v", before)
	}

	w.series.gone = false
	w.run("uptime-days")

	if h := w.health("db"); h.HistoryMissing || !slices.Equal(h.Days, before.Days) {
		t.Errorf("got %+v, want %+v", h.Days, before.Days)
	}

	if w.series.gone = true; len(w.health("db").Days) != 1 {
		t.Errorf("the finished day is still in SQL: %+v", w.health("db"))
	}
}

func TestFigures(t *testing.T) {
	var days uptime.Days

	midnight := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	days.Span(midnight.Add(-time.Hour), midnight.Add(999*time.Second), true)
	days.Span(midnight, midnight.Add(time.Second), false)

	f := days.At(midnight)
	for range 19 {
		f.Time(100 * time.Millisecond)
	}

	f.Time(time.Minute)

	if len(days) != 2 || *f.Uptime() != 99.9 || f.P95() != 100 {
		t.Errorf("got %v, %v, %d", days, *f.Uptime(), f.P95())
	}

	f.Time(100*time.Millisecond + time.Microsecond)

	if f.P95() != 250 {
		t.Errorf("p95 is %d", f.P95())
	}
}

func TestARefusalOfEveryoneIsNoRecovery(t *testing.T) {
	w := working(t)
	w.serve("a.test", unavailable)
	w.pass(20 * time.Minute)
	w.wantEvents("down")

	w.serve("a.test", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	w.pass(20 * time.Minute)
	w.wantEvents("")

	if h := w.health("db"); h.State != core.HealthDown || h.Reason != "HTTP 403 Forbidden, although it needed no credential before" {
		t.Errorf("got %+v", h)
	}
}

func TestOnlyAnOutageThatOutlastsMaintenanceIsAnnounced(t *testing.T) {
	w := working(t)

	planned := &wire.Maintenance{Title: "Upgrade", Start: w.clock(), End: w.clock().Add(2 * time.Hour)}
	w.Maintenance = func(context.Context, *core.Server) (*wire.Maintenance, error) { return planned, nil }

	w.serve("a.test", unavailable)
	w.pass(20 * time.Minute)

	if h := w.health("db"); h.Outage == nil || h.Reason != "planned maintenance (Upgrade): HTTP 503 Service Unavailable" || h.Maintenance == nil {
		t.Errorf("got %+v", h)
	}

	w.serve("a.test", &probetest.Server{})
	w.pass(10 * time.Minute)
	w.serve("a.test", unavailable)
	w.pass(85 * time.Minute)
	w.wantEvents("health health health")

	w.pass(15 * time.Minute)
	w.wantEvents("down")

	if groups := w.incidents("db"); len(groups) != 2 || groups[0].Reason != "HTTP 503 Service Unavailable" || groups[1].End.IsZero() {
		t.Errorf("got %+v", groups)
	}
}

func TestTheLast24Hours(t *testing.T) {
	w := working(t)
	w.pass(time.Hour)
	w.serve("a.test", unavailable)
	w.pass(10 * time.Minute)

	if all := w.health("db").Hours; len(all) != 2 || all[0].DownSeconds != 0 || all[0].UpSeconds < 3000 || all[1].DownSeconds == 0 {
		t.Errorf("got %+v", all)
	}

	w.advance(23 * time.Hour)

	if all := w.health("db").Hours; len(all) != 1 {
		t.Errorf("a day later: %+v", all)
	}
}

func TestIncidentDoesNotLastThroughARestore(t *testing.T) {
	t.Parallel()

	w := working(t)
	w.serve("a.test", unavailable)
	w.next("db")

	backedUp := w.next("db")
	w.advance(time.Hour)

	restore, err := uptime.NotingRestore(t.Context(), w.store, w.clock())
	must(t, err)
	must(t, w.store.WriteRecords(t.Context(), core.Event{}, restore))
	w.serve("a.test", &probetest.Server{})

	if h := w.next("db"); h.State != core.HealthUp || h.Days[0].DownSeconds != backedUp.Days[0].DownSeconds {
		t.Errorf("got %+v", h)
	}

	if groups := w.incidents("db"); len(groups) != 1 || !groups[0].End.Equal(backedUp.CheckedAt) {
		t.Errorf("got %+v", groups)
	}
}
