package cli_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/mcpm/meter"
	"github.com/mcphub/mcphub/internal/mcpm/meter/usage"
)

// measured returns the calls and errors of each tool.
func (w *world) measured() string {
	w.t.Helper()

	var figures struct{ Tools []usage.Tool }

	_, out, errs := w.mcpm("metrics", "--json")
	if err := json.Unmarshal([]byte(out), &figures); err != nil {
		w.t.Fatal(err, errs)
	}

	var tools []string
	for _, t := range figures.Tools {
		tools = append(tools, fmt.Sprint(t.Server, " ", t.Tool, " ", t.Calls, t.Errors, t.ToolErrors))
	}

	return strings.Join(tools, ", ")
}

// session calls tools through a command, and ends it.
func (w *world) session(command string, tools ...string) {
	w.t.Helper()

	a := w.application(strings.Fields(command)...)
	defer a.quit()

	a.tools()

	for _, tool := range tools {
		a.use(tool)
	}
}

func TestCallsAreMeasured(t *testing.T) {
	t.Parallel()

	w := moodyWorld(t)
	w.write("one", "fail write")
	w.session("run one", "read", "read", "write")
	w.session("gateway", "one__read", "two__crash")
	w.session("gateway one --shared all", "write")

	w.vars["MCPM_METRICS"] = "0"
	w.session("run one", "read")

	w.vars["MCPM_METRICS"], w.vars["MCPM_GUARD"] = "1", "0"
	w.session("run one", "read")

	if got, want := w.measured(), "@acme/one read 4 0 0, @acme/one write 2 2 2, @acme/two crash 1 1 0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMetrics(t *testing.T) {
	t.Parallel()

	w := moodyWorld(t)
	text := w.transcript(cmds("metrics", "metrics --json", "metrics --days 91", "metrics three")...)

	now := w.now
	r := &usage.Recorder{Dir: usage.DirIn(w.path("home/.mcpm")), Now: func() time.Time { return now }, Failed: func(err error) { t.Error(err) }}
	one := r.Observer(usage.Source{Key: usage.Key{Server: "@acme/one"}, Project: w.path("shop")})
	two := r.Observer(usage.Source{Key: usage.Key{Server: "@acme/two"}, Project: w.path("shop")})

	for day := range 20 {
		now = w.now.AddDate(0, 0, -day)

		for range 20 - day {
			one.End(&meter.Operation{Method: "tools/call", Target: "read", Took: 12 * time.Millisecond, BytesOut: 4800, Tokens: 1150})
		}

		one.End(&meter.Operation{
			Method: "tools/call", Target: "write", Took: time.Duration(day) * time.Second / 4, BytesOut: 90, Error: []string{meter.ToolError, "", "", ""}[day%4],
		})
	}

	one.End(&meter.Operation{Tools: map[string]int{"read": 80, "write": 90, "drop": 1200, "wait\x1b[2J": 300}})
	two.End(&meter.Operation{Tools: map[string]int{"read": 80}})
	r.Flush()

	w.width = 100
	text += "\n" + w.show("metrics")
	w.width = 0
	text += "\n" + w.transcript(cmds("metrics one --days 2 --json", "config @acme/one --tools read,write", "disable @acme/two", "metrics --days 1", "metrics --clear", "metrics")...)
	golden(t, "metrics.txt", text)
}

func TestDailyTotalsNeedTheirOwnConsent(t *testing.T) {
	t.Parallel()

	w := moodyWorld(t)
	reported := func() bool {
		w.now = w.now.AddDate(0, 0, 1)
		w.session("run one", "read")
		w.hub.mu.Lock()
		defer w.hub.mu.Unlock()

		return slices.ContainsFunc(w.hub.requests, func(r string) bool { return strings.HasSuffix(r, "/usage") })
	}

	w.write("home/.mcpmrc", `{"analytics": true}`)
	w.session("run one", "read")

	if code, _, _ := w.mcpm("analytics", "on"); code != 2 || reported() {
		t.Fatal("the setting analytics was enough, or mcpm did not ask")
	}

	w.must("analytics", "on", "--yes")

	if reported() {
		t.Fatal("calls from before the consent were sent")
	}

	if _, out, _ := w.mcpm("doctor"); !strings.Contains(out, `"calls":1,"errors":0`) {
		t.Errorf("doctor does not show the report:\n%s", out)
	}

	w.must("analytics", "off")

	if reported() {
		t.Fatal("calls were sent after the consent was withdrawn")
	}

	w.must("analytics", "on", "--yes")

	if !reported() {
		t.Fatal("nothing was sent")
	}

	for _, setting := range []string{`"analyticsScope": "usage"`, `"otlpEndpoint": "http://127.0.0.1:1"`} {
		w.write("shop/.mcpmrc", "{"+setting+"}")

		if _, _, errs := w.mcpm("analytics"); !strings.Contains(errs, "not allowed in projects") {
			t.Errorf("a project set %s: %s", setting, errs)
		}
	}
}
