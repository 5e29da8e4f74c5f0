package alerts

import (
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// followTopics are those of the button on a server's page. Error rates are left out, because they mostly concern maintainers.
var followTopics = []string{TopicSecurity, TopicOutages, TopicVersions, TopicChanges, TopicCommunity}

// subscriptionsTo returns the actor's subscriptions to one server, under its current and its former names. Webhooks do not count,
// because the button must not remove them.
func (s *Service) subscriptionsTo(ctx context.Context, actor core.Actor, srv *core.Server) ([]Subscription, error) {
	all, err := s.Subscriptions(ctx, actor)
	if err != nil {
		return nil, err
	}

	if len(all) == 0 {
		return nil, nil
	}

	targets, err := s.targetsOf(ctx, srv)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(all, func(sub Subscription) bool {
		return sub.Webhook != "" || !strings.Contains(sub.Target, "/") || !slices.Contains(targets, targetColumn(sub.Target))
	}), nil
}

// Follows reports whether the actor has subscribed to the server itself.
func (s *Service) Follows(ctx context.Context, actor core.Actor, srv *core.Server) (bool, error) {
	subs, err := s.subscriptionsTo(ctx, actor, srv)
	return len(subs) > 0, err
}

// Follow sends the usual news about a server to the actor's inbox, and security alerts also by email.
// It keeps the topics and the channel of an earlier subscription.
func (s *Service) Follow(ctx context.Context, actor core.Actor, srv *core.Server) error {
	follows, err := s.Follows(ctx, actor, srv)
	if err != nil {
		return err
	}

	if follows {
		return nil
	}

	_, err = s.Subscribe(ctx, actor, Subscription{Target: srv.Name.String(), Topics: followTopics, InboxOnly: true, SecurityByEmail: true})

	return err
}

// Unfollow removes the subscriptions for which Follows reports true.
func (s *Service) Unfollow(ctx context.Context, actor core.Actor, srv *core.Server) error {
	subs, err := s.subscriptionsTo(ctx, actor, srv)
	if err != nil {
		return err
	}

	for _, sub := range subs {
		if err := s.Unsubscribe(ctx, actor, sub.ID); err != nil {
			return err
		}
	}

	return nil
}
