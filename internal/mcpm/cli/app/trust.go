package app

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/signin"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// TrustStore returns the shared verifier of the responses of hubs.
func (a *App) TrustStore() *verify.TrustStore {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.trustStore == nil {
		a.trustStore = &verify.TrustStore{
			Machine: a.Machine(),
			Now:     a.Now,
			Report:  a.IO,
			Warning: func() []*proof.Policy { return a.Managed().Policies(true) },
		}
		a.trustStore.AskAboutPackage = a.packagePolicies
	}

	return a.trustStore
}

// TrustRoot returns the trust root that this machine keeps for a hub. If online is set and --offline is not, it first
// asks the hub for newer versions. It fails with NotFound for a hub that signs nothing or was never asked, and with
// Integrity if the hub is not the known one.
func (a *App) TrustRoot(ctx context.Context, hubURL string, online bool) (*proof.Root, error) {
	var c *wire.Client

	if online && !a.Offline {
		var err error
		if c, err = a.ClientAt(hubURL); err != nil {
			return nil, err
		}
	}

	return a.TrustStore().Root(ctx, hubURL, c)
}

// SignIn returns the store of the token for a remote server.
func (a *App) SignIn(p store.Project, name core.Name) signin.Store {
	return signin.Store{Values: a.Values(), HTTP: a.HTTP, UserAgent: "mcpm/" + Version, Now: a.Now, Lender: a.endpointTokens, Project: p, Name: name}
}

// endpointTokens lets the user's login at the hub count for its hosted endpoints. It returns nil for other addresses.
func (a *App) endpointTokens(address string) signin.Tokens {
	s, err := a.Settings()
	if err != nil {
		return nil
	}

	if wire.EndpointAt(s.Registry, address) == "" {
		return nil
	}

	return func(ctx context.Context, refused string) (string, error) {
		token, err := a.token(ctx, s.Registry, refused)
		if err != nil {
			return "", err
		}

		if token == "" || token == refused {
			return "", core.Errorf(core.Unauthenticated, "%s needs your login, or a key for only this endpoint", address).WithHint("mcpm login")
		}

		return token, nil
	}
}
