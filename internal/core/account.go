package core

import "time"

// Account is a user or machine account.
type Account struct {
	ID           string // UUIDv7
	Name         string // follows the rule for hub scopes; "@name" is the account's own namespace
	Email        string // lower case, unique
	PasswordHash string // argon2id, PHC string; empty for accounts without a password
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

// Scopes. Each includes the previous ones.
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
	ClaimedBy string // account that assigned it; equal to AccountID for an account's own scope
	CreatedAt time.Time
}
