package app_test

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/callstats"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
)

func TestOverviewShowsWhatNeedsAttention(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	ctx := t.Context()

	g.ask("owner", "GET /account", "", http.StatusOK, "Nothing needs your attention", "/manage/@acme/open/analytics")
	g.ask("outsider", "GET /account", "", http.StatusOK, "No servers yet")

	g.finds(flaw)
	tool := g.upload("1.0.0")
	staged := g.publish(registry.Publish{Manifest: manifestOf("@acme/open", "1.1.0", "Runs queries.", "query", ""), Stage: true})
	first := g.publish(registry.Publish{Manifest: manifestOf("@acme/fresh", "1.0.0", "Runs queries.", "query", ""), Stage: true})
	g.settle()

	_, err := g.Registry.Approvals.Reject(ctx, g.owner, first.ID, "It has <b>no tests</b>")
	must(t, err)

	draft, err := g.Advisories.Create(ctx, g.owner, "acme/open", advisories.Content{Summary: "Injection", Severity: core.High, Affected: []string{"1.0.0"}})
	must(t, err)
	must(t, g.Store.SetHealth(ctx, staged.ServerID, core.HealthDown, core.Event{}))
	must(t, g.Store.AddInstalls(ctx, map[string]int64{tool.ServerID: 4120}))
	must(t, g.Registry.Statistics.Report(ctx, "acme/tool", core.Report{Message: "It hangs."}))

	g.ask("owner", "GET /account", "", http.StatusOK, "@acme/open 1.1.0 waits for your approval", registry.ReviewPath(staged.ID),
		"@acme/fresh 1.0.0 was rejected", "It has &lt;b&gt;no tests", "is still a draft", "@acme/tool 1.0.0 has 1 high or critical finding",
		"@acme/open is down", "Users sent 1 report about @acme/tool 1.0.0", "+4,120", "/100", "!list is incomplete")
	g.ask("publisher", "GET /account", "", http.StatusOK, "was rejected", "!waits for your approval", "!draft")
	g.ask("reader", "GET /account", "", http.StatusOK, "Nothing needs your attention", "+4,120")
	g.ask("admin", "GET /account", "", http.StatusOK, "<title>Overview", "!@acme/")
	g.ask("owner", "GET /account/attention?kind=incidents", "", http.StatusOK, "1 item,", "is down", "!was rejected")
	g.ask("owner", "GET /manage/@acme/fresh", "", http.StatusOK, "No version of this server is published yet")

	_, err = g.Advisories.Publish(ctx, g.owner, "acme/open", draft.ID)
	must(t, err)
	g.publish(registry.Publish{Manifest: manifestOf("@acme/fresh", "1.0.1", "Runs queries.", "query", "")})
	g.ask("outsider", "POST /api/v1/security/reports", `{"server":"@acme/tool","category":"malware","message":"It steals."}`, http.StatusNoContent)
	g.decide("admin", tool, "quarantine", http.StatusOK)
	g.ask("publisher", "GET /account", "", http.StatusOK, draft.ID+" affects the latest version of @acme/open", "!was rejected",
		"@acme/tool 1.0.0 was quarantined", "Because of quarantine")
}

func TestExpiringKeyIsRenewed(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	key, _, err := g.Auth.Keys.Create(t.Context(), g.owner, auth.KeyRequest{Name: "ci", Scopes: []core.Scope{core.ScopeRead}, TTL: 6 * 24 * time.Hour,
		Limit: core.Limit{Targets: []string{"acme/open"}}})
	must(t, err)

	g.ask("owner", "GET /account", "", http.StatusOK, "“ci” expires in 6 days", "/account/keys?renew="+key.ID)
	g.ask("owner", "GET /account/keys?renew="+key.ID, "", http.StatusOK, `value="ci"`, `value="acme/open"`, `value="read" selected`)
	g.ask("reader", "GET /account/keys?renew="+key.ID, "", http.StatusOK, "<title>API keys", `!value="ci"`)
	g.ask("owner", "POST /account/keys", "name=ci&scope=read&ttl=90&targets=acme/open", http.StatusCreated)
	g.ask("owner", "GET /account", "", http.StatusOK, "<title>Overview", "!“ci”")
}

func TestAnalytics(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	ctx, today := t.Context(), core.DayOf(app.Now())
	srv, err := g.Registry.Server(ctx, "acme/open")
	must(t, err)

	const page = "GET /manage/@acme/open/analytics"

	g.ask("owner", page, "", http.StatusOK, "No day in this period has enough reports", "!No data")

	values := callstats.Values(wire.Figures{Senders: 9, Calls: 700, ErrorRate: 0.025, P50: 40, P95: 300, Tokens: 50})
	point := func(label string, daysAgo int) core.Point {
		return core.Point{Subject: srv.ID, Label: label, Day: today.AddDate(0, 0, -daysAgo), Values: values}
	}

	must(t, g.Usage.Series.PutPoints(ctx, callstats.TotalSeries, []core.Point{point("", 1), point("", 7), point("", 200)}))
	must(t, g.Usage.Series.PutPoints(ctx, callstats.PartSeries, []core.Point{point("version:1.0.0", 1), point("application:Zed", 1), point("tool:=<i>1", 1)}))
	must(t, g.Store.AddInstalls(ctx, map[string]int64{srv.ID: 12}))
	must(t, g.Store.AddDownloads(ctx, map[string]int64{srv.ID: 3456}))

	g.ask("publisher", page+"?days=7", "", http.StatusOK, "1 of 7 days", "3,456", "2.5%", "Zed", "=&lt;i&gt;1")
	g.ask("publisher", page+"?days=365", "", http.StatusOK, "3 of 365 days", "2,100", "keeps these figures for only 30 days")
	g.ask("reader", page, "", http.StatusOK, "Downloads require the role publisher", "!3,456")
	g.ask("reader", page+".csv", "", http.StatusOK, "day,", "!3456")
	g.ask("owner", page+"?days=100000", "", http.StatusUnprocessableEntity, "7, 30, 90, or 365")

	text := g.ask("owner", page+".csv?days=7", "", http.StatusOK, today.Format(time.DateOnly)+",total,,12,3456,,,,,,,,,\n",
		",version,v1.0.0,,,,,,9,700,0.025,40,300,50\n", ",application,Zed,", ",tool,'=<i>1,")
	if rows, err := csv.NewReader(strings.NewReader(text)).ReadAll(); err != nil || len(rows) != 1+7+3 {
		t.Errorf("%d rows: %v", len(rows), err)
	}
}

func TestOrganizationShowsWhoHasAccessAndWhy(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)

	for _, form := range []string{"/orgs/acme/create-team new-team=data", "/orgs/acme/join-team team=data&member=reader",
		"/manage/@acme/open/share holder=acme/data&role=maintainer", "/manage/acme/share holder=outsider&role=reader"} {
		path, body, _ := strings.Cut(form, " ")
		g.ask("owner", "POST "+path, body, http.StatusSeeOther)
	}

	g.addPublisher()
	g.ask("owner", "GET /orgs/acme", "", http.StatusOK, "/manage/@acme/open", "Reader of acme", "Maintainer of @acme/open, through the team data",
		"Reader of @acme, shared by owner", "Not a member", "Trusted publisher of @acme/open")
	g.ask("owner", "GET /orgs/acme?access-through=outside", "", http.StatusOK, "1 person or workflow", "!Reader of acme")
	g.ask("reader", "GET /orgs/acme", "", http.StatusOK, "Reader of acme", "!outsider", "!Trusted publisher of")
	g.ask("outsider", "GET /orgs/acme", "", http.StatusForbidden)
	g.ask("owner", "GET /orgs/acme/teams?team=data", "", http.StatusOK, "1 member", "Delete team")
	g.ask("owner", "GET /orgs/acme/members?q=auditor", "", http.StatusOK, "Second factor", "Never")
	g.ask("auditor", "GET /orgs/acme/members", "", http.StatusOK, "maintainer", "!Last sign-in")
	g.ask("owner", "GET /orgs/acme/members?q=auditor", "", http.StatusOK, "Last sign-in", "!Never")
	g.ask("auditor", "GET /orgs/acme/audit?topic=team&q=reader", "", http.StatusOK,
		"<bdi>owner</bdi> added <bdi>reader</bdi> to the team <bdi>acme/data</bdi>.", "!created the team")
	g.ask("auditor", "GET /orgs/acme/audit.jsonl?topic=share&q=acme", "", http.StatusOK, "share.updated", "!team.joined")
}

func TestLongListsStayLight(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	org, err := g.Store.Account(t.Context(), "acme")
	must(t, err)

	for i := range 120 {
		a := &core.Account{ID: core.NewID(), Name: fmt.Sprintf("user%03d", i), Role: core.RoleUser}
		must(t, g.Store.CreateAccount(t.Context(), a, core.Event{}))
		must(t, g.Store.SetMember(t.Context(), core.Member{GroupID: org.ID, AccountID: a.ID, Role: core.Reader}, core.Event{}))
	}

	for path, want := range map[string]string{
		"/orgs/acme/members?role=reader&page=5": "101 to 121 of 121 members", "/orgs/acme?access-page=2": "26 to 50 of 126 people",
		"/admin/people?q=user1&role=user": "20 accounts", "/admin/namespaces?page=2": "26 to 50 of more than 50 namespaces",
		"/admin/audit?topic=account": `rel="next"`,
	} {
		if page := g.ask("admin", "GET "+path, "", http.StatusOK, want); len(page) > 60<<10 {
			t.Errorf("%s has %d bytes", path, len(page))
		}
	}

	w := g.send(g.credential("owner"), "POST", "/orgs/acme/role?role=reader&page=5", "member=user119&role=auditor")
	if to := w.Header().Get("Location"); to != "/orgs/acme/members?saved&page=5&role=reader" {
		t.Errorf("a form in a list leads to %q", to)
	}

	g.ask("admin", "GET /admin", "", http.StatusOK, "<dd>128</dd>", "!0 failed", "!0 open cases", "changed the role of <bdi>user119</bdi>")
}

func TestFormerAddressesRedirect(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("owner", "POST /orgs/acme/settings/rename", "name=initech", http.StatusSeeOther)

	for _, c := range [][3]string{
		{"reader", "/orgs/acme/members?q=own", "/orgs/initech/members?q=own"},
		{"reader", "/manage/@acme/open/analytics", "/manage/initech/open/analytics"},
		{"outsider", "/manage/@acme/open", ""},
		{"admin", "/admin?q=own", "/admin/people?q=own"},
	} {
		if to := g.send(g.credential(c[0]), "GET", c[1], "").Header().Get("Location"); to != c[2] {
			t.Errorf("%s as %s leads to %q, want %q", c[1], c[0], to, c[2])
		}
	}
}

func TestRefusalsSayWhatToDo(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("anonymous", "GET /servers/@acme/vault", "", http.StatusNotFound, "/login?next=%2Fservers%2F%40acme%2Fvault")
	g.ask("outsider", "GET /servers/@acme/vault", "", http.StatusNotFound, "not found", "!private server")

	_, err := g.Registry.Publishing.Publish(t.Context(), g.actor("reader"), registry.Publish{Format: core.FormatMCP,
		Manifest: manifestOf("@acme/open", "2.0.0", "Runs queries.", "query", "")})
	g.has(fmt.Sprint(err), "publishing to @acme/open requires the role owner or maintainer or publisher")
}

func TestSharingAPrivateServer(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("owner", "POST /manage/@acme/open/visibility", "visibility=private", http.StatusSeeOther)
	g.ask("owner", "POST /manage/@acme/open/share", "holder=outsider&role=reader", http.StatusSeeOther)

	g.ask("outsider", "GET /api/v1/notifications", "", http.StatusOK, "Access to @acme/open has changed", `/servers/@acme/open"`)
	g.ask("outsider", "GET /publishers/@acme", "", http.StatusOK, ">private</span>")
	g.ask("admin", "GET /admin/audit?q=private", "", http.StatusOK, "from public to private")

	page := g.ask("outsider", "GET /manage/@acme/open", "", http.StatusOK, "Versions")
	if strings.Contains(page, "Dist-tags") || strings.Contains(page, ">Action<") {
		t.Errorf("a reader's page has empty parts: %s", page)
	}
}
