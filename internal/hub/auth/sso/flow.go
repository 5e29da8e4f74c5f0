package sso

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"golang.org/x/oauth2"
)

// FlowTTL is how long a user has to sign in at the provider.
const FlowTTL = 10 * time.Minute

const (
	providerTimeout = 20 * time.Second
	clockSkew       = time.Minute
)

// Purpose is why a user goes to a provider.
type Purpose string

// Purposes.
const (
	SignIn      Purpose = "sign-in"
	SignInAgain Purpose = "sign-in-again" // SignInAgain follows a sign-out, so the provider asks who the user is.
	Link        Purpose = "link"          // Link adds the identity to the signed-in account.
	Confirm     Purpose = "confirm"       // Confirm proves again who the user is.
)

// flow is a visit to a provider. The browser keeps it, encrypted, so visitors cannot fill the database.
type flow struct {
	Purpose                Purpose
	State, Nonce, Verifier string
	Session                string // Session is the session that links or confirms.
	Next                   string
	Started                time.Time
}

// Result is the end of a visit to a provider.
type Result struct {
	Next    string
	Account *core.Account // Account is the account to sign in with Login, or nil for other purposes.
	Login   core.Login
	Hint    string // Hint is for SignOutURL. It is encrypted, and empty if the provider needs none.
}

// Begin returns the URL to send the browser to, and the secret that the same browser must bring to Finish.
func (s *Service) Begin(ctx context.Context, actor core.Actor, id string, purpose Purpose, next string) (address, secret string, err error) {
	p, err := s.provider(id)
	if err != nil {
		return "", "", err
	}

	if purpose == Link { // Linking adds a way to sign in.
		if _, err := s.Auth.Factors.ConfirmedAccount(ctx, actor); err != nil {
			return "", "", err
		}
	}

	ctx, cancel := s.providerContext(ctx)
	defer cancel()

	config, err := s.oauthConfig(ctx, p)
	if err != nil {
		return "", "", err
	}

	f := flow{
		Purpose:  purpose,
		State:    rand.Text(),
		Nonce:    rand.Text(),
		Verifier: oauth2.GenerateVerifier(),
		Session:  actor.SessionID,
		Next:     next,
		Started:  s.Now(),
	}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(f.Verifier), oauth2.SetAuthURLParam("nonce", f.Nonce)}

	switch {
	case purpose != SignIn && !p.canReauthenticate():
		options = append(options, oauth2.SetAuthURLParam("prompt", "select_account"))
	case purpose == Confirm, purpose == SignInAgain:
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", "0"))
	}

	return config.AuthCodeURL(f.State, options...), s.Auth.Encrypt("sso "+p.ID, string(core.JSON(f))), nil
}

func (s *Service) providerContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithValue(ctx, oauth2.HTTPClient, s.HTTP), providerTimeout)
}

func (s *Service) oauthConfig(ctx context.Context, p *Provider) (*oauth2.Config, error) {
	endpoint, err := p.protocol.endpoint(ctx)
	if err != nil {
		return nil, unreachableError(p, err)
	}

	// Each provider has its own callback URL, so that one provider's response cannot be passed off as another's.
	return &oauth2.Config{
		ClientID:     p.clientID,
		ClientSecret: p.clientSecret,
		Endpoint:     endpoint,
		Scopes:       p.scopes,
		RedirectURL:  s.BaseURL + "/login/with/" + p.ID + "/callback",
	}, nil
}

func unreachableError(p *Provider, cause error) error {
	return core.Errorf(core.Unavailable, "cannot reach %s", p.Name).WithHint("try again, or tell an administrator of this hub").WithCause(cause)
}

// Finish takes the query with which a provider sent the browser back, and does what Begin was called for.
func (s *Service) Finish(ctx context.Context, actor core.Actor, id, secret string, q url.Values) (*Result, error) {
	p, err := s.provider(id)
	if err != nil {
		return nil, err
	}

	f, err := s.openFlow(actor, p, secret, q)
	if err != nil {
		return nil, err
	}

	user, err := s.exchange(ctx, p, f, q)
	if err != nil {
		if q.Get("error") != "access_denied" { // access_denied means that the user declined, which is not a failure of the provider.
			s.Auth.Count(auth.ProviderFailed)
		}

		return nil, s.refused(ctx, p, nil, err)
	}

	if err := s.addFormerGroups(ctx, p, user); err != nil {
		return nil, err
	}

	if err := s.admit(ctx, p, user, actor.RequestID); err != nil {
		return nil, s.refused(ctx, p, user, err)
	}

	out := &Result{Next: f.Next, Login: core.Login{Method: p.ID, Factor: max(user.Factor, p.factor), At: s.Now()}}
	if !user.At.IsZero() && user.At.Before(out.Login.At) {
		out.Login.At = user.At
	}

	if p.signOut {
		out.Hint = s.Auth.Encrypt(hintPurpose(p), user.IDToken)
	}

	switch f.Purpose {
	case Link:
		err = s.linkOwn(ctx, actor, p, user)
	case Confirm:
		if p.canReauthenticate() && user.At.Before(f.Started.Add(-clockSkew)) {
			return nil, core.Errorf(core.Forbidden, "%s did not ask you to sign in again", p.Name).WithHint("sign out there, and try again")
		}

		err = s.confirm(ctx, actor, p, user, out.Login)
	default:
		if out.Account, err = s.signIn(ctx, p, user, actor.RequestID); err != nil {
			return out, s.refused(ctx, p, user, err)
		}

		err = s.Auth.Policy.NoteProviderFactor(ctx, out.Account.ID, out.Login.Factor)
	}

	return out, err
}

func (s *Service) openFlow(actor core.Actor, p *Provider, secret string, q url.Values) (*flow, error) {
	f := &flow{}

	text, ok := s.Auth.Decrypt("sso "+p.ID, secret)
	ok = ok && json.Unmarshal([]byte(text), f) == nil && subtle.ConstantTimeCompare([]byte(f.State), []byte(q.Get("state"))) == 1

	expired := !ok || s.Now().Sub(f.Started) > FlowTTL
	needsSession := ok && (f.Purpose == Link || f.Purpose == Confirm)
	inOtherSession := needsSession && (f.Session == "" || f.Session != actor.SessionID)

	if expired || inOtherSession {
		return nil, core.Errorf(core.Forbidden, "this sign-in has expired, or began in another browser").WithHint("sign in again")
	}

	return f, nil
}

func (s *Service) exchange(ctx context.Context, p *Provider, f *flow, q url.Values) (*profile, error) {
	if q.Has("error") {
		return nil, core.Errorf(core.Forbidden, "%s did not sign you in: %.50q", p.Name, q.Get("error")).WithHint("try again, or sign in another way")
	}

	ctx, cancel := s.providerContext(ctx)
	defer cancel()

	config, err := s.oauthConfig(ctx, p)
	if err != nil {
		return nil, err
	}

	failed := core.Errorf(core.Forbidden, "cannot verify the sign-in with %s", p.Name).WithHint("try again, or tell an administrator of this hub")

	token, err := config.Exchange(ctx, q.Get("code"), oauth2.VerifierOption(f.Verifier))
	if err != nil {
		return nil, failed.WithCause(err)
	}

	user, err := p.protocol.profile(ctx, token, f.Nonce, s.Now)
	if err != nil {
		return nil, failed.WithCause(err)
	}

	return user, nil
}
