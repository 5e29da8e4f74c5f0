package app_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const acmeRules = " /api/v1/rules?namespace=acme"

// newRuled is like newApproving, with rules that bind everyone.
func newRuled(t *testing.T, rules string) *approving {
	g := newApproving(t)
	g.setRules(rules)
	g.release("1.0.0", `"query"`)
	g.release("2.0.0", `"query"`)

	return g
}

func (g *approving) setRules(rules string) {
	g.t.Helper()
	g.ask("owner", "PUT"+acmeRules, `{"rules":`+rules+`}`, 200)
}

func (g *approving) approve(role, version, more string, status int, texts ...string) {
	g.t.Helper()
	g.ask(role, "POST"+approvedList, fmt.Sprintf(`{"server":"@acme/db","version":%q,"until":%q%s}`, version, g.until, more), status, texts...)
}

// gallery returns the names and versions that the registry URL of a role lists.
func (g *approving) gallery(role, query string) string {
	g.t.Helper()

	own, err := g.Ownership.RegistryURL(g.t.Context(), g.actor(role), "acme")
	must(g.t, err)

	var all []string

	for cursor := ""; ; {
		var page struct {
			Servers []struct {
				Server struct{ Name, Version string }
			}
			Metadata struct{ NextCursor string }
		}

		g.decode(g.ask("anonymous", "GET /r/"+own.Secret+"/v0.1/servers?limit=1&cursor="+cursor+query, "", 200), &page)

		for _, s := range page.Servers {
			all = append(all, s.Server.Name+" "+s.Server.Version)
		}

		cursor = page.Metadata.NextCursor
		if cursor == "" || len(all) > 10 {
			return strings.Join(all, ", ")
		}
	}
}

func TestEveryPlaceGivesTheSameAnswer(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true}`)

	_, err := g.Ownership.SetRegistryURL(t.Context(), g.owner, "acme", true, false)
	must(t, err)

	want := func(role, allowed string) {
		t.Helper()
		g.wantOnMachine(role, "@acme/db", "1.0.0 2.0.0", allowed)

		for _, version := range []string{"1.0.0", "2.0.0"} {
			places := map[string]bool{
				"the decision": strings.Contains(g.ask("auditor", "GET /api/v1/rules/decision?namespace=acme&server=@acme/db&person="+role+"&version="+version, "", 200), `"allowed"`),
				"the gallery":  strings.Contains(g.gallery(role, ""), "acme/db "+version),
				"the install":  g.passesHubPolicies(role, version),
			}

			for place, got := range places {
				if got != strings.Contains(allowed, version) {
					t.Errorf("%s allows %s for %s: %t", place, version, role, got)
				}
			}
		}
	}

	want("reader", "")

	g.approve("approver", "1.0.0", `,"teams":["backend"]`, 200)
	want("reader", "1.0.0")
	want("publisher", "")

	if got := g.gallery("reader", "&version=latest"); got != "acme/db 1.0.0" {
		t.Errorf("the latest versions of the gallery: %s", got)
	}

	var added wire.StoredException

	g.decode(g.ask("owner", "POST /api/v1/exceptions?target=acme",
		`{"id":"requireApproval","server":"@acme/db@2.0.0","reason":"Needed today.","until":"`+g.until+`"}`, 201), &added)
	want("publisher", "2.0.0")
	g.ask("owner", "GET /orgs/acme/rules", "", 200, "Needed today.")
	g.ask("owner", "DELETE /api/v1/exceptions/"+added.Key+"?target=acme", "", 204)
	want("publisher", "")

	g.setRules(`{"requireApproval":true,"deniedServers":["@acme/d*"]}`)
	want("reader", "")
	g.ask("reader", "GET /servers/@acme/db", "", 200, "rule deniedServers of @acme", "!Request approval")
	g.ask("auditor", "GET /api/v1/application-settings?namespace=acme&application=copilot&team=backend", "", 200, "refused by another rule", "!mcp.example.com")

	g.setRules(`{"versions":"^2"}`)
	want("reader", "2.0.0")

	g.ask("owner", "GET /orgs/acme/rules/history", "", 200, "Approved @acme/db 1.0.0 for backend", "Needed today.", "deniedServers", "Restore 2")
}

// passesHubPolicies decides as a released mcpm does for a member whose machine is not enrolled.
func (g *approving) passesHubPolicies(role, version string) bool {
	g.t.Helper()

	var detail wire.VersionDetail

	g.decode(g.ask(role, "GET /api/v1/servers/acme%2Fdb/versions/"+version+"?proof=true", "", 200), &detail)

	for _, sent := range detail.Policies {
		policies, err := proof.ParsePolicies(sent.Rules, sent.Source)
		must(g.t, err)

		for _, p := range policies {
			if sent.Approved != nil {
				must(g.t, json.Unmarshal(sent.Approved, &p.Approved))
			}

			if !p.Approves("@acme/db", version, g.Approved.Now()) {
				return false
			}
		}
	}

	return true
}

func TestTheGalleryFollowsRulesAboutOrigin(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireLog":true}`)

	_, err := g.Ownership.SetRegistryURL(t.Context(), g.owner, "acme", true, false)
	must(t, err)
	g.has(g.gallery("reader", ""), "acme/db 2.0.0")

	g.setRules(`{"policies":[{"servers":["@acme/db"],"minimumReleaseAge":"3d"}]}`)
	g.has(g.gallery("reader", ""), "acme/open", "!acme/db")

	g.setRules(`{"mode":"warn","requireApproval":true}`)
	g.has(g.gallery("reader", ""), "acme/db 2.0.0")
}

func TestExceptionsThatDoNothingAreRefused(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true,"deniedServers":["npm:bad"]}`)

	for fields, want := range map[string]string{
		`"id":"deniedServers","server":"npm:bad"`:                 "has no exceptions",
		`"id":"sandbox","server":"@acme/db"`:                      "has no rule sandbox",
		`"id":"requireApproval"`:                                  "needs one server",
		`"id":"requireApproval","server":"db"`:                    "no server has such a name",
		`"id":"requireApproval","server":"@acme/db","tool":"run"`: "whole server",
		`"id":"require-approval","server":"@acme/db"`:             "no rule and no advisory",
	} {
		g.ask("owner", "POST /api/v1/exceptions?target=acme", `{`+fields+`,"reason":"x","until":"`+g.until+`"}`, 422, want)
	}

	g.ask("owner", "POST /api/v1/exceptions?target=@acme/db", `{"id":"requireApproval","reason":"x","until":"`+g.until+`"}`, 422, "a publisher cannot")
}

func TestApprovingOwnRequests(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true}`)
	g.request("approver", "@acme/db", "1.0.0")
	g.approve("approver", "1.0.0", "", 200, `"own":true`)
	g.ask("auditor", "GET /orgs/acme/rules", "", 200, "own request", "!Review the change")

	g.setRules(`{"requireApproval":true,"forbidSelfApproval":true}`)

	id := g.request("approver", "@acme/db", "2.0.0")
	g.ask("approver", "GET /orgs/acme/rules/review?request="+id, "", 200, "another approver must decide")
	g.ask("approver", "POST /api/v1/pending-requests/"+id+"/decline?namespace=acme", `{"reason":"To approve it anyway."}`, 200)
	g.approve("approver", "2.0.0", "", 409, "your own request")
	g.approve("owner", "2.0.0", "", 200, `"by":"owner"`, `!"own"`)
}

func TestApproversOfTheHub(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{}`)
	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"approversOf":"nothing"}}`, 422, "no organization")
	g.ask("owner", "PUT"+acmeRules, `{"rules":{"approversOf":"acme"}}`, 422, "only for the rules of the hub")
	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"requireApproval":true,"approversOf":"acme"}}`, 200)

	g.request("outsider", "@acme/db", "1.0.0")
	g.has(g.mailTo("approver"), "outsider asks")
	g.ask("approver", "GET /admin/rules", "", 200, "1 pending request", "!Review the change", "!mcpe_")
	g.ask("approver", "POST /api/v1/approved-servers", `{"server":"@acme/db","version":"1.0.0","until":"`+g.until+`"}`, 200)
	g.ask("approver", "PUT /api/v1/rules", `{"rules":{}}`, 403)
	g.ask("maintainer", "GET /admin/rules", "", 403)
}

var hiddenRules = regexp.MustCompile(`name="rules" value="([^"]*)"`)

func TestPresetsAndPreview(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"inventory":true,"policies":[{"servers":["@acme/db"],"values":{"MODE":"read"}}]}`)
	g.approve("owner", "1.0.0", "", 200)

	g.reportFrom("dana", "1.0.0")
	g.reportFrom("erik", "2.0.0")

	g.ask("owner", "GET /orgs/acme/rules", "", 200, "Watch only", "Keep my own rules", "mcpm rules enroll mcpe_")
	g.ask("owner", "POST /orgs/acme/rules/preview", "preset=approved&denied=db&age=3d", 422, "no server has such a name", `value="3d"`)

	page := g.ask("owner", "POST /orgs/acme/rules/preview", "preset=approved&denied=&after=2", 200,
		"requireApproval: true", "@acme/db 2.0.0", "erik-laptop", "Their users: erik.", "6 members", "!dana", "!@acme/db 1.0.0")
	g.ask("owner", "GET"+acmeRules, "", 200, `"revision":2`)

	rules := html.UnescapeString(hiddenRules.FindStringSubmatch(page)[1])
	g.does("owner", "POST /orgs/acme/rules/save", "after=1&rules="+url.QueryEscape(rules), 409, "at revision 2", "requireApproval")
	g.does("owner", "POST /orgs/acme/rules/save", "after=2&rules="+url.QueryEscape(rules), saved)
	g.ask("owner", "GET"+acmeRules, "", 200, `"requireApproval":true`, `"MODE":"read"`)
	g.ask("owner", "GET /orgs/acme/rules", "", 200, `value="approved" checked`, "!Keep my own rules")

	g.does("owner", "POST /orgs/acme/rules/preview", "after=3&restore=2", 200, "Removes", "requireApproval")
	g.does("owner", "POST /orgs/acme/rules/save", "after=3&restore=2", saved)
	g.does("owner", "GET /orgs/acme/rules/history", "", 200, "Revision 4 restores revision 2")
	g.does("owner", "GET /orgs/acme/approved/review?request=1", "", 301, "/orgs/acme/rules/review?request=1")
}

func TestRulesOfAnEarlierRelease(t *testing.T) {
	t.Parallel()

	const policy = `[{"requireApproval":true}]`

	g := newGuarded(t)

	org, err := g.Store.Account(t.Context(), "acme")
	must(t, err)

	for kind, value := range map[string]string{"policy": policy, "configuration": `{"source":"@acme","revision":0,"rules":{"deniedServers":["@acme/open"]}}`} {
		table := core.Table[json.RawMessage]{Store: g.Store, Kind: kind}
		must(t, table.Save(t.Context(), &core.Row[json.RawMessage]{Key: org.ID, Owner: org.ID, Value: json.RawMessage(value)}, core.Event{}))
	}

	same := func() {
		t.Helper()
		g.ask("owner", "GET /api/v1/namespaces/acme/policy", "", 200, `"rules":`+policy)
		g.ask("owner", "GET /api/v1/configuration?namespace=acme", "", 200, `"rules":{"deniedServers":["@acme/open"]}`)
		g.ask("reader", "GET /api/v1/servers/acme%2Fopen/versions", "", 200, "requireApproval", "!deniedServers")
	}

	same()

	g.ask("owner", "PUT /api/v1/namespaces/acme/policy", `{"rules":{"requireLog":true}}`, 200)
	g.ask("owner", "PUT /api/v1/namespaces/acme/policy", `{"rules":`+policy+`}`, 200)
	g.ask("owner", "GET /api/v1/configuration?namespace=acme", "", 200, `"revision":0`)
	g.ask("owner", "GET /api/v1/rules/history?namespace=acme", "", 200, `"added":["for all servers: requireLog: true"]`)
	same()

	var current wire.Rules

	must(t, json.Unmarshal([]byte(g.ask("owner", "GET"+acmeRules, "", 200, `"binds":"machines"`, `"binds":"members"`)), &current))
	g.ask("owner", "PUT"+acmeRules, `{"rules":`+string(current.Rules)+`}`, 200, `"revision":1`)
	same()

	g.ask("owner", "POST /orgs/acme/rules/save", "preset=approved&denied=@acme/open", saved)
	g.ask("owner", "GET"+acmeRules, "", 200, `"rules":{"requireApproval":true,"inventory":true,"deniedServers":["@acme/open"]}`)
	g.ask("reader", "GET /api/v1/servers/acme%2Fopen/versions", "", 200, "deniedServers")
}

// reportFrom sends the report of a machine that has a version of @acme/db.
func (g *approving) reportFrom(machine, version string) {
	g.t.Helper()

	report := wire.InventoryRequest{Secret: strings.Repeat(machine, 6), Inventory: wire.Inventory{
		Hostname: machine + "-laptop",
		User:     machine,
		Servers:  []wire.InventoryServer{{Name: "@acme/db", Version: version, State: wire.ServerOn, Sandbox: true}},
	}}
	report.Code = string(g.code)

	g.ask("anonymous", "POST /api/v1/enrollment/inventory", string(core.JSON(report)), 200)
}

const (
	acmeSettings  = "GET /api/v1/application-settings?namespace=acme&application=copilot"
	acmeInventory = "GET /api/v1/inventory?organization=acme"
)

func TestAnOrganizationSeesTheRulesOfTheHub(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true,"inventory":true}`)
	g.approve("owner", "1.0.0", "", 200)
	g.reportFrom("dana", "1.0.0")
	g.ask("auditor", acmeSettings, "", 200, "mcp.example.com/db")
	g.ask("auditor", acmeInventory, "", 200, `"approval":"approved"`)

	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"deniedServers":["@acme/db"]}}`, 200)
	g.ask("auditor", acmeSettings, "", 200, "refused by another rule", "!mcp.example.com/db")
	g.ask("auditor", acmeInventory, "", 200, `"approval":"refused"`)
	g.approve("owner", "2.0.0", "", 409, "deniedServers of the hub")
	g.ask("owner", "POST /orgs/acme/rules/preview", "preset=none&denied=", 200, "Removes", "!@acme/db")

	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"requireApproval":true}}`, 200)
	g.ask("auditor", acmeSettings, "", 200, "allowedMcpServers", "!mcp.example.com/db")
	g.ask("auditor", acmeInventory, "", 200, `"approval":"missing"`)

	g.setRules(`{"inventory":true}`)
	g.ask("admin", "POST /api/v1/approved-servers", `{"server":"npm:zod","version":"3.0.0","until":"`+g.until+`"}`, 200)
	g.ask("auditor", acmeSettings, "", 200, "zod@3.0.0")
}

func TestSettingsHaveServersWithAnException(t *testing.T) {
	t.Parallel()

	excepted := func(server, more string) string {
		return `{"rule":"requireApproval","reason":"x","server":"` + server + `"` + more + `}`
	}

	g := newRuled(t, `{"requireApproval":true,"exceptions":[`+
		excepted("@acme/db", "")+","+excepted("npm:zod", `,"version":"3.0.0"`)+","+excepted("npm:any", "")+","+excepted("pypi:*", "")+`]}`)

	g.ask("auditor", acmeSettings, "", 200, "mcp.example.com/db", "zod@3.0.0", `\"any\"`, "lacks the exceptions for: pypi:*")
}

func TestAMinimumAgeStopsNoInstalledServer(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"inventory":true}`)
	g.reportFrom("dana", "1.0.0")
	g.ask("owner", "POST /orgs/acme/rules/preview", "preset=&denied=&age=3d", 200, "@acme/db 2.0.0", "!dana")
}

func TestADisabledPersonMayRunNothing(t *testing.T) {
	t.Parallel()

	const decision = "GET /api/v1/rules/decision?namespace=acme&server=@acme/db&person=reader"

	g := newRuled(t, `{}`)
	g.ask("auditor", decision, "", 200, `"allowed"`)

	account, err := g.Store.Account(t.Context(), "reader")
	must(t, err)

	account.Disabled = true
	must(t, g.Store.UpdateAccount(t.Context(), account, core.Event{}))
	g.ask("auditor", decision, "", 200, `"refused"`, "is disabled")
}

func TestApproversReadWithAKey(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true}`)
	g.ask("admin", "PUT /api/v1/rules", `{"rules":{"approversOf":"acme"}}`, 200)

	for _, namespace := range []string{"acme", ""} {
		for role, reads := range map[string]bool{"approver": true, "maintainer": false} {
			key := g.actor(role)
			key.KeyID = "key"
			key.Scopes = []core.Scope{core.ScopeRead}

			if _, err := g.Approved.List(t.Context(), key, namespace); (err == nil) != reads {
				t.Errorf("%s reads the list of %q: %v", role, namespace, err)
			}

			if _, err := g.Approved.Grant(t.Context(), key, namespace, wire.ServerGrant{Server: "@acme/db", Until: g.until}); err == nil {
				t.Errorf("%s approves for %q with a key that only reads", role, namespace)
			}
		}
	}
}

// TestRulesOutlastARollback reads and writes the records as release 0.3.0 does.
func TestRulesOutlastARollback(t *testing.T) {
	t.Parallel()

	g := newRuled(t, `{"requireApproval":true,"sandbox":"required","deniedServers":["@acme/open"],"collector":"https://otel.example",
		"exceptions":[{"server":"@acme/db","rule":"sandbox","reason":"x"}]}`)

	org, err := g.Store.Account(t.Context(), "acme")
	must(t, err)

	configurations := core.Table[wire.Rules]{Store: g.Store, Kind: "configuration"}
	policies := core.Table[json.RawMessage]{Store: g.Store, Kind: "policy"}

	configuration, err := configurations.Get(t.Context(), org.ID)
	must(t, err)

	c, err := proof.ParseConfiguration(configuration.Value.Rules, "@acme")
	must(t, err)

	if !c.RequiresApproval() || len(c.DeniedServers) != 1 {
		t.Errorf("machines get %s", configuration.Value.Rules)
	}

	policy, err := policies.Get(t.Context(), org.ID)
	must(t, err)

	if got := string(policy.Value); got != `[{"servers":["@acme/open"],"requireApproval":true},{"requireApproval":true}]` {
		t.Errorf("members get %s", got)
	}

	g.ask("owner", "GET"+acmeRules, "", 200, "collector", "!binds")

	policy.Value = json.RawMessage(`[{"requireLog":true}]`)
	must(t, policies.Save(t.Context(), policy, core.Event{}))
	g.ask("owner", "GET"+acmeRules, "", 200, "collector", "requireLog")

	must(t, configurations.Save(t.Context(), configuration, core.Event{}))
	g.ask("owner", "GET"+acmeRules, "", 200, "deniedServers", "requireApproval", "requireLog", "!collector")
}
