// Package sso signs users in with GitHub, Google, or any OpenID Connect provider. An identity is an issuer and a subject, which
// never change; names and email addresses do.
package sso

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"golang.org/x/oauth2"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Sessions
	core.Tokens
	core.Records
	core.Members
	core.Succession
}

// Config configures signing in.
type Config struct {
	Providers []*Provider
	Store     Store
	Auth      *auth.Service
	HTTP      *http.Client // HTTP is for the providers, which the operator chose.
	BaseURL   string
	Now       func() time.Time
	Log       *slog.Logger // Log may be nil.

	// Affiliate makes the memberships that a source gave an account equal to want.
	Affiliate func(ctx context.Context, accountID, source string, want []core.Affiliation) error
}

// Service signs users in.
type Service struct {
	Config

	Directory Directory // Directory may be nil.
}

// New returns a Service. It does not connect to providers, so the hub starts while one is down.
func New(c Config) *Service {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}

	return &Service{Config: c}
}

func identityTable(s *Service) core.Table[Identity] {
	return core.Table[Identity]{Store: s.Store, Kind: "identity", Name: "identities"}
}

// profile has the claims of a provider about a user.
type profile struct {
	Subject  string
	ObjectID string // ObjectID is Entra ID's ID of the user. Unlike Subject, it is the same for all applications.
	Username string
	Name     string // Name is the full name.
	Email    string // Email is only set if the provider verified it.
	Groups   []string
	IDToken  string
	Factor   core.Factor
	At       time.Time // At is when the user signed in at the provider, or zero.

	Gap    *gap  // Gap says why Groups may be incomplete, or is nil.
	Unsure error // Unsure says why it is unknown whether the address is verified.
}

// protocol is the way to talk to a type of provider.
type protocol interface {
	endpoint(ctx context.Context) (oauth2.Endpoint, error)
	profile(ctx context.Context, token *oauth2.Token, nonce string, now func() time.Time) (*profile, error)
}

func (s *Service) provider(id string) (*Provider, error) {
	for _, p := range s.Providers {
		if p.ID == id {
			return p, nil
		}
	}

	return nil, core.Errorf(core.NotFound, "this hub has no sign-in provider %.50q", id).WithHint("choose one on the sign-in page")
}
