package auth

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// InvitationTTL is the lifetime of an invitation to sign up.
const InvitationTTL = 7 * 24 * time.Hour

// maxInvitations is how many open invitations a user who is not an administrator can have.
const maxInvitations = 100

// Events of invitations to sign up.
const (
	ActionInvited           = "signup.invited"
	ActionInvitationRevoked = "signup.revoked"
	ActionInvitationUsed    = "signup.accepted"
)

// Invitation allows an account for the email address that is its key.
type Invitation struct {
	By      string `json:"by"`
	ByAdmin bool   `json:"byAdmin,omitempty"`
}

func invitationTable(store Store) core.Table[Invitation] {
	return core.Table[Invitation]{Store: store, Kind: "sign-up invitation", Name: "invitations"}
}

// Invite emails an invitation to sign up, after which the user lands on the local path next. The caller checks that the actor
// may invite. It fails with Forbidden if the policy does not allow the address, unless the actor is an administrator.
//
// The returned link can be shown to the actor. For an administrator, it creates the account directly. For others, it leads to the
// sign-up form, which sends another email, so that the actor cannot claim an address that is not theirs.
func (s *Registration) Invite(ctx context.Context, actor core.Actor, address, next string) (link string, err error) {
	return s.invite(ctx, actor, address, next, "You are invited to "+s.hubName(), s.auth.options.BaseURL)
}

// InviteMember is like Invite, and tells the recipient which organization and role wait for them.
func (s *Registration) InviteMember(ctx context.Context, actor core.Actor, address, next, org string, role core.MemberRole) error {
	_, err := s.invite(ctx, actor, address, next, "You are invited to join "+org+" on "+s.hubName(),
		fmt.Sprintf("the organization %s as %s, at %s", org, role, s.auth.options.BaseURL))

	return err
}

func (s *Registration) invite(ctx context.Context, actor core.Actor, address, next, subject, to string) (link string, err error) {
	if err := validEmail(address); err != nil {
		return "", err
	}

	address = strings.ToLower(address)
	if err := s.mayInvite(ctx, actor, address); err != nil {
		return "", err
	}

	row, open, err := s.auth.invitation(ctx, address)
	if err != nil {
		return "", err
	}

	if actor.Admin() || !row.Value.ByAdmin || !open { // Others can neither weaken nor extend an administrator's invitation.
		row.Owner = actor.AccountID
		row.ExpiresAt = s.now().Add(InvitationTTL)
		row.Value = Invitation{By: actor.Name, ByAdmin: actor.Admin()}
	}

	if err := invitationTable(s.store).Save(ctx, row, actor.Event(ActionInvited, actor.AccountID, address)); err != nil {
		return "", err
	}

	content := signUpLink{Email: address, Next: next}
	if actor.Admin() {
		content.Admin = actor.AccountID
	}

	link = s.signUpURL(content, InvitationTTL)
	if s.auth.options.ProvidersOnly {
		link = s.auth.options.BaseURL + "/login?" + url.Values{"next": {next}}.Encode()
	}

	inviter := actor.Name
	if actor.AccountID == core.System("").AccountID {
		inviter = "An administrator"
	}

	s.auth.Mail(ctx, address, core.Notice{Subject: subject, Text: fmt.Sprintf(
		"%s invited you to %s. To create your account, open this link within 7 days:\n\n%s\n", inviter, to, link)})

	if actor.Admin() || s.auth.options.ProvidersOnly {
		return link, nil
	}

	return s.auth.options.BaseURL + "/signup?" + url.Values{"email": {address}, "next": {next}}.Encode(), nil
}

func (s *Registration) mayInvite(ctx context.Context, actor core.Actor, address string) error {
	if actor.Admin() {
		a, err := s.store.Account(ctx, address)
		switch {
		case err == nil:
			return core.Errorf(core.Exists, "%s already belongs to the account %s", address, a.Name)
		case core.KindOf(err) != core.NotFound:
			return err
		}

		return nil
	}

	if _, err := s.auth.Account(ctx, actor); err != nil {
		return err
	}

	if err := s.signUpPolicy(address, true); err != nil {
		return err
	}

	open, err := invitationTable(s.store).List(ctx, actor.AccountID)
	if err == nil && len(open) >= maxInvitations {
		return core.Errorf(core.Conflict, "you have %d open invitations", len(open)).WithHint("wait until some are accepted or expire")
	}

	return err
}

// Invitations lists the open invitations for an administrator.
func (s *Registration) Invitations(ctx context.Context, actor core.Actor) ([]*core.Row[Invitation], error) {
	if !actor.Admin() {
		return nil, adminsOnlyError()
	}

	rows, err := core.Collect(invitationTable(s.store).All(ctx, core.Query{}))

	rows = slices.DeleteFunc(rows, func(row *core.Row[Invitation]) bool {
		open, failed := s.auth.invitationInForce(ctx, row)
		err = cmp.Or(err, failed)

		return !open
	})

	return rows, err
}

// RevokeInvitation deletes the invitation of an address, if there is one. Only administrators can.
func (s *Registration) RevokeInvitation(ctx context.Context, actor core.Actor, address string) error {
	if !actor.Admin() {
		return adminsOnlyError()
	}

	_, err := invitationTable(s.store).Take(ctx, address, actor.Event(ActionInvitationRevoked, actor.AccountID, address))
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}

func adminsOnlyError() error {
	return core.Errorf(core.Forbidden, "only administrators can do this").WithHint("ask an administrator of this hub")
}

func (s *Registration) hubName() string { return cmp.Or(s.auth.options.HubName, "mcphub") }

// RevokingInvitations returns the changes that revoke all invitations to sign up.
func RevokingInvitations(ctx context.Context, store Store) (changes []core.RecordChange, _ error) {
	for row, err := range invitationTable(store).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		changes = append(changes, invitationTable(store).Deleting(row))
	}

	return changes, nil
}
