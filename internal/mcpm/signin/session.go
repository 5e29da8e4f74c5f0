// Package signin stores the OAuth tokens of remote servers with the other secrets, renews them, and adds them to the
// requests to that server only.
package signin

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
)

// ValueName is the name of the session among a server's values. No input can have this name.
const ValueName = "oauth:sign-in"

// Tokens returns the token to send, or "". refused is the one that the server has just refused, or "".
type Tokens func(ctx context.Context, refused string) (string, error)

// Store reads and writes the session of one server.
type Store struct {
	Values    *valuestore.Store
	HTTP      *http.Client // HTTP sends the requests. It may be nil.
	UserAgent string
	Now       func() time.Time

	// Lender returns the source of the tokens for an address, or nil if they are stored here. It may be nil.
	Lender func(address string) Tokens

	Project store.Project
	Name    core.Name
}

// Read returns the session; nil when there is none.
func (k Store) Read(ctx context.Context) (*remoteauth.Session, error) {
	h, err := k.Values.Home()
	if err != nil {
		return nil, err
	}

	values, err := h.OwnValues(k.Project, k.Name)
	if err != nil {
		return nil, err
	}

	v, ok := values[ValueName]
	if !ok {
		return nil, nil
	}

	got, err := k.Values.Reveal(ctx, k.Project, k.Name, map[string]store.Value{ValueName: v})
	if err != nil {
		return nil, err
	}

	s := new(remoteauth.Session)
	if err := json.Unmarshal([]byte(got[ValueName]), s); err != nil {
		return nil, core.Errorf(core.Integrity, "the stored token of %s is damaged", k.Name).WithHint("mcpm auth %s", k.Name)
	}

	return s, nil
}

// Write stores a session.
func (k Store) Write(ctx context.Context, s *remoteauth.Session) (valuestore.Stored, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return valuestore.Stored{}, err
	}

	return k.Values.Set(ctx, k.Project, k.Name, map[string]string{ValueName: string(text)}, []string{ValueName}, nil)
}

// Remove deletes the session.
func (k Store) Remove(ctx context.Context) error {
	_, err := k.Values.Set(ctx, k.Project, k.Name, nil, nil, []string{ValueName})
	return err
}
