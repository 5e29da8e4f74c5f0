package scim

import (
	"bytes"
	"context"
	"net/mail"
	"reflect"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// addressOf returns the address of a user's account: the primary one, the one for work, the first one, or the userName.
func addressOf(values object) string {
	var primary, work, others []string

	for _, item := range list(values["emails"]) {
		address := text(field(item, "value"))
		switch {
		case field(item, "primary") == true:
			primary = append(primary, address)
		case fold(field(item, "type")) == "work":
			work = append(work, address)
		default:
			others = append(others, address)
		}
	}

	for _, address := range slices.Concat(primary, work, others, []string{text(values["userName"])}) {
		// The lengths are compared because ToLower turns some non-ASCII letters, such as the Kelvin sign, into ASCII ones.
		lower := strings.ToLower(address)
		if a, err := mail.ParseAddress(address); err == nil && a.Address == address && len(address) <= 254 && len(lower) == len(address) {
			return lower
		}
	}

	return ""
}

// createUser provisions the account that a person already has, or a new one.
func (s *Service) createUser(ctx context.Context, c caller, d *draft) (*stored, error) {
	if err := s.checkUnique(ctx, c, userKind, "", d.values); err != nil {
		return nil, err
	}

	acc, err := s.existingAccount(ctx, c, d.values)
	if err == nil && acc == nil {
		acc, err = s.Auth.Registration.CreateExternal(registry.ForManyNames(ctx), c.Actor, text(d.values["userName"]), addressOf(d.values))
	}

	if err != nil {
		return nil, err
	}

	row := &stored{Key: acc.ID, Owner: acc.ID, CreatedAt: s.Now(), Value: resource{Provider: c.provider.ID}}

	return row, s.saveUser(ctx, c, row, d)
}

// existingAccount returns the account that signs in with a user's externalId, or else has their verified address. It may return nil.
func (s *Service) existingAccount(ctx context.Context, c caller, values object) (*core.Account, error) {
	external := text(values["externalId"])

	linked, err := s.SSO.AccountsWithID(ctx, c.provider, external)
	if err != nil {
		return nil, err
	}

	ref := addressOf(values)
	if len(linked) > 0 {
		ref = linked[0]
	}

	acc, err := s.Store.Account(ctx, ref)
	if core.KindOf(err) == core.NotFound {
		acc, err = s.accountSignedInAs(ctx, c, values)
	}

	if core.KindOf(err) == core.NotFound {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	row, err := userTable(s).GetOrNew(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	if row.Revision > 0 || acc.Role == core.RoleOrganization {
		return nil, core.Errorf(core.Exists, "the account %s has this email address or externalId, and belongs to another user", acc.Name)
	}

	if len(linked) > 0 {
		return acc, nil
	}

	return s.claimByAddress(ctx, c, acc, external)
}

// accountSignedInAs returns the account that has a user's userName as its address and signs in with the provider. It fails with
// NotFound if there is none.
func (s *Service) accountSignedInAs(ctx context.Context, c caller, values object) (*core.Account, error) {
	acc, err := s.Store.Account(ctx, addressOf(object{"userName": values["userName"]}))
	if err != nil {
		return nil, err
	}

	linked, err := s.SSO.IsLinked(ctx, c.provider, acc.ID)
	if err != nil {
		return nil, err
	}

	if !linked {
		return nil, core.Errorf(core.NotFound, "%s does not sign in with %s", acc.Name, c.provider.Name)
	}

	return acc, nil
}

// claimByAddress returns the account with a user's address if it is theirs. It returns nil if the address has passed from a deleted user
// to a new employee, who must not inherit the account.
func (s *Service) claimByAddress(ctx context.Context, c caller, acc *core.Account, external string) (*core.Account, error) {
	former, err := deletedTable(s).GetOrNew(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	if former.Revision > 0 && former.Value != external && acc.Disabled {
		return nil, s.setEmail(ctx, c, acc, "")
	}

	verified, err := s.Auth.Accounts.EmailVerified(ctx, acc)
	if err == nil && !verified {
		return nil, core.Errorf(core.Exists, "the account %s has the address %s, but has not verified it", acc.Name, acc.Email).
			WithHint("ask its owner to verify or change the address")
	}

	return acc, err
}

// saveUser makes an account follow its user. A deactivation comes first, so that no other problem of the request can prevent it.
func (s *Service) saveUser(ctx context.Context, c caller, row *stored, d *draft) error {
	inactive := d.values["active"] == false
	if inactive {
		if err := s.deactivate(ctx, c, row.Key); err != nil {
			return err
		}
	}

	if err := s.checkUnique(ctx, c, userKind, row.Key, d.values); err != nil {
		return err
	}

	acc, err := s.Store.Account(ctx, row.Key)
	if err != nil {
		return err
	}

	if address := addressOf(d.values); address != "" && address != acc.Email {
		if err := s.setEmail(ctx, c, acc, address); err != nil {
			return err
		}
	}

	isNew := row.Revision == 0

	if !reflect.DeepEqual(row.Value.Values, d.values) {
		ev := c.Event("scim.user_created", acc.ID, acc.Name)
		if !isNew {
			ev.Action = "scim.user_updated"
			ev.Before = core.JSON(row.Value.Values)
		}

		ev.After = core.JSON(d.values)
		row.Value.Values = d.values
		row.Value.Modified = s.Now()
		if err := userTable(s).Save(ctx, row, ev); err != nil {
			return err
		}
	}

	switch {
	case inactive: // A concurrent setRole may have stored a stale Disabled, so this is repeated.
		return s.deactivate(ctx, c, row.Key)
	case isNew || (d.setsActive && d.values["active"] == true):
		return s.reactivate(ctx, c, acc.ID)
	}

	return nil
}

func (s *Service) setEmail(ctx context.Context, c caller, acc *core.Account, address string) error {
	ev := c.Event(auth.ActionEmailChanged, acc.ID, acc.Name)
	ev.Before = core.JSON(object{"email": acc.Email})
	ev.After = core.JSON(object{"email": address})
	acc.Email = address

	return s.Store.UpdateAccount(ctx, acc, ev)
}

// deactivated is the reason in the audit log by which reactivate recognizes a decision of the provider.
const deactivated = "deactivated with SCIM"

// deactivatedWith is that reason for a second account of a user.
func deactivatedWith(userID string) string {
	return deactivated + ", together with the account " + userID
}

// deactivate ends all access of a user, also through a second account.
func (s *Service) deactivate(ctx context.Context, c caller, id string) error {
	if err := s.disable(ctx, c, id, deactivated); err != nil {
		return err
	}

	twins, err := s.twinsOf(ctx, c.provider, id)
	if err != nil {
		return err
	}

	for _, twin := range twins {
		if err := s.disable(ctx, c, twin, deactivatedWith(id)); err != nil {
			return err
		}
	}

	return nil
}

// disable ends the access of one account. The store deletes the tokens together with the change, and its event outdates cached
// credentials on all hubs.
func (s *Service) disable(ctx context.Context, c caller, id, why string) error {
	acc, err := s.Store.Account(ctx, id)
	if err != nil {
		return err
	}

	reason, err := s.whyDisabled(ctx, acc)
	if err != nil {
		return err
	}

	// An account that an administrator disabled keeps that reason as its latest one, so that a reactivation by the provider does
	// not enable it.
	if acc.Disabled && !c.provider.Refused(reason) {
		err = s.Auth.RevokeAll(ctx, c.Actor, id, why)
	} else {
		err = s.setDisabled(ctx, c, acc, true, why)
	}

	if err != nil {
		return err
	}

	return s.Ownership.AfterDeactivation(ctx, c.Actor, id)
}

// reactivate undoes deactivate.
func (s *Service) reactivate(ctx context.Context, c caller, id string) error {
	if err := s.enable(ctx, c, id, deactivated); err != nil {
		return err
	}

	twins, err := s.twinsOf(ctx, c.provider, id)
	if err != nil {
		return err
	}

	for _, twin := range twins {
		if err := s.enable(ctx, c, twin, deactivatedWith(id)); err != nil {
			return err
		}
	}

	return nil
}

// enable enables an account, unless it was disabled for another reason.
func (s *Service) enable(ctx context.Context, c caller, id, why string) error {
	acc, err := s.Store.Account(ctx, id)
	if err != nil {
		return err
	}

	reason, err := s.whyDisabled(ctx, acc)
	if err != nil {
		return err
	}

	if reason != why {
		return nil
	}

	return s.setDisabled(ctx, c, acc, false, "activated with SCIM")
}

func (s *Service) setDisabled(ctx context.Context, c caller, acc *core.Account, disabled bool, reason string) error {
	ev := c.Event(core.ActionAccountUpdated, acc.ID, acc.Name)
	ev.Before = core.JSON(object{"disabled": acc.Disabled})
	ev.After = core.JSON(object{"disabled": disabled})
	ev.Reason = reason
	acc.Disabled = disabled

	return s.Store.UpdateAccount(ctx, acc, ev)
}

// recentEvents is how far whyDisabled looks back. A disabled account causes few events.
const recentEvents = 1000

// whyDisabled returns the reason that was given for disabling an account, or "".
func (s *Service) whyDisabled(ctx context.Context, acc *core.Account) (string, error) {
	if !acc.Disabled {
		return "", nil
	}

	events, err := s.Store.AccountEvents(ctx, acc.ID, recentEvents)
	if err != nil {
		return "", err
	}

	for _, ev := range events {
		if ev.Action == core.ActionAccountUpdated && ev.Subject == acc.ID && bytes.Contains(ev.After, []byte(`"disabled"`)) {
			return ev.Reason, nil
		}
	}

	return "", nil
}

// deleteUser disables an account, and takes back what its groups gave it. The account stays, with its servers and its history.
func (s *Service) deleteUser(ctx context.Context, c caller, row *stored) error {
	if err := s.deactivate(ctx, c, row.Key); err != nil {
		return err
	}

	s.grouping.Lock()
	defer s.grouping.Unlock()

	left, err := s.groupNames(ctx, c.provider.ID, row.Key, "")
	if err != nil {
		return err
	}

	if err := s.grant(ctx, c, row.Key, nil, left); err != nil {
		return err
	}

	former, err := deletedTable(s).GetOrNew(ctx, row.Key)
	if err != nil {
		return err
	}

	former.Owner = row.Key
	former.Value = text(row.Value.Values["externalId"])

	ev := c.Event("scim.user_deleted", row.Key, text(row.Value.Values["userName"]))
	if err := s.Store.WriteRecords(ctx, ev, userTable(s).Deleting(row), deletedTable(s).Saving(former)); err != nil {
		return err
	}

	// The user is deactivated again, because setRole may have written back the former state while this request waited for the
	// lock.
	return s.deactivate(ctx, c, row.Key)
}
