package auth

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/mcphub/mcphub/internal/core"
)

// Sessions signs people in and out.
type Sessions struct {
	auth   *Service
	store  Store
	signer *signer
	now    func() time.Time

	dummy        string       // dummy is a hash for unknown accounts, so that they take as long to check as others.
	markChecks   checkCounter // markChecks limits the extra checks for passwords that were stored with a byte order mark.
	networkTurns keyLocks
	userTurns    keyLocks
}

// Session is the result of a sign-in.
type Session struct {
	Access  string
	Expires time.Time
	Refresh string
	Account *core.Account
	ID      string
	Scopes  []core.Scope
	Login   core.Login
}

// ActionSessionStarted is the event of a sign-in.
const ActionSessionStarted = "session.started"

// Start signs in a user whom the caller has authenticated. Without scopes, the session can do all that the account can.
func (s *Sessions) Start(ctx context.Context, acc *core.Account, l core.Login, scopes []core.Scope, requestID string) (*Session, error) {
	return s.start(ctx, acc, l, scopes, RefreshTTL, requestID)
}

// StartBrief is Start for a session that ends with its first access token.
func (s *Sessions) StartBrief(ctx context.Context, acc *core.Account, l core.Login, scopes []core.Scope, requestID string) (*Session, error) {
	return s.start(ctx, acc, l, scopes, AccessTTL, requestID)
}

func (s *Sessions) start(ctx context.Context, acc *core.Account, l core.Login, scopes []core.Scope, life time.Duration, requestID string) (*Session, error) {
	if acc.Disabled || acc.Role == core.RoleOrganization || acc.Role == RoleService {
		return nil, core.Errorf(core.Unauthenticated, "this account is disabled or was deleted").WithHint("ask an administrator of this hub")
	}

	client := core.ClientOf(ctx)
	l.Started = s.now()
	l.Address = client.Address
	l.UserAgent = client.UserAgent

	if l.At.IsZero() {
		l.At = l.Started
	}

	if scopes == nil {
		scopes = s.auth.Policy.sessionScopes(acc, l)
	}

	ev := s.auth.event(ActionSessionStarted, acc.ID, acc.Name, acc.ID, acc.Name, requestID)
	ev.After = core.JSON(l)

	refresh := newSecret(refreshPrefix)
	t := s.refreshToken(refresh, &core.Token{
		AccountID:    acc.ID,
		Family:       uuid.NewString(),
		Scopes:       scopes,
		TokenDetails: core.TokenDetails{Login: l},
	})
	t.ExpiresAt = t.CreatedAt.Add(life)

	if err := s.store.CreateToken(ctx, t, ev); err != nil {
		return nil, err
	}

	s.auth.Count(SignedIn)

	return s.sessionOf(acc, t, refresh)
}

// Logout revokes the login of a refresh token. Unknown tokens are not an error.
func (s *Sessions) Logout(ctx context.Context, refresh, requestID string) error {
	t, err := s.store.TokenByHash(ctx, hashSecret(refresh), s.now())
	if core.KindOf(err) == core.NotFound { // The answer to the last refresh may have been lost.
		t, err = s.store.TokenByHash(ctx, hashSecret(s.successorOf(refresh)), s.now())
	}

	if core.KindOf(err) == core.NotFound || (err == nil && t.Kind != core.TokenRefresh) {
		return nil
	}

	if err != nil {
		return err
	}

	owner, err := s.store.Account(ctx, t.AccountID)
	if err != nil {
		return err
	}

	return s.store.RevokeToken(ctx, t.AccountID, t.ID, s.auth.event(core.ActionTokenRevoked, owner.ID, owner.Name, t.ID, "login", requestID))
}

// refreshToken returns the stored form of a refresh token for the session that another token describes.
func (s *Sessions) refreshToken(refresh string, of *core.Token) *core.Token {
	now := s.now()

	return &core.Token{
		ID:           core.NewID(),
		AccountID:    of.AccountID,
		Kind:         core.TokenRefresh,
		Name:         "login",
		Hash:         hashSecret(refresh),
		Prefix:       refresh[:10],
		Scopes:       of.Scopes,
		Family:       of.Family,
		CreatedAt:    now,
		ExpiresAt:    now.Add(RefreshTTL),
		TokenDetails: core.TokenDetails{Login: of.Login},
	}
}

// sessionOf adds a new access token to a stored refresh token.
func (s *Sessions) sessionOf(acc *core.Account, t *core.Token, refresh string) (*Session, error) {
	access, expires, err := s.signer.sign(acc.ID, AccessTTL, func(c *claims) {
		c.Name = acc.Name
		c.Scopes = t.Scopes
		c.Session = t.Family
	})
	if err != nil {
		return nil, err
	}

	return &Session{
		Access:  access,
		Expires: expires,
		Refresh: refresh,
		Account: acc,
		ID:      t.Family,
		Scopes:  t.Scopes,
		Login:   t.Login,
	}, nil
}
