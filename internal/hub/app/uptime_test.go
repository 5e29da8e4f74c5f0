package app_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime/probe/probetest"
)

// probed is a company whose probes run on a clock that the test moves.
type probed struct {
	*company
	ahead time.Duration
}

func newProbed(t *testing.T) *probed {
	p := &probed{company: newCompany(t, "--probe-hosts=127.0.0.1", "--allow-private-networks", "--probe-host-rate=60000")}
	p.Uptime.Now = func() time.Time { return app.Now().Add(p.ahead) }

	return p
}

func (p *probed) remote(name string, h http.Handler) *core.Version {
	s := httptest.NewServer(h)
	p.t.Cleanup(s.Close)

	return p.publish(registry.Publish{Manifest: fmt.Appendf(nil,
		`{"name": %q, "version": "1.0.0", "description": "Runs queries.", "servers": {"default": {"url": %q}}}`, name, s.URL)})
}

func (p *probed) probe(times int) {
	must(p.t, p.Jobs.Drain(p.t.Context(), "monitors"))

	for range times {
		p.ahead += 10 * time.Minute
		must(p.t, p.Jobs.RunTask(p.t.Context(), "probes"))
	}
}

func (p *probed) want(role, method, target, body string, status int, text string) string {
	p.t.Helper()

	w := p.send(p.credential(role), method, target, body)
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		p.t.Errorf("%s %s as %s: %d, want %d and %q in %.600s", method, target, role, w.Code, status, text, w.Body)
	}

	return w.Body.String()
}

func TestIncidentsOfPrivateServersStayPrivate(t *testing.T) {
	t.Parallel()

	p := newProbed(t)
	v := p.remote("@acme/okapi", probetest.Status(http.StatusBadGateway, ""))
	must(t, p.Store.SetVisibility(t.Context(), v.ServerID, core.Private, core.Event{}))
	p.probe(2)

	for _, path := range []string{
		"/status/incidents?type=servers", "/orgs/acme/status", "/orgs/acme/status/incidents", "/orgs/acme/status/sla", "/orgs/acme/status.atom",
		"/api/v1/status/incidents?servers=true", "/api/v1/status/incidents?organization=acme", "/api/v1/status?organization=acme",
		"/api/v1/status/sla?organization=acme",
	} {
		p.want("reader", "GET", path, "", 200, "okapi")

		for _, role := range []string{"anonymous", "outsider"} {
			if page := p.want(role, "GET", path, "", 200, ""); strings.Contains(page, "okapi") || strings.Contains(page, "Bad Gateway") {
				t.Errorf("%s shows a private server to %s", path, role)
			}
		}
	}

	p.want("reader", "GET", "/servers/@acme/okapi/activity", "", 200, "HTTP 502 Bad Gateway")
	p.want("outsider", "GET", "/api/v1/servers/acme%2Fokapi/incidents", "", 404, "")

	open, err := p.Registry.Server(t.Context(), "acme/open")
	must(t, err)
	must(t, p.Store.SetVisibility(t.Context(), open.ID, core.Private, core.Event{}))
	p.want("outsider", "GET", "/orgs/acme/status", "", 404, "")
}

func TestChecksAndAnnouncementsOnSiteAndAPI(t *testing.T) {
	t.Parallel()

	const check = "/api/v1/servers/acme%2Fdb/health/check"

	p := newProbed(t)
	p.remote("@acme/db", &probetest.Server{Token: "Bearer sesame"})
	p.probe(1)
	p.want("anonymous", "GET", "/servers/@acme/db", "", 200, "Sign-in required")

	p.want("maintainer", "PUT", check, `{"tool": "ping", "arguments": {"a": 1}, "credential": "Bearer sesame"}`, 200, `"credentialUsed":true`)
	p.probe(1)
	p.want("anonymous", "GET", "/api/v1/servers/acme%2Fdb", "", 200, `"health":"up"`)

	p.want("maintainer", "POST", "/manage/@acme/db/health/save", "tool=broken&arguments=", 303, "")
	p.probe(2)
	p.want("anonymous", "GET", "/api/v1/servers/acme%2Fdb/health", "", 200, `"cause":"tool"`)

	for _, path := range []string{check, "/manage/@acme/db/health", "/orgs/acme/audit"} {
		if page := p.send(p.credential("owner"), "GET", path, "").Body.String(); strings.Contains(page, "sesame") {
			t.Errorf("%s shows the credential", path)
		}
	}

	p.want("maintainer", "DELETE", check, "", 204, "")
	p.want("maintainer", "GET", check, "", 200, `{"credentialUsed":false}`)

	form := url.Values{"kind": {"maintenance"}, "title": {"<b>Upgrade"}, "end": {app.Now().Add(time.Hour).Format("2006-01-02T15:04")}}
	p.want("maintainer", "POST", "/orgs/acme/announcements/save", form.Encode(), 303, "")
	p.want("anonymous", "GET", "/orgs/acme/status.atom", "", 200, "Maintenance in progress: &lt;b&gt;Upgrade")
	p.want("admin", "POST", "/api/v1/status/announcements", `{"kind": "incident", "title": "Slow search"}`, 201, `"id"`)
	p.want("anonymous", "GET", "/status", "", 200, "An incident is in progress")
}

func TestInvalidProbeSettings(t *testing.T) {
	t.Parallel()

	for _, flag := range []string{"--probes=some", "--probe-interval=0s", "--probe-timeout=1h", "--probe-host-rate=0", "--probe-hosts=https://a.example",
		"--probe-hosts=a.example:443", "--probe-network-check=a.example"} {
		c, err := config.Parse(flag)
		must(t, err)

		if err := app.CheckProbes(c.Probes); core.KindOf(err) != core.Invalid {
			t.Errorf("%s: %v", flag, err)
		}
	}
}

func TestMaintenanceNamesServers(t *testing.T) {
	t.Parallel()

	p := newProbed(t)
	p.remote("@acme/weather", &probetest.Server{})
	p.remote("@acme/other", &probetest.Server{})

	hidden := p.remote("@acme/okapi", &probetest.Server{})
	must(t, p.Store.SetVisibility(t.Context(), hidden.ServerID, core.Private, core.Event{}))

	announce := func(title, servers string, status int, text string) {
		t.Helper()

		end := app.Now().Add(time.Hour).UTC().Format(time.RFC3339)
		p.want("maintainer", "POST", "/api/v1/status/announcements?organization=acme",
			`{"kind":"maintenance","title":"`+title+`","end":"`+end+`","servers":[`+servers+`]}`, status, text)
	}

	p.want("outsider", "POST", "/api/v1/subscriptions", `{"channel":"inbox","target":"@acme/weather","topics":["outages"]}`, 201, "id")

	announce("Typo", `"@acme/nothing"`, 422, "not a server of this organization")
	announce("Upgrade", `"weather","@acme/okapi"`, 201, "@acme/okapi")
	announce("Zebra crossing", `"@acme/okapi"`, 201, "id")
	announce("Elsewhere", `"@acme/other"`, 201, "id")
	must(t, p.Jobs.Drain(t.Context()))
	p.want("outsider", "GET", "/api/v1/notifications", "", 200, "Maintenance in progress: Upgrade (acme)")

	for path, absent := range map[string][]string{
		"/api/v1/notifications":                 {"Zebra", "okapi", "Elsewhere"},
		"/api/v1/status?organization=acme":      {"Zebra", "okapi", hidden.ServerID},
		"/orgs/acme/status":                     {"Zebra", "okapi"},
		"/api/v1/servers/acme%2Fweather/health": {"Elsewhere"},
		"/servers/@acme/weather":                {"Elsewhere"},
		"/servers/@acme/weather/activity":       {"Elsewhere"},
	} {
		got := p.want("outsider", "GET", path, "", 200, "Upgrade")

		for _, text := range absent {
			if strings.Contains(got, text) {
				t.Errorf("%s has %q", path, text)
			}
		}
	}
}
