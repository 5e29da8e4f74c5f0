package registry

import (
	"context"
	"net/mail"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
)

// Limits of offers.
const (
	offerTTL  = 7 * 24 * time.Hour
	maxOffers = 200 // that a person or organization has open
)

// OffersPath is the page on which people find their offers.
const OffersPath = "/account/organizations"

// OfferKind says what is offered.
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
	ID      string         `json:"id"`
	Kind    OfferKind      `json:"kind"`
	What    string         `json:"what"` // name of the organization, server, or namespace
	Role    hub.MemberRole `json:"role,omitempty"`
	NewName hub.Name       `json:"newName,omitempty"` // of a server
	By      string         `json:"by"`
	FromID  string         `json:"fromId"` // the organization, or the owner
	ToID    string         `json:"toId"`   // a person or organization, or an email address
	To      string         `json:"to"`     // as it is shown
	Expires time.Time      `json:"expires"`
}

// People is what invitations need of accounts.
type People interface {
	// Invite sends an address a link to sign up, which leads to a path of the site.
	Invite(ctx context.Context, actor hub.Actor, address, next string) (link string, err error)

	// EmailVerified reports whether an account has proved its address.
	EmailVerified(ctx context.Context, a *hub.Account) (bool, error)
}

// SetPeople allows invitations by email. Call it before the first request.
func (s *Service) SetPeople(p People) { s.people = p }

// An offer is stored for each side, so that both can list it, and it ends when either is deleted.
func (s *Service) sentOffers() hub.Table[Offer] {
	return hub.Table[Offer]{Store: s.store, Kind: "offer"}
}

func (s *Service) receivedOffers() hub.Table[Offer] {
	return hub.Table[Offer]{Store: s.store, Kind: "received offer"}
}

func (s *Service) offer(ctx context.Context, actor hub.Actor, o *Offer) error {
	open, err := s.sentOffers().List(ctx, o.FromID)
	if err != nil {
		return err
	}

	if len(open) >= maxOffers {
		return hub.Errorf(hub.Conflict, "%d invitations and transfers are open, which is the limit", len(open)).WithHint("withdraw some, or wait until they expire")
	}

	if slices.ContainsFunc(open, func(r *hub.Row[Offer]) bool {
		return r.Value.What == o.What && r.Value.ToID == o.ToID && r.Value.Kind == o.Kind
	}) {
		return hub.Errorf(hub.Exists, "%s has not answered the last offer yet", o.To).WithHint("withdraw it first")
	}

	o.ID, o.By, o.Expires = hub.NewID(), actor.Name, s.now().Add(offerTTL)

	return s.store.WriteRecords(ctx, s.offerEvent(actor, "offered", o),
		s.sentOffers().Saving(&hub.Row[Offer]{Key: o.ID, Owner: o.FromID, Value: *o, ExpiresAt: o.Expires}),
		s.receivedOffers().Saving(&hub.Row[Offer]{Key: o.ID, Owner: o.ToID, Value: *o, ExpiresAt: o.Expires}))
}

func (s *Service) offerEvent(actor hub.Actor, what string, o *Offer) hub.Event {
	ev := s.event(actor, "offer."+what, o.FromID, string(o.Kind)+" "+o.What)
	ev.After = hub.JSON(map[string]any{"to": o.To, "role": o.Role, "name": o.NewName})

	return ev
}

// Invite offers a membership to an account or an email address. The answer does not reveal whether an address has an account.
func (s *Service) Invite(ctx context.Context, actor hub.Actor, org, who string, role hub.MemberRole) (*Offer, error) {
	o, err := s.Organization(ctx, actor, hub.MayManage, org)
	if err != nil {
		return nil, err
	}

	if err := checkRole(role); err != nil {
		return nil, err
	}

	who = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(who), "@"))
	if _, err := o.member(who); err == nil || len(o.Members) >= maxMembers {
		return nil, hub.Errorf(hub.Exists, "%s is a member of %s already, or it has the most that it can have", who, o.Name)
	}

	offer := &Offer{Kind: OfferMembership, What: o.Name, Role: role, FromID: o.ID, ToID: who, To: who}
	notice := hub.Notice{Subject: "Join " + o.Name, Text: actor.Name + " invites you to the organization " + o.Name + " as " + string(role) +
		". Accept or decline within a week:\n\n" + s.baseURL + OffersPath}

	if strings.Contains(who, "@") {
		return offer, s.inviteAddress(ctx, actor, offer, notice)
	}

	acc, err := s.accountNamed(ctx, who)
	if err != nil {
		return nil, err
	}

	if acc.Role == hub.RoleOrganization {
		return nil, hub.Errorf(hub.Invalid, "%s is an organization; only people can be members", who)
	}

	offer.ToID = acc.ID
	if err := s.offer(ctx, actor, offer); err != nil {
		return nil, err
	}

	s.tell(ctx, acc.ID, notice.Subject, notice.Text)

	return offer, nil
}

func (s *Service) inviteAddress(ctx context.Context, actor hub.Actor, o *Offer, notice hub.Notice) error {
	if a, err := mail.ParseAddress(o.To); err != nil || a.Address != o.To || len(o.To) > 254 || s.people == nil {
		return hub.Errorf(hub.Invalid, "%.80q is not a valid email address", o.To)
	}

	if err := s.offer(ctx, actor, o); err != nil {
		return err
	}

	acc, err := s.store.Account(ctx, o.To)
	if err == nil {
		s.tell(ctx, acc.ID, notice.Subject, notice.Text)
		return nil
	}

	if hub.KindOf(err) == hub.NotFound {
		_, err = s.people.Invite(ctx, actor, o.To, OffersPath)
	}

	if hub.KindOf(err) == hub.Forbidden { // sign-up is closed; the offer waits for an administrator to create the account
		return nil
	}

	return err
}

// accountNamed returns a person or organization by name only, so that it cannot be used to look up email addresses.
func (s *Service) accountNamed(ctx context.Context, name string) (*hub.Account, error) {
	name = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(name), "@"))

	acc, err := s.store.Account(ctx, name)
	if hub.KindOf(err) == hub.NotFound || err == nil && acc.Name != name {
		return nil, hub.Errorf(hub.NotFound, "no user or organization has the name %.60q", name).WithHint("check the spelling")
	}

	return acc, err
}

// sides returns the IDs for which the actor can make and answer offers: their own, and those of their organizations.
func (s *Service) sides(ctx context.Context, actor hub.Actor) ([]string, error) {
	if err := mayOwn(actor); err != nil {
		return nil, err
	}

	acc, err := s.store.Account(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	ids := []string{acc.ID}

	if s.people != nil && acc.Email != "" {
		verified, err := s.people.EmailVerified(ctx, acc)
		if err != nil {
			return nil, err
		}

		if verified {
			ids = append(ids, acc.Email)
		}
	}

	memberships, err := s.store.MembershipsOf(ctx, acc.ID)
	for _, m := range memberships {
		if m.Role == hub.Owner && actor.May(hub.MayManage, m.Organization) {
			ids = append(ids, m.GroupID)
		}
	}

	return ids, err
}

// Offers returns the offers that the actor can answer, and those that they can withdraw.
func (s *Service) Offers(ctx context.Context, actor hub.Actor) (received, sent []Offer, err error) {
	ids, err := s.sides(ctx, actor)
	if err != nil {
		return nil, nil, err
	}

	for _, id := range ids {
		for list, table := range map[*[]Offer]hub.Table[Offer]{&received: s.receivedOffers(), &sent: s.sentOffers()} {
			rows, err := table.List(ctx, id)
			if err != nil {
				return nil, nil, err
			}

			for _, r := range rows {
				*list = append(*list, r.Value)
			}
		}
	}

	return received, sent, nil
}

// Answer accepts or declines an offer. Its sender can withdraw it by declining.
func (s *Service) Answer(ctx context.Context, actor hub.Actor, id string, accept bool) error {
	ids, err := s.sides(ctx, actor)
	if err != nil {
		return err
	}

	var (
		o    *Offer
		used []hub.RecordChange
	)

	for _, table := range []hub.Table[Offer]{s.sentOffers(), s.receivedOffers()} {
		row, err := table.Get(ctx, id)
		if err == nil {
			o, used = &row.Value, append(used, table.Deleting(row))
		} else if hub.KindOf(err) != hub.NotFound {
			return err
		}
	}

	switch {
	case o != nil && !accept && (slices.Contains(ids, o.ToID) || slices.Contains(ids, o.FromID)):
		return s.store.WriteRecords(ctx, s.offerEvent(actor, "declined", o), used...)
	case len(used) < 2 || !slices.Contains(ids, o.ToID):
		return hub.Errorf(hub.NotFound, "this offer was withdrawn or has expired").WithHint("ask for another one")
	case o.Kind == OfferMembership:
		return s.join(ctx, actor, o, used)
	}

	return s.completeTransfer(ctx, actor, o, used...)
}

func (s *Service) join(ctx context.Context, actor hub.Actor, o *Offer, used []hub.RecordChange) error {
	ev := s.change(actor, "member.added", o.FromID, o.What+": "+actor.Name, "role", nil, o.Role)
	if err := s.store.SetMember(ctx, hub.Member{GroupID: o.FromID, AccountID: actor.AccountID, Role: o.Role}, ev, used...); err != nil {
		return err
	}

	s.Notify(ctx, hub.MayManage, o.What, hub.Notice{Subject: actor.Name + " has joined " + o.What,
		Text: actor.Name + " accepted the invitation of " + o.By + ", and has the role " + string(o.Role) + "."})

	return nil
}
