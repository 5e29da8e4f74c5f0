package hub

import "context"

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
