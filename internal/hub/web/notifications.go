package web

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/notify/alerts"
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// topicLabels describe the topics in forms.
var topicLabels = map[string]string{
	alerts.TopicSecurity: "Advisories and quarantines", alerts.TopicOutages: "Outages and maintenance", alerts.TopicErrors: "More errors than usual",
	alerts.TopicVersions: "New versions", alerts.TopicChanges: "Risky changes", alerts.TopicPublishing: "Decisions about your uploads and servers",
	alerts.TopicKeys: "What expires soon, or is left when a person leaves", alerts.TopicJobs: "Failing webhooks, and for administrators failures of the hub",
	alerts.TopicCommunity: "Replies, mentions, reviews, and announcements",
}

var channelLabels = [][2]string{
	{alerts.ByEmail, "Email and inbox"}, {securityByEmail, "Inbox, and email for security"}, {alerts.ByInbox, "Inbox only"},
	{alerts.FormatStandard, "Webhook"}, {alerts.FormatSlack, "Slack webhook"}, {alerts.FormatTeams, "Teams webhook"},
}

// NotificationPages are the inbox and the subscriptions of a person.
type NotificationPages struct {
	*view.Site

	Alerts *alerts.Service
}

// Routes implements view.Feature.
func (s *NotificationPages) Routes(mux view.Router) {
	a := s.Alerts

	s.Console(mux, view.Console{Path: "/account/alerts", Show: s.subscriptions, Actions: map[string]view.ConsoleAction{
		"add":    {Run: s.subscribe},
		"remove": {Run: func(c *view.ConsoleRequest) error { return a.Unsubscribe(c.Ctx, c.Actor, c.Field("id")) }},
		"feed":   {Run: func(c *view.ConsoleRequest) error { return a.SetFeed(c.Ctx, c.Actor, c.Field("on") != "") }},
		"email": {Run: func(c *view.ConsoleRequest) error {
			wanted := func(topic string) bool { return slices.Contains(c.PostForm["own"], topic) }
			return a.Mute(c.Ctx, c.Actor, slices.DeleteFunc(slices.Clone(alerts.OwnTopics), wanted))
		}},
	}})

	s.Console(mux, view.Console{Path: "/account/alerts/deliveries", Show: s.deliveries, Actions: map[string]view.ConsoleAction{
		"send": {Run: func(c *view.ConsoleRequest) error {
			return a.Redeliver(c.Ctx, c.Actor, c.Field("id"), c.Field("alert"))
		}},
	}})

	s.Console(mux, view.Console{Path: "/account/inbox", Show: s.inbox, Actions: map[string]view.ConsoleAction{
		"read": {Run: func(c *view.ConsoleRequest) error {
			until, _ := time.Parse(time.RFC3339Nano, c.Field("until")) // Without a time, nothing is marked.
			c.Next = c.Here

			return a.MarkRead(c.Ctx, c.Actor, until)
		}},
	}})

	mux.HandleFunc("GET /account/inbox/open", s.Page(s.open))
	mux.HandleFunc("POST /servers/{scope}/{name}/follow", s.Page(s.follow))
	mux.HandleFunc("GET /unsubscribe", s.Page(s.unsubscribe))
	mux.HandleFunc("POST /unsubscribe", s.Page(s.unsubscribe))
}

func (s *NotificationPages) subscribe(c *view.ConsoleRequest) error {
	sub := alerts.Subscription{Target: c.Field("target"), Topics: c.PostForm["topic"], Webhook: c.Field("webhook")}

	channel := c.Field("channel")
	switch {
	case channel == "": // The form of earlier releases has neither a channel nor topics.
	case len(sub.Topics) == 0:
		return core.Errorf(core.Invalid, "no topic is chosen").WithHint("choose at least one")
	case (channel == alerts.ByEmail || channel == alerts.ByInbox || channel == securityByEmail) != (sub.Webhook == ""):
		return core.Errorf(core.Invalid, "a webhook needs its address, and other channels have none").WithHint("correct the channel or the address")
	default:
		sub.SecurityByEmail = channel == securityByEmail
		sub.InboxOnly = channel == alerts.ByInbox || sub.SecurityByEmail
		sub.Format = channel
	}

	_, err := s.Alerts.Subscribe(c.Ctx, c.Actor, sub)

	return err
}

// securityByEmail is the form's channel for what the Follow button sets up.
const securityByEmail = "security-email"

func channelOf(sub alerts.Subscription) string {
	if sub.SecurityByEmail {
		return securityByEmail
	}

	return sub.Channel()
}

type subscriptionsView struct {
	All      view.Rows[alerts.Subscription]
	Settings alerts.Settings
	Form     url.Values
}

func (s *NotificationPages) subscriptions(c *view.ConsoleRequest) (_ templ.Component, err error) {
	c.Titled("Following", "alerts")

	v := subscriptionsView{Form: c.PostForm}

	if v.Settings, err = s.Alerts.Settings(c.Ctx, c.Actor); err != nil {
		return nil, err
	}

	all, err := s.Alerts.Subscriptions(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	v.All = subscriptionListing.Of(c.AccountView, all)

	if !v.Form.Has("channel") {
		v.Form = subscriptionForm(c, all)
	}

	return subscriptionsPage(c, v), nil
}

// subscriptionForm returns the fields for the target in the address, with the choices of its subscription if there is one.
func subscriptionForm(c *view.ConsoleRequest, all []alerts.Subscription) url.Values {
	target := view.CleanQuery(c.FormValue("target"))

	for _, sub := range all {
		if c.Form.Has("target") && sub.Webhook == "" && sub.Target == strings.TrimPrefix(target, "@") {
			return url.Values{"target": {shownTarget(sub.Target)}, "topic": sub.About(), "channel": {channelOf(sub)}}
		}
	}

	return url.Values{"target": {target}, "topic": alerts.ServerTopics}
}

func shownTarget(target string) string {
	if target == "" {
		return ""
	}

	return subscribed(target)
}

var (
	subscriptionListing = view.Listing[alerts.Subscription]{
		Noun:   "subscription",
		Search: "Server, topic, or webhook",
		Text: func(sub alerts.Subscription) string {
			return subscribed(sub.Target) + " " + strings.Join(sub.About(), " ") + " " + sub.Webhook
		},
		Filters: []view.Filter[alerts.Subscription]{
			view.FilterBy("by", "Channel", "Any channel", alerts.Subscription.Channel, alerts.ByEmail, alerts.ByInbox, alerts.ByWebhook),
		},
	}
	deliveryListing = view.Listing[alerts.Delivery]{
		Noun:   "delivery",
		Plural: "deliveries",
		Order:  "newest first",
		Search: "Notification or webhook",
		Text:   func(d alerts.Delivery) string { return d.Alert.Title + " " + d.Alert.ID + " " + d.Webhook },
		Filters: []view.Filter[alerts.Delivery]{
			view.FilterBy("state", "Status", "Any status", func(d alerts.Delivery) string { return d.State }, alerts.Delivered, alerts.Retrying, alerts.Failed),
		},
	}
	inboxListing = view.Listing[alerts.Item]{
		Noun:   "notification",
		Order:  "newest first",
		Search: "Search notifications",
		Text:   func(item alerts.Item) string { return item.Alert.Title + " " + item.Alert.Text },
		Filters: []view.Filter[alerts.Item]{
			view.FilterIf("unread", "Status", func(item alerts.Item) bool { return !item.Read }, [3]string{"Read or not", "Unread", "Read"}),
			view.FilterBy("topic", "Topic", "Any topic", func(item alerts.Item) string { return item.Alert.Topic() }, slices.Sorted(maps.Keys(topicLabels))...),
		},
	}
)

func (s *NotificationPages) deliveries(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Deliveries of webhooks", "alerts")

	log, err := deliveryListing.Read(c.AccountView, view.ByOffset(c, s.Alerts.Deliveries))

	return deliveriesPage(c, log), err
}

func (s *NotificationPages) inbox(c *view.ConsoleRequest) (templ.Component, error) {
	c.Titled("Inbox", "inbox")

	now := s.Now()

	unread, err := s.Alerts.Unread(c.Ctx, c.Actor)
	if err != nil {
		return nil, err
	}

	items, err := inboxListing.Read(c.AccountView, view.ByOffset(c, s.Alerts.Inbox))

	return inboxPage(c, items, unread, now), err
}

// open marks a notification as read, and leads to its page.
func (s *NotificationPages) open(w http.ResponseWriter, r *http.Request) error {
	actor := view.Visitor(r)
	if actor.Anonymous() {
		return s.Redirect(w, http.StatusSeeOther, "/login?next="+url.QueryEscape(r.URL.RequestURI()))
	}

	a, err := s.Alerts.Find(r.Context(), actor, view.CleanQuery(r.URL.Query().Get("id")))
	if err != nil {
		return err
	}

	if err := s.Alerts.MarkOpened(r.Context(), actor, a.ID); err != nil {
		s.Log.WarnContext(r.Context(), "cannot mark a notification as read", "error", err) // The link must also work on a replica.
	}

	return s.Redirect(w, http.StatusSeeOther, view.LocalPath(cmp.Or(a.Path, "/account/inbox")))
}

// Bell returns the number of unread notifications for the header of a page. Those that lead to this page are now read.
func (s *NotificationPages) Bell(r *http.Request) int {
	ctx := r.Context()
	actor := view.Visitor(r)

	if r.Method == http.MethodGet {
		if err := s.Alerts.MarkVisited(ctx, actor, strings.TrimSuffix(r.URL.Path+"?"+r.URL.RawQuery, "?")); err != nil {
			s.Log.WarnContext(ctx, "cannot mark notifications as read", "error", err)
		}
	}

	unread, err := s.Alerts.Unread(ctx, actor)
	if err != nil {
		s.Log.WarnContext(ctx, "cannot count notifications", "error", err) // The page is useful without the number.
	}

	return unread
}

// unsubscribe only acts on a POST, because filters for email open the links in it.
func (s *NotificationPages) unsubscribe(w http.ResponseWriter, r *http.Request) error {
	done := r.Method == http.MethodPost

	if err := s.Alerts.StopEmail(r.Context(), r.URL.Query(), !done); err != nil {
		return err
	}

	return s.Show(w, r, http.StatusOK, unsubscribePage(s.Frame(r, "Unsubscribe", "", ""), r.URL.Query(), done))
}

// Unread says in a person's overview that their inbox has news.
func (s *NotificationPages) Unread(ctx context.Context, who account.Subject) ([]account.Item, error) {
	unread, err := s.Alerts.Unread(ctx, who.Actor)
	if err != nil {
		return nil, err
	}

	if unread == 0 {
		return nil, nil
	}

	return []account.Item{{
		Kind:   "notifications",
		Text:   "Your inbox has unread notifications",
		Action: "Read",
		Path:   "/account/inbox",
	}}, nil
}
