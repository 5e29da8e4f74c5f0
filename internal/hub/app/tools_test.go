package app_test

import (
	"net/http"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

func TestProbedToolsAreShown(t *testing.T) {
	t.Parallel()

	w := newWeather(t)
	v := w.release("1.0.0", "/mcp", "")
	must(t, w.Scans.Listed(t.Context(), v, findings.Listing{Capabilities: []core.Capability{{Type: core.Tool, Name: "outdated_tool"}}}))

	w.serve(honestForecast + "," + deleteCity)
	w.wantChange(v, "") // Nothing was declared, so no tool is new.

	for range 2 { // The first run waits for more events.
		must(t, w.Jobs.RunTask(t.Context(), "search-index"))
	}

	for _, path := range []string{
		"/servers/@acme/weather", "/servers/@acme/weather/capabilities", "/compare?server=acme/weather", "/api/v1/capabilities",
		"/api/v1/servers/acme%2Fweather", "/api/v1/servers/acme%2Fweather/capabilities", "/api/v1/servers/acme%2Fweather/versions/1.0.0",
	} {
		w.ask("anonymous", "GET "+path, "", http.StatusOK, "delete_city", "!outdated_tool")
	}

	w.ask("anonymous", "GET /servers/@acme/weather/capabilities", "", http.StatusOK, "Seen by a probe")
	w.ask("anonymous", "GET /api/v1/search?q=tool:delete_city", "", http.StatusOK, "@acme/weather")
	w.ask("anonymous", "GET /api/v1/servers", "", http.StatusOK, `"tools":2`)
}

func TestToolsOfPrivateServerAreNotShownOncePublic(t *testing.T) {
	t.Parallel()

	w := newWeather(t)
	v := w.release("1.0.0", "/mcp", "")
	must(t, w.Store.SetVisibility(t.Context(), v.ServerID, core.Private, core.Event{}))

	w.serve(honestForecast)
	w.ask("reader", "GET /api/v1/servers/acme%2Fweather/capabilities", "", http.StatusOK, "forecast")

	must(t, w.Store.SetVisibility(t.Context(), v.ServerID, core.Public, core.System("").Event(core.ActionServerUpdated, v.ServerID, "@acme/weather")))
	must(t, w.Jobs.Drain(t.Context(), "profiles"))
	w.ask("anonymous", "GET /api/v1/capabilities", "", http.StatusOK, "capabilities", "!forecast")
	w.ask("anonymous", "GET /api/v1/servers/acme%2Fweather/capabilities", "", http.StatusOK, "1.0.0", "!forecast")
}

func TestToolsThatOnlyScansSawAreCompared(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	old := g.publish(notesAt("1.0.0", "a", ""))
	v := g.publish(notesAt("1.0.1", "a", ""))
	g.settle()

	find := core.Capability{Type: core.Tool, Name: "find"}
	deleteAll := core.Capability{Type: core.Tool, Name: "delete_all"}

	must(t, g.Scans.Listed(t.Context(), v, findings.Listing{Capabilities: []core.Capability{find, deleteAll}}))

	for range 2 {
		must(t, g.Scans.Listed(t.Context(), old, findings.Listing{Capabilities: []core.Capability{find}}))
	}

	if records := g.historyOf("").Records; len(records) != 1 || records[0].Class != "risky" || records[0].Unknown || len(records[0].Changes) != 1 {
		t.Errorf("got %+v", records)
	}

	g.ask("anonymous", "GET /servers/@acme/notes/compare", "", http.StatusOK, "tool delete_all is new")
	g.ask("owner", "GET /account/inbox", "", http.StatusOK, "In version 1.0.1, the tool delete_all is new")
}
