package oauth

import (
	"context"
	"net/url"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

// assertionProfile announces enterprise-managed authorization, in which the company's provider consents instead of the user.
const assertionProfile = "urn:ietf:params:oauth:grant-profile:id-jag"

func (s *Service) takesAssertions() bool { return s.SSO != nil && s.SSO.TakesAssertions() }

// redeemAssertion gives no refresh token, so that the provider decides again after each access token.
func (s *Service) redeemAssertion(ctx context.Context, cred Credentials, form url.Values, requestID string) (*Tokens, error) {
	assertion, err := s.SSO.Asserted(ctx, form.Get("assertion"))
	if err != nil {
		return nil, asInvalidGrant(err)
	}

	if assertion.ClientID != cred.ID || cred.ID == mcpm.ID {
		return nil, refuse(InvalidGrant, "the assertion is for another application")
	}

	c, err := s.client(ctx, cred.ID) // An application with a metadata document has not been here before.
	if err != nil {
		return nil, err
	}

	if err := c.authenticate(cred.Secret); err != nil {
		return nil, err
	}

	login := assertion.Login
	login.Application = c.ID

	login.Resource, err = s.assertedResource(assertion, form.Get("resource"))
	if err != nil {
		return nil, err
	}

	if err := s.extendClient(ctx, c); err != nil {
		return nil, err
	}

	session, err := s.Auth.Sessions.StartBrief(ctx, assertion.Account, login, []core.Scope{core.ScopeRead}, requestID)
	if err != nil {
		return nil, asInvalidGrant(err)
	}

	tokens := s.tokens(c, session)
	tokens.Refresh = ""

	return tokens, nil
}

// assertedResource returns the MCP server that the provider has allowed. wanted chooses among several.
func (s *Service) assertedResource(a *sso.Assertion, wanted string) (string, error) {
	if len(a.Scopes) > 0 && !slices.Contains(a.Scopes, string(core.ScopeRead)) {
		return "", refuse(InvalidScope, "the assertion does not have the scope read")
	}

	if wanted == "" && len(a.Resources) == 1 {
		wanted = a.Resources[0]
	}

	resource, err := s.resource(url.Values{"resource": {wanted}})
	if err != nil {
		return "", err
	}

	if resource == "" || !slices.Contains(a.Resources, wanted) {
		return "", refuse(InvalidTarget, "the claim resource must name the hosted endpoint, or %s", s.MCP())
	}

	return resource, nil
}
