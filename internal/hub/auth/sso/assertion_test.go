package sso_test

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/oauth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso/ssotest"
)

type unlimited struct{ core.Limiter }

func (unlimited) Allow(context.Context, string, core.Rate) core.Allowance {
	return core.Allowance{OK: true}
}

func TestEnterpriseManagedAuthorization(t *testing.T) {
	t.Parallel()

	const (
		kind  = "oauth-id-jag+jwt"
		grant = "urn:ietf:params:oauth:grant-type:jwt-bearer"
	)

	f := newFixture(t, "company", "")
	f.signIn(user("ada"))

	server := oauth.New(oauth.Config{
		Store: f.Store.(oauth.Store), Auth: f.Auth, SSO: f.Service, Limiter: unlimited{}, HTTP: http.DefaultClient, BaseURL: f.BaseURL, Now: f.Now,
	})
	if server.Metadata()["authorization_grant_profiles_supported"] == nil {
		t.Error("the metadata do not announce the profile")
	}

	client, err := server.Register(t.Context(), oauth.Metadata{GrantTypes: []string{grant}, AuthMethod: "client_secret_basic"}, "")
	f.must(err)

	office := f.BaseURL + "/connect/acme/office"
	valid := claims{"iss": f.provider.URL, "sub": "id-ada", "aud": f.BaseURL, "client_id": client.ID, "resource": office, "scope": "read"}
	with := func(name string, value any) string {
		changed := maps.Clone(valid)
		changed[name] = value

		return f.provider.Assertion(kind, changed)
	}
	redeem := func(assertion, secret, resource string) (*oauth.Tokens, error) {
		form := url.Values{"grant_type": {grant}, "assertion": {assertion}, "resource": {resource}}
		return server.Token(t.Context(), oauth.Credentials{ID: client.ID, Secret: secret}, form, "")
	}

	good := f.provider.Assertion(kind, valid)

	for name, c := range map[string]struct {
		assertion, secret, resource string
		want                        oauth.Code
	}{
		"an ID token":      {assertion: f.provider.Assertion("JWT", valid)},
		"another key":      {assertion: ssotest.New(t, f.Now).Assertion(kind, valid)},
		"another issuer":   {assertion: with("iss", "https://other.example.com")},
		"another audience": {assertion: with("aud", "hub")},
		"two audiences":    {assertion: with("aud", []string{f.BaseURL, "other"})},
		"another client":   {assertion: with("client_id", "other")},
		"expired":          {assertion: with("exp", 1)},
		"no ID":            {assertion: with("jti", "")},
		"bound to a key":   {assertion: with("cnf", claims{"jkt": "x"})},
		"an unknown user":  {assertion: with("sub", "id-ben")},
		"another scope":    {assertion: with("scope", "mail"), want: oauth.InvalidScope},
		"the whole hub":    {assertion: with("resource", f.BaseURL), want: oauth.InvalidTarget},
		"another endpoint": {assertion: good, resource: office + "2", want: oauth.InvalidTarget},
		"the wrong secret": {assertion: good, secret: "wrong", want: oauth.InvalidClient},
	} {
		_, err := redeem(c.assertion, cmp.Or(c.secret, client.Secret), c.resource)
		if oauth.CodeOf(err) != cmp.Or(c.want, oauth.InvalidGrant) {
			t.Errorf("%s: %v", name, err)
		}
	}

	tokens, err := redeem(good, client.Secret, "")
	f.must(err)

	actor, err := server.ActorAt(t.Context(), office, "Bearer "+tokens.Access, "")
	f.must(err)

	if actor.Name != "ada" || tokens.Refresh != "" {
		t.Errorf("the token is for %q, with the refresh token %q", actor.Name, tokens.Refresh)
	}

	_, err = server.ActorAt(t.Context(), server.MCP(), "Bearer "+tokens.Access, "")
	f.refused(err, "only valid for")
}
