package core

import (
	"context"
	"time"
)

// TokenKind is the type of a token.
type TokenKind string

const (
	TokenAPIKey  TokenKind = "api_key"
	TokenRefresh TokenKind = "refresh"
	TokenSetup   TokenKind = "setup" // TokenSetup works once, and creates the first administrator.
	TokenGuest   TokenKind = "guest" // TokenGuest is a short-lived token for a CI job or a publisher without an account.
)

// Token is a stored credential, of which only the SHA-256 is kept.
type Token struct {
	ID        string
	AccountID string // AccountID is "" for setup tokens.
	Kind      TokenKind
	Name      string // Name is the name given by the owner.
	Hash      string // Hash is a hex SHA-256.
	Prefix    string // Prefix has the first characters, to identify keys in a list.
	Scopes    []Scope
	Family    string // Family identifies the refresh tokens of the same login.
	CreatedAt time.Time
	ExpiresAt time.Time // ExpiresAt is zero for never.
	LastUsed  time.Time // LastUsed is zero for never; accurate to one minute.
	Used      bool
	TokenDetails
}

// TokenDetails are the parts of a token that only some kinds have. They are stored as JSON.
type TokenDetails struct {
	Login Login  `json:"login,omitzero"`
	Limit *Limit `json:"limit,omitempty"`
	Build *Build `json:"build,omitempty"`
	Guest *Guest `json:"guest,omitempty"`

	Creator Creator `json:"creator,omitzero"` // Creator is set for API keys.

	// Attempt is the hash of the idempotency key of the request that got a refresh token, if it had one.
	Attempt string `json:"attempt,omitempty"`
}

// GuestPrefix starts the AccountID of actors that have no account.
const GuestPrefix = "external:"

// The Table.Kind and the Table.Name of trusted publishers.
const (
	KindPublisher   = "trusted publisher"
	PublishersTable = "trusted_publishers"
)

// Guest is the holder of a token who has no account.
type Guest struct {
	ID     string  `json:"id"` // ID starts with GuestPrefix.
	Grants []Grant `json:"grants"`

	// Owners has the account that owned each namespace (or "com.example.*") when the token was issued, or "" for none. The
	// token ends when that changes.
	Owners map[string]string `json:"owners"`

	// Publisher is the ID of the trusted publisher, if any. The token ends when that is removed.
	Publisher string `json:"publisher,omitempty"`
}

// Build is a CI job, as its identity token describes it.
type Build struct {
	Issuer       string `json:"issuer"`
	Repository   string `json:"repository,omitempty"`
	RepositoryID string `json:"repositoryId,omitempty"`
	OwnerID      string `json:"ownerId,omitempty"`
	Workflow     string `json:"workflow,omitempty"`
	Environment  string `json:"environment,omitempty"`
	Ref          string `json:"ref,omitempty"`
	Commit       string `json:"commit,omitempty"`
	Run          string `json:"run,omitempty"`   // Run is the ID of the run or pipeline.
	Actor        string `json:"actor,omitempty"` // Actor says who started it.
	Runner       string `json:"runner,omitempty"`
	Subject      string `json:"subject,omitempty"`
}

// Tokens stores the hashes of secrets.
type Tokens interface {
	// CreateToken stores a token, and appends ev if it has an action.
	CreateToken(ctx context.Context, t *Token, ev Event) error

	// TokenByHash returns a token. It fails with NotFound if the token is unknown, revoked, used, or expired at now, or
	// if the conditions of its Guest no longer hold.
	TokenByHash(ctx context.Context, hash string, now time.Time) (*Token, error)

	// TokenByID is like TokenByHash.
	TokenByID(ctx context.Context, id string, now time.Time) (*Token, error)

	// Spend marks a one-time token (refresh, setup) as used, and returns it. It fails with Conflict if it was used
	// before: a refresh token is then considered stolen, and its family is revoked in the same transaction. It fails
	// with NotFound if the token is unknown or expired.
	Spend(ctx context.Context, hash string, now time.Time) (*Token, error)

	// Rotate marks a refresh token as used and stores its successor, in one transaction. It fails with NotFound, and changes
	// nothing, if the token is unknown, used, or expired. So only one of several callers succeeds.
	Rotate(ctx context.Context, hash string, next *Token, now time.Time) error

	// TokensOf returns an account's unexpired API keys, newest first.
	TokensOf(ctx context.Context, accountID string, now time.Time) ([]*Token, error)

	// RevokeToken deletes a token of an account (of any account if accountID is ""), for a refresh token with its
	// family, and appends ev. It fails with NotFound if there is no such token.
	RevokeToken(ctx context.Context, accountID, id string, ev Event) error

	// TouchToken stores when a token was last used, at most once a minute. It ignores unknown IDs.
	TouchToken(ctx context.Context, id string, at time.Time) error
}
