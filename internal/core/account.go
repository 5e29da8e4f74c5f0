package core

import "time"

// Account is a user or machine account.
type Account struct {
	ID           string // ID is a UUIDv7.
	Name         string // Name follows the rules for scopes, and "@name" is the account's own namespace.
	Email        string // Email is in lower case, and unique.
	PasswordHash string // PasswordHash is an argon2id hash in PHC format. It is empty for accounts without a password.
	Role         Role
	Disabled     bool
	CreatedAt    time.Time
}

// Role is the role of an account.
type Role string

// Roles, in ascending order.
const (
	RoleUser  Role = "user"
	RoleAdmin Role = "admin"
)

// RoleOrganization marks an organization. It shares names with people and owns namespaces like them, but cannot sign in.
const RoleOrganization Role = "organization"

// Scope is a permission of a token.
type Scope string

// Each scope includes the previous ones.
const (
	ScopeRead    Scope = "read"
	ScopePublish Scope = "publish"
	ScopeAdmin   Scope = "admin"
)

// Scopes lists all scopes in ascending order.
var Scopes = []Scope{ScopeRead, ScopePublish, ScopeAdmin}

// Namespace is a scope and its owner.
type Namespace struct {
	Scope     string
	AccountID string
	ClaimedBy string // ClaimedBy is the account that assigned the namespace. It equals AccountID for an account's own scope.
	CreatedAt time.Time
}
