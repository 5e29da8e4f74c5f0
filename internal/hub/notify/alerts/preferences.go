package alerts

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// OwnTopics are the topics that people get email about without subscribing: as maintainers, authors, key owners, or
// administrators.
var OwnTopics = []string{TopicOutages, TopicErrors, TopicChanges, TopicKeys, TopicJobs, TopicCommunity}

// preferences has the ID of the account as key.
type preferences struct {
	Muted  []string `json:"muted,omitempty"`
	Secret string   `json:"secret"`         // Secret signs the links that unsubscribe.
	Feed   string   `json:"feed,omitempty"` // Feed is the key of the feed of the inbox, or "" if there is none.
}

func preferencesTable(s *Service) core.Table[preferences] {
	return core.Table[preferences]{Store: s.Store, Kind: "notification preferences"}
}

func (s *Service) preferencesOf(ctx context.Context, accountID string) (*core.Row[preferences], error) {
	row, err := preferencesTable(s).GetOrNew(ctx, accountID)
	if err != nil {
		return row, err
	}

	if row.Revision > 0 {
		return row, nil
	}

	row.Owner = accountID
	row.Value.Secret = rand.Text()
	if err = preferencesTable(s).Save(ctx, row, core.Event{}); core.LostRace(err) {
		return preferencesTable(s).Get(ctx, accountID)
	}

	return row, err
}

// Settings are a person's notification preferences, apart from subscriptions.
type Settings struct {
	Muted []string `json:"muted" doc:"The topics about your own servers, keys, and hub for which you get no email." example:"[\"errors\"]"`
	Feed  string   `json:"feed,omitempty" doc:"The secret address of the feed of your inbox, if you have one." example:"https://hub.example/feeds/inbox.atom?key=SECRET"`
}

// Settings returns the actor's notification preferences.
func (s *Service) Settings(ctx context.Context, actor core.Actor) (Settings, error) {
	if err := requireInPerson(actor); err != nil {
		return Settings{}, err
	}

	row, err := preferencesTable(s).GetOrNew(ctx, actor.AccountID)
	if err != nil {
		return Settings{}, err
	}

	out := Settings{Muted: append([]string{}, row.Value.Muted...)}
	if row.Value.Feed != "" {
		out.Feed = s.BaseURL + "/feeds/inbox.atom?" + url.Values{"account": {row.Key}, "key": {row.Value.Feed}}.Encode()
	}

	return out, nil
}

func (s *Service) changePreferences(ctx context.Context, actor core.Actor, change func(*preferences)) error {
	if err := requireInPerson(actor); err != nil {
		return err
	}

	row, err := s.preferencesOf(ctx, actor.AccountID)
	if err != nil {
		return err
	}

	change(&row.Value)

	return preferencesTable(s).Save(ctx, row, core.Event{})
}

// Mute replaces the topics of OwnTopics about which the actor gets no email.
func (s *Service) Mute(ctx context.Context, actor core.Actor, topics []string) error {
	topics, err := parseTopics(topics, OwnTopics)
	if err != nil {
		return err
	}

	return s.changePreferences(ctx, actor, func(p *preferences) { p.Muted = topics })
}

// SetFeed gives the feed of the actor's inbox a new address, or removes it.
func (s *Service) SetFeed(ctx context.Context, actor core.Actor, on bool) error {
	return s.changePreferences(ctx, actor, func(p *preferences) {
		p.Feed = ""
		if on {
			p.Feed = rand.Text()
		}
	})
}

var errLink = core.Errorf(core.NotFound, "this link is incomplete, or no longer valid").WithHint("sign in, and open the alerts of your account")

// Feed returns a page of the inbox that a secret address leads to.
func (s *Service) Feed(ctx context.Context, accountID, key string, q core.Query) ([]Item, error) {
	row, err := preferencesTable(s).GetOrNew(ctx, accountID)
	if err != nil {
		return nil, err
	}

	if key == "" || !hmac.Equal([]byte(key), []byte(row.Value.Feed)) {
		return nil, errLink
	}

	items, _, err := s.inboxOf(ctx, accountID, q)

	return items, err
}

// everything stands for all reasons in a link, which must stay short enough for a header.
const everything = "all"

func sign(p preferences, what string) string {
	const length = 16

	mac := hmac.New(sha256.New, []byte(p.Secret))
	mac.Write([]byte(what))

	return hex.EncodeToString(mac.Sum(nil)[:length])
}

func (s *Service) unsubscribeURL(row *core.Row[preferences], reasons []string) string {
	const mostReasons = 15

	what := strings.Join(reasons, ".")
	if len(reasons) > mostReasons {
		what = everything
	}

	return s.BaseURL + "/unsubscribe?" + url.Values{"account": {row.Key}, "from": {what}, "key": {sign(row.Value, what)}}.Encode()
}

// StopEmail unsubscribes from the emails that a link names, without requiring sign-in. The alerts still arrive in the inbox. If
// check is true, it only validates the link.
func (s *Service) StopEmail(ctx context.Context, link url.Values, check bool) error {
	row, err := preferencesTable(s).GetOrNew(ctx, link.Get("account"))
	if err != nil {
		return err
	}

	if row.Revision == 0 || !hmac.Equal([]byte(link.Get("key")), []byte(sign(row.Value, link.Get("from")))) {
		return errLink
	}

	if check {
		return nil
	}

	named := func(reason string) bool {
		return link.Get("from") == everything || slices.Contains(strings.Split(link.Get("from"), "."), reason)
	}

	row.Value.Muted = slices.DeleteFunc(slices.Clone(OwnTopics), func(topic string) bool { return !named(topic) && !slices.Contains(row.Value.Muted, topic) })
	changes := []core.RecordChange{preferencesTable(s).Saving(row)}

	subs, err := subscriptionTable(s).List(ctx, row.Key)
	if err != nil {
		return err
	}

	for _, sub := range subs {
		if sub.Value.channelFor(TopicSecurity) == ByEmail && named(sub.Key) {
			sub.Value.InboxOnly = true
			sub.Value.SecurityByEmail = false
			changes = append(changes, subscriptionTable(s).Saving(sub))
		}
	}

	return s.Store.WriteRecords(ctx, core.Event{}, changes...)
}

// Export returns what the service stores about an account, without secrets.
func (s *Service) Export(ctx context.Context, actor core.Actor) (any, error) {
	settings, err := s.Settings(ctx, actor)
	if err != nil {
		return nil, err
	}

	subs, err := s.Subscriptions(ctx, actor)
	if err != nil {
		return nil, err
	}

	for i := range subs {
		subs[i].Secret = ""
	}

	items, _, err := s.Inbox(ctx, actor, core.Query{Limit: core.NoLimit})
	if err != nil {
		return nil, err
	}

	log, _, err := s.Deliveries(ctx, actor, core.Query{Limit: core.NoLimit})

	return map[string]any{"subscriptions": subs, "muted": settings.Muted, "inbox": items, "deliveries": log}, err
}
