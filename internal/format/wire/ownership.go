package wire

import (
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Organization is an organization as its members see it.
type Organization struct {
	Name       string   `json:"name" doc:"Name of the organization, which is also a namespace." example:"acme"`
	Namespaces []string `json:"namespaces" doc:"Namespaces that it owns." example:"com.acme"`
	Members    []Member `json:"members" doc:"Its members, by name."`
	Teams      []Team   `json:"teams" doc:"Its teams, by name."`
}

// Member is a name with a role: a member of an organization, an organization of a member, or the holder of a share.
type Member struct {
	Name string `json:"name" doc:"Name of the person, organization, or team." example:"ada"`
	Role string `json:"role" doc:"What the role allows is described in the manual." enum:"owner,maintainer,publisher,reader,auditor,approver"`

	ServiceAccount bool `json:"serviceAccount,omitempty" doc:"Whether the member is a service account."`
}

// MemberList is a list of names with roles.
type MemberList struct {
	Items []Member `json:"items" doc:"The entries, by name."`
}

// Team is a group of members.
type Team struct {
	Name    string   `json:"name" doc:"Name of the team." example:"backend"`
	Members []string `json:"members" doc:"Usernames of its members." example:"ada"`
}

// NameChoice is a request with a name.
type NameChoice struct {
	Name string `json:"name" doc:"The name." example:"acme" maxLength:"250"`
}

// RoleChoice is a request with a role.
type RoleChoice struct {
	Role string `json:"role" doc:"The role." enum:"owner,maintainer,publisher,reader,auditor,approver"`
}

// Invitation is a request to invite a person.
type Invitation struct {
	Who string `json:"who" doc:"Username or email address." example:"ada" maxLength:"254"`
	RoleChoice
}

// VisibilityChoice is a request with a visibility.
type VisibilityChoice struct {
	Visibility string `json:"visibility" doc:"Everyone, everyone with an account, or those with a role." enum:"public,internal,private"`
}

// Offer is an invitation or a transfer that waits for its recipient.
type Offer struct {
	ID        string    `json:"id" doc:"ID of the offer." format:"uuid"`
	Kind      string    `json:"kind" doc:"What is offered." enum:"membership,server,namespace"`
	What      string    `json:"what" doc:"Name of the organization, server, or namespace." example:"acme"`
	Role      string    `json:"role,omitempty" doc:"Role of a membership." enum:"owner,maintainer,publisher,reader,auditor,approver"`
	NewName   string    `json:"newName,omitempty" doc:"Name that a server gets." example:"@globex/postgres"`
	By        string    `json:"by" doc:"Who made the offer." example:"ada"`
	To        string    `json:"to" doc:"The recipient." example:"globex"`
	ExpiresAt time.Time `json:"expiresAt" doc:"When the offer ends."`
}

// OfferList has the open offers of a person and of their organizations.
type OfferList struct {
	Received []Offer `json:"received" doc:"Offers that you can accept or decline."`
	Sent     []Offer `json:"sent" doc:"Offers that you can withdraw."`
}

// Transfer is the result of a transfer or a rename.
type Transfer struct {
	Done  bool   `json:"done" doc:"False if the recipient has to accept first."`
	Offer *Offer `json:"offer,omitempty" doc:"The offer that waits for the recipient."`
}

// RegistryURL is the address at which AI applications read the servers of an organization without a token.
type RegistryURL struct {
	URL     string `json:"url,omitempty" doc:"The secret address. Missing if the organization has none." example:"https://hub.example.com/r/m2zq7d"`
	Listing bool   `json:"listing" doc:"Whether it lists servers. Otherwise it only answers for exact names."`
}

// RegistryURLChange is a request to create or change a registry URL.
type RegistryURLChange struct {
	Listing bool `json:"listing,omitempty" doc:"Whether it lists servers."`
	Renew   bool `json:"renew,omitempty" doc:"Replace the address, so that the old one stops working."`
}

// AuditEvent is an entry of the audit log.
type AuditEvent struct {
	Seq       int64           `json:"seq" doc:"Position in the log." example:"1280"`
	At        time.Time       `json:"at" doc:"When it happened."`
	Actor     string          `json:"actor" doc:"Who did it." example:"ada"`
	ActorID   string          `json:"actorId,omitempty" doc:"ID of their account, which survives a rename." example:"0198f000-0000-7000-8000-000000000001"`
	Address   string          `json:"address,omitempty" doc:"IP address of the request." example:"192.0.2.7"`
	Action    string          `json:"action" doc:"What was done." example:"member.updated"`
	Name      string          `json:"name" doc:"What it was done to." example:"acme: grace"`
	Before    json.RawMessage `json:"before,omitempty" doc:"The changed values before."`
	After     json.RawMessage `json:"after,omitempty" doc:"The changed values afterwards."`
	Reason    string          `json:"reason,omitempty" doc:"Why it was done." example:"passed all checks"`
	RequestID string          `json:"requestId,omitempty" doc:"ID of the request in the hub's log." example:"9CQ2M0F7K1T4B8RD"`
}

// NewAuditEvent renders an event.
func NewAuditEvent(e core.Event) AuditEvent {
	return AuditEvent{
		Seq:       e.Seq,
		At:        e.At.UTC(),
		Actor:     e.ActorName,
		ActorID:   e.Actor,
		Address:   e.Address,
		Action:    e.Action,
		Name:      e.Name,
		Before:    e.Before,
		After:     e.After,
		Reason:    e.Reason,
		RequestID: e.RequestID,
	}
}

// AuditPage is one page of the audit log.
type AuditPage struct {
	Events []AuditEvent `json:"events" doc:"The events, newest first."`
	Next   int64        `json:"next,omitempty" doc:"Send this as before to get the next page. Missing on the last page." example:"1180"`
}
