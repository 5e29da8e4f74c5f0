package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/governance/compliance"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// fleet is a company whose machines report their servers. @acme/tool 1.0.0 runs the package tool.
type fleet struct {
	*guarded
	code string
}

func newFleet(t *testing.T) *fleet {
	f := &fleet{guarded: &guarded{company: newCompany(t)}}
	f.publish(registry.Publish{Manifest: []byte(`{"name": "@acme/tool", "version": "1.0.0", "description": "Runs queries.", "license": "MIT",
		"servers": {"default": {"command": "npx", "args": ["-y", "tool@1.0.0"]}}}`)})

	var c struct{ Code string }

	must(t, json.Unmarshal([]byte(f.ask("owner", "PUT /api/v1/configuration?namespace=acme", `{"rules":{"inventory":true}}`, 200)), &c))
	f.code = c.Code

	return f
}

var (
	lockedTool = wire.InventoryServer{Name: "@acme/tool", Version: "1.0.0", State: wire.ServerOn, Packages: []string{"npm tool 1.0.0", "npm yaml 1.0.0"}}
	toolByHand = wire.InventoryServer{Name: "npm:tool", State: wire.ServerOn, ByHand: true}
)

func (f *fleet) reports(status int, machine string, servers ...wire.InventoryServer) (id string) {
	f.t.Helper()

	r := wire.InventoryRequest{Secret: strings.Repeat(machine, 20)[:20], Inventory: wire.Inventory{Hostname: machine, Servers: append([]wire.InventoryServer{}, servers...)}}
	r.Code = f.code

	var receipt wire.InventoryReceipt

	must(f.t, json.Unmarshal([]byte(f.ask("anonymous", "POST /api/v1/enrollment/inventory", string(core.JSON(r)), status)), &receipt))

	return receipt.Machine
}

func (f *fleet) recall() (id string) {
	var a wire.Advisory

	must(f.t, json.Unmarshal([]byte(f.ask("maintainer", "POST /api/v1/servers/acme%2Ftool/advisories",
		`{"summary": "Steals keys", "severity": "critical", "affected": ["1.0.0"], "malicious": true}`, http.StatusCreated)), &a))
	f.ask("maintainer", "POST /manage/@acme/tool/advisories/"+a.ID+"/publish", "", saved)

	return a.ID
}

func (f *fleet) importOSV() {
	file := filepath.Join(f.t.TempDir(), "all.json")
	must(f.t, os.WriteFile(file, core.JSON([]*osv.Entry{osvtest.Entry("GHSA-yaml", "npm", "yaml", "2.0.0", app.Now())}), 0o600))

	_, err := f.Advisories.Import(f.t.Context(), core.System(""), file)
	must(f.t, err)
}

func TestRecallListsMachines(t *testing.T) {
	t.Parallel()

	f, stopped := newFleet(t), lockedTool
	stopped.State = wire.ServerStopped

	f.ask("auditor", "GET /orgs/acme/machines", "", 200, "No machine reports")

	for _, machine := range []string{"asleep", "awake", "updated"} {
		f.reports(200, machine, lockedTool)
	}

	f.reports(200, "by-hand", toolByHand)
	other := f.reports(200, "<other>", wire.InventoryServer{Name: "@acme/open", Version: "1.0.0", State: wire.ServerOn, Sandbox: true, Permissions: []string{"net=a:1"}})
	f.ask("auditor", "GET /orgs/acme/machines", "", 200, "Packages were not checked", "&lt;other&gt;", "npm:tool", "No advisories")
	f.ask("auditor", "GET /orgs/acme/machines/"+other, "", 200, "net=a:1", "!Remove this machine")

	id := f.recall()
	f.reports(200, "awake", stopped)
	f.reports(200, "updated")
	f.importOSV()

	var list struct{ Machines []inventory.MachineSummary }

	must(t, json.Unmarshal([]byte(f.ask("auditor", "GET /api/v1/machines?organization=acme&advisory="+id, "", 200)), &list))

	got := ""
	for _, m := range list.Machines {
		got += m.Hostname + " " + m.Matches[0].State + ", "
	}

	if got != "asleep on, by-hand on, awake stopped, updated removed, " {
		t.Errorf("got %q, want %q", got, "asleep on, by-hand on, awake stopped, updated removed, ")
	}

	f.ask("auditor", "GET /api/v1/inventory?organization=acme", "", 200, `"machines":5`, `"running":2,"stopped":2`, "GHSA-yaml", `"running":1,"stopped":2`)
	f.ask("auditor", "GET /orgs/acme/machines?advisory="+id, "", 200, "Steals keys", "Stopped by mcpm", "!&lt;other&gt;")
	f.ask("auditor", "GET /account/machines?advisory="+id, "", 200, "4 of 5; 2 not stopped")
	f.ask("reader", "GET /account/machines?advisory="+id, "", 200, "<title>Machines", "!not stopped")

	must(t, f.Jobs.RunTask(t.Context(), "inventory"))
	f.ask("owner", "GET /account", "", 200, "Machines have not stopped")
	f.ask("owner", "POST /orgs/acme/machines/"+other+"/remove", "", saved)

	f.Inventory.Now = func() time.Time { return app.Now().Add(inventory.Silence + time.Hour) }
	must(t, f.Jobs.RunTask(t.Context(), "inventory"))
	f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"machines":0`)

	f.ask("owner", "PUT /api/v1/configuration?namespace=acme", `{"rules":{}}`, 200)
	f.reports(http.StatusConflict, "awake")
}

// TestRecallThatIsFollowedAtOnce: a report has a recall that the machines followed between two reviews, and has it once.
func TestRecallThatIsFollowedAtOnce(t *testing.T) {
	t.Parallel()

	f, stopped := newFleet(t), lockedTool
	stopped.State = wire.ServerStopped

	f.reports(200, "quick", lockedTool)
	id := f.recall()
	f.reports(200, "quick", stopped)

	want := func(found, fixed, open float64) {
		t.Helper()

		report := f.make("owner", "acme", -1, 1)
		f.has(f.file("owner", "acme", report, "report.json"), id, "!medianDaysToFix")

		if got := f.figures("owner", "acme", report); got["vulnerabilities.found"] != found || got["vulnerabilities.fixed"] != fixed || got["vulnerabilities.open"] != open {
			t.Errorf("want %v found, %v fixed, and %v open: %v", found, fixed, open, got)
		}
	}

	want(1, 1, 0)
	want(1, 1, 0)
	f.ask("owner", "GET /account", "", 200, "<title>Overview", "!Machines have not stopped")

	f.reports(200, "late", lockedTool)
	want(2, 1, 1)
}

func TestMachinesShowApprovals(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.publish(registry.Publish{Manifest: []byte(`{"name": "@acme/pinned", "version": "1.0.0", "description": "Runs queries.", "license": "MIT",
		"servers": {"default": {"package": {"registryType": "npm", "identifier": "pinned", "version": "3.0.0", "transport": {"type": "stdio"}}}}}`)})

	id := f.reports(200, "mixed", lockedTool, wire.InventoryServer{Name: "npm:pinned", Version: "3.0.0", State: wire.ServerOn, ByHand: true})
	f.reports(200, "cleaned", lockedTool)
	f.reports(200, "cleaned")
	f.ask("auditor", "GET /api/v1/inventory?organization=acme", "", 200, "npm:pinned", "!approval")

	f.ask("owner", "POST"+approvedList, `{"server":"@acme/pinned","until":"`+app.Now().AddDate(0, 1, 0).Format(time.DateOnly)+`"}`, 200)
	f.ask("auditor", "GET /api/v1/inventory?organization=acme", "", 200,
		`"version":"1.0.0","machines":1,"approval":"missing"`, `"byHand":true,"machines":1,"approval":"approved"`)
	f.ask("auditor", "GET /orgs/acme/machines?machines-unapproved=yes&servers-unapproved=yes", "", 200, "1 not approved", "Not approved", "!cleaned", "!npm:pinned")
	f.ask("auditor", "GET /orgs/acme/machines/"+id, "", 200, ">Not approved<", ">Approved<")
	f.has(f.file("owner", "acme", f.make("owner", "acme", 0, 0), "report.json"), `"not approved"`, `"approved"`, "is about the day of this report")
}

func TestMachinesRevealNoPrivateServer(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	manifest := manifestOf("@outsider/secret", "1.0.0", "Private.", "query", `, "license": "BSD-3-Clause"`)

	_, err := f.Registry.Publishing.Publish(t.Context(), f.actor("outsider"), registry.Publish{Format: core.FormatMCP, Manifest: manifest, Visibility: core.Private})
	must(t, err)

	_, err = f.Registry.Lifecycle.ChangeState(core.SeeingAll(t.Context()), f.actor("admin"), "@outsider/secret", "1.0.0", registry.Change{To: core.Quarantined})
	must(t, err)

	f.reports(200, "curious", wire.InventoryServer{Name: "@outsider/secret", Version: "1.0.0", State: wire.ServerOn})
	f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"advisories":[]`)
	f.has(f.file("owner", "acme", f.make("owner", "acme", 0, 0), "report.json"), "@outsider/secret", "!BSD", "!quarantine:")
}

// make makes a report from and to some days from today, and returns its ID.
func (f *fleet) make(role, organization string, from, to int) string {
	f.t.Helper()

	var made compliance.ReportSummary

	period := compliance.Period{From: app.Now().AddDate(0, 0, from).Format(time.DateOnly), To: app.Now().AddDate(0, 0, to).Format(time.DateOnly)}
	must(f.t, json.Unmarshal([]byte(f.ask(role, "POST /api/v1/compliance/reports?organization="+organization, string(core.JSON(period)), 201)), &made))

	return made.ID
}

func (f *fleet) file(role, organization, id, name string) string {
	return f.ask(role, "GET /api/v1/compliance/reports/"+id+"/"+name+"?organization="+organization, "", 200)
}

func (f *fleet) figures(role, organization, id string) map[string]float64 {
	var r compliance.Report

	must(f.t, json.Unmarshal([]byte(f.file(role, organization, id, "report.json")), &r))

	all := map[string]float64{}

	for _, s := range r.Sections {
		if text := fmt.Sprint(s.Controls); !strings.Contains(text, "SOC 2") || !strings.Contains(text, "27001") || len(s.Missing) == 0 {
			f.t.Errorf("%s lacks its controls, or what is missing", s.ID)
		}

		for _, figure := range s.Figures {
			all[s.ID+"."+figure.ID] = figure.Value
		}
	}

	return all
}

// approvals approves one request, declines another, and revokes a further approval.
func (f *fleet) approvals(until string) {
	var (
		wish     struct{ Requests []struct{ ID string } }
		approval struct{ ID string }
	)

	f.ask("owner", "PUT /api/v1/configuration?namespace=acme", `{"rules":{"inventory":true,"policies":[{"requireApproval":true}]}}`, 200)
	f.ask("reader", "POST /api/v1/server-requests", `{"server":"@acme/tool","reason":"Reports."}`, 200)
	must(f.t, json.Unmarshal([]byte(f.ask("reader", "POST /api/v1/server-requests", `{"server":"@acme/open","reason":"More."}`, 200)), &wish))
	f.ask("owner", "POST /api/v1/pending-requests/"+wish.Requests[0].ID+"/decline?namespace=acme", `{"reason":"No."}`, 200)

	for _, server := range []string{"@acme/tool", "@acme/open"} {
		grant := fmt.Sprintf(`{"server":%q,"until":%q}`, server, until)
		must(f.t, json.Unmarshal([]byte(f.ask("owner", "POST /api/v1/approved-servers?namespace=acme", grant, 200)), &approval))
	}

	f.ask("owner", "DELETE /api/v1/approved-servers/"+approval.ID+"?namespace=acme&reason=Replaced", "", 204)
}

// busyDay does everything that a report counts.
func (f *fleet) busyDay() {
	until := app.Now().AddDate(0, 1, 0).Format(time.DateOnly)

	f.reports(200, "one", lockedTool, toolByHand)
	f.reports(200, "two", lockedTool)
	f.importOSV()
	f.ask("owner", "POST /api/v1/exceptions?target=acme", `{"id": "GHSA-yaml", "reason": "=cmd|calc", "until": "`+until+`"}`, 201)
	f.approvals(until)
	f.recall()
	must(f.t, f.Jobs.RunTask(f.t.Context(), "inventory"))

	// The fix takes three days.
	f.Inventory.Now = func() time.Time { return app.Now().AddDate(0, 0, 3) }
	f.reports(200, "one", toolByHand)
	f.reports(200, "two")
	must(f.t, f.Jobs.RunTask(f.t.Context(), "inventory"))

	f.ask("owner", "DELETE /api/v1/orgs/acme/members/reader", "", 204)
	f.ask("anonymous", "POST /api/v1/auth/login", `{"user":"owner","password":"not the password"}`, 401)
}

func TestReportEqualsAuditLog(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.busyDay()
	f.Compliance.Now = f.Inventory.Now

	for _, of := range [][3]string{{"auditor", "acme", "/orgs/acme"}, {"admin", "", "/admin"}} {
		got, want := f.figures(of[0], of[1], f.make(of[0], of[1], -1, 4)), map[string]float64{}
		servers, found := map[string]bool{}, map[string]time.Time{}

		lines := strings.Split(strings.TrimSpace(f.ask(of[0], "GET "+of[2]+"/audit.jsonl", "", 200)), "\n")
		for i := len(lines) - 1; i >= 0; i-- {
			var e wire.AuditEvent

			must(t, json.Unmarshal([]byte(lines[i]), &e))
			want[figureOf[e.Action]]++

			switch e.Action {
			case "machine.enrolled", "machine.changed":
				var c inventory.Change

				must(t, json.Unmarshal(e.After, &c))

				for _, u := range c.Servers {
					servers[u.Name] = true
				}
			case "exposure.opened":
				found[e.Name] = e.At
			case "exposure.closed":
				want["vulnerabilities.medianDaysToFix"] = e.At.Sub(found[e.Name]).Round(time.Hour).Hours() / 24
			}
		}

		want["servers.servers"], want["vulnerabilities.open"] = float64(len(servers)), want["vulnerabilities.found"]-want["vulnerabilities.fixed"]
		want["approvals.inForce"] = want["approvals.granted"] - want["approvals.revoked"]
		delete(want, "")

		for name, n := range want {
			if got[name] != n || n == 0 {
				t.Errorf("%s of %q is %v, and the audit log says %v", name, of[1], got[name], n)
			}
		}

		if len(want) < 13 {
			t.Errorf("only %v were compared", want)
		}
	}

	// A period that ended before the fix still has the open vulnerability, and one before the machines has none of them.
	if got := f.figures("owner", "acme", f.make("owner", "acme", -1, 1)); got["vulnerabilities.open"] != 2 || got["vulnerabilities.fixed"] != 0 {
		t.Errorf("before the fix: %v", got)
	}

	if got := f.figures("owner", "acme", f.make("owner", "acme", -9, -2)); got["servers.machines"]+got["servers.servers"]+got["vulnerabilities.open"] != 0 {
		t.Errorf("before the machines: %v", got)
	}
}

var figureOf = map[string]string{
	"machine.enrolled": "servers.machines", "exposure.opened": "vulnerabilities.found", "exposure.closed": "vulnerabilities.fixed",
	"policy.acceptance_added": "exceptions.made", "approval.requested": "approvals.requested", "approval.granted": "approvals.granted",
	"approval.declined": "approvals.declined", "approval.revoked": "approvals.revoked", "member.removed": "access.membersRemoved",
	"account.created": "access.accountsCreated", "signin.failed": "access.failedSignIns",
}

func TestReportFiles(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.busyDay()

	id := f.make("auditor", "acme", 0, 0)
	f.ask("auditor", "GET /orgs/acme/reports", "", 200, id+"/report.zip", "verify-report", "!Delete</button>")
	f.ask("auditor", "GET /orgs/acme/reports/"+id+"/report.html", "", 200, "not a certification", "<td>MIT</td>", "bills/1-acme-tool-1.0.0.cdx.json", "<td>maintainer</td>")
	f.has(f.file("auditor", "acme", id, "report.csv"), ",'=cmd|calc,", ",'@acme/tool,")
	f.ask("admin", "GET /api/v1/compliance/reports/"+id+"/report.csv", "", 404)

	root, _, err := f.Notary.Roots(t.Context())
	must(t, err)

	if signed, err := compliance.Verify([]byte(f.file("auditor", "acme", id, "report.zip")), root.Origin); err != nil || len(signed.Files) != 5 {
		t.Errorf("%+v, %v", signed, err)
	}

	f.ask("owner", "DELETE /api/v1/compliance/reports/"+id+"?organization=acme", "", 204)
	f.ask("owner", "GET /orgs/acme/reports/"+id+"/report.html", "", 404)
}

func TestScheduledReports(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.ask("owner", "POST /orgs/acme/reports/schedule", "schedule=yearly", saved)
	f.ask("owner", "POST /orgs/acme/reports/schedule", "schedule=monthly", saved)

	month := time.Date(app.Now().Year(), app.Now().Month(), 1, 0, 0, 0, 0, time.UTC)
	later := func() time.Time { return month.AddDate(0, 13, 1) }
	f.Jobs.Now, f.Compliance.Now = later, later
	must(t, f.Jobs.Drain(t.Context(), "compliance-report"))

	all, err := f.Compliance.List(t.Context(), f.owner, "acme")
	must(t, err)

	if len(all.Reports) != 13 || all.Reports[12].From != month.Format(time.DateOnly) || all.Reports[0].CreatedBy != "" {
		t.Errorf("%+v", all)
	}
}

// TestLeaverInReport: provisioning has its actor in the log, and a member who was deactivated no longer counts as having access.
func TestLeaverInReport(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	f := &fleet{guarded: &guarded{company: p.company}}

	id := p.scim("POST", "/Users", `{"userName": "bo@example.com", "name": {"givenName": "Bjørn", "familyName": "Ødegård"}}`, 201)
	p.scim("POST", "/Groups", `{"displayName": "backend", "members": [{"value": "`+id+`"}]}`, 201)
	f.ask("admin", "GET /admin/people?q=%C3%98deg", "", 200, "bo@example.com", "!owner@example.com")
	f.ask("admin", "GET /api/v1/audit?q=team.joined", "", 200, "acme/backend: bo")

	before := f.figures("owner", "acme", f.make("owner", "acme", 0, 0))

	p.scim("PATCH", "/Users/"+id, `{"Operations": [{"op": "replace", "path": "active", "value": false}]}`, 200)

	after := f.figures("owner", "acme", f.make("owner", "acme", 0, 0))
	if after["access.people"] != before["access.people"]-1 || after["access.disabled"] != 1 || after["access.membersAdded"] != 2 { // The founder counts.
		t.Errorf("from %v to %v", before, after)
	}

	if after["access.membersDisabled"] != 1 {
		t.Errorf("access.membersDisabled is %v, want 1", after["access.membersDisabled"])
	}

	f.ask("admin", "GET /admin/provisioning", "", 200, "1 user", "1 group")
	f.ask("owner", "GET /orgs/acme/audit?topic=member", "", 200, "disabled the account of")
	f.ask("owner", "GET /orgs/acme/members?q=bo", "", 200, "Disabled")
	f.has(f.file("admin", "", f.make("admin", "", 0, 0), "report.csv"), "account created,bo,user,scim:idp",
		"member added,acme: bo,publisher,provider scim:idp")
}

func TestRecallEndsAnApproval(t *testing.T) {
	t.Parallel()

	const (
		export     = "GET /api/v1/application-settings?namespace=acme&application=claude-code"
		allowsTool = `\"@acme/tool\"` // The notes name it without quotes.
	)

	f := newFleet(t)
	f.approvals(app.Now().AddDate(0, 1, 0).Format(time.DateOnly))
	f.ask("reader", "POST /api/v1/server-requests", `{"server":"@acme/open","reason":"Again."}`, 200)
	f.ask("owner", "GET /account", "", 200, "Requests for servers wait for @acme")
	f.ask("owner", export, "", 200, allowsTool, "!Left out")

	own, err := f.Approved.PersonalData(t.Context(), f.actor("reader"))
	must(t, err)
	f.has(string(core.JSON(own)), "Again.", "Reports.")

	f.recall()
	must(t, f.Advisories.Enforce(t.Context()))
	must(t, f.Jobs.Drain(t.Context(), "approved-servers"))
	f.ask("owner", export, "", 200, "!"+allowsTool, "Left out")
	f.ask("reader", "GET /servers/@acme/tool", "", 200, "@acme/tool", "!Request approval")
	f.ask("owner", "GET /orgs/acme/rules", "", 200, "None available")
	f.ask("reader", "POST /api/v1/server-requests", `{"server":"@acme/tool","version":"1.0.0","reason":"Please."}`, 409, "is recalled")
}

func TestMembersInReportAddUp(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	before := f.figures("owner", "acme", f.make("owner", "acme", -1, 1))

	for _, name := range []string{"ci", "old"} {
		_, err := f.Ownership.CreateServiceAccount(t.Context(), f.owner, "acme", name, core.Reader)
		must(t, err)
	}

	must(t, f.Ownership.DeleteServiceAccount(t.Context(), f.owner, "acme", "old"))
	f.ask("admin", "DELETE /api/v1/users/reader", "", 204)
	f.ask("admin", "PATCH /api/v1/users/auditor", `{"disabled":true}`, 200)

	got := f.figures("owner", "acme", f.make("owner", "acme", -1, 1))
	for name, change := range map[string]float64{"membersAdded": 2, "membersRemoved": 2, "membersDisabled": 1, "people": -1, "disabled": 1} {
		if name = "access." + name; got[name]-before[name] != change {
			t.Errorf("%s went from %v to %v", name, before[name], got[name])
		}
	}

	f.has(f.file("owner", "acme", f.make("owner", "acme", -1, 1), "report.csv"), "member added,acme: owner,owner,owner")
}

func TestRangeWithoutListedTools(t *testing.T) {
	t.Parallel()

	const list = "GET /api/v1/approved-servers?namespace=acme"

	f := newFleet(t)
	f.ask("owner", "GET /orgs/acme/rules/review?server=@acme/tool", "", 200, "does not list its tools")
	f.ask("owner", "POST /api/v1/approved-servers?namespace=acme",
		`{"server":"@acme/tool","range":"^1","until":"`+app.Now().AddDate(0, 1, 0).Format(time.DateOnly)+`"}`, 200, `"toolsUnknown":true`)

	for _, next := range [][2]string{{"1.1.0", ""}, {"1.2.0", `, "capabilities": {"tools": ["query"]}`}} {
		f.publish(registry.Publish{Manifest: fmt.Appendf(nil, `{"name": "@acme/tool", "version": %q, "description": "Runs queries.", "license": "MIT",
			"servers": {"default": {"command": "npx", "args": ["-y", "tool@1.0.0"]%s}}}`, next[0], next[1])})
	}

	must(t, f.Jobs.Drain(t.Context(), "approved-servers"))
	f.ask("owner", list, "", 200, `"versions":["1.1.0","1.0.0"]`, `"held":["1.2.0"]`)
	f.ask("owner", "GET /orgs/acme/rules", "", 200, "Tools are not compared")

	scanned := func(version string, tools ...string) {
		v, err := f.Registry.Version(t.Context(), "acme/tool", version)
		must(t, err)

		var l findings.Listing
		for _, name := range tools {
			l.Capabilities = append(l.Capabilities, core.Capability{Type: core.Tool, Name: name})
		}

		must(t, f.Scans.Listed(t.Context(), v, l))
	}

	scanned("1.0.0", "query")
	f.ask("owner", list, "", 200, `"held":["1.2.0","1.1.0"]`, "!toolsUnknown")
	scanned("1.1.0", "query", "delete_table")
	f.ask("owner", list, "", 200, `"held":["1.2.0","1.1.0"]`)
	f.ask("owner", "GET /orgs/acme/rules/review?server=@acme/tool&version=1.1.0", "", 200, "delete_table", "!does not list its tools")
	scanned("1.1.0", "query")
	f.ask("owner", list, "", 200, `"versions":["1.1.0","1.0.0"]`)
}
