package status_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/status"
)

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// database is what several hubs share.
type database struct {
	t       *testing.T
	store   *sqlstore.Store
	now     time.Time
	failing map[string]string
}

func newDatabase(t *testing.T) *database {
	d := &database{t: t, now: time.Date(2026, 3, 31, 23, 0, 0, 0, time.UTC)}
	d.store = storetest.Open(t, d.clock)

	return d
}

func (d *database) clock() time.Time { return d.now }

type hub struct {
	*status.Service
	*database
	runner *jobs.Runner
}

// start starts a hub, which stores its first heartbeat.
func (d *database) start(instance string) *hub {
	log := slog.New(slog.DiscardHandler)
	r := registry.New(registry.Config{Store: d.store, Log: log, Now: d.clock})

	h := &hub{database: d, runner: jobs.New(jobs.Config{Store: d.store, Log: log, Now: d.clock, Worker: instance})}
	h.Service = status.New(status.Config{Store: d.store, Registry: r, Now: d.clock, Instance: instance, Failing: func() map[string]string { return d.failing },
		Uptime: uptime.New(uptime.Config{Store: d.store, Series: d.store, Registry: r, Now: d.clock, Interval: 5 * time.Minute})})
	h.AddJobs(h.runner, true)
	must(d.t, h.runner.RunTask(d.t.Context(), "status-heartbeat"))

	return h
}

func (h *hub) run(d time.Duration) {
	for range d / (10 * time.Second) {
		h.now = h.now.Add(10 * time.Second)
		must(h.t, h.runner.RunTask(h.t.Context(), "status-heartbeat"))
	}
}

func (h *hub) report(month string) *status.SLAReport {
	r, err := h.Report(h.t.Context(), core.Actor{}, "", month, 0)
	must(h.t, err)

	return r
}

func (h *hub) incidents() []uptime.IncidentGroup {
	list, err := h.Incidents(h.t.Context(), core.Actor{}, "", 0)
	must(h.t, err)

	return list.Groups
}

func TestTimeWithoutHubIsDowntime(t *testing.T) {
	d := newDatabase(t)
	d.start("a").run(10 * time.Minute)

	killed := d.now
	d.now = d.now.Add(time.Hour)
	h := d.start("a")
	h.run(time.Minute)
	must(t, h.runner.RunTask(t.Context(), "status-days"))

	march, april := h.report("2026-03"), h.report("")
	if s := march.Hub[0]; !march.Final || s.DownSeconds != 3000 || s.ObservedSeconds != 3600 || *s.Uptime != 16.666 || *s.UptimeMet {
		t.Errorf("March: %+v", s)
	}

	if s := april.Hub[0]; april.Final || s.DownSeconds != 600 || s.ObservedSeconds != 660 || s.P95Met != nil {
		t.Errorf("April: %+v", s)
	}

	if groups := h.incidents(); len(groups) != 1 || !groups[0].Start.Equal(killed) || groups[0].End.Sub(killed) != time.Hour {
		t.Errorf("got %+v", groups)
	}

	d.now = d.now.Add(3 * time.Second)

	if s := d.start("a").report("").Hub[0]; s.DownSeconds != 603 {
		t.Errorf("after a quick restart: %+v", s)
	}
}

func TestRollingRestartIsNoDowntime(t *testing.T) {
	d := newDatabase(t)
	d.start("a").run(time.Minute)
	d.start("b").run(time.Minute)
	d.now = d.now.Add(5 * time.Second)

	h := d.start("a")
	h.run(time.Minute)

	if s := h.report("").Hub[0]; s.DownSeconds != 0 || !*s.UptimeMet || len(h.incidents()) > 0 {
		t.Errorf("got %+v", s)
	}
}

func TestFailingServiceAndResponseTimes(t *testing.T) {
	h := newDatabase(t).start("a")
	h.Observe("/api/v1/servers", "GET", 200, 20*time.Millisecond)
	h.Observe("/api/v1/servers", "POST", 200, time.Minute)
	h.Observe("/api/v1/servers/:id/bundle/:version", "GET", 200, time.Minute)
	h.Observe("/api/v1/search", "GET", 200, 200*time.Millisecond)

	h.failing = map[string]string{status.Search: "the engine is gone"}
	h.run(time.Minute)

	page, err := h.Page(t.Context(), core.Actor{}, "", 0)
	if err != nil || page.Failing != 1 || page.Services[1].State != core.HealthDown {
		t.Errorf("got %+v, %v", page, err)
	}

	h.failing = nil
	h.run(time.Minute)

	r := h.report("")
	if api, search := r.Hub[0], r.Hub[1]; api.P95Millis != 25 || !*api.P95Met || api.DownSeconds != 0 || *search.P95Met || search.DownSeconds != 60 {
		t.Errorf("got %+v", r.Hub)
	}

	if groups := h.incidents(); len(groups) != 1 || groups[0].End.Sub(groups[0].Start) != time.Minute {
		t.Errorf("got %+v", groups)
	}

	for _, month := range []string{"2026-04", "2024-01", "March"} {
		if _, err := h.Report(t.Context(), core.Actor{}, "", month, 0); core.KindOf(err) != core.NotFound {
			t.Errorf("%s: %v", month, err)
		}
	}
}

func TestAnnouncements(t *testing.T) {
	h, ctx, admin := newDatabase(t).start("a"), context.Background(), core.System("")
	soon := h.now.Add(time.Hour)

	for _, in := range []status.NewAnnouncement{
		{Kind: "party", Title: "x"}, {Kind: status.Report}, {Kind: status.Report, Title: "a\nb"}, {Kind: status.Maintenance, Title: "x"},
		{Kind: status.Report, Title: "x", Start: soon}, {Kind: status.Maintenance, Title: "x", Start: soon, End: h.now},
		{Kind: status.Report, Title: "x", Text: strings.Repeat("x", 2001)}, {Kind: status.Maintenance, Title: "x", End: soon.AddDate(2, 0, 0)},
	} {
		if _, err := h.Announce(ctx, admin, "", "", in); core.KindOf(err) != core.Invalid {
			t.Errorf("%+v: %v", in, err)
		}
	}

	planned, err := h.Announce(ctx, admin, "", "", status.NewAnnouncement{Kind: status.Maintenance, Title: "Upgrade", Start: soon, End: soon.Add(time.Hour)})
	must(t, err)

	report, err := h.Announce(ctx, admin, "", "", status.NewAnnouncement{Kind: status.Report, Title: "Slow search"})
	must(t, err)
	must(t, h.Resolve(ctx, admin, "", report.ID))
	must(t, h.Withdraw(ctx, admin, "", planned.ID))

	events, err := h.store.EventsAfter(ctx, 0, 10)
	must(t, err)

	want := []string{"Planned maintenance: Upgrade (Apr 1, 2026, 00:00 UTC to Apr 1, 2026, 01:00 UTC).", "Incident: Slow search", "Resolved: Slow", "Canceled: Upgrade."}
	for i, ev := range events {
		if len(events) != len(want) || ev.Action != core.ActionStatusAnnounced || ev.Subject != "hub" || !strings.HasPrefix(ev.Reason, want[i]) {
			t.Errorf("event %d: %+v", i, ev)
		}
	}
}

func TestTimeThatARestoreLostIsUnobserved(t *testing.T) {
	t.Parallel()

	d := newDatabase(t)
	d.failing = map[string]string{status.Search: "the engine is gone"}
	d.start("a").run(time.Minute)

	backedUp := d.now
	d.failing = nil
	d.now = d.now.Add(20 * time.Minute)

	restore, err := uptime.NotingRestore(t.Context(), d.store, d.now)
	must(t, err)
	must(t, d.store.WriteRecords(t.Context(), core.Event{}, restore))

	d.now = d.now.Add(5 * time.Minute)
	h := d.start("a")
	h.run(time.Minute)

	if s := h.report("").Hub[0]; s.DownSeconds != 0 || s.ObservedSeconds != 120 {
		t.Errorf("got %+v", s)
	}

	if groups := h.incidents(); len(groups) != 1 || !groups[0].End.Equal(backedUp) {
		t.Errorf("got %+v", groups)
	}

	events, err := d.store.EventsAfter(t.Context(), 0, 10)
	must(t, err)

	if len(events) != 1 {
		t.Errorf("only the failure of search must be announced: %+v", events)
	}

	d.now = d.now.Add(time.Minute)

	if s := d.start("a").report("").Hub[0]; s.DownSeconds != 60 {
		t.Errorf("after a later outage: %+v", s)
	}
}
