package auth

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/go-webauthn/webauthn/webauthn"
	"github.com/mcphub/mcphub/internal/core"
	"golang.org/x/sync/errgroup"
)

// Lifetimes of credentials.
const (
	AccessTTL   = 15 * time.Minute
	RefreshTTL  = 30 * 24 * time.Hour
	RegistryTTL = 5 * time.Minute // RegistryTTL is the lifetime of tokens for the official API, as in the official registry.
	SetupTTL    = 24 * time.Hour
)

// AnonymousNamespace is the namespace for publishing without an account, if allowed. The official registry uses the
// same name.
const AnonymousNamespace = "io.modelcontextprotocol.anonymous"

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Namespaces
	core.Tokens
	core.KeyExpiry
	core.Sessions
	core.Records
	core.Settings
	core.Events
	core.Renames
	OwnerRecords
}

// Service finds out who sends a request, and with which rights. Its parts manage accounts and credentials.
type Service struct {
	Accounts     *Accounts
	Registration *Registration
	Factors      *SecondFactors
	Sessions     *Sessions
	Keys         *Keys
	Policy       *Policy

	store        Store
	signer       *signer
	now          func() time.Time
	rights       Rights // rights may be nil.
	guestCheck   func(ctx context.Context, guestID string, grants []core.Grant) error
	options      Options
	relyingParty *webauthn.WebAuthn // relyingParty is nil if passkeys do not work.
	sharing      Sharing
	failures     failureBudget
}

// New returns a Service. It reads or creates the signing key.
func New(ctx context.Context, store Store, now func() time.Time) (*Service, error) {
	signer, err := newSigner(ctx, store, now)
	if err != nil {
		return nil, err
	}

	s := &Service{store: store, signer: signer, now: now}
	s.Accounts = &Accounts{auth: s, store: store, now: now}
	s.Registration = &Registration{auth: s, store: store, now: now}
	s.Factors = &SecondFactors{auth: s, store: store, now: now}
	s.Sessions = &Sessions{auth: s, store: store, signer: signer, now: now, dummy: dummyHash()}
	s.Keys = &Keys{auth: s, store: store, signer: signer, now: now}
	s.Policy = &Policy{auth: s, store: store, now: now}

	return s, nil
}

// Actor returns the actor for an Authorization header ("Bearer" in any case, with an access token or API key). Without
// a header, the actor is anonymous. It fails with Unauthenticated if the credential is invalid or expired, or the
// account is disabled.
func (s *Service) Actor(ctx context.Context, header, requestID string) (core.Actor, error) {
	if header == "" {
		return core.Actor{Scopes: []core.Scope{core.ScopeRead}, RequestID: requestID}, nil
	}

	kind, secret, ok := strings.Cut(header, " ")
	if !ok || !strings.EqualFold(kind, "Bearer") || strings.TrimSpace(secret) == "" {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "invalid Authorization header").
			WithHint("use: Authorization: Bearer TOKEN, with an access token or an API key")
	}

	secret = strings.TrimSpace(secret)

	a, err := s.cachedActor(ctx, secret, func() (lookup, error) {
		if strings.HasPrefix(secret, KeyPrefix) {
			return s.Keys.keyActor(ctx, secret, requestID)
		}

		c, err := s.signer.verify(secret)
		if err != nil {
			return lookup{}, err
		}

		a, err := s.tokenActor(ctx, c, requestID)

		return lookup{Actor: a, Until: c.ExpiresAt.Time}, err
	})
	if err != nil {
		return core.Actor{}, err
	}

	a.RequestID = requestID

	return a, nil
}

func (s *Service) tokenActor(ctx context.Context, c *claims, requestID string) (core.Actor, error) {
	if c.Method == "none" {
		return core.Actor{
			AccountID:  "anonymous",
			Name:       "anonymous",
			Role:       core.RoleUser,
			RequestID:  requestID,
			Scopes:     []core.Scope{core.ScopePublish},
			Namespaces: []string{AnonymousNamespace},
		}, nil
	}

	var (
		t       *core.Token
		session errgroup.Group
	)

	if c.Session != "" { // Only earlier releases issued tokens without a session. Those expire within AccessTTL of an upgrade.
		session.Go(func() (err error) {
			t, err = s.store.Session(ctx, c.Session, s.now())
			return err
		})
	}

	a, accountErr := s.accountActor(ctx, c.Subject, requestID)
	a.Scopes = c.Scopes

	err := session.Wait()

	if accountErr != nil {
		return core.Actor{}, accountErr
	}

	if core.KindOf(err) == core.NotFound {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "this session has ended").WithHint("sign in again: mcpm login")
	}

	if err != nil {
		return core.Actor{}, err
	}

	if t != nil {
		a.SessionID = t.Family
		a.Login = t.Login
	}

	return s.Policy.applyOrganizationRules(ctx, a, s.Policy.credentialOf(ctx, a, nil))
}

// ViewerOf returns what an account can see today. It fails with Unauthenticated if the account is disabled or gone.
func (s *Service) ViewerOf(ctx context.Context, accountID string) (core.Viewer, error) {
	a, err := s.ActorOf(ctx, accountID)
	if err != nil {
		return core.Viewer{}, err
	}

	return a.Viewer(), nil
}

// accountActor reads an account and its roles at the same time, since every request with a credential waits for both.
// The caller must apply applyOrganizationRules.
func (s *Service) accountActor(ctx context.Context, id, requestID string) (core.Actor, error) {
	var (
		spaces []string
		grants []core.Grant
		roles  errgroup.Group
	)

	roles.Go(func() (err error) {
		spaces, grants, err = s.store.GrantsOf(ctx, id)
		return err
	})

	acc, err := s.store.Account(ctx, id)
	rolesErr := roles.Wait()
	err = cmp.Or(err, rolesErr)

	unusable := err == nil && (acc.Disabled || acc.ID != id)
	if core.KindOf(err) == core.NotFound || unusable {
		return core.Actor{}, core.Errorf(core.Unauthenticated, "this account is disabled or was deleted").WithHint("ask an administrator of this hub")
	}

	if err != nil {
		return core.Actor{}, err
	}

	if acc.Role == RoleService { // A service account owns a namespace only to reserve its name, and cannot publish to it.
		spaces = nil
	}

	return core.Actor{
		AccountID:  acc.ID,
		Name:       acc.Name,
		Role:       acc.Role,
		Namespaces: spaces,
		Grants:     grants,
		RequestID:  requestID,
	}, nil
}

// RegistryToken returns a token for the official registry API that can only publish to AnonymousNamespace.
func (s *Service) RegistryToken() (token string, expires time.Time, err error) {
	return s.signer.sign("anonymous", RegistryTTL, func(c *claims) {
		c.Method = "none"
		c.MethodSub = "anonymous"
		c.Permissions = []Permission{
			{Action: "publish", Pattern: AnonymousNamespace + "/*"},
			{Action: "edit", Pattern: AnonymousNamespace + "/*"},
		}
	})
}

// Account returns the account of a signed-in actor. It fails with Unauthenticated for anonymous requests.
func (s *Service) Account(ctx context.Context, actor core.Actor) (*core.Account, error) {
	if actor.Anonymous() || actor.AccountID == "anonymous" {
		return nil, core.Errorf(core.Unauthenticated, "you are not signed in").WithHint("sign in: mcpm login")
	}

	return s.store.Account(ctx, actor.AccountID)
}
func (s *Service) event(action, actor, actorName, subject, name, requestID string) core.Event {
	return core.Event{
		At:        s.now(),
		Actor:     actor,
		ActorName: actorName,
		Action:    action,
		Subject:   subject,
		Name:      name,
		RequestID: requestID,
	}
}
