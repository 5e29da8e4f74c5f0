package alerts

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// notifyAccount gives an alert to one account, and to those of its webhooks that ask for the topic.
func (s *Service) notifyAccount(ctx context.Context, accountID string, a Alert, reason string) error {
	subs, err := s.subscriptionsOf(ctx, accountID)
	if err != nil {
		return err
	}

	var (
		hooks   []string
		changes []core.RecordChange
	)

	for _, sub := range subs {
		concerned := sub.wants(a) && sub.covers(cmp.Or(a.Within, strings.TrimPrefix(a.Server, "@")))
		if sub.Webhook != "" && concerned && !slices.Contains(hooks, sub.Webhook) {
			hooks = append(hooks, sub.Webhook)
			changes = append(changes, s.enqueueDelivery(delivery{Alert: a, Subscription: sub.ID, Direct: true}))
		}
	}

	defer s.runner.Wake(deliveryKind)

	return s.putInInbox(ctx, accountID, a, reason, changes...)
}

// Keep puts a notice about a server or namespace, which was sent by email, into the inboxes of its receivers, and calls their webhooks.
func (s *Service) Keep(ctx context.Context, accountIDs []string, target string, n core.Notice) error {
	const maxText = 4000

	a := Alert{ID: core.NewID(), Kind: Notice, At: s.Now().UTC(), Title: n.Subject, Path: "/account/inbox", Within: target}
	text := strings.TrimPrefix(strings.TrimSpace(n.Text), n.Subject+": ")

	if words := strings.Fields(n.Text); len(words) > 0 && s.BaseURL != "" { // Most notices end with the address of their page.
		if path, ok := strings.CutPrefix(words[len(words)-1], s.BaseURL+"/"); ok && !strings.HasPrefix(path, "/") && !strings.Contains(path, `\`) {
			a.Path = "/" + path
			text = withoutAddress(text, s.BaseURL+a.Path)
		}
	}

	a.Text = human.Shorten(text, maxText)

	for _, id := range accountIDs {
		if err := s.notifyAccount(ctx, id, a, ""); err != nil {
			return err
		}
	}

	return nil
}

// withoutAddress removes an address that is the last line of a text. In the inbox, the title leads there.
func withoutAddress(text, address string) string {
	before, ok := strings.CutSuffix(text, "\n"+address)
	if !ok {
		return text
	}

	return strings.TrimRight(before, ".: \n") + "."
}
