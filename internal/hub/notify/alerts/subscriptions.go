package alerts

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// These limits apply to each account.
const (
	maxSubscriptions = 500
	maxWebhooks      = 20
)

// Delivery channels. An alert that is sent by email also arrives in the inbox.
const (
	ByEmail   = "email"
	ByInbox   = "inbox"
	ByWebhook = "webhook"
)

// Subscription asks for alerts.
type Subscription struct {
	ID        string   `json:"-"`
	Target    string   `json:"target,omitempty"`    // Target is a namespace, a server, or "" for all servers.
	Topics    []string `json:"topics,omitempty"`    // Empty means security only, as in earlier releases.
	InboxOnly bool     `json:"inboxOnly,omitempty"` // There is no email.
	Webhook   string   `json:"webhook,omitempty"`
	Format    string   `json:"format,omitempty"`
	Secret    string   `json:"secret,omitempty"`  // Secret signs the requests of the webhook, so it cannot be stored as a hash.
	Failure   string   `json:"failure,omitempty"` // Failure is why the last delivery failed.

	SecurityByEmail bool `json:"securityByEmail,omitempty"` // SecurityByEmail exempts advisories and recalls from InboxOnly.
}

// channelFor returns how the alerts of one topic arrive.
func (sub Subscription) channelFor(topic string) string {
	if sub.SecurityByEmail && topic == TopicSecurity {
		return ByEmail
	}

	return sub.Channel()
}

// Channel returns how alerts arrive.
func (sub Subscription) Channel() string {
	switch {
	case sub.Webhook != "":
		return ByWebhook
	case sub.InboxOnly:
		return ByInbox
	}

	return ByEmail
}

// About returns the topics.
func (sub Subscription) About() []string {
	if len(sub.Topics) == 0 {
		return []string{TopicSecurity}
	}

	return sub.Topics
}

// Host returns the host of the webhook. The rest of its address is often a secret.
func (sub Subscription) Host() string {
	u, err := url.Parse(sub.Webhook)
	if err != nil {
		return ""
	}

	return u.Host
}

func (sub Subscription) wants(a Alert) bool { return slices.Contains(sub.About(), a.Topic()) }

// covers reports whether the subscription includes a server or namespace. Every subscription includes the empty target.
func (sub Subscription) covers(target string) bool {
	scope, _, _ := strings.Cut(target, "/")
	return target == "" || slices.Contains([]string{"", targetColumn(target), targetColumn(scope)}, targetColumn(sub.Target))
}

func subscriptionTable(s *Service) core.Table[Subscription] {
	return core.Table[Subscription]{
		Store: s.Store,
		Kind:  "alert subscription",
		Name:  "subscriptions",
		Columns: func(sub Subscription) core.Columns {
			return core.Columns{"target": targetColumn(sub.Target)}
		},
	}
}

// targetColumn returns the form of a target in which all of its spellings are equal.
func targetColumn(target string) string {
	if strings.Contains(target, "/") {
		return core.Name(target).Claim()
	}

	return strings.ToLower(target)
}

func requireInPerson(actor core.Actor) error {
	if !actor.InPerson() {
		return core.Errorf(core.Forbidden, "notifications require that you sign in yourself").WithHint("sign in: mcpm login")
	}

	return nil
}

// Subscriptions returns the actor's subscriptions.
func (s *Service) Subscriptions(ctx context.Context, actor core.Actor) (all []Subscription, err error) {
	if err := requireInPerson(actor); err != nil {
		return nil, err
	}

	return s.subscriptionsOf(ctx, actor.AccountID)
}

func (s *Service) subscriptionsOf(ctx context.Context, accountID string) (all []Subscription, err error) {
	rows, err := subscriptionTable(s).List(ctx, accountID)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		row.Value.ID = row.Key
		all = append(all, row.Value)
	}

	return all, nil
}

// Subscribe adds a subscription, or changes the one with the same target and webhook. It fails with Exists if nothing would
// change. It does not check that the target exists, because the error would reveal private servers.
func (s *Service) Subscribe(ctx context.Context, actor core.Actor, sub Subscription) (*Subscription, error) {
	if err := requireInPerson(actor); err != nil {
		return nil, err
	}

	have, err := subscriptionTable(s).List(ctx, actor.AccountID)
	if err == nil {
		err = sub.validate()
	}

	if err != nil {
		return nil, err
	}

	if sub.Webhook != "" && s.CheckWebhook != nil {
		if err := s.CheckWebhook(ctx, sub.Webhook); err != nil {
			return nil, err
		}
	}

	row := &core.Row[Subscription]{Key: core.NewID(), Owner: actor.AccountID}
	webhooks := 0

	for _, old := range have {
		webhooks += boolToInt(old.Value.Webhook != "")
		if targetColumn(old.Value.Target) == targetColumn(sub.Target) && old.Value.Webhook == sub.Webhook {
			row = old
			sub.Secret = old.Value.Secret
		}
	}

	old := row.Value
	sameChannel := old.InboxOnly == sub.InboxOnly && old.SecurityByEmail == sub.SecurityByEmail && old.Format == sub.Format

	switch {
	case row.Revision > 0 && slices.Equal(old.About(), sub.About()) && sameChannel:
		return nil, core.Errorf(core.Exists, "you have this subscription already")
	case row.Revision > 0:
	case len(have) >= maxSubscriptions || (sub.Webhook != "" && webhooks >= maxWebhooks):
		return nil, core.Errorf(core.Conflict, "the limit is %d subscriptions, %d of them with a webhook", maxSubscriptions, maxWebhooks).
			WithHint("remove one, or subscribe to a whole namespace")
	case sub.Webhook != "":
		key := make([]byte, 32)
		rand.Read(key)
		sub.Secret = secretPrefix + base64.StdEncoding.EncodeToString(key)
	}

	sub.ID = row.Key
	row.Value = sub

	return &sub, subscriptionTable(s).Save(ctx, row, actor.Event("account.subscribed", actor.AccountID, actor.Name))
}

// validate also normalizes the target and the topics.
func (sub *Subscription) validate() (err error) {
	const maxURL = 2000 // Microsoft Teams URLs have about 400 characters.

	if sub.Target, err = parseTarget(sub.Target); err != nil {
		return err
	}

	if sub.Topics, err = parseTopics(sub.Topics, Topics); err != nil {
		return err
	}

	if sub.Webhook == "" {
		sub.Format = ""
		return nil
	}

	if !slices.Contains([]string{"", FormatStandard, FormatSlack, FormatTeams}, sub.Format) {
		return core.Errorf(core.Invalid, "the format %.40q is none of standard, slack, and teams", sub.Format)
	}

	u, err := url.Parse(sub.Webhook)
	wellFormed := err == nil && len(sub.Webhook) <= maxURL && u.Host != "" && u.User == nil
	confidential := wellFormed && (u.Scheme == "https" || (u.Scheme == "http" && core.Loopback(u.Host)))

	if !confidential {
		return core.Errorf(core.Invalid, "the webhook %.100q is not an https URL of at most %d characters, without a password", sub.Webhook, maxURL)
	}

	return nil
}

// parseTopics validates topics, and returns them in the order of allowed.
func parseTopics(topics, allowed []string) ([]string, error) {
	for _, topic := range topics {
		if !slices.Contains(allowed, topic) {
			return nil, core.Errorf(core.Invalid, "%.40q is not a topic here", topic).WithHint("the topics are %s", core.List(allowed))
		}
	}

	return slices.DeleteFunc(slices.Clone(allowed), func(topic string) bool { return !slices.Contains(topics, topic) }), nil
}

func parseTarget(text string) (string, error) {
	switch {
	case text == "":
		return "", nil
	case strings.Contains(text, "/"):
		name, err := core.ParseMirrorName(text)
		return string(name), err
	}

	return core.ParseScope(text)
}

func (s *Service) ownSubscription(ctx context.Context, actor core.Actor, id string) (*core.Row[Subscription], error) {
	if err := requireInPerson(actor); err != nil {
		return nil, err
	}

	row, err := subscriptionTable(s).Get(ctx, id)
	if core.KindOf(err) == core.NotFound || (err == nil && row.Owner != actor.AccountID) {
		return nil, core.Errorf(core.NotFound, "this subscription no longer exists")
	}

	return row, err
}

// Unsubscribe removes a subscription of the actor.
func (s *Service) Unsubscribe(ctx context.Context, actor core.Actor, id string) error {
	row, err := s.ownSubscription(ctx, actor, id)
	if err != nil {
		return err
	}

	return subscriptionTable(s).Delete(ctx, row, actor.Event("account.unsubscribed", actor.AccountID, actor.Name))
}

// WebhooksOf returns the subscriptions of an account that have a webhook. The caller checks permissions.
func (s *Service) WebhooksOf(ctx context.Context, accountID string) ([]Subscription, error) {
	all, err := s.subscriptionsOf(ctx, accountID)
	return slices.DeleteFunc(all, func(sub Subscription) bool { return sub.Webhook == "" }), err
}

// RemoveWebhook lets an administrator remove the subscription of any account, with its secret.
func (s *Service) RemoveWebhook(ctx context.Context, actor core.Actor, id string) error {
	if !actor.Admin() {
		return core.Errorf(core.Forbidden, "only administrators can remove the webhooks of others").WithHint("ask an administrator of this hub")
	}

	row, err := subscriptionTable(s).Get(ctx, id)
	if err != nil {
		return err
	}

	owner, err := s.Store.Account(ctx, row.Owner)
	if err != nil {
		return err
	}

	return subscriptionTable(s).Delete(ctx, row, actor.Event("account.webhook_removed", owner.ID, owner.Name))
}
