package app_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/governance/approved"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// approving is a company that requires approval, and whose reader is in the team backend.
type approving struct {
	*guarded
	code  proof.Code
	until string
}

const approvedList = " /api/v1/approved-servers?namespace=acme"

func newApproving(t *testing.T) *approving {
	g := &approving{guarded: newGuarded(t), until: app.Now().AddDate(0, 1, 0).UTC().Format(time.DateOnly)}
	g.Approved.Notifier = g.mail

	must(t, g.Ownership.CreateTeam(t.Context(), g.owner, "acme", "backend"))
	must(t, g.Ownership.SetTeamMember(t.Context(), g.owner, "acme", "backend", "reader", true))

	var current struct{ Code proof.Code }

	g.decode(g.ask("owner", "PUT /api/v1/configuration?namespace=acme",
		`{"rules":{"deniedServers":["npm:bad"],"policies":[{"requireApproval":true}]}}`, 200), &current)
	g.code = current.Code

	return g
}

func (g *approving) decode(text string, into any) {
	g.t.Helper()
	must(g.t, json.Unmarshal([]byte(text), into))
}

func (g *approving) release(version, tools string) {
	g.publish(registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/db", "version": %q, "description": "Runs queries.", "license": "MIT",
		"servers": {"default": {"url": "https://mcp.example.com/db", "capabilities": {"tools": [%s]}}}}`, version, tools)})
	g.settle()
	must(g.t, g.Jobs.Drain(g.t.Context(), "approved-servers"))
}

// wantOnMachine checks which of some versions the enrolled machine of a role may run.
func (g *approving) wantOnMachine(role, name, versions, want string) {
	g.t.Helper()

	var answer wire.SignedConfiguration

	g.decode(g.ask(role, "POST /api/v1/enrollment", `{"code":"`+string(g.code)+`"}`, 200), &answer)

	root, _, err := g.Notary.Roots(g.t.Context())
	must(g.t, err)

	issued, err := root.OpenConfiguration(answer.Envelope, g.code)
	must(g.t, err)

	var got []string

	for version := range strings.FieldsSeq(versions) {
		if len(issued.Configuration.Check(proof.Server{Name: name, Version: version}, app.Now())) == 0 {
			got = append(got, version)
		}
	}

	if strings.Join(got, " ") != want || strings.Contains(string(core.JSON(issued.Approved)), "acme") {
		g.t.Errorf("%s may run %q of %s, want %q: %v", role, got, name, want, issued.Approved)
	}
}

func (g *approving) request(role, server, version string) string {
	g.t.Helper()

	var made wire.ServerRequests

	g.decode(g.ask(role, "POST /api/v1/server-requests", fmt.Sprintf(`{"server":%q,"version":%q,"reason":"<b>Reports.</b>"}`, server, version), 200), &made)

	return made.Requests[0].ID
}

func TestApprovedServers(t *testing.T) {
	t.Parallel()

	const all = "1.0.0 1.1.0 1.2.0 2.0.0"

	g := newApproving(t)
	g.release("1.0.0", `"query"`)
	g.wantOnMachine("reader", "@acme/db", all, "")
	g.ask("reader", "GET /servers/@acme/db", "", 200, "Request approval")
	g.ask("outsider", "GET /servers/@acme/db", "", 200, "mcpm install", "@acme/db", "!Request approval")
	g.ask("outsider", "POST /api/v1/server-requests", `{"server":"@acme/db","reason":"x"}`, 409, "needs no approval")

	id, other := g.request("reader", "@acme/db", ""), g.request("publisher", "@acme/db", "1.0.0")
	if g.request("reader", "@acme/db", "1.0.0") != id {
		t.Error("a request is made twice")
	}

	var report wire.Security

	g.decode(g.ask("owner", "GET /api/v1/servers/@acme%2Fdb/security", "", 200), &report)
	g.has(g.mailTo("owner"), "reader asks @acme to approve @acme/db 1.0.0", "Security: "+report.Verdict.String(), "/orgs/acme/rules/review?request="+id)
	g.ask("owner", "GET /account/inbox", "", 200, "reader asks @acme")
	g.ask("owner", "GET /orgs/acme/rules", "", 200, "2 pending requests", "!<b>Reports", report.Verdict.Dated())
	g.ask("owner", "GET /orgs/acme/rules/review?request="+id, "", 200, "Their teams: backend", " of 100", "mcp.example.com", "1 tool", "MIT", "Health")
	g.ask("owner", "GET /orgs/acme/rules/review?request="+id, "", 200, `value="backend"`)

	form := "server=@acme/db&version=1.0.0&range=^1&teams=backend&reason=Fine.&until=" + g.until
	g.does("owner", "POST /orgs/acme/rules/review/approve?request="+other, form+"&request="+other, 409, "does not cover")
	g.does("owner", "POST /orgs/acme/rules/review/approve?request="+id, form+"&request="+id, saved)
	g.does("owner", "POST /orgs/acme/rules/review/decline?request="+other, "answer=Not+for+you.&request="+other, saved)
	g.has(g.mailTo("reader"), "@acme approved @acme/db 1.0.0", g.until)
	g.has(g.mailTo("publisher"), "@acme declined", "Not for you.")
	g.ask("publisher", "GET /account/requests", "", 200, "Declined", "Not for you.")
	g.ask("reader", "GET /servers/@acme/db", "", 200, "mcpm install", "@acme/db", "!Request approval")

	g.release("1.1.0", `"query", "list_tables"`)
	g.release("1.2.0", `"query", "delete_table"`)
	g.release("2.0.0", `"query"`)
	g.wantOnMachine("reader", "@acme/db", all, "1.0.0 1.1.0")
	g.wantOnMachine("publisher", "@acme/db", all, "")
	g.wantOnMachine("anonymous", "@acme/db", all, "")
	g.ask("owner", "GET /orgs/acme/rules", "", 200, "Needs approval again: 1.2.0")
	g.ask("owner", "GET /orgs/acme/rules/review?server=@acme/db&version=1.2.0", "", 200, "Risky changes since 1.0.0", "delete_table",
		`value="backend"`, "The last approval was for backend.")
	g.ask("auditor", "GET /orgs/acme/rules/settings", "", 200, "!mcp.example.com", "has no teams")
	g.ask("auditor", "GET /api/v1/application-settings?namespace=acme&application=copilot&team=backend", "", 200, "mcp.example.com/db", g.until)

	must(t, g.Ownership.SetTeamMember(t.Context(), g.owner, "acme", "backend", "reader", false))
	g.wantOnMachine("reader", "@acme/db", all, "")

	var list wire.ApprovedServers

	g.decode(g.ask("auditor", "GET"+approvedList, "", 200), &list)
	g.ask("admin", "DELETE /api/v1/approved-servers/"+list.Approvals[0].ID+"?reason=x", "", 404)
	g.does("owner", "POST /orgs/acme/rules/revoke", "reason=Replaced.&id="+list.Approvals[0].ID, saved)
	g.has(g.mailTo("reader"), "revoked the approval", "Replaced.")
	g.ask("reader", "GET /api/v1/server-requests", "", 200, `"state":"revoked"`)

	g.ask("auditor", "GET /orgs/acme/audit", "", 200, "requested approval of", "declined a request for", "revoked the approval of")

	events, err := g.Store.SearchEvents(t.Context(), core.EventQuery{Text: approved.ActionGranted, Limit: 5})
	must(t, err)
	g.has(string(events[0].After), `"server":"@acme/db","version":"1.0.0","range":"^1","teams":["backend"],"until":"`+g.until+`","reason":"Fine."`, id)
}

func TestWhatApprovalsCannotLift(t *testing.T) {
	t.Parallel()

	g := newApproving(t)
	grant := func(fields string, status int, texts ...string) {
		t.Helper()
		g.ask("owner", "POST"+approvedList, `{"until":"`+g.until+`",`+fields+`}`, status, texts...)
	}

	grant(`"server":"npm:bad","version":"1.0.0"`, 409, "deniedServers")
	grant(`"server":"npm:good","version":"^1"`, 422, "exact version")
	grant(`"server":"npm:good","version":"1.0.0","range":"^1"`, 422, "cannot have a range")
	grant(`"server":"mcpb:file:a.mcpb"`, 422, "local file")
	grant(`"server":"@acme/open","range":"^2"`, 422, "reviewed version")
	grant(`"server":"@acme/open","teams":["missing"]`, 404, "no team")
	g.ask("owner", "POST"+approvedList, `{"server":"@acme/open","until":"2020-01-01"}`, 422, "expiry")
	g.ask("reader", "POST /api/v1/server-requests", `{"server":"npm:bad","version":"1.0.0","reason":"x"}`, 409, "deniedServers")

	grant(`"server":"npm:good","version":"1.0.0"`, 200)
	grant(`"server":"npm:good","version":"1.0.0","reason":"Renewed."`, 200)
	g.wantOnMachine("anonymous", "npm:good", "1.0.0 1.0.1", "1.0.0")

	if text := g.ask("owner", "GET"+approvedList, "", 200); strings.Count(text, "npm:good") != 1 {
		t.Errorf("a renewal adds an approval: %s", text)
	}

	g.finds(theft) // Without a bundle, the scan follows the upload.

	first := g.publish(registry.Publish{Manifest: manifestOf("@acme/tool", "1.0.0", "Runs queries.", "query", "")})

	grant(`"server":"@acme/tool","range":"*"`, 200)
	g.wantOnMachine("reader", "@acme/tool", "1.0.0", "1.0.0")
	g.settle()
	g.wantState(first, core.Quarantined)
	g.wantOnMachine("reader", "@acme/tool", "1.0.0", "")
	g.ask("owner", "GET"+approvedList, "", 200, `"refusals":["1.0.0 was recalled"]`)
	g.ask("owner", "GET /orgs/acme/rules", "", 200, "1.0.0 was recalled")
	grant(`"server":"@acme/tool","version":"1.0.0"`, 409, "quarantined")
	g.ask("owner", "GET /orgs/acme/rules/settings", "", 200, "hidden from you: @acme/tool")

	g.Approved.Now = func() time.Time { return app.Now().AddDate(0, 2, 0) }
	g.ask("owner", "GET /orgs/acme/rules/settings", "", 200, "<title>Settings for AI applications", "!good@1.0.0")
}

func TestTheOperatorApproves(t *testing.T) {
	t.Parallel()

	g := newApproving(t)
	g.ask("admin", "PUT /api/v1/policy", `{"rules":{"requireApproval":true}}`, 200)

	id := g.request("outsider", "@acme/open", "")
	g.has(g.mailTo("admin"), "/admin/rules/review?request="+id)
	g.ask("owner", "GET /orgs/acme/rules/review?request="+id, "", 404)
	g.ask("admin", "POST /api/v1/approved-servers", `{"server":"@acme/open","teams":["acme/backend"],"until":"`+g.until+`"}`, 200)
	g.ask("reader", "GET /api/v1/servers/acme%2Fopen/versions", "", 200, "requireApproval", g.until)
	g.ask("outsider", "GET /api/v1/servers/acme%2Fopen/versions", "", 200, "requireApproval", "!"+g.until)
	g.ask("outsider", "GET /api/v1/server-requests", "", 200, "pending")
	g.wantOnMachine("reader", "@acme/open", "1.0.0", "")
}

func TestListMarksRefusedApprovals(t *testing.T) {
	t.Parallel()

	g := newApproving(t)
	grant := `{"server":"@acme/open","teams":["backend"],"until":"` + g.until + `"}`

	g.ask("owner", "POST"+approvedList, grant, 200)
	g.ask("owner", "POST"+approvedList, `{"server":"npm:good","version":"2.0.0","until":"`+g.until+`"}`, 200)
	g.ask("auditor", "GET"+approvedList, "", 200, "@acme/open", "!refusals")

	g.ask("owner", "PUT /api/v1/configuration?namespace=acme", `{"rules":{"deniedServers":["npm:good"]}}`, 200)
	g.ask("auditor", "GET"+approvedList, "", 200, "2.0.0 is refused", "deniedServers of @acme", "!1.0.0 is refused")

	g.ask("admin", "PUT /api/v1/policy", `{"rules":{"requireApproval":true}}`, 200)
	g.ask("auditor", "GET"+approvedList, "", 200, "1.0.0 is refused: the hub has not approved")

	g.ask("admin", "POST /api/v1/approved-servers", strings.Replace(grant, "backend", "acme/backend", 1), 200)
	g.ask("auditor", "GET"+approvedList, "", 200, "@acme/open", "!1.0.0 is refused")

	g.ask("admin", "PUT /api/v1/configuration", `{"rules":{"deniedServers":["@acme/open"]}}`, 200)
	g.ask("auditor", "GET /orgs/acme/rules", "", 200, "1.0.0 is refused")
}
