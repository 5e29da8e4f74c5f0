package core

import (
	"cmp"
	"context"
)

// Health is the state of a server in the hub's last probes, or in its last start during a scan.
type Health string

// A server that was never checked has the empty state, which means HealthUnknown.
const (
	HealthUp      Health = "up"
	HealthSignIn  Health = "sign-in" // The server answers, and requires a credential.
	HealthNotMCP  Health = "not-mcp" // Something else than an MCP server answers.
	HealthDown    Health = "down"
	HealthUnknown Health = "unknown"
)

// OrUnknown replaces the empty state.
func (h Health) OrUnknown() Health { return cmp.Or(h, HealthUnknown) }

// Working reports whether the server answers as it should.
func (h Health) Working() bool { return h == HealthUp || h == HealthSignIn }

// Failing reports whether the server cannot be used. An unknown server is neither working nor failing.
func (h Health) Failing() bool { return h == HealthDown || h == HealthNotMCP }

// Label returns the state as people write it.
func (h Health) Label() string {
	switch h {
	case HealthUp:
		return "Up"
	case HealthSignIn:
		return "Sign-in required"
	case HealthNotMCP:
		return "Not an MCP server"
	case HealthDown:
		return "Down"
	}

	return "Unknown"
}

// Healths stores the health of servers, for lists and search.
type Healths interface {
	// SetHealth sets the health of a server, writes the records as Records.WriteRecords does, and appends ev, all in one
	// transaction. The server does not count as updated.
	SetHealth(ctx context.Context, serverID string, h Health, ev Event, with ...RecordChange) error
}
