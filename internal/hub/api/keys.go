package api

import (
	"context"
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

// Keys serves the API keys of the caller.
type Keys struct {
	Auth *auth.Service
}

func (h *Keys) routes(api *router) {
	op := accountOperation

	register(api, secured(op("listKeys", "GET /api/v1/keys", "List your API keys",
		"Returns the keys of the account. A request with an API key sees only that key.")), h.listKeys)

	create := secured(op("createKey", "POST /api/v1/keys", "Create an API key",
		"Requires an access token: an API key can't create keys. Only this response has the secret.", http.StatusConflict))
	create.DefaultStatus = http.StatusCreated
	register(api, create, h.newKey)

	register(api, secured(op("revokeKey", "DELETE /api/v1/keys/{id}", "Revoke an API key", "The key stops working immediately.")), h.revokeKey)
}

func (h *Keys) listKeys(ctx context.Context, _ *struct{}) (*jsonOut[wire.KeyList], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	tokens, err := h.Auth.Keys.List(ctx, actor)
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.KeyList]{Body: wire.KeyList{Keys: keysOf(tokens)}}, nil
}

func key(t *core.Token) wire.Key {
	k := wire.Key{ID: t.ID, Name: t.Name, Prefix: t.Prefix, Scopes: orEmpty(t.Scopes), CreatedAt: t.CreatedAt.UTC(), CreatedBy: t.Creator.Name}
	if t.Limit != nil {
		k.KeyLimits = wire.KeyLimits{Targets: t.Limit.Targets, Actions: t.Limit.Actions, Addresses: t.Limit.Addresses}
	}

	if !t.ExpiresAt.IsZero() {
		at := t.ExpiresAt.UTC()
		k.ExpiresAt = &at
	}

	if !t.LastUsed.IsZero() {
		at := t.LastUsed.UTC()
		k.LastUsed = &at
	}

	return k
}

type newKeyIn struct{ Body wire.NewKeyRequest }

func (h *Keys) newKey(ctx context.Context, in *newKeyIn) (*jsonOut[wire.NewKey], error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	b := in.Body

	t, secret, err := h.Auth.Keys.Create(ctx, actor, auth.KeyRequest{
		Name:   b.Name,
		Scopes: b.Scopes,
		TTL:    time.Duration(b.Days) * 24 * time.Hour,
		Limit:  core.Limit{Targets: b.Targets, Actions: b.Actions, Addresses: b.Addresses},
	})
	if err != nil {
		return nil, err
	}

	return &jsonOut[wire.NewKey]{Body: wire.NewKey{Key: key(t), Secret: secret}}, nil
}

type keyRef struct {
	ID string `path:"id" format:"uuid" doc:"ID of the key."`
}

func (h *Keys) revokeKey(ctx context.Context, in *keyRef) (*struct{}, error) {
	actor, err := actorOf(ctx)
	if err != nil {
		return nil, err
	}

	return nil, h.Auth.Keys.Revoke(ctx, actor, in.ID)
}
