package sso

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
)

// maxNames limits the names of one account, because some providers let users rename themselves.
const maxNames = 50

// nameKind says which claim a name is from.
type nameKind string

const (
	objectID        nameKind = "oid"
	verifiedAddress nameKind = "email"
	username        nameKind = "preferred_username"
)

// knownName is a name with which a user has signed in. Provisioning finds their account by it.
type knownName struct {
	Name     string `json:"name"`     // Name is a result of nameOf.
	Identity string `json:"identity"` // The name only counts while the account has the identity with this key.
}

func nameTable(s *Service) core.Table[knownName] {
	return core.Table[knownName]{Store: s.Store, Kind: "name of an identity", Name: "identity_names", Columns: func(n knownName) core.Columns {
		return core.Columns{"name": n.Name}
	}}
}

func (p *Provider) nameOf(kind nameKind, value string) string {
	return digest.SHA256(core.JSON([]string{p.issuer, string(kind), strings.ToLower(value)}))
}

func (s *Service) rememberNames(ctx context.Context, p *Provider, identity *core.Row[Identity], user *profile) error {
	names := map[nameKind]string{objectID: user.ObjectID, username: user.Username}
	if isPlainAddress(user.Email) {
		names[verifiedAddress] = user.Email
	}

	known, err := nameTable(s).List(ctx, identity.Owner)
	if err != nil {
		return err
	}

	have := map[string]bool{}
	for _, row := range known {
		have[row.Key] = true
	}

	for kind, value := range names {
		name := knownName{Name: p.nameOf(kind, value), Identity: identity.Key}
		key := digest.SHA256(core.JSON([]any{name, identity.Owner}))

		if value == "" || have[key] || len(known) >= maxNames {
			continue
		}

		err := nameTable(s).Save(ctx, &core.Row[knownName]{Key: key, Owner: identity.Owner, Value: name}, core.Event{})
		if err != nil && !core.LostRace(err) {
			return err
		}
	}

	return nil
}

func (s *Service) accountsNamed(ctx context.Context, p *Provider, kind nameKind, value string) (ids []string, _ error) {
	for row, err := range nameTable(s).All(ctx, core.Query{Where: core.Columns{"name": p.nameOf(kind, value)}}) {
		if err != nil {
			return nil, err
		}

		identity, err := identityTable(s).GetOrNew(ctx, row.Value.Identity)
		if err != nil {
			return nil, err
		}

		if identity.Owner == row.Owner {
			ids = append(ids, row.Owner)
		}
	}

	return ids, nil
}

// AccountsWithID returns the IDs of the accounts whose user has a subject or an object ID. Users can change neither.
func (s *Service) AccountsWithID(ctx context.Context, p *Provider, id string) ([]string, error) {
	row, err := identityTable(s).GetOrNew(ctx, p.key(&profile{Subject: id}))
	if err != nil {
		return nil, err
	}

	if row.Revision > 0 {
		return []string{row.Owner}, nil
	}

	return s.accountsNamed(ctx, p, objectID, id)
}

// AccountsWithName returns the IDs of the accounts whose user has ever signed in with a username or a verified address. That is
// no proof of who has the name today.
func (s *Service) AccountsWithName(ctx context.Context, p *Provider, name string) ([]string, error) {
	byUsername, err := s.accountsNamed(ctx, p, username, name)
	if err != nil {
		return nil, err
	}

	byAddress, err := s.accountsNamed(ctx, p, verifiedAddress, name)

	return append(byUsername, byAddress...), err
}
