package moderation

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// MaxReason is the maximum length of a reason in characters. It leaves room for a few words in the message of a version.
const MaxReason = 400

const maxSteps = 100

var pastTense = map[Action]string{
	Approve: "was approved", RequestChanges: "needs changes", Reject: "was rejected", Quarantine: "was quarantined", Ban: "was banned",
}

// Decide carries out the decision of a moderator. It fails with Forbidden for their own server, and for an appeal against
// their own decision.
func (s *Service) Decide(ctx context.Context, actor core.Actor, id string, action Action, reason string) (*Case, error) {
	if err := s.requireModerator(ctx, actor); err != nil {
		return nil, err
	}

	ctx = core.SeeingAll(ctx)

	c, err := s.Case(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	if !slices.Contains(Actions, action) {
		return nil, core.Errorf(core.Invalid, "unknown action %.50q", action).WithHint("use approve, request_changes, reject, quarantine, or ban")
	}

	if reason, err = checkText("reason", strings.Join(strings.Fields(reason), " "), MaxReason); err != nil {
		return nil, err
	}

	person, err := s.Registry.WithAllRoles(ctx, actor)
	if err != nil {
		return nil, err
	}

	if err := MayDecide(person, c); err != nil {
		return nil, err
	}

	v, err := s.Store.VersionByID(ctx, id)
	if err != nil {
		return nil, err
	}

	// The registry has no role for moderators, so the moderator acts as an administrator there. Events still have the moderator's
	// name.
	actor.Role = core.RoleAdmin
	actor.Scopes = core.Scopes

	return s.executeDecision(ctx, actor, v, Step{Action: action, Reason: reason, By: actor.Name, ByID: actor.AccountID})
}

// MayDecide returns why a moderator must leave a case to another one, or nil.
func MayDecide(person registry.Person, c *Case) error {
	if !person.Admin() && person.HasRoleFor(core.MayPublish, string(c.Name)) {
		return core.Errorf(core.Forbidden, "you can publish %s, so another moderator must decide", c.Name)
	}

	if d := c.Decision(); c.Status == Appealed && d != nil && person.Is(d.ByID) {
		return core.Errorf(core.Forbidden, "this is an appeal against your decision, so another moderator must decide").
			WithHint("an administrator can appoint one at /admin/moderators")
	}

	return nil
}

// executeDecision records the effects of a decision before it applies them, so that an interrupted decision can be repeated or reversed.
func (s *Service) executeDecision(ctx context.Context, actor core.Actor, v *core.Version, step Step) (*Case, error) {
	ctx = registry.Announced(context.WithoutCancel(ctx))
	step.At = s.Now()

	affected, err := s.affectedVersions(ctx, v, step.Action)
	if err != nil {
		return nil, err
	}

	c, err := s.update(ctx, v, func(c *Case) (core.Event, error) {
		c.recordFormerStates(affected, v, step.Action)
		return core.Event{}, nil
	})
	if err == nil {
		err = s.apply(ctx, actor, c, v, affected, step)
	}

	if err != nil {
		return nil, err
	}

	c, err = s.update(ctx, v, func(c *Case) (core.Event, error) {
		c.Steps = append(c.Steps[max(0, len(c.Steps)-maxSteps):], step)
		c.Status = Decided

		if step.ByID == "" && step.Action != Approve {
			c.Status = Open
		}

		if step.Action == Approve {
			c.Restore = nil
			c.Trouble = ""
		}

		if step.Action != Ban {
			c.Bans = nil
		}

		return event(actor, string(step.Action), c, step.Reason), nil
	})
	if err != nil {
		return nil, err
	}

	// The publisher is not notified of a dismissed report.
	s.Registry.Changed()

	if step.Action != Approve || len(c.Steps) > 1 || v.State == core.InReview {
		s.notifyPublisher(ctx, v, c, c.Label()+" "+pastTense[step.Action], step.Reason)
	}

	return c, nil
}

// affectedVersions returns the published versions that an action withdraws.
func (s *Service) affectedVersions(ctx context.Context, v *core.Version, action Action) (all []*core.Version, err error) {
	switch action {
	case Ban:
		all, err = s.Store.Versions(ctx, v.ServerID)
	case Quarantine:
		all = []*core.Version{v}
	case Reject:
		if v.State.Resolvable() {
			all = []*core.Version{v}
		}
	}

	return slices.DeleteFunc(all, func(one *core.Version) bool { return !one.State.CanBecome(core.Quarantined) }), err
}

func (c *Case) recordFormerStates(affected []*core.Version, v *core.Version, action Action) {
	if c.Restore == nil {
		c.Restore = map[string]Former{}
	}

	for _, one := range affected {
		if _, known := c.Restore[one.ID]; !known {
			c.Restore[one.ID] = Former{one.State, one.Message}
		}
	}

	if action == Ban {
		c.Bans = []string{v.ServerID}

		if publisher := (core.Actor{AccountID: v.PublishedBy}); !publisher.Anonymous() && publisher.AccountID != "anonymous" &&
			publisher.AccountID != "system" {
			c.Bans = append(c.Bans, v.PublishedBy)
		}
	}
}

func (s *Service) apply(ctx context.Context, actor core.Actor, c *Case, v *core.Version, affected []*core.Version, step Step) error {
	if err := s.setBans(ctx, c, step); err != nil {
		return err
	}

	if step.Action == Approve {
		return s.approve(ctx, actor, c, v, step)
	}

	if v.State == core.InReview {
		reason := map[Action]string{RequestChanges: "changes requested: "}[step.Action] + step.Reason
		actor.Name = "a moderator"

		if _, err := s.Registry.Approvals.Reject(ctx, actor, v.ID, reason); err != nil {
			return err
		}
	}

	to := map[Action]core.State{Reject: core.Yanked, Quarantine: core.Quarantined, Ban: core.Quarantined}[step.Action]

	for _, one := range affected {
		if _, err := s.Registry.Lifecycle.ChangeState(ctx, actor, one.ServerID, one.Version, registry.Change{To: to, Message: step.Reason}); err != nil {
			return err
		}
	}

	return nil
}

// approve publishes a version that waits, and restores those that the case withdrew.
func (s *Service) approve(ctx context.Context, actor core.Actor, c *Case, v *core.Version, step Step) error {
	if step.ByID != "" {
		if err := errors.Join(s.clearFindings(ctx, c), s.acceptMalware(ctx, actor, c, step)); err != nil {
			return err
		}
	}

	if v.State == core.InReview {
		return s.Registry.Approvals.Flag(ctx, actor, v.ID, "")
	}

	for _, id := range slices.Sorted(maps.Keys(c.Restore)) {
		one, err := s.Store.VersionByID(ctx, id)
		if err != nil {
			return err
		}

		former := c.Restore[id]
		changes := []registry.Change(nil)

		switch {
		case (one.State != core.Quarantined && one.State != core.Yanked) || one.State == former.State:
		case former.State == core.Deprecated: // A quarantined version cannot become deprecated directly, so it is published first.
			changes = []registry.Change{{To: core.Published}, {To: core.Deprecated, Message: former.Message}}
		default:
			changes = []registry.Change{{To: former.State, Message: former.Message}}
		}

		for _, change := range changes {
			if _, err := s.Registry.Lifecycle.ChangeState(ctx, actor, one.ServerID, one.Version, change); err != nil {
				return err
			}
		}
	}

	return nil
}

// Appeal asks for another moderator's decision. It is open to those who can publish the server, even if they are banned.
func (s *Service) Appeal(ctx context.Context, actor core.Actor, id, message string) (*Case, error) {
	c, err := s.Case(ctx, actor, id)
	if err != nil {
		return nil, err
	}

	if !actor.May(core.MayPublish, string(c.Name)) {
		return nil, core.Errorf(core.Forbidden, "only those who can publish %s can appeal", c.Name)
	}

	if message, err = checkText("message", message, MaxText); err != nil {
		return nil, err
	}

	c, err = s.update(ctx, &core.Version{ID: c.ID, ServerID: c.ServerID, Name: c.Name}, func(c *Case) (core.Event, error) {
		if !c.Appealable() {
			return core.Event{}, core.Errorf(core.Conflict, "there is no decision about %s to appeal against", c.Label()).
				WithHint("each decision can be appealed once")
		}

		c.Status = Appealed
		c.Steps = append(c.Steps, Step{At: s.Now(), Reason: message, By: actor.Name, ByID: actor.AccountID})

		return event(actor, "appealed", c, ""), nil
	})
	if err != nil {
		return nil, err
	}

	return c.forPublisher(), s.notifyModerators(ctx, c, "The publisher has appealed.")
}

func (s *Service) notifyPublisher(ctx context.Context, v *core.Version, c *Case, subject, reason string) {
	text := subject + ": " + reason
	if len(c.Bans) > 0 {
		text += "\n\n" + BanEffect
	}

	text += "\n\nRead the details"
	if c.Appealable() {
		text += ", or appeal"
	}

	s.Registry.NotifyOfDecision(ctx, v, core.Notice{Subject: subject, Text: text + ":\n\n" + s.BaseURL + Path(c.ID)})
}

// Announced reports whether the state of a version changed at a time because of a decision, which has its own notice.
func (s *Service) Announced(ctx context.Context, v *core.Version, at time.Time) (bool, error) {
	rows, err := caseTable(s).List(ctx, v.ServerID)

	return slices.ContainsFunc(rows, func(row *core.Row[Case]) bool {
		_, withdrawn := row.Value.Restore[v.ID]
		d := row.Value.Decision()

		// An approval clears Restore, so a version that it restored is recognized by the time of the approval.
		approvedJustThen := d != nil && d.Action == Approve && d.At.Sub(at).Abs() < time.Minute

		return withdrawn || (approvedJustThen && len(row.Value.Steps) > 1)
	}), err
}
