package sso

import (
	"context"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/golang-jwt/jwt/v5"
	"github.com/mcphub/mcphub/internal/core"
)

// assertionType marks an Identity Assertion JWT Authorization Grant (ID-JAG). It keeps an ID token from being used as one.
const assertionType = "oauth-id-jag+jwt"

// Assertion is a provider's statement that an application may act for one of its users.
type Assertion struct {
	Account   *core.Account
	Login     core.Login
	ClientID  string
	Resources []string
	Scopes    []string
}

// TakesAssertions reports whether a provider can decide for its users. Only that of the hub's own company can.
func (s *Service) TakesAssertions() bool {
	return slices.ContainsFunc(s.Providers, func(p *Provider) bool { return p.company })
}

func badAssertion(format string, args ...any) error {
	return core.Errorf(core.Unauthenticated, "the assertion is refused: "+format, args...)
}

// Asserted verifies an ID-JAG for this hub. It fails with Unauthenticated if it is invalid.
func (s *Service) Asserted(ctx context.Context, text string) (*Assertion, error) {
	p, signed, err := s.verifyAssertion(ctx, text)
	if err != nil {
		return nil, err
	}

	if signed.text("sub") == "" || signed.text("jti") == "" || signed["iat"] == nil {
		return nil, badAssertion("it lacks sub, jti, or iat")
	}

	if signed["cnf"] != nil {
		return nil, badAssertion("it is bound to a key, which this hub cannot check")
	}

	// An assertion has no groups, so it cannot decide about a first sign-in.
	identity, err := identityTable(s).Get(ctx, p.key(&profile{Subject: signed.text("sub")}))
	if core.KindOf(err) == core.NotFound {
		return nil, badAssertion("its user must first sign in once at %s", s.BaseURL)
	}

	if err != nil {
		return nil, err
	}

	account, err := s.Store.Account(ctx, identity.Owner)
	if err != nil {
		return nil, err
	}

	return &Assertion{
		Account:   account,
		Login:     core.Login{Method: p.ID, Factor: max(factorOf(signed.list("amr")), p.factor)},
		ClientID:  signed.text("client_id"),
		Resources: signed.list("resource"),
		Scopes:    strings.Fields(signed.text("scope")),
	}, nil
}

func (s *Service) verifyAssertion(ctx context.Context, text string) (*Provider, claims, error) {
	var stated jwt.RegisteredClaims

	unverified, _, err := jwt.NewParser().ParseUnverified(text, &stated)
	if err != nil {
		return nil, nil, badAssertion("it is not a JWT")
	}

	if unverified.Header["typ"] != assertionType {
		return nil, nil, badAssertion("its typ is not %s", assertionType)
	}

	if len(stated.Audience) != 1 || strings.TrimSuffix(stated.Audience[0], "/") != s.BaseURL {
		return nil, nil, badAssertion("its aud is not only %s", s.BaseURL)
	}

	i := slices.IndexFunc(s.Providers, func(p *Provider) bool { return p.company && p.issuer == stated.Issuer })
	if i < 0 {
		return nil, nil, badAssertion("%.100q is not the issuer of a provider with the option company", stated.Issuer)
	}

	ctx, cancel := s.providerContext(ctx)
	defer cancel()

	p, found, err := s.discoverProvider(ctx, s.Providers[i].ID)
	if err != nil {
		return nil, nil, err
	}

	token, err := found.Verifier(&oidc.Config{ClientID: stated.Audience[0], Now: s.Now}).Verify(ctx, text)
	if err != nil {
		return nil, nil, badAssertion("%v", err)
	}

	var signed claims

	err = token.Claims(&signed)

	return p, signed, err
}
