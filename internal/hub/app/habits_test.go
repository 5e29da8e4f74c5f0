package app_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/catalogs"
)

var (
	stampValue = regexp.MustCompile(`name="_stamp" value="([^"]*)"`)
	openLink   = regexp.MustCompile(`href="(/account/inbox/open[^"]*)"`)
)

// stamped returns the body that a form of a page sends.
func (g *guarded) stamped(role, page, fields string) string {
	g.t.Helper()

	return fields + "&_stamp=" + stampValue.FindStringSubmatch(g.ask(role, "GET "+page, "", http.StatusOK, "_stamp"))[1]
}

// openNewest follows the first link of an inbox that has a text, and returns where it leads.
func (g *guarded) openNewest(role, text string) string {
	g.t.Helper()

	link := openLink.FindStringSubmatch(g.ask(role, "GET /account/inbox", "", http.StatusOK, text))[1]

	return g.send(g.credential(role), "GET", link, "").Header().Get("Location")
}

func TestFollowButtonAndBell(t *testing.T) {
	t.Parallel()

	const oneUnread = `1<span class="sr-only"> unread`

	g := newCommunity(t)
	g.ask("anonymous", "GET "+openPagePath, "", http.StatusOK, "Follow</button>", `name="later"`, "!/account/inbox")
	g.ask("outsider", "GET "+openPagePath, "", http.StatusOK, "Follow</button>", `title="Inbox"`, "! unread")
	g.ask("outsider", "GET /account/inbox", "", http.StatusOK, "choose Follow")

	for range 2 {
		g.ask("outsider", "POST "+openPagePath+"/follow", "on=1", http.StatusSeeOther)
	}

	g.ask("outsider", "GET "+openPagePath, "", http.StatusOK, "Following</button>")
	g.ask("outsider", "GET /account/alerts?target=acme%2Fopen", "", http.StatusOK,
		"<title>Following", "1 subscription", "To your inbox", `value="security-email" selected`, `name="topic" value="community" checked`, `!name="topic" value="errors" checked`)

	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")
	g.ask("outsider", "GET /docs", "", http.StatusOK, oneUnread)

	link := openLink.FindStringSubmatch(g.ask("outsider", "GET /account/inbox", "", http.StatusOK, oneUnread))[1]
	g.ask("reader", "GET "+link, "", http.StatusNotFound, "not in your inbox")
	g.has(g.openNewest("outsider", "is down"), openPagePath+"/activity")
	g.ask("outsider", "GET /api/v1/notifications", "", http.StatusOK, "is down", `!"unread":1`)

	// The link in an email leads straight to the page.
	id := g.created("reader", "POST /api/v1/discussions", "title", "Hello", "text", "@outsider")
	g.later()
	g.ask("outsider", "GET /discussions", "", http.StatusOK, oneUnread)
	g.ask("outsider", "GET /discussions/"+id, "", http.StatusOK, "Hello", "! unread")

	g.ask("outsider", "POST "+openPagePath+"/follow", "", http.StatusSeeOther)
	g.ask("outsider", "GET "+openPagePath, "", http.StatusOK, "Follow</button>")
	g.ask("outsider", "GET /account/alerts", "", http.StatusOK, "You follow nothing yet")
}

func TestFollowersGetEmailOnlyAboutSecurity(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("outsider", "POST "+openPagePath+"/follow", "on=1", http.StatusSeeOther)
	g.happen(core.ActionServerDown, "acme/open", "")
	g.happen("advisory.published", "acme/open", "")
	g.wait(3 * time.Minute)

	mail := g.mailTo("outsider")
	if !strings.Contains(mail, "New advisory") || strings.Contains(mail, "is down") {
		t.Fatalf("the email is %s", mail)
	}

	g.ask("anonymous", "POST "+regexp.MustCompile(`/unsubscribe\?\S+`).FindString(mail), "List-Unsubscribe=One-Click", http.StatusOK)
	g.happen("advisory.published", "acme/open", "")

	if mail := g.mailTo("outsider"); strings.Contains(mail, "New advisory") {
		t.Errorf("after unsubscribing, the email is %s", mail)
	}
}

func TestNothingEmptyIsOffered(t *testing.T) {
	t.Parallel()

	g := newCommunity(t)
	g.ask("anonymous", "GET /servers", "", http.StatusOK, "Fewest tokens", "!Best rated", "!Most starred")
	g.ask("anonymous", "GET /discussions", "", http.StatusOK, "New discussion", "!Unanswered")
	g.ask("owner", "GET /orgs/acme", "", http.StatusOK, ">Members<", "!<dd>0</dd>", "!No data", "!>Errors<")
}

func TestAdministratorRemovesAnImportedServer(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	entries, err := catalogs.ReadStream(strings.NewReader(`[{"name":"com.example/db","version":"1.0.0","description":"Runs queries."}]`), "list", "official")
	must(t, err)
	_, err = g.Mirror.Import(t.Context(), core.System("test"), entries)
	must(t, err)

	g.ask("owner", "GET /servers/com.example/db", "", http.StatusOK, "Runs queries.", "!Remove from hub")
	g.ask("owner", "POST /admin/removed/remove", "server=com.example/db", http.StatusForbidden)
	g.ask("admin", "POST /admin/removed/remove", "server=com.example/db&reason=Okapi", http.StatusSeeOther)
	g.ask("admin", "GET /admin/removed", "", http.StatusOK, "Okapi")
	g.ask("admin", "POST /admin/removed/restore", "id=com.example/db", http.StatusSeeOther)
	g.ask("admin", "GET /servers/com.example/db", "", http.StatusOK, "Remove from hub")
}

func TestWorstNewsComesFirst(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("outsider", "POST /api/v1/subscriptions", `{"target":"@acme","topics":["outages","errors","changes"]}`, http.StatusCreated)

	for _, action := range []string{core.ActionServerRecovered, core.ActionServerFailing, core.ActionServerDown, core.ActionServerRisky} {
		g.happen(action, "acme/open", "")
	}

	g.wait(3 * time.Minute)

	order := regexp.MustCompile(`(?s)risky change, and 3 more.*risky change.*is down.*Earlier: @acme/open is back.*more errors`)
	if mail := g.mailTo("outsider"); !order.MatchString(mail) {
		t.Errorf("the email is %s", mail)
	}
}

func TestFormsOfTheSiteActOnce(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	thread := "/discussions/" + g.created("reader", "POST /api/v1/discussions", "title", "Hello", "text", "Why?")

	for _, form := range []struct{ page, action, fields, list string }{
		{thread, thread, "text=Okapi", thread},
		{"/discussions/new", "/discussions/new", "kind=general&title=Okapi&text=Hm", "/discussions"},
		{"/account/keys", "/account/keys", "name=Okapi&scope=read", "/api/v1/keys"},
		{"/collections/new", "/collections/new", "title=Okapi", "/account/collections"},
		{"/admin/announcements", "/admin/announcements/save", "kind=incident&title=Okapi", "/status.atom"},
	} {
		body := g.stamped("admin", form.page, form.fields)
		first := g.send(g.credential("admin"), "POST", form.action, body)
		once := strings.Count(g.ask("admin", "GET "+form.list, "", http.StatusOK, "Okapi"), "Okapi")

		second := g.send(g.credential("admin"), "POST", form.action, body)
		if second.Code != first.Code || second.Header().Get("Location") != first.Header().Get("Location") {
			t.Errorf("%s: the answers are %d and %d", form.action, first.Code, second.Code)
		}

		if twice := strings.Count(g.ask("admin", "GET "+form.list, "", http.StatusOK), "Okapi"); twice != once {
			t.Errorf("%s acts twice", form.action)
		}
	}
}

func TestReplySurvivesTheEndOfASession(t *testing.T) {
	t.Parallel()

	for _, flag := range []string{"--require-sign-in=false", "--require-sign-in"} {
		g := newCommunity(t, flag)
		thread := "/discussions/" + g.created("reader", "POST /api/v1/discussions", "title", "Hello", "text", "Why?")

		w := g.send("", "POST", thread, g.stamped("outsider", thread, "text=Okapi"), "Accept", "text/html")
		g.has(w.Header().Get("Location"), "/login?next="+url.QueryEscape(thread+"?retry"))
		g.ask("outsider", "GET "+thread+"?retry", "", http.StatusOK, ">Okapi</textarea>", "0 replies", "!Your unsent form")
	}
}

func TestPreviews(t *testing.T) {
	t.Parallel()

	const (
		reviews = openPagePath + "/reviews"
		typed   = "preview=&title=Hm&rating=4&text=**Okapi**+%3Cscript%3E"
	)

	g := newCommunity(t, noWaiting)
	thread := "/discussions/" + g.created("outsider", "POST /api/v1/discussions", "title", "Hello", "text", "Why?")

	for _, page := range []string{"/discussions/new", thread, thread + "/edit"} {
		g.ask("outsider", "POST "+page, g.stamped("outsider", page, typed), http.StatusOK, "<strong>Okapi</strong> &lt;script&gt;", ">**Okapi** &lt;script&gt;</textarea>")
	}

	g.ask("outsider", "POST "+reviews, typed, http.StatusOK, "This is not saved yet", `aria-label="4 out of 5"`, "No reviews yet")
	g.ask("outsider", "GET "+thread, "", http.StatusOK, "0 replies", "!Okapi")
	g.ask("outsider", "GET /discussions", "", http.StatusOK, "Hello", "!>Hm<")

	id := g.created("outsider", "PUT "+openAPIPath+"/review", "rating", 4)
	g.ask("publisher", "POST "+reviews, "preview=respond&text=Thanks&review="+id, http.StatusOK, "This is not saved yet", "Thanks</p>")
	g.ask("anonymous", "GET "+reviews, "", http.StatusOK, "outsider", "!Thanks", "!Install not reported")
}
