package registry

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Entitled fails with Forbidden unless the holder of an ID still has a permission for a target. All that takes effect later than it
// was started asks here: offers, queued and staged versions, approvals, and trusted publishers. The error does not name the person.
func (s *Service) Entitled(ctx context.Context, id string, p core.Permission, target string) error {
	if s.people == nil || id == core.System("").AccountID || id == "anonymous" {
		return nil
	}

	ctx = core.SeeingAll(ctx)

	if strings.HasPrefix(id, core.GuestPrefix) {
		return s.people.GuestInForce(ctx, id, []core.Grant{{Target: target, Role: core.Publisher}})
	}

	actor, err := s.people.ActorOf(ctx, id)
	if core.KindOf(err) == core.Unauthenticated {
		return core.Errorf(core.Forbidden, "the account is disabled or was deleted")
	}

	if err != nil {
		return err
	}

	if !actor.May(p, target) {
		return core.Errorf(core.Forbidden, "the account no longer has the role %s", rolesWith(p))
	}

	err = s.Authorize(context.WithValue(ctx, uploadKey{}, ""), actor, p, target)
	if core.KindOf(err) == core.Forbidden { // its message is for the person, and may have the reason of a ban
		return core.Errorf(core.Forbidden, "the account is banned, or has no verified email address").WithCause(err)
	}

	return err
}

// lapsed turns the result of Entitled into whether the right has ended.
func lapsed(err error) (bool, error) {
	if core.KindOf(err) == core.Forbidden {
		return true, nil
	}

	return false, err
}

// FormerActor returns the ID of the account that had a name at a time, for records that only have the name. It returns an ID that
// no account has if that account is gone.
func (s *Service) FormerActor(ctx context.Context, name string, at time.Time) (string, error) {
	if name == core.System("").Name {
		return core.System("").AccountID, nil
	}

	acc, err := s.accountNamed(ctx, name)
	if core.KindOf(err) == core.NotFound || err == nil && acc.CreatedAt.After(at) {
		return "deleted", nil
	}

	if err != nil {
		return "", err
	}

	return acc.ID, nil
}

// uploaderLapsed returns the verdict on a stored version whose uploader may no longer upload it, or nil.
func (s *Service) uploaderLapsed(ctx context.Context, v *core.Version) (*core.Error, error) {
	err := s.Entitled(ctx, v.PublishedBy, core.MayStage, string(v.Name))
	if core.KindOf(err) != core.Forbidden {
		return nil, err
	}

	return core.Errorf(core.Conflict, "its uploader can no longer publish %s: %v", v.Name, err).WithHint("upload it again with another account"), nil
}

// WarnOfAccess logs access that may have outlived its reason, and what has no one left to manage it.
func (s *Service) WarnOfAccess(ctx context.Context) error {
	shares, err := s.store.OutsideShares(ctx, "")
	if err != nil {
		return err
	}

	for _, h := range shares {
		page := s.baseURL + "/manage/" + h.Target

		switch {
		case h.Lapsed:
			s.log.WarnContext(ctx, "a share gives no access, because its giver was removed, demoted, or disabled", "target", shownTarget(h.Target),
				"holder", h.Holder, "given_by", h.GivenBy, "fix", "to restore it, an owner shares it again at "+page)
		case h.GivenBy == "":
			s.log.WarnContext(ctx, "a share may be from an owner who has left", "target", shownTarget(h.Target), "holder", h.Holder,
				"fix", "an owner removes it, or shares it again, at "+page)
		}
	}

	accounts, err := s.store.Accounts(ctx)
	if err != nil {
		return err
	}

	for _, acc := range accounts {
		if acc.Role == core.RoleOrganization {
			if err := s.warnOfOrganization(ctx, acc); err != nil {
				return err
			}
		}
	}

	return nil
}

func (s *Service) warnOfOrganization(ctx context.Context, org *core.Account) error {
	owners, err := s.store.HoldersOf(ctx, core.MayManage, org.Name)
	if err != nil {
		return err
	}

	if len(owners) == 0 {
		s.log.WarnContext(ctx, "all owners of an organization are disabled", "organization", org.Name, "fix", "mcphub admin member "+org.Name+" ACCOUNT --role owner")
	}

	if shared, err := s.sharedURL(ctx, org.ID); err != nil {
		return err
	} else if shared != nil {
		s.log.WarnContext(ctx, "all members of an organization have the same registry URL, so former members can still use it", "organization", org.Name,
			"fix", "an owner renews it at "+s.baseURL+"/orgs/"+org.Name+"/settings; each member then has their own")
	}

	return s.warnOfLateMembers(ctx, org)
}

// warnOfLateMembers logs the members who accepted an invitation after its sender had stopped being an owner.
func (s *Service) warnOfLateMembers(ctx context.Context, org *core.Account) error {
	var events []core.Event

	for q := (core.EventQuery{OfAccount: org.ID, Limit: MaxEvents}); ; {
		page, err := s.store.SearchEvents(ctx, q)
		if err != nil {
			return err
		}

		if events = append(events, page...); len(page) < q.Limit {
			break
		}

		q.Before = page[len(page)-1].Seq
	}

	members, err := s.store.MembersOf(ctx, org.ID)
	joins := lateJoins(events)

	for _, m := range members {
		if late, ok := joins[m.AccountID]; ok && m.Team() == "" {
			s.log.WarnContext(ctx, "a member may have joined with the invitation of an owner who had been removed or demoted", "organization", org.Name,
				"member", m.Name, "invited_by", late, "fix", "to remove them: mcphub admin member "+org.Name+" "+m.Name+" --remove; to keep them: --role "+string(m.Role))
		}
	}

	return err
}

// lateJoins returns the name of the inviter by the ID of each member who joined late, and whose role no one has set since. The
// events are those of an organization, the newest first. They name people as they were called then.
func lateJoins(events []core.Event) map[string]string {
	type invitation struct {
		by, to, role string
		expires      time.Time
		void         bool
	}

	var open []*invitation

	late, ids := map[string]string{}, map[string]string{}

	for _, ev := range slices.Backward(events) {
		var after struct{ To, Role, Inviter string }

		_ = json.Unmarshal(ev.After, &after) // many events have none
		_, member, _ := strings.Cut(ev.Name, ": ")
		open = slices.DeleteFunc(open, func(i *invitation) bool { return ev.At.After(i.expires) })

		switch ev.Action {
		case "offer.offered":
			open = append(open, &invitation{by: ev.ActorName, to: after.To, role: after.Role, expires: ev.At.Add(offerTTL)})
		case "member.removed", "member.updated":
			delete(late, ids[member])

			for _, i := range open {
				i.void = i.void || i.by == member && after.Role != string(core.Owner)
			}
		case "member.added":
			ids[member] = ev.Actor

			for _, i := range open { // an event with an inviter is from a hub that has checked them
				if after.Inviter == "" && i.void && i.role == after.Role && (i.to == member || strings.Contains(i.to, "@")) {
					late[ev.Actor] = i.by
				}
			}
		}
	}

	return late
}
