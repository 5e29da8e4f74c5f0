// Package scim lets an identity provider create, change, and deactivate accounts and groups with SCIM 2.0 (RFC 7643 and RFC 7644).
// A token belongs to one provider of single sign-on, and only reaches the users and groups of that provider.
package scim

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Records
	core.Members
}

// Config configures provisioning.
type Config struct {
	Store     Store
	Auth      *auth.Service
	SSO       *sso.Service
	Ownership *ownership.Service
	BaseURL   string
	Now       func() time.Time
	Log       *slog.Logger

	// Remind notifies the administrators. Only requests of a provider call it.
	Remind func(context.Context, core.Reminder) error
}

// Service provisions accounts.
type Service struct {
	Config

	grouping sync.Mutex // grouping is held while groups change, because a role can depend on several of them.
}

// resource is a user, or a group without its members.
type resource struct {
	Provider string    `json:"provider"`
	Values   object    `json:"values"`
	Modified time.Time `json:"modified"`
}

type stored = core.Row[resource]

func New(c Config) *Service {
	return &Service{Config: c}
}

// userTable has the ID of a user's account as key and owner.
func userTable(s *Service) core.Table[resource] {
	return core.Table[resource]{Store: s.Store, Kind: "user", Name: "scim_users", Columns: func(r resource) core.Columns {
		name := r.Values["name"]

		return core.Columns{
			"provider":    r.Provider,
			"name":        fold(r.Values["userName"]),
			"external_id": text(r.Values["externalId"]),
			"email":       addressOf(r.Values),
			"person":      fold(r.Values["displayName"]) + " " + fold(field(name, "givenName")) + " " + fold(field(name, "familyName")),
		}
	}}
}

func groupTable(s *Service) core.Table[resource] {
	return core.Table[resource]{Store: s.Store, Kind: "group", Name: "scim_groups", Columns: func(r resource) core.Columns {
		return core.Columns{"provider": r.Provider, "name": fold(r.Values["displayName"]), "external_id": text(r.Values["externalId"])}
	}}
}

// memberTable has an account as owner, and the ID of a group as value.
func memberTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "group member", Name: "scim_members", Columns: func(id string) core.Columns {
		return core.Columns{"group_id": id}
	}}
}

// deletedTable has the last externalId of each account whose user was deleted.
func deletedTable(s *Service) core.Table[string] {
	return core.Table[string]{Store: s.Store, Kind: "deleted SCIM user"}
}

func tokenTable(s *Service) core.Table[Token] {
	return core.Table[Token]{Store: s.Store, Kind: "SCIM token", Name: "scim_tokens"}
}

// caller is the holder of a valid token. Only authorize creates one.
type caller struct {
	core.Actor

	provider *sso.Provider
}

// find returns a user or a group of the caller's provider.
func (s *Service) find(ctx context.Context, c caller, k *kind, id string) (*stored, error) {
	row, err := tableOf(s, k).Get(ctx, id)
	if core.KindOf(err) == core.NotFound || (err == nil && row.Value.Provider != c.provider.ID) {
		return nil, core.Errorf(core.NotFound, "no %s has the ID %.60q", tableOf(s, k).Kind, id)
	}

	return row, err
}

func tableOf(s *Service, k *kind) core.Table[resource] {
	if k == groupKind {
		return groupTable(s)
	}

	return userTable(s)
}

// checkUnique fails if a resource other than id has the name in values.
func (s *Service) checkUnique(ctx context.Context, c caller, k *kind, id string, values object) error {
	rows, err := tableOf(s, k).Page(ctx, core.Query{Where: core.Columns{"provider": c.provider.ID, "name": fold(values[k.label])}, Limit: 1})
	if err == nil && len(rows) > 0 && rows[0].Key != id {
		return core.Errorf(core.Exists, "another %s has the %s %.80q", tableOf(s, k).Kind, k.label, values[k.label])
	}

	return err
}

// Count returns to an administrator how many users and groups a provider has provisioned.
func (s *Service) Count(ctx context.Context, actor core.Actor, provider string) (users, groups int, err error) {
	if !actor.Admin() {
		return 0, 0, core.Errorf(core.Forbidden, "only administrators can see what is provisioned")
	}

	q := core.Query{Where: core.Columns{"provider": provider}}
	if users, err = userTable(s).Count(ctx, q); err != nil {
		return 0, 0, err
	}

	groups, err = groupTable(s).Count(ctx, q)

	return users, groups, err
}

// Export returns what a provider has stored about the actor, for the export of personal data.
func (s *Service) Export(ctx context.Context, actor core.Actor) (any, error) {
	row, err := userTable(s).GetOrNew(ctx, actor.AccountID)
	if err != nil {
		return nil, err
	}

	if row.Revision == 0 {
		return nil, nil
	}

	groups, err := s.groupNames(ctx, row.Value.Provider, row.Key, "")

	return object{"provider": row.Value.Provider, "user": row.Value.Values, "groups": groups}, err
}
