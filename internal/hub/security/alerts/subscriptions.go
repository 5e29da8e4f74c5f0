package alerts

import (
	"context"
	"crypto/rand"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

const maxSubscriptions = 20 // The limit applies to each account.

// Subscription asks for alerts.
type Subscription struct {
	ID      string `json:"-"`
	Target  string `json:"target,omitempty"`  // Target is a namespace, a server, or "" for all servers.
	Webhook string `json:"webhook,omitempty"` // Webhook is "" for email.
	Secret  string `json:"secret,omitempty"`  // Secret signs the requests of the webhook, so it cannot be stored as a hash.
	Failure string `json:"failure,omitempty"` // Failure is why the last delivery failed.
}

func (s *Service) subscriptions() core.Table[Subscription] {
	return core.Table[Subscription]{Store: s.Store, Kind: "alert subscription", Name: "subscriptions", Columns: func(sub Subscription) core.Columns {
		return core.Columns{"target": targetColumn(sub.Target)}
	}}
}

// targetColumn returns the form of a target in which all of its spellings are equal.
func targetColumn(target string) string {
	if strings.Contains(target, "/") {
		return core.Name(target).Claim()
	}

	return strings.ToLower(target)
}

func inPerson(actor core.Actor) error {
	if !actor.InPerson() {
		return core.Errorf(core.Forbidden, "subscriptions require that you sign in yourself")
	}

	return nil
}

// Subscriptions returns those of the actor.
func (s *Service) Subscriptions(ctx context.Context, actor core.Actor) (all []Subscription, err error) {
	if err := inPerson(actor); err != nil {
		return nil, err
	}

	rows, err := s.subscriptions().List(ctx, actor.AccountID)
	for _, row := range rows {
		row.Value.ID = row.Key
		all = append(all, row.Value)
	}

	return all, err
}

// Subscribe adds a subscription. The target need not exist: the answer would reveal private servers.
func (s *Service) Subscribe(ctx context.Context, actor core.Actor, target, webhook string) error {
	have, err := s.Subscriptions(ctx, actor)
	if err != nil {
		return err
	}

	sub := Subscription{Webhook: webhook}
	if sub.Target, err = parseTarget(target); err != nil {
		return err
	}

	if webhook != "" {
		u, err := url.Parse(webhook)
		if err != nil || len(webhook) > 500 || u.Host == "" || u.User != nil || (u.Scheme != "https" && (u.Scheme != "http" || !core.Loopback(u.Host))) {
			return core.Errorf(core.Invalid, "the webhook %.100q is not an https URL of at most 500 characters, without a password", webhook)
		}

		sub.Secret = rand.Text()
	}

	for _, old := range have {
		if old.Target == sub.Target && old.Webhook == sub.Webhook {
			return core.Errorf(core.Exists, "you have this subscription already")
		}
	}

	if len(have) >= maxSubscriptions {
		return core.Errorf(core.Conflict, "you have %d subscriptions, which is the limit", len(have)).WithHint("remove one, or subscribe to a whole namespace")
	}

	return s.subscriptions().Save(ctx, &core.Row[Subscription]{Key: core.NewID(), Owner: actor.AccountID, Value: sub},
		actor.Event("account.subscribed", actor.AccountID, actor.Name))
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

// Unsubscribe removes a subscription of the actor.
func (s *Service) Unsubscribe(ctx context.Context, actor core.Actor, id string) error {
	if err := inPerson(actor); err != nil {
		return err
	}

	row, err := s.subscriptions().Get(ctx, id)
	if core.KindOf(err) == core.NotFound || (err == nil && row.Owner != actor.AccountID) {
		return core.Errorf(core.NotFound, "this subscription no longer exists")
	}

	if err != nil {
		return err
	}

	return s.subscriptions().Delete(ctx, row, actor.Event("account.unsubscribed", actor.AccountID, actor.Name))
}
