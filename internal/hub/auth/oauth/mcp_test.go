package oauth_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	sdkauth "github.com/modelcontextprotocol/go-sdk/auth"
	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/modelcontextprotocol/go-sdk/oauthex"
)

const listTools = `{"jsonrpc": "2.0", "id": 1, "method": "tools/list"}`

func TestMCPClientSignsIn(t *testing.T) {
	t.Parallel()

	server, _ := documents(t)

	for prefix, config := range map[string]sdkauth.AuthorizationCodeHandlerConfig{
		"": {
			DynamicClientRegistrationConfig: &sdkauth.DynamicClientRegistrationConfig{
				Metadata: &oauthex.ClientRegistrationMetadata{ClientName: "Editor", RedirectURIs: []string{callback}},
			},
		},
		"/hub": {ClientIDMetadataDocumentConfig: &sdkauth.ClientIDMetadataDocumentConfig{URL: server.URL + "/client.json"}},
	} {
		f := newFixture(t, prefix, server.Client())

		config.RedirectURL = callback
		config.AuthorizationCodeFetcher = func(_ context.Context, args *sdkauth.AuthorizationArgs) (*sdkauth.AuthorizationResult, error) {
			f.page(args.URL, "", 200, "Editor", "MCP tools")
			q := f.decide(args.URL, "allow")

			return &sdkauth.AuthorizationResult{Code: q.Get("code"), State: q.Get("state"), Iss: q.Get("iss")}, nil
		}

		handler, err := sdkauth.NewAuthorizationCodeHandler(&config)
		f.must(err)

		client := mcp.NewClient(&mcp.Implementation{Name: "test", Version: "1"}, nil)
		session, err := client.Connect(t.Context(), &mcp.StreamableClientTransport{Endpoint: f.BaseURL + "/mcp?login", OAuthHandler: handler}, nil)
		f.must(err)

		if tools, err := session.ListTools(t.Context(), nil); err != nil || len(tools.Tools) == 0 {
			t.Errorf("%v, %v", tools, err)
		}

		f.must(session.Close())
		f.page("/account/connections", "", 200, "Editor", "Read, MCP only")
	}
}

func TestMCPChallenge(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "/hub", nil)
	token := f.token(f.register("none"), param("resource", f.BaseURL+"/mcp"))

	f.send("POST", "/mcp", listTools, nil, 200, "search_servers")
	f.send("POST", "/mcp", listTools, http.Header{"Authorization": {"Basic cHJveHk6cHJveHk="}}, 200)
	f.send("POST", "/mcp?login", listTools, bearer(token.AccessToken), 200)
	f.pass(time.Hour)

	metadata := `resource_metadata="` + f.BaseURL + "/.well-known/oauth-protected-resource/mcp"
	for want, r := range map[string]reply{
		`Bearer ` + metadata + `?login", scope="read"`:                        f.send("POST", "/mcp?login", listTools, nil, 401),
		`Bearer error="invalid_token", ` + metadata + `", scope="read"`:       f.send("POST", "/mcp", listTools, bearer(token.AccessToken), 401),
		`Bearer error="invalid_token", ` + metadata + `?login", scope="read"`: f.send("POST", "/mcp?login", listTools, bearer("wrong"), 401),
	} {
		if got := r.Header.Get("WWW-Authenticate"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTokenForMCPIsValidOnlyThere(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c, resource := f.register("none", "publish"), param("resource", f.BaseURL+"/mcp")

	f.refused("invalid_target")(f.exchange(c, f.decide(authURL(c, resource), "allow").Get("code"), param("resource", f.BaseURL)))

	narrowed, err := f.exchange(c, f.decide(authURL(c), "allow").Get("code"), resource)
	f.must(err)
	refreshed, err := f.refresh(c, f.token(c, resource))
	f.must(err)

	for _, token := range []string{narrowed.AccessToken, refreshed.AccessToken} {
		if actor, err := f.ActorAt(t.Context(), f.MCP(), "Bearer "+token, ""); err != nil || actor.Name != "ada" || actor.Can(core.ScopePublish) {
			t.Errorf("%+v: %v", actor, err)
		}

		f.send("POST", "/mcp?login", listTools, bearer(token), 200)
		f.me(token, 401)
		f.send("GET", "/account", "", http.Header{"Cookie": {"mcphub_access=" + token}}, 303)

		if _, err := f.Auth.Keys.Basic(t.Context(), "ada", token, ""); core.KindOf(err) != core.Unauthenticated {
			t.Errorf("docker login: %v", err)
		}
	}
}

func TestMetadata(t *testing.T) {
	t.Parallel()

	for _, prefix := range []string{"", "/hub", "/mcp"} {
		f := newFixture(t, prefix, nil)
		origin := strings.TrimSuffix(f.BaseURL, prefix)

		for _, address := range []string{origin + "/.well-known/oauth-authorization-server" + prefix, f.BaseURL + "/.well-known/oauth-authorization-server"} {
			m, err := oauthex.GetAuthServerMeta(t.Context(), address, f.BaseURL, nil)
			if err != nil || m == nil || m.RevocationEndpoint != f.BaseURL+"/oauth/revoke" {
				t.Errorf("%s: %+v, %v", address, m, err)
			}
		}

		for address, resource := range map[string]string{
			origin + "/.well-known/oauth-protected-resource" + prefix + "/mcp": f.BaseURL + "/mcp", f.BaseURL + "/.well-known/oauth-protected-resource": f.BaseURL,
		} {
			m, err := oauthex.GetProtectedResourceMetadata(t.Context(), address, resource, nil)
			if err != nil || m == nil || m.AuthorizationServers[0] != f.BaseURL {
				t.Errorf("%s: %+v, %v", address, m, err)
			}
		}

		if f.send("OPTIONS", "/oauth/token", "", nil, 204).Header.Get("Access-Control-Allow-Origin") != "*" {
			t.Error("applications in a browser cannot get tokens")
		}
	}
}
