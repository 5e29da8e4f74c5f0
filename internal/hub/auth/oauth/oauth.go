// Package oauth makes the hub an OAuth 2.1 authorization server. What a user grants to an application is a session of
// internal/hub/auth with narrow scopes, so it is refreshed, checked, and ended like any other.
package oauth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

// Events.
const (
	ActionRegistered = "application.registered"
	ActionAuthorized = "application.authorized"
	ActionDenied     = "application.denied"
	ActionRevoked    = "application.revoked"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Accounts
	core.Tokens
	core.Sessions
	core.Records
}

// Config configures the server.
type Config struct {
	Store    Store
	Auth     *auth.Service
	SSO      *sso.Service // SSO may be nil.
	Limiter  core.Limiter
	Failures core.Limiter // Failures counts wrong codes. The default is Limiter.
	HTTP     *http.Client // HTTP fetches the metadata documents of clients, whose URLs anyone can choose.
	BaseURL  string       // BaseURL is the issuer, without a trailing slash.
	Now      func() time.Time
}

// Service is the authorization server.
type Service struct {
	Config
}

func New(c Config) *Service {
	documents := *c.HTTP
	documents.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // The URL is the identity.
	c.HTTP = &documents
	c.Failures = cmp.Or(c.Failures, c.Limiter)

	return &Service{Config: c}
}

func clientTable(s *Service) core.Table[Client] {
	return core.Table[Client]{Store: s.Store, Kind: "oauth-client"}
}

func codeTable(s *Service) core.Table[code] {
	return core.Table[code]{Store: s.Store, Kind: "oauth-code"}
}

func deviceTable(s *Service) core.Table[device] {
	return core.Table[device]{Store: s.Store, Kind: "oauth-device"}
}

// Code is an error code of OAuth. It is the cause of a core.Error.
type Code string

func (c Code) Error() string { return string(c) }

// Error codes of RFC 6749, 7591, 8628, and 8707.
const (
	InvalidRequest      Code = "invalid_request"
	InvalidClient       Code = "invalid_client"
	InvalidGrant        Code = "invalid_grant"
	InvalidScope        Code = "invalid_scope"
	InvalidTarget       Code = "invalid_target"
	InvalidRedirect     Code = "invalid_redirect_uri"
	InvalidMetadata     Code = "invalid_client_metadata"
	UnauthorizedClient  Code = "unauthorized_client"
	UnsupportedGrant    Code = "unsupported_grant_type"
	UnsupportedResponse Code = "unsupported_response_type"
	AccessDenied        Code = "access_denied"
	Pending             Code = "authorization_pending"
	SlowDown            Code = "slow_down"
	Expired             Code = "expired_token"
)

// CodeOf returns the code of an error, or "" if it is not about the protocol.
func CodeOf(err error) Code {
	c, _ := errors.AsType[Code](err)
	return c
}

func refuse(c Code, format string, args ...any) *core.Error {
	return core.Errorf(core.Malformed, format, args...).WithCause(c)
}

// checkRate fails with RateLimited if a key has exceeded its rate.
func (s *Service) checkRate(ctx context.Context, key string, rate core.Rate, what string) error {
	return rateLimitError(s.Limiter.Allow(ctx, "oauth "+key, rate), what)
}

func rateLimitError(a core.Allowance, what string) error {
	if a.OK {
		return nil
	}

	wait := a.Retry.Truncate(time.Second) + time.Second
	err := core.Errorf(core.RateLimited, "too many %s", what).WithHint("try again in %s", wait)
	err.RetryAfter = wait

	return err
}

// hash returns the stored form of a secret, which is also the method S256 of PKCE.
func hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func matchesHash(hashed, secret string) bool {
	return subtle.ConstantTimeCompare([]byte(hashed), []byte(hash(secret))) == 1
}
