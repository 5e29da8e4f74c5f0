package oauth_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core/safehttp"
	"golang.org/x/oauth2"
)

func TestRegistration(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)

	for _, uri := range []string{
		"http://example.com/", "javascript://x/%0aalert(1)", "data:text/html,x", "https://a.example.com/#x", "https://u@a.example.com/", "/back", "https:///x",
	} {
		f.send("POST", "/oauth/register", fmt.Sprintf(`{"redirect_uris": [%q]}`, uri), nil, 400, "invalid_redirect_uri")
	}

	valid := `{"redirect_uris": ["cursor://anysphere.cursor/callback"]`
	for _, more := range []string{
		`"client_name": "a\u202eb"`, `"grant_types": ["password"]`, `"token_endpoint_auth_method": "tls"`, `"x": "` + strings.Repeat("x", 20<<10) + `"`,
	} {
		f.send("POST", "/oauth/register", valid+", "+more+"}", nil, 400, "invalid_client_metadata")
	}

	for range 60 {
		if r := f.send("POST", "/oauth/register", valid+`, "client_id": "mcpm"}`, nil, 201, `"client_secret":"`); strings.Contains(r.text, "mcpm") {
			t.Fatalf("a client chose its ID: %s", r.text)
		}
	}

	f.send("POST", "/oauth/register", valid+"}", nil, 429)
}

func TestClientSecret(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	c := f.register("client_secret_basic")
	token := f.token(c)

	wrong := *c
	for _, wrong.ClientSecret = range []string{"", "guess"} {
		f.refused("invalid_client")(f.refresh(&wrong, token))
	}

	c.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	_, err := f.refresh(c, token)
	f.must(err)
}

func TestUnusedClientsExpire(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	used, unused := f.register("none"), f.register("none")
	token := f.token(used)

	f.pass(25 * time.Hour)
	f.signIn()
	f.page(authURL(unused), "", 400, "has expired")

	for range 6 {
		var err error

		f.pass(28 * 24 * time.Hour)
		token, err = f.refresh(used, token)
		f.must(err)
	}
}

// documents serves client ID metadata documents, and counts the requests.
func documents(t *testing.T) (*httptest.Server, *atomic.Int64) {
	requests := new(atomic.Int64)

	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)

		id, more := "https://"+r.Host+r.URL.Path, ""

		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/client.json", http.StatusFound)
			return
		case "/copy":
			id += "-of-another"
		case "/secret":
			more = `, "token_endpoint_auth_method": "client_secret_basic"`
		case "/signed":
			more = `, "token_endpoint_auth_method": "private_key_jwt", "token_endpoint_auth_methods_supported": ["private_key_jwt"]`
		case "/chatgpt":
			more = `, "token_endpoint_auth_method": "private_key_jwt", "token_endpoint_auth_methods_supported": ["none", "private_key_jwt"],
				"grant_types": ["authorization_code", "refresh_token"], "response_types": ["code"], "token_endpoint_auth_signing_alg": "RS256"`
		case "/large":
			more = strings.Repeat(" ", 20<<10)
		}

		fmt.Fprintf(w, `{"client_id": %q, "client_name": "Editor", "redirect_uris": ["http://127.0.0.1/callback"]%s}`, id, more)
	}))
	t.Cleanup(server.Close)

	return server, requests
}

func TestClientIDMetadataDocument(t *testing.T) {
	t.Parallel()

	server, requests := documents(t)
	f := newFixture(t, "", server.Client())
	c := f.config(server.URL + "/client.json")

	f.page(authURL(c), "", 200, "Editor", "<dd>"+server.Listener.Addr().String(), "A program on this computer")
	f.me(f.token(c).AccessToken, 200)

	f.pass(11 * time.Minute)
	f.token(c)

	if n := requests.Load(); n != 2 {
		t.Errorf("the document was fetched %d times, want once in ten minutes", n)
	}

	for path, want := range map[string]string{
		"/moved": "Cannot read", "/large": "Cannot read", "/copy": "another client_id", "/secret": "none", "": "with a path", "/a/../client.json": "dot segments",
	} {
		f.page(authURL(f.config(server.URL+path)), "", 400, want)
	}
}

func TestDocumentWithSeveralAuthMethods(t *testing.T) {
	t.Parallel()

	server, _ := documents(t)
	f := newFixture(t, "", server.Client())
	c := f.config(server.URL + "/chatgpt")

	token, err := f.refresh(c, f.token(c, param("resource", f.BaseURL+"/mcp?login")))
	f.must(err)
	f.send("POST", "/mcp?login", listTools, bearer(token.AccessToken), 200, "search_servers")

	f.page(authURL(f.config(server.URL+"/signed")), "", 400, "none")
}

func TestDocumentsOnThisMachineAreRefused(t *testing.T) {
	t.Parallel()

	server, requests := documents(t)
	f := newFixture(t, "", safehttp.NewClient(safehttp.Options{}))

	if page := f.page(authURL(f.config(server.URL+"/client.json")), "", 400, "Cannot read"); requests.Load() > 0 || strings.Contains(page.text, "not allowed") {
		t.Errorf("%d requests: %s", requests.Load(), page.text)
	}
}
