package store

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Credential is the sign-in for a hub: an API key, or a session with a refresh token.
type Credential struct {
	Account      string    `json:"account,omitempty"`
	Token        string    `json:"token,omitempty"` // Token is an API key, which mcpm does not renew.
	AccessToken  string    `json:"accessToken,omitempty"`
	RefreshToken string    `json:"refreshToken,omitempty"`
	ExpiresAt    time.Time `json:"expiresAt,omitzero"`

	RenewalKey string `json:"renewalKey,omitempty"` // RenewalKey is the idempotency key of a renewal that has had no answer yet.
}

func (h Home) credentialsPath() string { return h.Path("credentials.json") }

// Credential returns the stored credential for a registry, or the zero Credential.
func (h Home) Credential(registry string) (Credential, error) {
	all := map[string]Credential{}
	err := ReadJSON(h.credentialsPath(), &all)

	return all[registry], err
}

// SetCredential stores the credential for a registry in a file that only the owner can read. The zero Credential
// removes it.
func (h Home) SetCredential(registry string, c Credential) error {
	unlock, err := h.Lock("credentials")
	if err != nil {
		return err
	}
	defer unlock()

	return h.putCredential(registry, c)
}

func (h Home) putCredential(registry string, c Credential) error {
	all := map[string]Credential{}
	if err := ReadJSON(h.credentialsPath(), &all); err != nil {
		return err
	}

	if c == (Credential{}) {
		delete(all, registry)
	} else {
		all[registry] = c
	}

	return WriteJSON(h.credentialsPath(), all, 0o600)
}

// AccessToken returns a valid token for a registry, or "" if not signed in. It calls renew if the session is about to
// expire or its token was rejected. Only one process renews at a time, because a refresh token works once.
func (h Home) AccessToken(ctx context.Context, registry, rejected string, now time.Time,
	renew func(ctx context.Context, refreshToken, key string) (Credential, error)) (string, error) {
	c, err := h.Credential(registry)
	if err != nil {
		return "", err
	}

	if c.isUsable(rejected, now) {
		return c.bearer(), nil
	}

	unlock, err := h.Lock("credentials")
	if err != nil {
		return "", err
	}
	defer unlock()

	c, err = h.Credential(registry)
	if err != nil {
		return "", err
	}

	if c.isUsable(rejected, now) {
		return c.bearer(), nil // Another process renewed it in the meantime.
	}

	// The key is stored first. If the answer is lost or this process ends, the next one repeats the request with it.
	if c.RenewalKey == "" {
		c.RenewalKey = rand.Text()
		if err := h.putCredential(registry, c); err != nil {
			return "", err
		}
	}

	next, err := renew(ctx, c.RefreshToken, c.RenewalKey)
	if core.KindOf(err) == core.Unauthenticated {
		return "", core.Errorf(core.Unauthenticated, "your session on %s has expired", registry).WithHint("mcpm login --registry %s", registry)
	}

	if err != nil {
		return "", err
	}

	return next.AccessToken, h.putCredential(registry, next)
}

// isUsable reports whether the credential does not need to be renewed, or cannot be.
func (c Credential) isUsable(rejected string, now time.Time) bool {
	if c.RefreshToken == "" {
		return true
	}

	return c.AccessToken != rejected && now.Add(30*time.Second).Before(c.ExpiresAt)
}

func (c Credential) bearer() string {
	if c.Token != "" {
		return c.Token
	}

	return c.AccessToken
}
