package core

import (
	"encoding/json"
	"time"
)

// Event is a change of state. The event table is the audit log, and followers such as the search index read it.
type Event struct {
	Seq       int64 // Seq is the position in the log. The store assigns it in commit order.
	At        time.Time
	Actor     string // Actor is an account ID, "system", or empty.
	ActorName string
	Action    string
	Subject   string // Subject is the ID of the server, account, or namespace that changed.
	Name      string // Name is the readable name of the subject, such as "@acme/db 1.2.0".
	Before    json.RawMessage
	After     json.RawMessage
	Reason    string
	RequestID string
	Address   string // Address is the IP address of the client. The store takes it from the context.
}

// Actions in the event log. The action "version.<state>" is derived from a State.
const (
	ActionServerCreated    = "server.created"
	ActionServerUpdated    = "server.updated"
	ActionServerRated      = "server.rated"
	ActionServerSummarized = "server.summarized" // The Summary of a server changed.
	ActionServerRenamed    = "server.renamed"
	ActionVersionSubmitted = "version.submitted"
	ActionAccountCreated   = "account.created"
	ActionAccountUpdated   = "account.updated"
	ActionNamespaceClaimed = "namespace.claimed"
	ActionTokenCreated     = "token.created"
	ActionTokenRevoked     = "token.revoked"
)

// Actions of the runtime service. Their name is that of the subject, and their reason is a sentence for people.
const (
	ActionServerDown      = "server.down"      // An incident began.
	ActionServerRecovered = "server.recovered" // The incident ended.
	ActionServerHealth    = "server.health"    // The state changed without an incident.
	ActionServerFailing   = "server.failing"   // Users report many more errors than before.
	ActionServerRisky     = "server.risky"     // A risky change was recorded.
	ActionStatusAnnounced = "status.announced" // The subject of ActionStatusAnnounced is the ID of an organization, or "hub".
)

// ActionOf returns the action for a version that enters a state.
func ActionOf(s State) string { return "version." + string(s) }

// ActionRestored is the event that says that the hub went back to an earlier state.
const ActionRestored = "hub.restored"
