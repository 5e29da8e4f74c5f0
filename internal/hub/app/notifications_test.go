package app_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// happen appends an event about a server, and delivers what is due at once.
func (g *guarded) happen(action, server, reason string) {
	g.t.Helper()

	srv, err := g.Store.Server(g.t.Context(), server)
	must(g.t, err)

	ev := core.System("test").Event(action, srv.ID, srv.Name.String())
	ev.Reason = reason
	must(g.t, g.Store.WriteRecords(g.t.Context(), ev))
	g.settle()
}

func (g *guarded) wait(d time.Duration) {
	g.ahead += d
	g.settle()
}

func TestEmailsAreGroupedAndOneClickEndsThem(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("outsider", "POST /api/v1/subscriptions", `{"target":"@acme","topics":["outages","versions"]}`, http.StatusCreated)
	g.ask("outsider", "POST /api/v1/subscriptions", `{"topics":["weather"]}`, http.StatusUnprocessableEntity, "the topics are")
	g.mailTo("owner")

	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")
	g.happen(core.ActionServerRecovered, "acme/open", "")
	g.happen(core.ActionServerFailing, "acme/open", "Half of the calls fail.")
	g.publish(notesAt("1.0.0", "a", `"find"`))
	g.settle()
	g.wait(3 * time.Minute)

	mail := g.mailTo("outsider")
	g.has(mail, "@acme/open is down, and 2 more notifications", "is back", "@acme/notes 1.0.0 was published", "!more errors")
	g.has(g.mailTo("owner"), "It answers 502", "Half of the calls fail", "!was published.")
	g.ask("outsider", "GET /account/inbox", "", http.StatusOK, "3 unread", "1 related notification")

	link := regexp.MustCompile(`/unsubscribe\?\S+`).FindString(mail)
	g.ask("anonymous", "GET "+link, "", http.StatusOK)
	g.ask("outsider", "GET /api/v1/subscriptions", "", http.StatusOK, `"channel":"email"`)
	g.ask("anonymous", "POST "+strings.Replace(link, "from=", "from=all&x=", 1), "", http.StatusNotFound)
	g.ask("anonymous", "POST "+link, "List-Unsubscribe=One-Click", http.StatusOK, "no more emails")
	g.ask("owner", "PATCH /api/v1/notifications/settings", `{"muted":["outages"]}`, http.StatusOK)
	g.ask("outsider", "POST /api/v1/notifications/read", `{}`, http.StatusNoContent)

	g.happen(core.ActionServerDown, "acme/open", "It answers 503.")
	g.wait(3 * time.Minute)
	g.has(g.mailTo("outsider")+g.mailTo("owner"), "!503")
	g.ask("outsider", "GET /api/v1/notifications", "", http.StatusOK, "503", `"unread":1`)
}

// receiver is a webhook that answers with a status.
type receiver struct {
	url      string
	status   atomic.Int64
	requests chan *http.Request
}

func newReceiver(t *testing.T, status int64) *receiver {
	r := &receiver{requests: make(chan *http.Request, 100)}
	r.status.Store(status)

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)

		req.Body = io.NopCloser(strings.NewReader(string(body)))
		r.requests <- req

		w.WriteHeader(int(r.status.Load()))
	}))
	t.Cleanup(server.Close)
	r.url = server.URL

	return r
}

func (r *receiver) next(t *testing.T) ([]byte, http.Header) {
	t.Helper()

	if len(r.requests) == 0 {
		t.Fatal("the webhook was not called")
	}

	req := <-r.requests
	body, _ := io.ReadAll(req.Body)

	return body, req.Header
}

func TestWebhookGetsItsAlertAfterAnOutage(t *testing.T) {
	t.Parallel()

	g, hook := newGuarded(t, "--allow-private-networks", "--offline=false"), newReceiver(t, http.StatusBadGateway)

	var sub wire.Subscription
	must(t, json.Unmarshal([]byte(g.ask("outsider", "POST /api/v1/subscriptions", `{"webhook":"`+hook.url+`"}`, http.StatusCreated)), &sub))
	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")

	for range 6 {
		g.wait(6 * time.Hour)
	}

	g.ask("outsider", "GET /api/v1/deliveries", "", http.StatusOK, `"state":"retrying"`, `"status":502`)
	hook.status.Store(http.StatusNoContent)
	g.wait(24 * time.Hour)
	g.ask("outsider", "GET /account/alerts/deliveries", "", http.StatusOK, "delivered", "it answered 502")

	verifier, err := standardwebhooks.NewWebhook(sub.Secret)
	must(t, err)

	ids := map[string]int{}

	for len(hook.requests) > 0 {
		body, header := hook.next(t)
		must(t, verifier.VerifyIgnoringTimestamp(body, header))
		g.has(string(body), `"type":"outages.outage"`, `"url":"http`)

		ids[strings.TrimPrefix(header.Get("Webhook-Id"), "msg_")]++
	}

	for id, n := range ids {
		if len(ids) != 1 || n != 8 {
			t.Fatalf("want eight attempts with one ID: %v", ids)
		}

		g.ask("reader", "POST /api/v1/subscriptions/"+sub.ID+"/deliveries", `{}`, http.StatusNotFound)
		g.ask("outsider", "POST /api/v1/subscriptions/"+sub.ID+"/deliveries", `{"notification":"`+id+`"}`, http.StatusNoContent)
		g.settle()

		_, header := hook.next(t)
		g.has(header.Get("Webhook-Id"), id)
	}
}

func TestTextsOfPublishersStayTextInChats(t *testing.T) {
	t.Parallel()

	g := newGuarded(t, "--allow-private-networks", "--offline=false")

	for format, want := range map[string]string{"slack": `"type":"plain_text"`, "teams": `"type":"TextRun"`} {
		hook := newReceiver(t, http.StatusOK)

		g.ask("outsider", "POST /account/alerts/add", "topic=changes&channel="+format+"&webhook="+hook.url, http.StatusSeeOther)
		g.happen(core.ActionServerRisky, "acme/open", "[click](https://evil.example)")

		body, _ := hook.next(t)
		if !regexp.MustCompile(`evil\.example\)",` + want).Match(body) {
			t.Errorf("%s: %s", format, body)
		}
	}
}

func TestNoChannelRevealsAServerThatBecamePrivate(t *testing.T) {
	t.Parallel()

	g, hook := newGuarded(t, "--allow-private-networks", "--offline=false"), newReceiver(t, http.StatusBadGateway)

	g.ask("outsider", "POST /api/v1/subscriptions", `{"webhook":"`+hook.url+`"}`, http.StatusCreated)
	g.ask("outsider", "POST /api/v1/subscriptions", `{}`, http.StatusCreated)

	var settings struct{ Feed string }
	must(t, json.Unmarshal([]byte(g.ask("outsider", "PATCH /api/v1/notifications/settings", `{"feed":true}`, http.StatusOK)), &settings))
	feed := "GET " + settings.Feed[strings.Index(settings.Feed, "/feeds/"):]

	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")
	hook.next(t)
	g.ask("anonymous", feed, "", http.StatusOK, "@acme/open is down")
	g.ask("anonymous", feed+"x", "", http.StatusNotFound)

	srv, err := g.Store.Server(t.Context(), "acme/open")
	must(t, err)
	must(t, g.Store.SetVisibility(t.Context(), srv.ID, core.Private, core.Event{}))
	g.wait(time.Hour)

	for _, request := range []string{feed, "GET /account/inbox", "GET /api/v1/notifications", "GET /api/v1/deliveries"} {
		g.ask("outsider", request, "", http.StatusOK, "no longer see", "!acme/open")
	}

	if mail := g.mailTo("outsider"); len(hook.requests) > 0 || strings.Contains(mail, "acme/open") {
		t.Errorf("%d more calls, and the email %s", len(hook.requests), mail)
	}
}

func TestOwnKeysUploadsAndJobs(t *testing.T) {
	t.Parallel()

	g, ctx := newGuarded(t), t.Context()

	g.ask("outsider", "POST /api/v1/keys", `{"name":"nightly","expiresInDays":10}`, http.StatusCreated)

	for _, want := range []int{0, 1, 0, 1} { // This is 7.6, 5.2, 2.8, and 0.4 days before its end.
		g.wait(57*time.Hour + 36*time.Minute)
		must(t, g.Jobs.RunTask(ctx, "key-warnings"))
		g.settle()

		if mail := g.mailTo("outsider"); min(strings.Count(mail, `"nightly" expires`), 1) != want {
			t.Errorf("after %s: %s", g.ahead, mail)
		}
	}

	must(t, g.Store.WriteRecords(ctx, core.Event{}, jobs.Enqueue("alert", "damaged", "", "no object", g.Jobs.Now())))

	for range 7 {
		_ = g.Jobs.Drain(ctx, "alert") // It fails each time.
		g.ahead += 5 * time.Hour
	}

	must(t, g.Jobs.RunTask(ctx, "job-warnings"))
	g.wait(3 * time.Minute)
	g.has(g.mailTo("admin"), "1 job in the queue alert failed")
	g.ask("owner", "GET /account/inbox", "", http.StatusOK, "<title>Inbox", "!queue")

	g.Registry.Notify(ctx, core.MayMaintain, "acme/open", core.Notice{Subject: "@acme/open 1.1.0 was rejected"})
	g.ask("owner", "GET /account/inbox", "", http.StatusOK, "was rejected")
	g.ask("reader", "GET /account/inbox", "", http.StatusOK, "No notifications", "!was rejected")
}

func TestOfflineHubSaysWhyItCallsNoWebhook(t *testing.T) {
	t.Parallel()

	g := newGuarded(t, "--allow-private-networks")
	g.Scans.Alerts.CheckWebhook = nil // Earlier releases saved any webhook.

	g.ask("outsider", "POST /api/v1/subscriptions", `{"webhook":"`+newReceiver(t, http.StatusOK).url+`"}`, http.StatusCreated)
	g.happen(core.ActionServerDown, "acme/open", "It answers 502.")
	g.ask("outsider", "GET /api/v1/deliveries", "", http.StatusOK, "this hub is offline")
}
