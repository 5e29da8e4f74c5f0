package advisories

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Actions in the event log. Their subject is the server, and After has the advisory.
const (
	ActionPublished = "advisory.published"
	ActionChanged   = "advisory.changed"
	ActionWithdrawn = "advisory.withdrawn"
)

// Drafts describe problems that have no fix yet. Their events have no content, and stay out of the transparency log.
const (
	actionDraftSaved   = "draft_advisory.saved"
	actionDraftDeleted = "draft_advisory.deleted"
)

// These limits apply to everyone but administrators.
const (
	maxPerServer = 100
	maxPerAuthor = 200
)

// maxMirroredPerServer limits the advisories that other hubs can add to one server.
const maxMirroredPerServer = 1000

// advisoryTable has the server as owner.
func advisoryTable(s *Service) core.Table[Advisory] {
	return core.Table[Advisory]{Store: s.Store, Kind: "advisory", Name: "advisories", Columns: advisoryColumns}
}

func advisoryColumns(a Advisory) core.Columns {
	columns := core.Columns{"author": a.Author, "listed": 1, "recalls": 0, "published_at": a.PublishedAt, "modified_at": a.ModifiedAt}

	if a.State == Draft {
		columns["listed"] = 0
	}

	if a.State == Published && a.Malicious {
		columns["recalls"] = 1
	}

	return columns
}

func (s *Service) now() time.Time { return s.Now().UTC().Truncate(time.Second) }

// Maintained returns a server for which the actor may write advisories.
func (s *Service) Maintained(ctx context.Context, actor core.Actor, server string) (*core.Server, error) {
	srv, err := s.Registry.Server(ctx, server)
	if err != nil {
		return nil, err
	}

	return srv, s.Registry.Authorize(ctx, actor, core.MayMaintain, string(srv.Name))
}

// isOutsider reports whether the actor has no role for a server, and so acts as an administrator.
func isOutsider(actor core.Actor, srv *core.Server) bool {
	actor.Role = core.RoleUser
	return !actor.RolesAllow(core.MayMaintain, string(srv.Name))
}

// Create saves a draft. It fails with Invalid, or with Conflict if there are too many.
func (s *Service) Create(ctx context.Context, actor core.Actor, server string, c Content) (*Advisory, error) {
	srv, err := s.Maintained(ctx, actor, server)
	if err != nil {
		return nil, err
	}

	if err := s.check(ctx, srv, &c); err != nil {
		return nil, err
	}

	if err := s.checkLimits(ctx, actor, srv); err != nil {
		return nil, err
	}

	random := strings.ToLower(rand.Text())
	id := fmt.Sprintf("MCPH-%d-%s-%s", s.now().Year(), random[:4], random[4:8])
	row := &core.Row[Advisory]{Key: id, Owner: srv.ID, Value: Advisory{
		Content:  c,
		ID:       id,
		ServerID: srv.ID,
		Server:   srv.Name,
		State:    Draft,
		Author:   actor.AccountID,
		Locked:   isOutsider(actor, srv),
	}}

	return s.save(ctx, actor, row, nil)
}

// check validates the content of an advisory. It must affect an existing version, because an advisory with a typo in its range
// would warn no one.
func (s *Service) check(ctx context.Context, srv *core.Server, c *Content) error {
	if err := c.normalize(); err != nil {
		return err
	}

	versions, err := s.Store.Versions(ctx, srv.ID)
	if err != nil {
		return err
	}

	r := c.record()

	for _, listed := range r.Versions {
		if !slices.ContainsFunc(versions, func(v *core.Version) bool { return v.Version == listed }) {
			return core.Errorf(core.Invalid, "%s has no version %.80q", srv.Name, listed).WithHint(rangeHint)
		}
	}

	if !slices.ContainsFunc(versions, func(v *core.Version) bool { return r.Affects(v.Version) }) {
		return core.Errorf(core.Invalid, "no version of %s is in %.200q", srv.Name, strings.Join(c.Affected, ", ")).
			WithHint("its latest version is %s", srv.Latest.Version)
	}

	return nil
}

func (s *Service) checkLimits(ctx context.Context, actor core.Actor, srv *core.Server) error {
	if actor.Admin() {
		return nil
	}

	ofServer, err := advisoryTable(s).Count(ctx, core.Query{Owner: srv.ID})
	if err != nil {
		return err
	}

	ofAuthor, err := advisoryTable(s).Count(ctx, core.Query{Where: core.Columns{"author": actor.AccountID}})
	if err != nil {
		return err
	}

	if ofServer >= maxPerServer || ofAuthor >= maxPerAuthor {
		return core.Errorf(core.Conflict, "there are too many advisories: %d for %s, and %d by you", ofServer, srv.Name, ofAuthor).
			WithHint("delete drafts, extend an existing advisory, or ask an administrator")
	}

	return nil
}

// save stores an advisory with the event for its change. before is nil for a new one.
func (s *Service) save(ctx context.Context, actor core.Actor, row *core.Row[Advisory], before *Advisory) (*Advisory, error) {
	a := &row.Value
	if a.Origin == "" {
		a.ModifiedAt = s.now()
	}

	ev := actor.Event(ActionChanged, a.ServerID, a.Server.String()+" "+a.ID)
	ev.After = core.JSON(a)
	ev.Reason = a.Reason

	if before != nil && before.State != Draft {
		ev.Before = core.JSON(before)
	}

	switch {
	case a.State == Draft:
		ev = actor.Event(actionDraftSaved, a.ID, a.ID)
	case a.State == Withdrawn:
		ev.Action = ActionWithdrawn
	case ev.Before == nil:
		ev.Action = ActionPublished
	}

	if err := advisoryTable(s).Save(ctx, row, ev); err != nil {
		return nil, err
	}

	s.Registry.Changed()

	if s.Rate != nil && a.State != Draft { // An audit right after the change must not get the earlier verdict.
		_ = s.Rate(core.SeeingAll(ctx), a.ServerID) // The follower of the event repeats what fails.
	}

	return a, nil
}

// editableAdvisory returns an advisory that the actor may change and that is in one of some states.
func (s *Service) editableAdvisory(ctx context.Context, actor core.Actor, server, id string, states ...State) (*core.Server, *core.Row[Advisory], error) {
	srv, err := s.Maintained(ctx, actor, server)
	if err != nil {
		return nil, nil, err
	}

	row, err := s.row(ctx, actor, srv, id)
	if err != nil {
		return nil, nil, err
	}

	a := &row.Value
	switch {
	case a.Origin != "":
		err = core.Errorf(core.Conflict, "%s is mirrored from %s, so it can't be changed on this hub", id, a.Source)
	case a.Locked && !actor.Admin():
		err = core.Errorf(core.Forbidden, "an administrator wrote %s, so only administrators can change it", id).WithHint("ask an administrator of this hub")
	case !slices.Contains(states, a.State):
		err = core.Errorf(core.Conflict, "this is not possible for %s in the state %s", id, a.State).
			WithHint("a draft can be published or deleted; a published advisory can be changed or withdrawn")
	}

	return srv, row, err
}

// change applies fn to an advisory and saves it.
func (s *Service) change(ctx context.Context, actor core.Actor, server, id string, from []State, fn func(*core.Server, *Advisory) error) (*Advisory, error) {
	srv, row, err := s.editableAdvisory(ctx, actor, server, id, from...)
	if err != nil {
		return nil, err
	}

	before := row.Value
	if err := fn(srv, &row.Value); err != nil {
		return nil, err
	}

	row.Value.Locked = row.Value.Locked || isOutsider(actor, srv)

	return s.save(ctx, actor, row, &before)
}

// Update replaces the content of a draft or a published advisory.
func (s *Service) Update(ctx context.Context, actor core.Actor, server, id string, c Content) (*Advisory, error) {
	return s.change(ctx, actor, server, id, []State{Draft, Published}, func(srv *core.Server, a *Advisory) error {
		a.Content = c
		return s.check(ctx, srv, &a.Content)
	})
}

// Publish shows a draft to all who can see its server. If it is about malware, it recalls the affected versions.
func (s *Service) Publish(ctx context.Context, actor core.Actor, server, id string) (*Advisory, error) {
	return s.change(ctx, actor, server, id, []State{Draft}, func(_ *core.Server, a *Advisory) error {
		a.State = Published
		a.PublishedAt = s.now()
		return nil
	})
}

// Withdraw ends the warnings and recalls of an advisory that was wrong. It stays visible with the reason.
func (s *Service) Withdraw(ctx context.Context, actor core.Actor, server, id, reason string) (*Advisory, error) {
	return s.change(ctx, actor, server, id, []State{Published}, func(_ *core.Server, a *Advisory) error {
		a.State = Withdrawn
		a.WithdrawnAt = s.now()
		a.Reason = strings.Join(strings.Fields(reason), " ")
		return checkReason(a.Reason)
	})
}

func checkReason(reason string) error {
	if n := len([]rune(reason)); n == 0 || n > registry.MaxMessage || progress.Clean(reason) != reason {
		return core.Errorf(core.Invalid, "the reason must have 1 to %d visible characters, and has %d", registry.MaxMessage, n)
	}

	return nil
}

// Delete deletes a draft.
func (s *Service) Delete(ctx context.Context, actor core.Actor, server, id string) error {
	_, row, err := s.editableAdvisory(ctx, actor, server, id, Draft)
	if err != nil {
		return err
	}

	return advisoryTable(s).Delete(ctx, row, actor.Event(actionDraftDeleted, id, id))
}
