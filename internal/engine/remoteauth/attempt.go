package remoteauth

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/go-sdk/oauthex"
	"golang.org/x/oauth2"
)

const offlineAccess = "offline_access"

// Application is the OAuth client that signs the user in.
type Application struct {
	Name     string
	Callback string
	Scopes   []string // Scopes are requested besides those that the server names.
	Brief    bool     // Brief does not ask for a sign-in that outlasts the user's session at the provider.

	// ID and Secret are those of an application that a person has registered. Without an ID, it registers itself.
	ID, Secret string
}

// Attempt is a sign-in that waits for the browser. It contains secrets.
type Attempt struct {
	Session     Session `json:"session"`
	State       string  `json:"state"`
	Verifier    string  `json:"verifier"`
	Callback    string  `json:"callback"`
	Issuer      string  `json:"issuer"`
	NamesIssuer bool    `json:"namesIssuer"` // The authorization server says that its answers have iss (RFC 9207).
}

// Begin returns an attempt, and the page at which the user signs in.
func (c *Challenge) Begin(ctx context.Context, client *http.Client, a Application) (*Attempt, *url.URL, error) {
	resource := c.resource(ctx, client)

	provider, err := providerOf(ctx, client, resource)
	if err != nil {
		return nil, nil, err
	}

	session, err := a.register(ctx, client, provider)
	if err != nil {
		return nil, nil, err
	}

	session.URL = c.address
	session.Resource = resource.Resource
	session.TokenURL = provider.TokenEndpoint
	session.Scopes = c.scopes(resource, provider, a)

	attempt := &Attempt{
		Session:     session,
		State:       rand.Text(),
		Verifier:    oauth2.GenerateVerifier(),
		Callback:    a.Callback,
		Issuer:      provider.Issuer,
		NamesIssuer: provider.AuthorizationResponseIssParameterSupported,
	}

	page, err := attempt.page(provider.AuthorizationEndpoint)

	return attempt, page, err
}

func (c *Challenge) scopes(resource *oauthex.ProtectedResourceMetadata, provider *oauthex.AuthServerMeta, a Application) []string {
	named := strings.Fields(c.params["scope"])
	if len(named) == 0 {
		named = resource.ScopesSupported
	}

	all := slices.Concat(named, a.Scopes)
	if a.Brief {
		all = slices.DeleteFunc(all, func(scope string) bool { return scope == offlineAccess })
	} else if slices.Contains(provider.ScopesSupported, offlineAccess) {
		all = append(all, offlineAccess)
	}

	slices.Sort(all)

	return slices.Compact(all)
}

// register returns a session with the credentials of the application.
func (a Application) register(ctx context.Context, client *http.Client, provider *oauthex.AuthServerMeta) (Session, error) {
	if a.ID != "" {
		return Session{ClientID: a.ID, ClientSecret: a.Secret, Style: styleFor(provider.TokenEndpointAuthMethodsSupported...)}, nil
	}

	if provider.RegistrationEndpoint == "" {
		return Session{}, errors.New("its authorization server does not register applications")
	}

	kind := "web"
	if strings.HasPrefix(a.Callback, "http://") {
		kind = "native"
	}

	registered, err := oauthex.RegisterClient(ctx, provider.RegistrationEndpoint, &oauthex.ClientRegistrationMetadata{
		ClientName:              a.Name,
		ApplicationType:         kind,
		RedirectURIs:            []string{a.Callback},
		TokenEndpointAuthMethod: "none",
		GrantTypes:              []string{"authorization_code", "refresh_token"},
		ResponseTypes:           []string{"code"},
	}, client)
	if err != nil {
		return Session{}, err
	}

	return Session{ClientID: registered.ClientID, ClientSecret: registered.ClientSecret, Style: styleFor(registered.TokenEndpointAuthMethod)}, nil
}

// styleFor returns where the secret of an application goes, given the methods that an authorization server names.
func styleFor(methods ...string) oauth2.AuthStyle {
	switch {
	case slices.Contains(methods, "client_secret_post"):
		return oauth2.AuthStyleInParams
	case slices.Contains(methods, "client_secret_basic"):
		return oauth2.AuthStyleInHeader
	}

	return oauth2.AuthStyleAutoDetect
}

func (a *Attempt) page(endpoint string) (*url.URL, error) {
	config := oauth2.Config{ClientID: a.Session.ClientID, Endpoint: oauth2.Endpoint{AuthURL: endpoint}, RedirectURL: a.Callback, Scopes: a.Session.Scopes}
	address := config.AuthCodeURL(a.State, oauth2.S256ChallengeOption(a.Verifier), oauth2.SetAuthURLParam("resource", a.Session.Resource))

	page, err := url.Parse(address)
	if err != nil {
		return nil, err
	}

	if !isProtected(page) {
		return nil, core.Errorf(core.Forbidden, "the sign-in page %s does not use https", progress.Clean(endpoint))
	}

	return page, nil
}

// Finish exchanges the code in the browser's answer for tokens. The caller has compared the state.
func (a *Attempt) Finish(ctx context.Context, client *http.Client, code, issuer string, now time.Time) (*Session, error) {
	if issuer != a.Issuer && (issuer != "" || a.NamesIssuer) {
		return nil, fmt.Errorf("the answer names the issuer %.100q instead of %.100q", issuer, a.Issuer)
	}

	session := a.Session
	form := url.Values{"grant_type": {"authorization_code"}, "code": {code}, "redirect_uri": {a.Callback}, "code_verifier": {a.Verifier}}

	guessing := session.Style == oauth2.AuthStyleAutoDetect && session.ClientSecret != ""
	if guessing {
		session.Style = oauth2.AuthStyleInHeader
	}

	err := session.requestTokens(ctx, client, form, now)
	if err != nil && guessing && !a.MustBeBrief(err) {
		session.Style = oauth2.AuthStyleInParams
		err = session.requestTokens(ctx, client, form, now)
	}

	if refusal, ok := errors.AsType[Refusal](err); ok {
		return nil, refusal
	}

	if err != nil {
		return nil, errors.New(err.Error()) // The kind would suggest that the user's own session has ended.
	}

	return &session, nil
}

// Refusal is the error code of an authorization server.
type Refusal string

func (r Refusal) Error() string {
	return fmt.Sprintf("its authorization server answered %.60q", string(r))
}

// MustBeBrief reports whether a failed attempt is worth repeating with Application.Brief. A provider can list offline access, and
// still refuse it to a user or an application. Keycloak only says so when the code is exchanged, with not_allowed.
func (a *Attempt) MustBeBrief(err error) bool {
	refusal, _ := errors.AsType[Refusal](err)
	return slices.Contains(a.Session.Scopes, offlineAccess) && (refusal == "invalid_scope" || refusal == "not_allowed")
}
