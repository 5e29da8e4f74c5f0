package app_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/community"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

func TestQuestionsAndAnswers(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	search := func(query string, texts ...string) {
		t.Helper()
		g.ask("anonymous", "GET /discussions?"+query, "", http.StatusOK, texts...)
	}

	id := g.created("outsider", "POST /api/v1/discussions", "server", "@acme/open", "title", "TLS fails", "text", "With **replicas**, @auditor and `@reader`.")
	g.later()
	g.has(g.mailTo("publisher"), `outsider asked "TLS fails"`, "/discussions/"+id, "To unsubscribe")
	g.has(g.mailTo("auditor"), "mentioned you")
	g.has(g.mailTo("reader")+g.mailTo("outsider"), "!TLS")

	g.ask("outsider", "PATCH /api/v1/notifications/settings", `{"muted":["community"]}`, http.StatusOK)
	reply := g.created("publisher", "POST /api/v1/discussions/"+id+"/replies", "text", "Set sslmode. 数据库")
	g.later()
	g.has(g.mailTo("outsider"), "!replied")
	g.has(g.openNewest("outsider", "publisher replied to"), "#post-"+reply)

	g.ask("reader", "POST /discussions/"+id, "do=accept&reply="+reply, http.StatusForbidden)
	g.ask("outsider", "POST /discussions/"+id, "do=accept&reply="+id, http.StatusUnprocessableEntity)
	g.ask("outsider", "POST /discussions/"+id, "do=accept&reply="+reply, http.StatusSeeOther)
	g.later()
	g.has(g.mailTo("publisher"), "was accepted")
	g.ask("anonymous", "GET /discussions/"+id, "", http.StatusOK, "Accepted answer", "<strong>replicas</strong>", `"mention">@auditor`, `!"mention">@reader`)
	g.ask("anonymous", "GET "+openPagePath+"/discussions?kind=unanswered", "", http.StatusOK, "@acme/open", "Unanswered", "!TLS fails")

	search("q=Replica+tls", "TLS fails", "@acme/open")

	g.ask("publisher", "POST /discussions/"+reply+"/edit", "text=Use+a+certificate.", http.StatusSeeOther)
	search("q=certificates", "TLS fails")

	g.ask("publisher", "DELETE /api/v1/posts/"+reply, "", http.StatusNoContent)
	g.ask("outsider", "POST /discussions/"+id+"/edit", "do=delete", http.StatusSeeOther)
	g.ask("outsider", "GET /discussions/"+id, "", http.StatusNotFound)
}

func TestCommunityAnnouncements(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	g.ask("outsider", "POST /api/v1/subscriptions", `{"target":"@acme/open","topics":["community"]}`, http.StatusCreated)

	announce := func(role, server string, status int) {
		t.Helper()
		g.ask(role, "POST /api/v1/discussions", fmt.Sprintf(`{"server":%q,"kind":"announcement","title":"News of %s","text":"Soon."}`, server, role), status)
	}

	announce("publisher", "@acme/open", http.StatusCreated)
	announce("admin", "", http.StatusCreated)
	g.later()
	g.has(g.mailTo("outsider"), "News of publisher", "!News of admin")
	g.ask("anonymous", "GET /discussions?kind=announcement", "", http.StatusOK, "News of admin", "News of publisher")
	g.ask("anonymous", "GET /api/v1/discussions?kind=announcement", "", http.StatusOK, "News of admin", "!News of publisher")
}

func TestLongDiscussionHasPages(t *testing.T) {
	t.Parallel()

	if community.RepliesPerPage != view.PageRows {
		t.Fatal("the links to replies lead to other pages than the site has")
	}

	g := newCommunity(t, noWaiting)
	id := g.created("outsider", "POST /api/v1/discussions", "title", "Long", "text", "Start.")

	var last wire.Post

	for i := range view.PageRows + 1 {
		var err error

		last, err = g.Community.Reply(t.Context(), g.actor([]string{"reader", "owner"}[i%2]), id, fmt.Sprintf("Reply number %d.", i))
		must(t, err)
	}

	page, _, _ := strings.Cut(last.Path, "#")
	g.ask("anonymous", "GET "+page, "", http.StatusOK, "Reply number 100.", "!Reply number 99.", "101 replies")

	var first wire.ReplyList

	must(t, json.Unmarshal([]byte(g.ask("anonymous", "GET /api/v1/discussions/"+id+"/replies?limit=100", "", http.StatusOK)), &first))
	g.ask("anonymous", "GET /api/v1/discussions/"+id+"/replies?cursor="+first.NextCursor, "", http.StatusOK, last.ID, "!Reply number 99.")
}

// caseOf reports content, and returns the ID of its case.
func (g *guarded) caseOf(kind, id, message string) string {
	g.t.Helper()
	g.ask("auditor", "POST /report?kind="+kind+"&id="+id, "category=spam&message="+url.QueryEscape(message), http.StatusSeeOther)

	var queue struct{ Cases []struct{ ID string } }

	must(g.t, json.Unmarshal([]byte(g.ask("admin", "GET /api/v1/moderation/queue?kind="+kind, "", http.StatusOK)), &queue))

	return queue.Cases[len(queue.Cases)-1].ID
}

func TestModeratorHidesWithoutAReport(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	post := g.takePart("outsider", "Buy cheap watches")["post"]
	form := "do=hide&category=spam&message=Advertising"

	g.ask("reader", "GET /discussions/"+post, "", http.StatusOK, ">Report</a>", "!>Hide</a>")
	g.ask("reader", "POST /report?kind=post&id="+post, form, http.StatusForbidden)
	g.ask("admin", "GET /discussions/"+post, "", http.StatusOK, ">Hide</a>")
	g.ask("admin", "POST /report?kind=post&id="+post, form, http.StatusSeeOther)
	g.ask("reader", "GET /discussions/"+post, "", http.StatusNotFound)
}

func TestContentIsHiddenAndRestored(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	g.addPerson("moderator")
	g.appoint("moderator", moderation.Moderator)
	g.appoint("owner", moderation.Moderator)

	ids := g.takePart("outsider", "Buy watches")
	pages := map[string]string{"review": openPagePath + "/reviews", "post": openPagePath + "/discussions?q=watch", "collection": "/collections"}

	for kind, id := range ids {
		page := " /account/moderation/content/" + g.caseOf(kind, id, "An advertisement.")
		g.caseOf(kind, id, "Again.")

		g.ask("moderator", "GET /account/moderation?q=watches&reason=spam&kind="+kind, "", http.StatusOK, "1 case", "1 report, spam")
		g.ask("moderator", "GET /account", "", http.StatusOK, "1 case waits for a moderator")
		g.ask("moderator", "GET /account/moderation?q=shoes", "", http.StatusOK, "No cases match")
		g.ask("moderator", "GET /account/moderation?reason=abuse", "", http.StatusOK, "No cases match")
		g.ask("anonymous", "GET "+pages[kind], "", http.StatusOK, "Buy watches")

		if kind != "collection" {
			g.ask("owner", "POST"+page+"/decide", "action=hide&reason=Bad+for+us.", http.StatusForbidden)
			g.ask("owner", "GET /account/moderation", "", http.StatusOK, "No cases")
		}

		g.ask("moderator", "POST"+page+"/decide", "action=hide&reason=Advertising.", http.StatusSeeOther)
		g.ask("anonymous", "GET "+pages[kind], "", http.StatusOK, "No "+map[string]string{"review": "reviews", "post": "discussions", "collection": "collections"}[kind], "!Buy watches")
		g.ask("admin", "GET /admin/audit?topic=moderation", "", http.StatusOK, "hid", "a "+kind)
		g.has(g.mailTo("outsider"), "hid your "+kind, "Advertising.", "!auditor")
		g.ask("moderator", "GET /account/moderation?status=decided&kind="+kind, "", http.StatusOK, "1 case", "<strong>Hide</strong>")

		switch kind {
		case "review":
			g.wantReception(core.Reception{Stars: 1})
			g.ask("outsider", "PUT "+openAPIPath+"/review", `{"rating":1}`, http.StatusForbidden, "Advertising.")
			g.ask("outsider", "DELETE "+openAPIPath+"/review", "", http.StatusForbidden)
		case "post":
			g.ask("reader", "GET /discussions/"+id, "", http.StatusNotFound)
			g.ask("outsider", "GET /discussions/"+id, "", http.StatusOK, "Advertising.")
		}

		g.ask("moderator", "POST"+page+"/decide", "action=restore&reason=A+mistake.", http.StatusSeeOther)
		g.ask("anonymous", "GET "+pages[kind], "", http.StatusOK, "Buy watches")
	}

	g.ask("publisher", "PUT /api/v1/reviews/"+ids["review"]+"/response", `{"text":"An insult."}`, http.StatusNoContent)
	decisions := "POST /api/v1/moderation/content/" + g.caseOf("response", ids["review"], "Rude.") + "/decisions"
	g.ask("moderator", decisions, `{"action":"hide","reason":"Rude."}`, http.StatusOK, `"hidden":true`)
	g.ask("anonymous", "GET "+pages["review"], "", http.StatusOK, "Buy watches", "!An insult")
	g.wantReception(core.Reception{Stars: 1, Ratings: 1, Average: 2})
}

func TestModerationQueueHasPages(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)

	for i := range view.ListRows + 1 {
		author := g.actor([]string{"reader", "owner"}[i%2])

		p, err := g.Community.Start(t.Context(), author, wire.NewDiscussion{Title: fmt.Sprintf("Offer %d!", i), Text: "Buy."})
		must(t, err)
		must(t, g.Scans.Moderation.ReportContent(t.Context(), g.actor("admin"), moderation.Post, p.ID, moderation.Report{Category: "spam", Message: "Spam."}))
	}

	g.ask("admin", "GET /account/moderation?q=offer", "", http.StatusOK, "Offer 24!", "!Offer 25!", "page=2&amp;q=offer")
	g.ask("admin", "GET /account/moderation?q=offer&page=2", "", http.StatusOK, "Offer 25!", "!Offer 24!")
}

const hostileText = `</textarea></title>"><script>evil()</script><img src=x onerror=evil()>]]>` + "\u202e"

// wantInert fails if a page has an element or attribute that hostile text made.
func (g *guarded) wantInert(path, page string) {
	g.t.Helper()

	doc, err := html.Parse(strings.NewReader(page))
	must(g.t, err)

	for n := range doc.Descendants() {
		if n.Type == html.TextNode && n.Parent.Data == "script" && strings.Contains(n.Data, "evil") {
			g.t.Errorf("%s has the script %q", path, n.Data)
		}

		for _, a := range n.Attr {
			loads := a.Key == "src" && !strings.HasPrefix(a.Val, "/assets/") && !strings.HasPrefix(a.Val, "/servers/")
			if loads || strings.HasPrefix(a.Key, "on") || (a.Key == "href" && (strings.HasPrefix(a.Val, "javascript") || a.Val == "/logout")) {
				g.t.Errorf("%s has <%s %s=%q>", path, n.Data, a.Key, a.Val)
			}
		}
	}
}

func TestHostileTextStaysText(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	ids := g.takePart("outsider", hostileText)

	g.ask("publisher", "PUT /api/v1/reviews/"+ids["review"]+"/response", string(core.JSON(wire.NewText{Text: hostileText})), http.StatusNoContent)
	g.created("outsider", "POST /api/v1/discussions/"+ids["post"]+"/replies", "text",
		"![pixel](https://tracker.example/p.png) [a](javascript:evil()) [b](/logout)\n\n<iframe src=//x.example>\n\n```html\n"+hostileText+"\n```")
	g.created("outsider", "POST /api/v1/discussions", "title", "Hello\r\nBcc: victim@example.com", "text", "@reader")

	pages := map[string]string{
		openPagePath + "/reviews": "publisher", openPagePath + "/discussions": "anonymous", "/discussions?q=evil": "anonymous", "/discussions/" + ids["post"]: "anonymous",
		"/discussions/" + ids["post"] + "/edit": "outsider", "/collections": "anonymous", "/collections/@outsider/list": "outsider", "/account/inbox": "reader",
		"/report?kind=post&id=" + ids["post"]: "reader", "/account/moderation": "admin", "/account/moderation/content/" + g.caseOf("post", ids["post"], hostileText): "admin",
	}

	g.later()

	for path, role := range pages {
		g.wantInert(path, g.ask(role, "GET "+path, "", http.StatusOK, "&lt;script&gt;evil()", "!\u202e"))
	}

	mail := g.mailTo("reader")
	g.has(mail, "Hello Bcc: victim@example.com", "<script>evil()", "!\r", "!\nBcc", "!\u202e")

	var feed struct {
		Entries []struct {
			Title struct {
				Type string `xml:"type,attr"`
				Text string `xml:",chardata"`
			} `xml:"title"`
		} `xml:"entry"`
	}

	must(t, xml.Unmarshal([]byte(g.ask("anonymous", "GET "+openPagePath+"/discussions.atom", "", http.StatusOK, "<entry", "!<script", `!type="html"`)), &feed))

	if len(feed.Entries) != 1 || feed.Entries[0].Title.Type != "" || feed.Entries[0].Title.Text != core.Plain(hostileText) {
		t.Errorf("the feed has %+v", feed)
	}

	events, err := g.Store.EventsAfter(t.Context(), 0, 1000)
	must(t, err)
	g.has(string(core.JSON(events)), "!evil") // No export of the audit log can have it.
}

func TestCommunityFollowsVisibility(t *testing.T) {
	t.Parallel()

	g := newCommunity(t, noWaiting)
	ids := g.takePart("outsider", "Okapi stripes")
	g.created("owner", "POST /api/v1/discussions/"+ids["post"]+"/replies", "text", "More okapi.")
	g.later()

	// Each list has a text that it shows without the server.
	lists := map[string]string{
		"/discussions?q=okapi":              "No discussions",
		"/discussions":                      "No discussions",
		"/api/v1/discussions?q=okapi":       `"discussions":[]`,
		"/account/stars":                    "No stars",
		"/api/v1/stars":                     `"stars":[]`,
		"/account/inbox":                    "something that you can no longer see",
		"/api/v1/notifications":             "something that you can no longer see",
		"/collections/@outsider/list":       "Okapi stripes",
		"/api/v1/collections/outsider/list": `"servers":[]`,
		"/api/v1/collections":               `"servers":[]`,
	}
	for path := range lists {
		g.ask("outsider", "GET "+path, "", http.StatusOK, "acme/open")
	}

	// The mention is written while the server is public, and delivered when it is not.
	g.addPerson("stranger")
	g.created("owner", "POST /api/v1/discussions", "server", "@acme/open", "title", "Secret plan", "text", "@stranger @reader")

	srv, err := g.Store.Server(t.Context(), "acme/open")
	must(t, err)
	must(t, g.Store.SetVisibility(t.Context(), srv.ID, core.Private, core.Event{}))
	g.later()

	g.has(g.mailTo("reader"), "Secret plan")
	g.has(g.mailTo("stranger"), "!Secret plan")
	g.ask("stranger", "GET /api/v1/notifications", "", http.StatusOK, `"notifications":[]`)
	g.ask("reader", "GET /discussions?q=okapi", "", http.StatusOK, "Okapi stripes")
	g.ask("reader", "GET /collections/@outsider/list", "", http.StatusOK, "acme/open", "1 server")

	for path, empty := range lists {
		g.ask("outsider", "GET "+path, "", http.StatusOK, empty, "!acme/open", "!/discussions/"+ids["post"], "!1 server")
	}

	// What is private gets the same answer as what never existed.
	for request, body := range map[string]string{
		"GET /discussions/POST": "", "GET /discussions/POST/edit": "", "GET /api/v1/discussions/POST/replies": "", "DELETE /api/v1/posts/POST": "",
		"POST /api/v1/discussions/POST/replies": `{"text":"Hello?"}`, "GET /report?kind=post&id=POST": "", "GET /report?kind=review&id=REVIEW": "",
		"PUT /api/v1/reviews/REVIEW/response": `{"text":"Hello?"}`, "GET /api/v1/discussions?server=SERVER": "", "GET /api/v1/servers/SERVER/reviews": "",
		"PUT /api/v1/servers/SERVER/star": "", "PUT /api/v1/collections/outsider/list/servers/SERVER": "",
	} {
		method, path, _ := strings.Cut(request, " ")
		answer := func(post, review, server string) string {
			got := g.ask("outsider", method+" "+strings.NewReplacer("POST", post, "REVIEW", review, "SERVER", server).Replace(path), body, http.StatusNotFound)
			return strings.NewReplacer(post, "", review, "", server, "").Replace(got)
		}

		if private, missing := answer(ids["post"], ids["review"], srv.ID), answer(noSuchID, "missing-review", noSuchID); private != missing {
			t.Errorf("%s:\n%s\n%s", request, private, missing)
		}
	}

	g.ask("anonymous", "GET "+openPagePath+"/discussions.atom", "", http.StatusNotFound)
	g.ask("anonymous", "GET /discussions.atom", "", http.StatusOK, "<feed", "!Okapi")

	exported, err := g.Community.Export(t.Context(), g.actor("outsider"))
	must(t, err)
	g.has(string(core.JSON(exported)), "Okapi stripes", "!acme/open")
}
