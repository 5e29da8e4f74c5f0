package core

import (
	"context"
	"time"
)

// Factor is how strongly a user proved who they are.
type Factor int

// Factors, in ascending order.
const (
	OneFactor     Factor = iota // OneFactor is a password, or a provider that names no second factor.
	SecondFactor                // SecondFactor adds a code from an authenticator app, or a recovery code.
	PasskeyFactor               // PasskeyFactor cannot be phished.
)

// Login describes how a session began. It stays the same when the session is refreshed.
type Login struct {
	Method    string    `json:"method,omitempty"` // Method is "password", "passkey", or the ID of a provider.
	Factor    Factor    `json:"factor,omitempty"`
	Recovery  bool      `json:"recovery,omitempty"` // The second factor was a recovery code.
	At        time.Time `json:"at,omitzero"`        // At says when the user last proved who they are.
	Started   time.Time `json:"started,omitzero"`
	Address   string    `json:"address,omitempty"`
	UserAgent string    `json:"userAgent,omitempty"`

	Application string `json:"application,omitempty"` // Application is the client ID, if the session is that of a connected application.
	Resource    string `json:"resource,omitempty"`    // Resource is the only URL for which its tokens are valid. It is "" for all.
}

// Sessions reads and changes sessions. A session is a family of refresh tokens, and its ID is that of the family.
type Sessions interface {
	// Session returns the newest token of a session. It fails with NotFound if the session has ended.
	Session(ctx context.Context, id string, now time.Time) (*Token, error)

	// SessionsOf returns the unused token of each session of an account, the newest first.
	SessionsOf(ctx context.Context, accountID string, now time.Time) ([]*Token, error)

	// UpdateSession replaces the login of a session. It ignores sessions that have ended.
	UpdateSession(ctx context.Context, id string, l Login) error
}
