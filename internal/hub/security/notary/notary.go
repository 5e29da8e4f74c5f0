// Package notary makes the evidence that clients verify: it keeps the keys of the hub and its transparency logs,
// certifies who published each version, and stores the rules of organizations and what is known about builds.
//
// The logs follow the event table. They are records, so backups have them, and hubs on one database append in turn.
package notary

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Store is the part of the store that this package uses.
type Store interface {
	core.Records
	core.RecordKeys
	core.Events
	core.Servers
	core.Matches
	core.Namespaces
	Account(ctx context.Context, ref string) (*core.Account, error)
}

// Config configures a Service.
type Config struct {
	Store    Store
	Registry *registry.Service
	Log      *slog.Logger
	Now      func() time.Time

	Replica bool // Replica reports whether the store can be behind the log that clients have seen.

	Witnesses []Witness
	HTTP      *http.Client // HTTP is the client for witnesses.

	Attester  Attester  // Attester is nil if the hub looks for no attestations.
	Rebuilder Rebuilder // Rebuilder is nil if the hub rebuilds nothing.
	Approver  Approver  // Without an Approver, no server is approved.
}

// Service is the notary of a hub.
type Service struct {
	Config

	keyring atomic.Pointer[keyring]
	writing sync.Mutex // writing allows one append at a time. The revision of the head keeps out other hubs.
	tiles   tileCache
	signed  [2]signedHead // The index is a logID.
}

// New returns a Service. It creates the keys of a new hub.
func New(ctx context.Context, c Config) (*Service, error) {
	s := &Service{Config: c}
	return s, s.createKeys(ctx)
}
