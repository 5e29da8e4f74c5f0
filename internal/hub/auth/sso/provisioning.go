package sso

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Grants returns what the provider's options give the members of some groups.
func (p *Provider) Grants(groups []string) (admin bool, memberships []core.Affiliation) {
	user := &profile{Groups: groups}
	return p.isMember(user, p.admins...), p.affiliations(user)
}

// TrustsEmail reports whether a first sign-in reaches the account with the user's address.
func (p *Provider) TrustsEmail() bool { return p.trustEmail }

// Refused reports whether a reason for disabling an account is one that the next sign-in with the provider can lift.
func (p *Provider) Refused(reason string) bool { return reason == refusedBy(p) }

// Maps reports whether an option of the provider names a group.
func (p *Provider) Maps(group string) bool {
	admin, memberships := p.Grants([]string{group})
	return admin || len(memberships) > 0 || p.isMember(&profile{Groups: []string{group}}, p.required...)
}

// Directory has the users and groups that providers have provisioned.
type Directory interface {
	// WithExternalID and WithUserName return the ID of the account of the only user with that value, or "".
	WithExternalID(ctx context.Context, provider, id string) (string, error)
	WithUserName(ctx context.Context, provider, name string) (string, error)

	// FormerNames returns the names that some groups had before they were renamed, as far as the provider's options use them.
	FormerNames(ctx context.Context, provider string, groups []string) ([]string, error)
}

func (s *Service) addFormerGroups(ctx context.Context, p *Provider, user *profile) error {
	if s.Directory == nil {
		return nil
	}

	former, err := s.Directory.FormerNames(ctx, p.ID, user.Groups)
	user.Groups = append(user.Groups, former...)

	return err
}

// existingAccount returns the account that a user already has at their first sign-in, or nil.
func (s *Service) existingAccount(ctx context.Context, p *Provider, user *profile) (*core.Account, error) {
	if s.Directory == nil || !p.trustEmail {
		return s.accountWithSameEmail(ctx, p, user)
	}

	for _, external := range []string{user.Subject, user.ObjectID} {
		id, err := s.Directory.WithExternalID(ctx, p.ID, external)
		if err != nil {
			return nil, err
		}

		if id != "" {
			return s.Store.Account(ctx, id)
		}
	}

	acc, err := s.accountWithSameEmail(ctx, p, user)
	if err != nil {
		return nil, err
	}

	if acc != nil {
		return acc, nil
	}

	return s.accountWithUserName(ctx, p, user)
}

// accountWithUserName returns the provisioned account whose userName is the user's verified address, or nil. Some providers let
// users choose their username, so that claim opens no account. But it must not lead to a second account either, which a
// deactivation would miss.
func (s *Service) accountWithUserName(ctx context.Context, p *Provider, user *profile) (*core.Account, error) {
	if isPlainAddress(user.Email) {
		id, err := s.Directory.WithUserName(ctx, p.ID, user.Email)
		if err != nil {
			return nil, err
		}

		if id != "" {
			return s.Store.Account(ctx, id)
		}
	}

	id, err := s.Directory.WithUserName(ctx, p.ID, user.Username)
	if err != nil {
		return nil, err
	}

	if id == "" {
		return nil, nil
	}

	return nil, core.Errorf(core.Exists, "%s has provisioned an account for %.100q, but this sign-in does not prove that it is yours", p.Name, user.Username).
		WithHint("tell an administrator of this hub: SCIM must send your verified address, or your subject or object ID as externalId")
}

// isPlainAddress refuses letters that become those of ASCII in lower case, such as the Kelvin sign.
func isPlainAddress(text string) bool {
	return strings.Contains(text, "@") && len(strings.ToLower(text)) == len(text)
}

// IsLinked reports whether a user of the provider signs in to an account.
func (s *Service) IsLinked(ctx context.Context, p *Provider, accountID string) (bool, error) {
	rows, err := identityTable(s).List(ctx, accountID)
	return p.identityIn(rows) != nil, err
}

// LinkedAccounts returns the IDs of all accounts to which users of the provider sign in.
func (s *Service) LinkedAccounts(ctx context.Context, p *Provider) (ids []string, _ error) {
	for row, err := range identityTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return nil, err
		}

		if row.Value.Issuer == p.issuer {
			ids = append(ids, row.Owner)
		}
	}

	return ids, nil
}
