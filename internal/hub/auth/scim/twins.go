package scim

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// A twin is an account to which a provisioned person signs in, but which is not the provisioned one. Earlier releases made twins, and
// one still arises if a person signs in first, and SCIM later sends nothing that their sign-in has proved.

// WithExternalID implements sso.Directory.
func (s *Service) WithExternalID(ctx context.Context, provider, id string) (string, error) {
	return s.onlyUser(ctx, provider, "external_id", id)
}

// WithUserName implements sso.Directory.
func (s *Service) WithUserName(ctx context.Context, provider, name string) (string, error) {
	return s.onlyUser(ctx, provider, "name", fold(name))
}

func (s *Service) onlyUser(ctx context.Context, provider, column, value string) (string, error) {
	if value == "" {
		return "", nil
	}

	rows, err := userTable(s).Page(ctx, core.Query{Where: core.Columns{"provider": provider, column: value}, Limit: 2})
	if len(rows) != 1 {
		return "", err
	}

	return rows[0].Key, nil
}

// twinsOf returns the IDs of the twins that a deactivation reaches. An unverified username is enough for that: a user who claims
// another's name can only lose their own account.
func (s *Service) twinsOf(ctx context.Context, p *sso.Provider, userID string) (twins []string, _ error) {
	user, err := userTable(s).GetOrNew(ctx, userID)
	if err != nil {
		return nil, err
	}

	if user.Revision == 0 {
		return nil, nil
	}

	ids, err := s.SSO.AccountsWithID(ctx, p, text(user.Value.Values["externalId"]))
	if err != nil {
		return nil, err
	}

	linked, err := s.SSO.IsLinked(ctx, p, userID)
	if err != nil {
		return nil, err
	}

	if !linked { // Otherwise, another account with the name belongs to a person who had it earlier.
		named, err := s.SSO.AccountsWithName(ctx, p, text(user.Value.Values["userName"]))
		if err != nil {
			return nil, err
		}

		ids = append(ids, named...)
	}

	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		own, err := userTable(s).GetOrNew(ctx, id)
		if err != nil {
			return nil, err
		}

		if own.Revision == 0 {
			twins = append(twins, id)
		}
	}

	return twins, nil
}

// IsUnused reports whether an account is or was provisioned, and no user of a provider signs in to it.
func (s *Service) IsUnused(ctx context.Context, accountID string) (bool, error) {
	user, err := userTable(s).GetOrNew(ctx, accountID)
	if err != nil {
		return false, err
	}

	deleted, err := deletedTable(s).GetOrNew(ctx, accountID)
	if err != nil {
		return false, err
	}

	identities, err := s.SSO.Identities(ctx, accountID)

	return user.Revision+deleted.Revision > 0 && len(identities) == 0, err
}

var numberedName = regexp.MustCompile(`-[2-9]$`)

// PossibleTwins returns the enabled accounts that may belong to the person of a provisioned account. It includes guesses for twins
// that have not signed in since an earlier release: their names differ by a number, or SCIM has their address.
func (s *Service) PossibleTwins(ctx context.Context, acc *core.Account) (twins []*core.Account, _ error) {
	refs, err := s.twinCandidates(ctx, acc)
	if err != nil {
		return nil, err
	}

	for _, ref := range refs {
		other, err := s.Store.Account(ctx, ref)
		if core.KindOf(err) == core.NotFound {
			continue
		}

		if err != nil {
			return nil, err
		}

		user, err := userTable(s).GetOrNew(ctx, other.ID)
		if err != nil {
			return nil, err
		}

		identities, err := s.SSO.Identities(ctx, other.ID)
		if err != nil {
			return nil, err
		}

		listed := slices.ContainsFunc(twins, func(a *core.Account) bool { return a.ID == other.ID })
		if !listed && !other.Disabled && user.Revision == 0 && len(identities) > 0 {
			twins = append(twins, other)
		}
	}

	return twins, nil
}

// twinCandidates returns IDs, names, and addresses.
func (s *Service) twinCandidates(ctx context.Context, acc *core.Account) (refs []string, _ error) {
	user, err := userTable(s).GetOrNew(ctx, acc.ID)
	if err != nil {
		return nil, err
	}

	if p := s.provider(user.Value.Provider); p != nil {
		refs, err = s.twinsOf(ctx, p, acc.ID)
		if err != nil {
			return nil, err
		}
	}

	unused, err := s.IsUnused(ctx, acc.ID)
	if !unused {
		return refs, err
	}

	stem := numberedName.ReplaceAllString(acc.Name, "")
	refs = append(refs, stem)

	for n := 2; n <= 9; n++ {
		refs = append(refs, stem+"-"+strconv.Itoa(n))
	}

	for _, item := range append(list(user.Value.Values["emails"]), object{"value": user.Value.Values["userName"]}) {
		if address := fold(field(item, "value")); strings.Contains(address, "@") {
			refs = append(refs, address)
		}
	}

	return refs, err
}

// Unprovisioned returns to an administrator the enabled accounts that sign in with a provider that provisions users, but are not
// among those users. Every twin is one of them.
func (s *Service) Unprovisioned(ctx context.Context, actor core.Actor) (accounts []*core.Account, _ error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	for _, p := range s.SSO.Providers {
		ids, err := s.unprovisionedAt(ctx, p)
		if err != nil {
			return nil, err
		}

		for _, id := range ids {
			acc, err := s.Store.Account(ctx, id)
			if err != nil {
				return nil, err
			}

			if !acc.Disabled {
				accounts = append(accounts, acc)
			}
		}
	}

	return accounts, nil
}

func (s *Service) unprovisionedAt(ctx context.Context, p *sso.Provider) ([]string, error) {
	provisioned := map[string]bool{}

	for row, err := range userTable(s).All(ctx, core.Query{Where: core.Columns{"provider": p.ID}}) {
		if err != nil {
			return nil, err
		}

		provisioned[row.Key] = true
	}

	if len(provisioned) == 0 {
		return nil, nil
	}

	ids, err := s.SSO.LinkedAccounts(ctx, p)

	return slices.DeleteFunc(ids, func(id string) bool { return provisioned[id] }), err
}
