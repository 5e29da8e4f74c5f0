package app_test

import (
	"net/http"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
)

func (g *guarded) report(role, category string) {
	g.t.Helper()
	g.ask(role, "POST /api/v1/security/reports", `{"server":"@acme/tool","category":"`+category+`","message":"I saw <i>it</i>."}`, http.StatusNoContent)
	g.settle()
}

func (g *guarded) appoint(role string, as moderation.Role) {
	g.t.Helper()
	must(g.t, g.Scans.Moderation.Appoint(g.t.Context(), g.actor("admin"), role, as))
}

// TestActions: what each action does to a held and to a published version, and that the publisher reads the reason.
func TestActions(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.appoint("outsider", moderation.Moderator)

	for i, tt := range []struct {
		action          string
		held, published core.State
	}{
		{"approve", core.Published, core.Published}, {"request_changes", core.Rejected, core.Published},
		{"reject", core.Rejected, core.Yanked}, {"quarantine", core.Rejected, core.Quarantined},
	} {
		number := string(rune('1' + i))
		other := theft
		other.Tool = tt.action

		g.finds(other)
		held := g.upload(number + ".0.0")
		g.has(g.mailTo("maintainer"), "waits for a moderator")
		g.has(g.mailTo("outsider"), "needs a moderator")
		g.decide("outsider", held, tt.action, http.StatusOK)
		g.wantState(held, tt.held)
		g.has(g.mailTo("maintainer"), "Because of "+tt.action)

		g.finds()
		published := g.upload(number + ".1.0")
		g.report("anonymous", "spam")
		g.ask("publisher", "GET /api/v1/moderation/cases/"+published.ID, "", http.StatusNotFound)
		g.decide("outsider", published, tt.action, http.StatusOK)
		g.wantState(published, tt.published)
		g.ask("publisher", "GET /account/moderation/"+published.ID, "", http.StatusOK, "Because of "+tt.action, "!I saw", "!outsider")
		g.ask("reader", "GET /account/moderation/"+published.ID, "", http.StatusNotFound)

		if _, err := g.Registry.Lifecycle.ChangeState(t.Context(), g.owner, "@acme/tool", published.Version, registry.Change{To: core.Published}); err == nil {
			t.Errorf("the publisher undid %s", tt.action)
		}
	}

	g.ask("outsider", "GET /account/moderation", "", http.StatusOK, "No cases")
}

// TestAutomaticQuarantine: strong evidence and trusted reporters quarantine, a moderator reverses it, and it stays reversed.
func TestAutomaticQuarantine(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.appoint("outsider", moderation.TrustedReporter)
	g.upload("1.0.0")
	v := g.upload("1.1.0", "new.js", "// new\n")

	_, err := g.Registry.Lifecycle.ChangeState(t.Context(), g.owner, "@acme/tool", "1.1.0", registry.Change{To: core.Deprecated, Message: "old"})
	must(t, err)

	g.report("reader", "malware")
	g.report("outsider", "spam")
	g.wantState(v, core.Deprecated)
	g.report("outsider", "malware")
	g.wantState(v, core.Quarantined)
	g.ask("outsider", "GET /api/v1/moderation/cases", "", http.StatusForbidden)
	g.ask("admin", "GET /account/moderation/"+v.ID, "", http.StatusOK, "I saw &lt;i&gt;", "trusted", "Changes since 1.0.0", "new.js", "the hub")

	g.decide("admin", v, "approve", http.StatusOK)
	g.wantState(v, core.Deprecated)
	g.report("outsider", "malware")
	g.wantState(v, core.Deprecated)

	rescan := func() {
		g.ask("owner", "POST /api/v1/security/scan", `{"server":"@acme/tool"}`, http.StatusAccepted)
		g.settle()
	}

	g.finds(theft)
	rescan()
	g.wantState(v, core.Quarantined)
	g.ask("admin", "GET /account/moderation/"+v.ID, "", http.StatusOK, "It revealed &lt;b&gt;the key")
	g.ask("admin", "POST /account/moderation/"+v.ID+"/decide", "action=approve&reason=+", http.StatusUnprocessableEntity, "reason is empty")
	g.ask("admin", "POST /account/moderation/"+v.ID+"/decide", "action=approve&reason=Harmless.", http.StatusSeeOther)
	rescan()
	g.wantState(v, core.Deprecated)
	g.wantState(g.upload("1.2.0"), core.Published)
}

func TestBanAndAppeal(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.appoint("outsider", moderation.Moderator)
	g.appoint("maintainer", moderation.Moderator)

	old, v := g.upload("1.0.0"), g.upload("1.1.0")
	appeal := "POST /api/v1/moderation/cases/" + v.ID + "/appeals"

	g.ask("anonymous", "GET /servers/@acme/tool/abuse?version=1.0.0", "", http.StatusOK, `value="1.0.0"`)
	g.ask("anonymous", "POST /servers/@acme/tool/abuse", "category=malware&message=Look.", http.StatusSeeOther)
	g.ask("anonymous", "POST /servers/@acme/tool/abuse", "category=dull&message=Look.", http.StatusUnprocessableEntity, "Unknown category")
	g.decide("maintainer", v, "approve", http.StatusNotFound) // The server is their own.
	g.ask("admin", "GET /account/moderation/"+v.ID, "", http.StatusOK, "Ban…</summary>", "can no longer publish any server")
	g.decide("outsider", v, "ban", http.StatusOK)
	g.ask("owner", "GET /account/inbox", "", http.StatusOK, moderation.BanEffect, "or appeal.")
	g.ask("owner", "GET /account/moderation/"+v.ID, "", http.StatusOK, moderation.BanEffect)
	g.wantState(old, core.Quarantined)
	g.wantState(v, core.Quarantined)

	publishes := func(role, name string) error {
		_, err := g.Registry.Publishing.Publish(t.Context(), g.actor(role),
			registry.Publish{Format: core.FormatMCP, Manifest: manifestOf(name, "2.0.0", "Runs queries.", "query", "")})

		return err
	}

	for _, err := range []error{publishes("owner", "@acme/other"), publishes("publisher", "@acme/tool")} {
		if core.KindOf(err) != core.Forbidden {
			t.Errorf("published despite the ban: %v", err)
		}
	}

	must(t, publishes("publisher", "@acme/other"))

	g.ask("outsider", appeal, `{"message":"Wrong."}`, http.StatusForbidden)
	g.ask("owner", appeal, `{"message":"Wrong."}`, http.StatusOK, `"status":"appealed"`)
	g.ask("owner", appeal, `{"message":"Wrong."}`, http.StatusConflict)
	g.report("anonymous", "other")
	g.decide("outsider", v, "ban", http.StatusForbidden, "another moderator")
	g.decide("admin", v, "quarantine", http.StatusOK)
	g.ask("owner", appeal, `{"message":"Still wrong."}`, http.StatusConflict)
	must(t, publishes("owner", "@acme/third"))

	g.decide("admin", v, "approve", http.StatusOK)
	g.wantState(old, core.Published)
	g.wantState(v, core.Published)
	g.ask("owner", "GET /api/v1/servers/acme%2Ftool/cases", "", http.StatusOK, `"action":"appeal"`, `"reports":[]`)
}
