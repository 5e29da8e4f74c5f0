package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/osv/osvtest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
)

var knownMalware = findings.Finding{
	Rule: "malicious-packages/known", Severity: core.Critical, Confidence: findings.Certain, Malicious: true, Message: "lib is malware.",
	Advisory: "MAL-1", Package: "npm:lib@1.0.0",
}

func exceptionFor(id, reason string) string {
	return fmt.Sprintf(`{"id": %q, "package": "npm:lib@1.0.0", "reason": %q, "until": %q}`, id, reason, app.Now().AddDate(0, 0, 2).Format(time.DateOnly))
}

// accept adds an exception, and returns the request that removes it.
func (g *guarded) accept(role, target, id string) string {
	g.t.Helper()

	var added wire.StoredException

	answer := g.ask(role, "POST /api/v1/exceptions?target="+target, exceptionFor(id, "Says the "+role+"."), http.StatusCreated)
	must(g.t, json.Unmarshal([]byte(answer), &added))
	g.settle()

	return "DELETE /api/v1/exceptions/" + added.Key + "?target=" + target
}

func (g *guarded) wantPoints(v *core.Version, limited bool) {
	g.t.Helper()

	srv, err := g.Store.Server(core.SeeingAll(g.t.Context()), v.ServerID)
	must(g.t, err)

	if (srv.Security.Points == 59) != limited {
		g.t.Errorf("the score in lists is %d; want it limited: %v", srv.Security.Points, limited)
	}
}

func TestWhoseExceptionCounts(t *testing.T) {
	t.Parallel()

	const page = "GET /servers/@acme/tool/security"

	g := newGuarded(t)
	g.finds(flaw)
	v := g.upload("1.0.0", findings.ExceptionsFile, `{"exceptions": [`+exceptionFor("GHSA-1", "Says the file.")+`]}`)
	g.ask("anonymous", page, "", http.StatusOK, "lib is vulnerable", "(it still counts): Says the file.", "59 of 100", "!Accept this finding")

	g.accept("maintainer", "@acme/tool", "GHSA-1")
	g.ask("anonymous", page, "", http.StatusOK, "lib is vulnerable", "Says the maintainer.", "59 of 100")
	g.ask("maintainer", "GET /manage/@acme/tool/exceptions", "", http.StatusOK, "GHSA-1", "npm:lib@1.0.0")

	g.accept("owner", "acme", "GHSA-1")
	g.ask("anonymous", page, "", http.StatusOK, "(it still counts): Says the owner.", "59 of 100")
	g.wantPoints(v, true)

	if list, text := g.recallList(); len(list.Exceptions) > 0 {
		t.Errorf("mcpm gets the publisher's exceptions: %s", text)
	}

	remove := g.accept("admin", "", "GHSA-1")
	g.ask("anonymous", page, "", http.StatusOK, "lib is vulnerable", "Says the admin.", "!59 of 100")
	g.wantPoints(v, false)
	g.ask("admin", remove, "", http.StatusNoContent)
	g.settle()
	g.wantPoints(v, true)

	g.ask("admin", "GET /admin/audit", "", http.StatusOK, "policy.acceptance_added", "policy.acceptance_removed", "Says the admin.")
	g.ask("auditor", "GET /manage/acme/-/audit", "", http.StatusOK, "Says the maintainer.", "Says the owner.")
}

func TestOrganizationDecidesForItsPrivateServers(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.finds(flaw)
	v := g.upload("1.0.0")

	must(t, g.Registry.Lifecycle.SetVisibility(t.Context(), g.owner, "acme/tool", "private"))

	form := "id=GHSA-1&reason=Unused.&until=" + app.Now().AddDate(0, 0, 2).Format(time.DateOnly)

	g.ask("owner", "POST /orgs/acme/rules/exception/add", "id=GHSA-1&reason=Unused.", http.StatusUnprocessableEntity, "needs an expiry")
	g.ask("owner", "POST /orgs/acme/rules/exception/add", form, http.StatusSeeOther)
	g.settle()
	g.wantPoints(v, false)

	for _, days := range []time.Duration{1, 4} {
		g.ahead = days * 24 * time.Hour
		must(t, g.Jobs.RunTask(t.Context(), "exception-expiry"))
		g.wantPoints(v, days == 4)
	}

	g.ahead = 0
	g.ask("admin", "POST /admin/rules/exception/add", form+"&server=@acme/tool", http.StatusSeeOther)

	list, text := g.recallList()
	g.has(text, "!acme/tool", "!Unused.")

	if len(list.Exceptions) != 1 || list.Exceptions[0].For[0] != osv.SealedName(v.ManifestDigest) {
		t.Errorf("want one exception, for the sealed name of the version; got %s", text)
	}
}

// TestWrongMalwareEntry: each way to overrule an entry ends the quarantine, and the publisher has none.
func TestWrongMalwareEntry(t *testing.T) {
	t.Parallel()

	for _, way := range []string{"exception", "approval", "withdrawal"} {
		t.Run(way, func(t *testing.T) {
			g, entry := newGuarded(t), osvtest.Entry("MAL-1", osv.NPM, "lib", "", app.Now().Add(-time.Minute))
			g.usesLib()
			v := g.upload("1.0.0")

			g.usesLib(knownMalware)
			g.importOSV(entry)
			g.settle()
			g.accept("maintainer", "@acme/tool", "MAL-1")
			g.accept("owner", "acme", "MAL-1")
			g.wantState(v, core.Quarantined)

			switch way {
			case "exception":
				g.accept("admin", "", "MAL-1")
			case "approval":
				g.decide("admin", v, "approve", http.StatusOK)
			default:
				entry.Modified, entry.Withdrawn = app.Now(), app.Now()

				g.usesLib()
				g.importOSV(entry)
				g.settle()
			}

			g.wantState(v, core.Published)

			list, text := g.recallList()
			if score := g.securityOf("tool").Score; score.Total < 90 || (len(list.Exceptions) == 1) == (way == "withdrawal") {
				t.Errorf("%s, %s", score, text)
			}

			if way == "approval" && strings.Join(list.Exceptions[0].For, "") != "@acme/tool" {
				t.Errorf("the approval of one server applies to %q", list.Exceptions[0].For)
			}
		})
	}
}

func TestOperatorsExceptionReleasesAHeldVersion(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.finds(knownMalware)
	v := g.upload("1.0.0", findings.ExceptionsFile, `{"exceptions": [`+exceptionFor("MAL-1", "Trust me.")+`]}`)
	g.wantState(v, core.InReview)

	remove := g.accept("admin", "", "MAL-1")
	g.wantState(v, core.Published)
	g.ask("admin", remove, "", http.StatusNoContent)
	g.settle()
	g.wantState(v, core.Quarantined)
}
