// Package notary makes the evidence that clients verify: it keeps the keys of the hub and its transparency log,
// certifies who published each version, and stores policies and what is known about builds.
package notary

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/hub"
)

// Store is the part of the store that this package uses.
type Store interface {
	hub.Records
}

// Config configures a Service.
type Config struct {
	Store Store
	Log   *slog.Logger
	Now   func() time.Time
}

// Service is the notary of a hub.
type Service struct {
	Config

	keyring atomic.Pointer[keyring]
}

// New returns a Service. It creates the keys of a new hub.
func New(ctx context.Context, c Config) (*Service, error) {
	s := &Service{Config: c}
	return s, s.createKeys(ctx)
}
