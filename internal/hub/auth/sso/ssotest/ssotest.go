// Package ssotest is an identity provider for tests. It speaks OpenID Connect, and GitHub's OAuth and API, on 127.0.0.1.
package ssotest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
)

// Client has the options of a provider's description that this one accepts.
const Client = "client-id=hub client-secret=s3cret"

// Claims describe a user. They replace those that the provider sets itself. A key that starts with a slash is the response to
// that path, such as /userinfo or /api/v3/user.
type Claims map[string]any

// Provider signs in every visitor as the same user, without asking.
type Provider struct {
	URL string

	key   *ecdsa.PrivateKey
	now   func() time.Time
	mu    sync.Mutex
	user  Claims
	codes map[string]url.Values // codes has the parameters of each authorization, by its code.
}

// New starts a provider that ends with the test.
func New(t testing.TB, now func() time.Time) *Provider {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	p := &Provider{key: key, now: now, codes: map[string]url.Values{}}
	server := httptest.NewServer(http.HandlerFunc(p.serve))
	t.Cleanup(server.Close)
	p.URL = server.URL

	return p
}

// SetUser sets who signs in next.
func (p *Provider) SetUser(c Claims) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.user = c
}

// LogoutToken returns the token by which the provider reports that a user has signed out.
func (p *Provider) LogoutToken(c Claims) string {
	claims := jwt.MapClaims{
		"iss": p.URL, "aud": "hub", "iat": p.now().Unix(), "exp": p.now().Add(2 * time.Minute).Unix(), "jti": rand.Text(), "sid": rand.Text(),
		"events": Claims{"http://schemas.openid.net/event/backchannel-logout": Claims{}},
	}
	maps.Copy(claims, c)

	signed, _ := jwt.NewWithClaims(jwt.SigningMethodES256, claims).SignedString(p.key) // The hub refuses an empty token.

	return signed
}

// Assertion returns a JWT of a type, such as an ID-JAG.
func (p *Provider) Assertion(kind string, c Claims) string {
	claims := jwt.MapClaims{"iss": p.URL, "iat": p.now().Unix(), "exp": p.now().Add(5 * time.Minute).Unix(), "jti": rand.Text()}
	maps.Copy(claims, c)

	token := jwt.NewWithClaims(jwt.SigningMethodES256, claims)
	token.Header["typ"] = kind
	signed, _ := token.SignedString(p.key) // The hub refuses an empty token.

	return signed
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()

	w.Header().Set("Content-Type", "application/json")

	var out any

	path := r.URL.Path
	switch path {
	case "/.well-known/openid-configuration", "/organizations/v2.0/.well-known/openid-configuration":
		issuer := p.URL
		if strings.HasPrefix(path, "/organizations/") { // Entra ID answers like this for all tenants.
			issuer += "/{tenantid}/v2.0"
		}

		out = Claims{
			"issuer": issuer, "authorization_endpoint": p.URL + "/login/oauth/authorize", "token_endpoint": p.URL + "/login/oauth/access_token",
			"jwks_uri": p.URL + "/keys", "userinfo_endpoint": p.URL + "/userinfo", "id_token_signing_alg_values_supported": []string{"ES256"},
			"end_session_endpoint": p.URL + "/logout",
		}
	case "/keys":
		out = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: p.key.Public(), Algorithm: "ES256"}}}
	case "/login/oauth/authorize":
		q := r.URL.Query()
		code := rand.Text()
		p.codes[code] = q
		http.Redirect(w, r, q.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": {q.Get("state")}}.Encode(), http.StatusFound)

		return
	case "/login/oauth/access_token":
		out = p.tokens(r)
	default:
		out = p.user[path]
		if out == nil && path == "/userinfo" {
			out = Claims{"sub": p.user["sub"]}
		}

		if r.Header.Get("Authorization") != "Bearer access" {
			out = nil
		}
	}

	if out == nil {
		w.WriteHeader(http.StatusBadRequest)
	}

	_ = json.NewEncoder(w).Encode(out) // The client reports it.
}

func (p *Provider) tokens(r *http.Request) any {
	_, secret, ok := r.BasicAuth()
	if !ok {
		secret = r.FormValue("client_secret")
	}

	asked := p.codes[r.FormValue("code")]
	delete(p.codes, r.FormValue("code"))

	if secret != "s3cret" || asked.Get("redirect_uri") != r.FormValue("redirect_uri") ||
		asked.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) {
		return nil
	}

	claims := jwt.MapClaims{"iss": p.URL, "aud": "hub", "nonce": asked.Get("nonce"), "exp": p.now().Add(time.Hour).Unix()}
	if asked.Get("prompt") == "login" && asked.Get("max_age") == "0" {
		claims["auth_time"] = p.now().Unix()
	}

	maps.Copy(claims, p.user)

	signed, err := jwt.NewWithClaims(jwt.SigningMethodES256, claims).SignedString(p.key)
	if err != nil {
		return nil
	}

	return Claims{"access_token": "access", "token_type": "Bearer", "id_token": signed}
}
