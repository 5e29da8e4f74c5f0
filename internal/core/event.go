package core

import (
	"encoding/json"
	"time"
)

// Event is a change of state. The event table is the audit log, and the outbox that indexes follow.
type Event struct {
	Seq       int64 // position in the log, assigned by the store in commit order
	At        time.Time
	Actor     string // account ID, "system" or ""
	ActorName string
	Action    string // one of the Action constants
	Subject   string // ID of what changed: a server, an account, a namespace ...
	Name      string // readable name of the subject: "@acme/db 1.2.0"
	Before    json.RawMessage
	After     json.RawMessage
	Reason    string
	RequestID string
	Address   string // of the client; the store takes it from the context
}

// Actions in the event log. The action "version.<state>" is derived from a State.
const (
	ActionServerCreated    = "server.created"
	ActionServerUpdated    = "server.updated"
	ActionServerRated      = "server.rated"
	ActionServerRenamed    = "server.renamed"
	ActionVersionSubmitted = "version.submitted"
	ActionAccountCreated   = "account.created"
	ActionAccountUpdated   = "account.updated"
	ActionNamespaceClaimed = "namespace.claimed"
	ActionTokenCreated     = "token.created"
	ActionTokenRevoked     = "token.revoked"
)

// ActionOf returns the action for a version that enters a state.
func ActionOf(s State) string { return "version." + string(s) }

// Job is a persistent background job.
type Job struct {
	ID        string
	Kind      string // "publish", ...
	Subject   string // a version ID, ...
	Payload   json.RawMessage
	Attempts  int       // number of tries
	RunAt     time.Time // earliest start
	LeaseBy   string    // worker with the lease
	LeaseTill time.Time
	Parked    bool   // failed too often; kept for manual review
	LastError string // of the last try
	CreatedAt time.Time
}

// JobPublish runs the publish stages of a submitted version. Its subject is the version ID.
const JobPublish = "publish"
