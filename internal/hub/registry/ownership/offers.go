package ownership

import (
	"cmp"
	"context"
	"net/mail"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Limits of offers.
const (
	offerTTL  = 7 * 24 * time.Hour
	maxOffers = 200 // maxOffers limits the open offers of a person or organization.
)

// OffersPath is the page on which people find their offers.
const OffersPath = "/account/organizations"

type OfferKind string

// Kinds of offers.
const (
	OfferMembership OfferKind = "membership"
	OfferServer     OfferKind = "server"
	OfferNamespace  OfferKind = "namespace"
)

// Offer is an invitation or a transfer that waits for its recipient, so that no one gets a server under their name, or a
// membership, against their will.
type Offer struct {
	ID      string          `json:"id"`
	Kind    OfferKind       `json:"kind"`
	What    string          `json:"what"` // What names the organization, server, or namespace.
	Role    core.MemberRole `json:"role,omitempty"`
	NewName core.Name       `json:"newName,omitempty"` // NewName is only set for a server.
	By      string          `json:"by"`
	ByID    string          `json:"byId,omitempty"`
	FromID  string          `json:"fromId"` // FromID is the organization or the owner.
	ToID    string          `json:"toId"`   // ToID is the ID of a person or organization, or an email address.
	To      string          `json:"to"`     // To is the recipient as it is shown.
	Expires time.Time       `json:"expires"`
}

// An offer is stored twice, owned by its sender and by its recipient, so that both can list it. It ends when either account is
// deleted.
func sentOfferTable(s *Service) core.Table[Offer] {
	return core.Table[Offer]{Store: s.Store, Kind: "offer"}
}

func receivedOfferTable(s *Service) core.Table[Offer] {
	return core.Table[Offer]{Store: s.Store, Kind: "received offer"}
}

// isStillValid reports whether the sender of an offer could still make it. It updates the names in the offer.
func (s *Service) isStillValid(ctx context.Context, o *Offer) (bool, error) {
	current, err := s.Store.CurrentNames(ctx, o.What, o.NewName.Scope())
	if err != nil {
		return false, err
	}

	o.What = current[0]

	if o.NewName != "" {
		o.NewName = core.Name(current[1] + "/" + o.NewName.Base())
	}

	by := o.ByID
	if by == "" {
		if by, err = s.Registry.FormerActor(ctx, o.By, o.Expires.Add(-offerTTL)); err != nil {
			return false, err
		}
	}

	gone, err := registry.Lapsed(s.Registry.Entitled(ctx, by, core.MayManage, o.What))

	return !gone && err == nil, err
}

// openOffers returns the offers of one side that are in force.
func openOffers(ctx context.Context, s *Service, table core.Table[Offer], side string) (open []Offer, err error) {
	rows, err := table.List(ctx, side)
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		if ok, err := s.isStillValid(ctx, &row.Value); err != nil {
			return nil, err
		} else if ok {
			open = append(open, row.Value)
		}
	}

	return open, nil
}

// Invited implements auth.Rights.
func (s *Service) Invited(ctx context.Context, address string) (bool, error) {
	open, err := openOffers(ctx, s, receivedOfferTable(s), address)
	return len(open) > 0, err
}

func (s *Service) offer(ctx context.Context, actor core.Actor, o *Offer) error {
	open, err := openOffers(ctx, s, sentOfferTable(s), o.FromID)
	if err != nil {
		return err
	}

	if len(open) >= maxOffers {
		return core.Errorf(core.Conflict, "%d invitations and transfers are open, which is the limit", len(open)).WithHint("withdraw some, or wait until they expire")
	}

	if slices.ContainsFunc(open, func(old Offer) bool { return old.What == o.What && old.ToID == o.ToID && old.Kind == o.Kind }) {
		return core.Errorf(core.Exists, "%s has not answered the last offer yet", o.To).WithHint("withdraw it first")
	}

	o.ID = core.NewID()
	o.By = actor.Name
	o.ByID = actor.AccountID
	o.Expires = s.Now().Add(offerTTL)

	return s.Store.WriteRecords(ctx, s.offerEvent(actor, "offered", o),
		sentOfferTable(s).Saving(&core.Row[Offer]{Key: o.ID, Owner: o.FromID, Value: *o, ExpiresAt: o.Expires}),
		receivedOfferTable(s).Saving(&core.Row[Offer]{Key: o.ID, Owner: o.ToID, Value: *o, ExpiresAt: o.Expires}))
}

func (s *Service) offerEvent(actor core.Actor, what string, o *Offer) core.Event {
	ev := s.event(actor, "offer."+what, o.FromID, string(o.Kind)+" "+o.What)
	ev.After = core.JSON(map[string]any{"to": o.To, "role": o.Role, "name": o.NewName})

	return ev
}

// Invite offers a membership to an account or an email address. The answer does not reveal whether an address has an account.
func (s *Service) Invite(ctx context.Context, actor core.Actor, org, who string, role core.MemberRole) (*Offer, error) {
	o, err := s.Organization(ctx, actor, core.MayManage, org)
	if err != nil {
		return nil, err
	}

	if err := checkRole(role); err != nil {
		return nil, err
	}

	if who, err = s.Registry.CurrentName(ctx, registry.PlainName(who)); err != nil {
		return nil, err
	}

	if _, err := o.member(who); err == nil || len(o.Members) >= maxMembers {
		return nil, core.Errorf(core.Exists, "%s is a member of %s already, or it has the most that it can have", who, o.Name)
	}

	offer := &Offer{Kind: OfferMembership, What: o.Name, Role: role, FromID: o.ID, ToID: who, To: who}
	notice := core.Notice{Subject: "Join " + o.Name, Text: actor.Name + " invites you to the organization " + o.Name + " as " + string(role) +
		". Accept or decline within a week:\n\n" + s.BaseURL + OffersPath}

	if strings.Contains(who, "@") {
		return offer, s.inviteAddress(ctx, actor, offer, notice)
	}

	acc, err := s.Registry.AccountNamed(ctx, who)
	if err != nil {
		return nil, err
	}

	if acc.Role == core.RoleOrganization {
		return nil, core.Errorf(core.Invalid, "%s is an organization; only people can be members", who)
	}

	if err := s.refuseForeignServiceAccount(ctx, acc, o.ID); err != nil {
		return nil, err
	}

	offer.ToID = acc.ID
	if err := s.offer(ctx, actor, offer); err != nil {
		return nil, err
	}

	s.notify(ctx, acc.ID, notice.Subject, notice.Text)

	return offer, nil
}

func (s *Service) inviteAddress(ctx context.Context, actor core.Actor, o *Offer, notice core.Notice) error {
	if a, err := mail.ParseAddress(o.To); err != nil || a.Address != o.To || len(o.To) > 254 || s.People == nil {
		return core.Errorf(core.Invalid, "%.80q is not a valid email address", o.To)
	}

	if err := s.offer(ctx, actor, o); err != nil {
		return err
	}

	acc, err := s.Store.Account(ctx, o.To)
	if err == nil {
		s.notify(ctx, acc.ID, notice.Subject, notice.Text)
		return nil
	}

	if core.KindOf(err) == core.NotFound {
		err = s.People.Registration.InviteMember(ctx, actor, o.To, OffersPath, o.What, o.Role)
	}

	if core.KindOf(err) == core.Forbidden { // Sign-up is closed; the offer waits for an administrator to create the account.
		return nil
	}

	return err
}

// offerPartyIDs returns the IDs for which the actor can make and answer offers: their own, and those of their organizations.
func (s *Service) offerPartyIDs(ctx context.Context, actor core.Actor) ([]string, error) {
	if err := requireOwnerCredential(actor); err != nil {
		return nil, err
	}

	acc, err := s.Store.Account(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	ids := []string{acc.ID}

	if s.People != nil && acc.Email != "" {
		verified, err := s.People.Accounts.EmailVerified(ctx, acc)
		if err != nil {
			return nil, err
		}

		if verified {
			ids = append(ids, acc.Email)
		}
	}

	memberships, err := s.Store.MembershipsOf(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	for _, m := range memberships {
		if m.Role == core.Owner && actor.May(core.MayManage, m.Organization) {
			ids = append(ids, m.GroupID)
		}
	}

	return ids, nil
}

// Offers returns the offers that the actor can answer, and those that they can withdraw.
func (s *Service) Offers(ctx context.Context, actor core.Actor) (received, sent []Offer, err error) {
	ids, err := s.offerPartyIDs(ctx, actor)
	if err != nil {
		return nil, nil, err
	}

	for _, id := range ids {
		for list, table := range map[*[]Offer]core.Table[Offer]{&received: receivedOfferTable(s), &sent: sentOfferTable(s)} {
			open, err := openOffers(ctx, s, table, id)
			if err != nil {
				return nil, nil, err
			}

			*list = append(*list, open...)
		}
	}

	return received, sent, nil
}

// Answer accepts or declines an offer. Its sender can withdraw it by declining.
func (s *Service) Answer(ctx context.Context, actor core.Actor, id string, accept bool) error {
	ids, err := s.offerPartyIDs(ctx, actor)
	if err != nil {
		return err
	}

	var (
		o    *Offer
		used []core.RecordChange
	)

	for _, table := range []core.Table[Offer]{sentOfferTable(s), receivedOfferTable(s)} {
		row, err := table.Get(ctx, id)
		if err == nil {
			o = &row.Value
			used = append(used, table.Deleting(row))
		} else if core.KindOf(err) != core.NotFound {
			return err
		}
	}

	switch {
	case o != nil && !accept && (slices.Contains(ids, o.ToID) || slices.Contains(ids, o.FromID)):
		return s.Store.WriteRecords(ctx, s.offerEvent(actor, "declined", o), used...)
	case len(used) < 2 || !slices.Contains(ids, o.ToID):
		return core.Errorf(core.NotFound, "this offer was withdrawn or has expired").WithHint("ask for another one")
	}

	ok, err := s.isStillValid(ctx, o)
	switch {
	case err != nil:
		return err
	case !ok:
		return core.Errorf(core.NotFound, "this offer has ended, because %s can no longer make it", o.By).WithHint("ask an owner for another one")
	case o.Kind == OfferMembership:
		return s.join(ctx, actor, o, used)
	}

	return s.completeTransfer(ctx, actor, o, used...)
}

func (s *Service) join(ctx context.Context, actor core.Actor, o *Offer, used []core.RecordChange) error {
	have, err := s.Store.MembershipsOf(ctx, actor.AccountID)
	if err != nil {
		return err
	}

	// A member's invitation is discarded, because accepting it would undo a later change of their role.
	if slices.ContainsFunc(have, func(m core.Member) bool { return m.GroupID == o.FromID }) {
		return cmp.Or(s.Store.WriteRecords(ctx, core.Event{}, used...), error(core.Errorf(core.Conflict, "you are already a member of %s", o.What).
			WithHint("ask an owner to change your role")))
	}

	if err := s.forgetRemoval(ctx, o.FromID, actor.AccountID); err != nil {
		return err
	}

	ev := s.Registry.ChangeEvent(actor, "member.added", o.FromID, o.What+": "+actor.Name, "role", nil, o.Role)
	ev.After = core.JSON(map[string]any{"role": o.Role, "inviter": o.By})

	if err := s.Store.SetMember(ctx, core.Member{GroupID: o.FromID, AccountID: actor.AccountID, Role: o.Role}, ev, used...); err != nil {
		return err
	}

	s.Registry.Notify(ctx, core.MayManage, o.What, core.Notice{Subject: actor.Name + " has joined " + o.What,
		Text: actor.Name + " accepted the invitation of " + o.By + ", and has the role " + string(o.Role) + "."})

	return nil
}

// OffersBy returns the open invitations and transfers that a person has sent for an organization. The caller checks permissions.
func (s *Service) OffersBy(ctx context.Context, orgID, accountID string) ([]Offer, error) {
	open, err := openOffers(ctx, s, sentOfferTable(s), orgID)
	return slices.DeleteFunc(open, func(o Offer) bool { return o.ByID != accountID }), err
}
