package app_test

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/hub/app"
)

func (g *guarded) remindAfter(d time.Duration) {
	g.t.Helper()

	g.ahead += d
	must(g.t, g.Jobs.RunTask(g.t.Context(), "key-warnings"))
	g.settle()
}

func TestWhatExpiresIsAnnouncedInTime(t *testing.T) {
	t.Parallel()

	const day = 24 * time.Hour

	g := newGuarded(t, "--sso-providers=id=idp issuer=http://127.0.0.1:1 client-id=x trust-email")
	until := app.Now().UTC().AddDate(0, 0, 19).Format(time.DateOnly)

	_, err := g.SCIM.CreateToken(t.Context(), core.System(""), "idp", 20*day)
	must(t, err)

	g.ask("owner", "POST /api/v1/orgs/acme/service-accounts", `{"name":"ci","role":"publisher"}`, http.StatusCreated)
	g.ask("owner", "POST /api/v1/orgs/acme/service-accounts/ci/keys", `{"name":"release"}`, http.StatusCreated)
	g.ask("owner", "PUT /api/v1/orgs/acme/security", `{"maxKeyDays":20,"requireSecondFactor":false}`, http.StatusNoContent)
	g.ask("owner", "PUT /api/v1/rules?namespace=acme", `{"rules":{"policies":[{"sandbox":"required","exceptions":[
		{"server":"@acme/open","rule":"sandbox","reason":"It needs a browser.","until":"`+until+`"}]}]}}`, http.StatusOK)
	g.ask("owner", "POST /api/v1/approved-servers?namespace=acme", `{"server":"@acme/open","version":"1.0.0","reason":"Reviewed.","until":"`+until+`"}`, http.StatusOK)
	g.ask("owner", "POST /api/v1/exceptions?target=@acme/open", `{"id":"CVE-2026-1234","reason":"It parses no YAML.","until":"`+until+`"}`, http.StatusCreated)

	g.remindAfter(11 * day)
	g.has(g.mailTo("owner"), "[", "!expires")

	for _, pause := range []time.Duration{3 * day, 5*day + time.Minute} {
		g.remindAfter(pause)
		g.remindAfter(time.Minute)

		g.has(g.mailTo("admin"), "A SCIM token of idp expires", "/admin/provisioning", "!acme")
		g.has(g.mailTo("approver"), "The approval of @acme/open 1.0.0 by @acme expires", "!release")
		g.has(g.mailTo("owner"), `The key "release" of acme-ci[bot] expires`, `The access of your API key "test" to acme expires`,
			"The exception from sandbox for @acme/open expires", "The exception for CVE-2026-1234 expires", "/manage/@acme/open/exceptions")
		g.has(g.mailTo("reader"), "[", "!expires")

		g.remindAfter(time.Minute)
		g.has(g.mailTo("admin"), "[", "!expires")
	}

	g.ask("owner", "GET /manage/@acme/open/exceptions", "", http.StatusOK, "CVE-2026-1234")
}

func TestAnAgingAdvisoryDatabaseIsAnnouncedEachWeek(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.importOSV(osvtest.Entry("GHSA-yaml", "npm", "yaml", "2.0.0", app.Now()))

	g.remindAfter(time.Hour)
	g.has(g.mailTo("admin"), "[", "!advisory database")

	g.remindAfter(osv.MaxAge - 12*time.Hour)
	g.has(g.mailTo("admin"), "advisory database expires")

	for range 2 {
		g.remindAfter(osv.MaxAge)
		g.has(g.mailTo("admin"), "advisory database expired")
	}
}

func TestLastingProblemsReachTheAdministrators(t *testing.T) {
	t.Parallel()

	file := filepath.Join(t.TempDir(), "hub.pem")
	writeCertificate(t, file, time.Hour)

	g := newGuarded(t, "--base-url=https://127.0.0.1:1", "--tls-cert", file, "--tls-key", file,
		"--sso-providers=id=idp issuer=http://127.0.0.1:1 client-id=x trust-email")

	_, err := g.SCIM.CreateToken(t.Context(), core.System(""), "idp", time.Hour)
	must(t, err)

	g.Health.Check(t.Context())
	g.has(g.Health.Degraded()["scim"].Error, "SCIM token")

	g.ahead += time.Hour
	must(t, g.Jobs.RunTask(t.Context(), "job-warnings"))
	g.wait(3 * time.Minute)
	g.has(g.mailTo("admin"), `check "tls" fails`)

	_, err = g.SCIM.CreateToken(t.Context(), core.System(""), "idp", 0)
	must(t, err)

	g.Health.Check(t.Context())

	if problem, found := g.Health.Degraded()["scim"]; found {
		t.Errorf("with a new token: %s", problem.Error)
	}
}

func TestAnOfflineHubCallsOnlyNamedWebhooks(t *testing.T) {
	t.Parallel()

	hook := newReceiver(t, http.StatusRequestEntityTooLarge)
	subscription := `{"target":"@acme","topics":["outages"],"format":"standard","webhook":"` + hook.url + `"}`

	newGuarded(t).ask("reader", "POST /api/v1/subscriptions", subscription, http.StatusUnprocessableEntity, "offline", "probe-hosts")
	newGuarded(t, "--probe-hosts=127.0.0.1").ask("reader", "POST /api/v1/subscriptions", subscription, http.StatusUnprocessableEntity, "allow-private-networks")

	g := newGuarded(t, "--probe-hosts=127.0.0.1", "--allow-private-networks")
	g.ask("reader", "POST /api/v1/subscriptions", subscription, http.StatusCreated)
	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")
	g.settle()
	g.wait(time.Minute)

	for _, want := range []string{"It answers 502.", "too large"} {
		body, _ := hook.next(t)
		g.has(string(body), want)
	}

	for range 4 {
		g.wait(31 * time.Minute)
	}

	g.has(g.mailTo("reader"), "Your webhook at 127.0.0.1", "it answered 413")
}
