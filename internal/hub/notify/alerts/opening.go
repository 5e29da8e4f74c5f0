package alerts

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// maxVisited is how many of the newest unread notifications a visit to a page is compared with.
const maxVisited = 100

// Find returns a notification of the actor. Its path is "" if the actor can no longer see its subject.
func (s *Service) Find(ctx context.Context, actor core.Actor, id string) (Alert, error) {
	row, err := s.ownItem(ctx, actor, id)
	if err != nil {
		return Alert{}, err
	}

	r, err := s.readerOf(ctx, actor.AccountID)
	if err != nil {
		return Alert{}, err
	}

	return r.redacted(ctx, row.Value.Alert)
}

// MarkOpened marks one notification as read.
func (s *Service) MarkOpened(ctx context.Context, actor core.Actor, id string) error {
	row, err := s.ownItem(ctx, actor, id)
	if err != nil {
		return err
	}

	return s.update(ctx, row, func(item *Item) { item.Read = true })
}

func (s *Service) ownItem(ctx context.Context, actor core.Actor, id string) (*core.Row[Item], error) {
	if err := requireInPerson(actor); err != nil {
		return nil, err
	}

	row, err := inboxTable(s).Get(ctx, id+" "+actor.AccountID)
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.NotFound, "this notification is not in your inbox").WithHint("the inbox keeps notifications for %d days", KeptDays)
	}

	return row, err
}

// MarkVisited marks the notifications that lead to a discussion or to a page of a server as read, such as after a link in an email.
// Other pages, such as the overview of an account, are also opened for other reasons.
func (s *Service) MarkVisited(ctx context.Context, actor core.Actor, address string) error {
	if err := requireInPerson(actor); err != nil {
		return err
	}

	if !strings.HasPrefix(address, "/discussions/") && !strings.HasPrefix(address, "/servers/") {
		return nil
	}

	q := unreadOf(actor)
	q.Descending = true
	q.Limit = maxVisited

	rows, err := inboxTable(s).Page(ctx, q)
	if err != nil {
		return err
	}

	for _, row := range rows {
		a := row.Value.Alert

		page, _, _ := strings.Cut(a.Path, "#")
		if page != address || a.Kind == Notice { // A notice can say more than its page.
			continue
		}

		if err := s.update(ctx, row, func(item *Item) { item.Read = true }); err != nil {
			return err
		}
	}

	return nil
}
