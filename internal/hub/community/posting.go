package community

import (
	"cmp"
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

const maxReplies = 1000

func mayAccept(actor core.Actor, t thread) bool {
	if !actsForAccount(actor) {
		return false
	}

	return actor.AccountID == t.Value.Account || actor.Admin() || Publishes(actor, t.server)
}

// admitPost counts a post against the limits of its author, unless its form has mistakes.
func (s *Service) admitPost(ctx context.Context, actor core.Actor, f form, text string) error {
	standing, err := s.Standing(ctx, actor)
	if err = cmp.Or(err, f.err(), checkLinks(standing, text), checkMentions(standing, text)); err != nil {
		return err
	}

	_, err = s.admit(ctx, actor, postLimit)

	return err
}

// savePost writes a post with its words for search, and further changes.
func (s *Service) savePost(ctx context.Context, row *core.Row[post], with ...core.RecordChange) error {
	row.Value.OfHub = row.Owner == hub && row.Value.Discussion == ""

	words, err := s.indexChanges(ctx, row)
	if err != nil {
		return err
	}

	defer s.runner.Wake(noticeKind)

	return s.Store.WriteRecords(ctx, core.Event{}, slices.Concat([]core.RecordChange{postTable(s).Saving(row)}, with, words)...)
}

// Start starts a discussion, and returns its first post.
func (s *Service) Start(ctx context.Context, actor core.Actor, in wire.NewDiscussion) (wire.Post, error) {
	if err := mayWrite(actor, s.Discussions, "discussions"); err != nil {
		return wire.Post{}, err
	}

	owner, srv, err := s.ownerFor(ctx, in.Server)
	if err != nil {
		return wire.Post{}, err
	}

	var f form

	p := post{Kind: cmp.Or(in.Kind, Question), Publisher: Publishes(actor, srv), Active: s.Now()}

	if !slices.Contains(Kinds, p.Kind) {
		f.refuse("kind", "the kind must be question, general, or announcement")
	}

	if p.Kind == Announcement {
		if err := s.mustLead(ctx, actor, srv, "post announcements", "start a general discussion"); err != nil {
			return wire.Post{}, err
		}
	}

	p.Title = f.title(in.Title, MaxTitle)
	p.note = note{Account: actor.AccountID, Text: f.required("text", in.Text, MaxPost), At: p.Active}

	if err := s.admitPost(ctx, actor, f, p.Title+"\n"+p.Text); err != nil {
		return wire.Post{}, err
	}

	row := &core.Row[post]{Key: core.NewID(), Owner: owner, Value: p}
	if err := s.savePost(ctx, row, s.enqueueNotice(notice{About: aboutPost, ID: row.Key})); err != nil {
		return wire.Post{}, err
	}

	return s.Post(ctx, actor, row.Key)
}

// Reply adds a post to a discussion.
func (s *Service) Reply(ctx context.Context, actor core.Actor, discussionID, text string) (wire.Post, error) {
	if err := mayWrite(actor, s.Discussions, "discussions"); err != nil {
		return wire.Post{}, err
	}

	var f form

	text = f.required("text", text, MaxPost)
	if err := s.admitPost(ctx, actor, f, text); err != nil {
		return wire.Post{}, err
	}

	id := core.NewID()

	err := retry(func() error {
		_, t, err := s.visiblePost(ctx, actor, discussionID)

		switch {
		case err != nil:
			return err
		case t.Value.Hidden != "":
			return errHidden(t.Value.Hidden)
		case t.Value.Written >= maxReplies:
			return core.Errorf(core.Invalid, "a discussion can have at most %s replies", core.Thousands(maxReplies)).WithHint("start a new one")
		}

		if err := s.checkUnlocked(ctx, actor, t); err != nil {
			return err
		}

		reply := post{note: note{Account: actor.AccountID, Text: text, At: s.Now()}, Publisher: Publishes(actor, t.server)}
		reply.Discussion = t.Key
		reply.Position = t.Value.Written
		t.Value.Written++
		t.Value.Replies++
		t.Value.Active = reply.At

		return s.savePost(ctx, &core.Row[post]{
			Key:   id,
			Owner: t.Owner,
			Value: reply,
		}, postTable(s).Saving(t.Row), s.enqueueNotice(notice{About: aboutPost, ID: id}))
	})
	if err != nil {
		return wire.Post{}, err
	}

	return s.Post(ctx, actor, id)
}

func (s *Service) ownPost(ctx context.Context, actor core.Actor, id string) (*core.Row[post], error) {
	if err := mayWrite(actor, s.Discussions, "discussions"); err != nil {
		return nil, err
	}

	row, _, err := s.visiblePost(ctx, actor, id)
	if err == nil && row.Value.Account != actor.AccountID {
		return nil, core.Errorf(core.Forbidden, "only its author can change a post").WithHint("to have it hidden, report it")
	}

	return row, err
}

// OwnPost is like Post, but fails with Forbidden unless the actor wrote it.
func (s *Service) OwnPost(ctx context.Context, actor core.Actor, id string) (wire.Post, error) {
	if _, err := s.ownPost(ctx, actor, id); err != nil {
		return wire.Post{}, err
	}

	return s.Post(ctx, actor, id)
}

// EditPost replaces the text of a post of the actor. Only accounts that it mentions for the first time are notified.
func (s *Service) EditPost(ctx context.Context, actor core.Actor, id string, in wire.PostEdit) error {
	return retry(func() error {
		row, err := s.ownPost(ctx, actor, id)
		if err != nil {
			return err
		}

		_, t, err := s.visiblePost(ctx, actor, id)
		if err != nil {
			return err
		}

		if err := s.checkUnlocked(ctx, actor, t); err != nil {
			return err
		}

		var f form

		p := &row.Value
		if p.Discussion == "" {
			p.Title = f.title(cmp.Or(in.Title, p.Title), MaxTitle)
		}

		text := f.required("text", in.Text, MaxPost)
		if err := s.admitPost(ctx, actor, f, p.Title+"\n"+text); err != nil {
			return err
		}

		if err := p.write(actor, text, s.Now()); err != nil {
			return err
		}

		return s.savePost(ctx, row, s.enqueueNotice(notice{About: aboutEdit, ID: id}))
	})
}

// DeletePost removes the author and the text of a post of the actor. The replies of others stay.
func (s *Service) DeletePost(ctx context.Context, actor core.Actor, id string) error {
	return retry(func() error {
		row, err := s.ownPost(ctx, actor, id)
		if err != nil {
			return err
		}

		return s.changePost(ctx, row, erase)
	})
}

func erase(p *post) { p.Account, p.Text, p.Title, p.Publisher = "", "", "", false }

// changePost deletes, hides, or restores a post, and corrects its discussion.
func (s *Service) changePost(ctx context.Context, row *core.Row[post], change func(*post)) error {
	before := boolToInt(row.Value.shown())
	change(&row.Value)

	if row.Value.Discussion == "" {
		return s.savePost(ctx, row)
	}

	first, err := postTable(s).Get(ctx, row.Value.Discussion)
	if err != nil {
		return err
	}

	first.Value.Replies += boolToInt(row.Value.shown()) - before
	if first.Value.Answer == row.Key && !row.Value.shown() {
		first.Value.Answer = ""
	}

	return s.savePost(ctx, row, postTable(s).Saving(first))
}

// Accept marks a reply as the answer to a question. Without a reply, it removes the mark.
func (s *Service) Accept(ctx context.Context, actor core.Actor, discussionID, replyID string) error {
	if err := mayWrite(actor, s.Discussions, "discussions"); err != nil {
		return err
	}

	defer s.runner.Wake(noticeKind)

	return retry(func() error {
		_, t, err := s.visiblePost(ctx, actor, discussionID)
		if err != nil {
			return err
		}

		if !mayAccept(actor, t) {
			return core.Errorf(core.Forbidden, "only the author of a question, publishers, and administrators can accept an answer")
		}

		t.Value.Answer = replyID
		if replyID == "" {
			return postTable(s).Save(ctx, t.Row, core.Event{})
		}

		reply, err := postTable(s).GetOrNew(ctx, replyID)

		switch {
		case err != nil:
			return err
		case t.Value.Kind != Question:
			return core.Errorf(core.Invalid, "only a question can have an accepted answer")
		case reply.Value.Discussion != t.Key || !reply.Value.shown():
			return core.Errorf(core.Invalid, "%.50q is not a reply to this question", replyID)
		}

		return s.Store.WriteRecords(ctx, core.Event{}, postTable(s).Saving(t.Row), s.enqueueNotice(notice{
			About: aboutAnswer,
			ID:    replyID,
			By:    actor.AccountID,
		}))
	})
}
