package core

import (
	"context"
	"strings"
	"time"
)

// Namespaces stores the owners of scopes.
type Namespaces interface {
	// Namespace returns the owner of a scope. It fails with NotFound if it has none.
	Namespace(ctx context.Context, scope string) (*Namespace, error)

	// NamespacesOf returns the scopes of an account, sorted.
	NamespacesOf(ctx context.Context, accountID string) ([]string, error)

	// ClaimNamespace assigns a free scope to an account, and appends ev. It fails with Exists if the scope is taken.
	ClaimNamespace(ctx context.Context, n Namespace, ev Event) error

	// GrantsOf returns the namespaces of an account, sorted, and its roles for others and for their servers.
	GrantsOf(ctx context.Context, accountID string) (own []string, grants []Grant, err error)

	// HoldersOf returns the IDs of the people who have a permission for a server or namespace through a role, sorted.
	HoldersOf(ctx context.Context, p Permission, target string) ([]string, error)
}

// Member is a person in a group: an organization, or a team.
type Member struct {
	GroupID   string // GroupID is the ID of an organization, or a TeamID.
	AccountID string
	Role      MemberRole // Role only applies to organizations.
	Source    string     // Source is the identity provider that added it; "" for a person.
	Since     time.Time

	Name, Organization string // The store sets these names.
}

// TeamID returns the ID of a team as a group and as the holder of shares.
func TeamID(organizationID, team string) string { return organizationID + "/" + team }

// OrganizationID returns the ID of the member's organization.
func (m Member) OrganizationID() string {
	id, _, _ := strings.Cut(m.GroupID, "/")
	return id
}

// Team returns the name of the member's team, or "" for an organization.
func (m Member) Team() string {
	_, team, _ := strings.Cut(m.GroupID, "/")
	return team
}

// Members stores organizations and teams. Every method is one atomic step and appends ev.
type Members interface {
	// CreateOrganization stores an organization with its namespace and its first owner. It fails with Exists if the name is
	// taken.
	CreateOrganization(ctx context.Context, org *Account, ownerID string, ev Event) error

	// MembersOf returns the members of an organization and of its teams, by name.
	MembersOf(ctx context.Context, organizationID string) ([]Member, error)

	// MembershipsOf returns the organizations and teams of an account, by organization.
	MembershipsOf(ctx context.Context, accountID string) ([]Member, error)

	// SetMember adds or changes a member, together with changes of records. It fails with Conflict if an organization would
	// lose its last owner.
	SetMember(ctx context.Context, m Member, ev Event, with ...RecordChange) error

	// RemoveMember removes a member, and from an organization also from its teams and from what it shares with them. It fails
	// like SetMember.
	RemoveMember(ctx context.Context, groupID, accountID string, ev Event) error

	// RemoveTeam removes the members and shares of a team, together with changes of records.
	RemoveTeam(ctx context.Context, teamID string, ev Event, with ...RecordChange) error
}

// Share is the role of a person or team for a namespace or a server.
type Share struct {
	Target   string // Target is a namespace, or the ID of a server.
	HolderID string // HolderID is the ID of an account, or a TeamID.
	Role     MemberRole
	Holder   string // Holder is a name such as "ada" or "acme/backend". The store sets it.
}

// Ownership changes who has servers and names. Every method is one atomic step and appends ev.
type Ownership interface {
	// SharesOf returns the shares of a target that give access, by holder; see OutsideShare.Lapsed.
	SharesOf(ctx context.Context, target string) ([]Share, error)

	// SetShare adds or changes a share, or removes it if it has no role.
	SetShare(ctx context.Context, s Share, ev Event) error

	// SetVisibility changes who can see a server.
	SetVisibility(ctx context.Context, serverID string, v Visibility, ev Event) error

	// MoveServer renames a server that has the name from, and leaves a redirect. In another namespace, it loses its shares and
	// records. It fails with Exists if the name is taken or redirects to another server, and with Conflict if from is outdated.
	MoveServer(ctx context.Context, from, to Name, ev Event, with ...RecordChange) error

	// MoveNamespace gives a namespace to another account, without its shares and those of its servers. It fails with Conflict
	// unless it belongs to fromID.
	MoveNamespace(ctx context.Context, scope, fromID, toID string, ev Event, with ...RecordChange) error

	// RenameAccount renames a person or organization with its namespace and its servers. Only that account can use the old name
	// while it exists, and at least until reservedUntil. It fails with Exists if the name is taken.
	RenameAccount(ctx context.Context, id, name string, reservedUntil time.Time, ev Event) error

	// DeleteAccount deletes a person or organization with its tokens, records, members, and shares. Its servers stay, and so
	// their namespaces stay reserved; others are reserved until reservedUntil. It fails with Conflict for the last owner of an
	// organization.
	DeleteAccount(ctx context.Context, id string, reservedUntil time.Time, ev Event) error
}

// EventQuery asks for one page of the audit log, newest first.
type EventQuery struct {
	Text       string // Text is a part of the action, the name, the actor, or the address.
	InDetails  bool   // InDetails also looks for Text in the reason and in the changed values.
	Since      time.Time
	Until      time.Time
	Before     int64 // Before is a sequence number, or 0 for the first page.
	Limit      int
	OfAccount  string      // OfAccount selects the events by or about the person or organization with this ID.
	Namespaces []Namespace // Namespaces adds the events about these namespaces and their servers, since they were assigned.
}

// Oversight has what administrators and auditors read.
type Oversight interface {
	// SearchEvents returns one page of events.
	SearchEvents(ctx context.Context, q EventQuery) ([]Event, error)

	// AllNamespaces returns the namespaces that contain a text, sorted, at most limit.
	AllNamespaces(ctx context.Context, text string, limit int) ([]Namespace, error)

	// MovedFrom returns the IDs of the servers that once were in a namespace.
	MovedFrom(ctx context.Context, scope string) ([]string, error)
}

// Reserved reports whether a namespace has no owner, but is kept from others.
func (n Namespace) Reserved() bool { return strings.HasPrefix(n.AccountID, ReservedFor) }

// ReservedFor is the prefix of the ID of the former owner in the AccountID of a reserved namespace.
const ReservedFor = "reserved:"
