package wire

import (
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Login is the body of POST /auth/login.
type Login struct {
	User     string `json:"user" doc:"Username or email address." minLength:"1" maxLength:"254" example:"acme"`
	Password string `json:"password" minLength:"1" maxLength:"1024" doc:"Password of the account." example:"correct horse battery"`
	Code     string `json:"code,omitempty" maxLength:"64" doc:"Code of the authenticator app, or a recovery code. Required if the account has a second factor." example:"123456"`
}

// Refresh is the body of POST /auth/token.
type Refresh struct {
	RefreshToken string `json:"refreshToken" minLength:"1" maxLength:"200" doc:"refreshToken of the session." example:"Zk3x9Qw7Lp2mT5vB8nR1"`
}

// Session is the response to POST /auth/login and POST /auth/token.
type Session struct {
	AccessToken  string    `json:"accessToken" doc:"EdDSA JWT. Send it in the header Authorization: Bearer." example:"eyJhbGciOiJFZERTQSJ9.e30.c2ln"`
	ExpiresAt    time.Time `json:"expiresAt" doc:"When the access token expires."`
	RefreshToken string    `json:"refreshToken" doc:"Works once. The response to a refresh includes the next one." example:"Zk3x9Qw7Lp2mT5vB8nR1"`
	Account      Account   `json:"account" doc:"The account that is signed in."`
	Warning      string    `json:"warning,omitempty" doc:"A message to show to the user." example:"your password is known from data breaches"`
}

// Account describes the signed-in account.
type Account struct {
	ID         string       `json:"id" format:"uuid" doc:"ID of the account."`
	Name       string       `json:"name" example:"acme" doc:"Username."`
	Email      string       `json:"email" doc:"Email address." example:"dev@acme.example"`
	Role       core.Role    `json:"role" doc:"Role of the account."`
	Namespaces []string     `json:"namespaces" doc:"Namespaces this account can publish to." example:"@acme"`
	Scopes     []core.Scope `json:"scopes" doc:"Permissions of the credential used for this request."`
	CreatedAt  time.Time    `json:"createdAt" doc:"When the account was created."`
}

// Key is an API key without its secret.
type Key struct {
	ID        string       `json:"id" format:"uuid" doc:"ID of the key, for revoking it."`
	Name      string       `json:"name" doc:"What the key is for." example:"ci"`
	Prefix    string       `json:"prefix" doc:"First characters of the key." example:"mcph_3kT9"`
	Scopes    []core.Scope `json:"scopes" doc:"Permissions of the key."`
	CreatedAt time.Time    `json:"createdAt" doc:"When the key was created."`
	CreatedBy string       `json:"createdBy,omitempty" doc:"The account that created it, or system for mcphub admin. Missing if it is unknown." example:"dana"`
	ExpiresAt *time.Time   `json:"expiresAt,omitempty" doc:"When the key expires. Missing if it does not."`
	LastUsed  *time.Time   `json:"lastUsed,omitempty" doc:"When the key was last used, accurate to one minute. Missing if it was never used."`
	KeyLimits
}

// NewKeyRequest is the body of POST /keys.
type NewKeyRequest struct {
	Name   string       `json:"name" minLength:"1" maxLength:"100" example:"ci" doc:"What the key is for."`
	Scopes []core.Scope `json:"scopes,omitempty" doc:"Permissions of the key. Default: what its actions need, or read." maxItems:"3"`
	Days   int          `json:"expiresInDays,omitempty" minimum:"0" maximum:"3650" doc:"Days until the key expires. 0 means no expiration." example:"90"`
	KeyLimits
}

// NewKey is a key with its secret, shown once.
type NewKey struct {
	Key
	Secret string `json:"secret" doc:"Only returned once." example:"mcph_..."`
}

// KeyList is the body of GET /keys.
type KeyList struct {
	Keys []Key `json:"keys" doc:"API keys, without their secrets."`
}

// PutServer is the body of PUT /servers/{id}: display facts, and a manifest for the first version.
type PutServer struct {
	Title       *string         `json:"title,omitempty" maxLength:"100" doc:"Display name." example:"Postgres"`
	Description *string         `json:"description,omitempty" maxLength:"4096" doc:"What the server does." example:"Runs SQL queries on PostgreSQL."`
	License     *string         `json:"license,omitempty" maxLength:"200" doc:"SPDX expression." example:"Apache-2.0"`
	Homepage    *string         `json:"homepage,omitempty" maxLength:"2048" doc:"URL of the project's site." example:"https://acme.example/postgres"`
	Repository  *string         `json:"repository,omitempty" maxLength:"2048" doc:"URL of the source code." example:"https://github.com/acme/postgres"`
	Keywords    []string        `json:"keywords,omitempty" maxItems:"50" doc:"Words that help to find the server." example:"sql"`
	Categories  []string        `json:"categories,omitempty" maxItems:"20" doc:"Categories to list the server in." example:"databases"`
	Manifest    json.RawMessage `json:"manifest,omitempty" doc:"An mcp.json. Publishes the first version." example:"{\"name\":\"@acme/postgres\",\"version\":\"1.0.0\",\"description\":\"Runs SQL queries.\",\"servers\":{\"main\":{\"url\":\"https://mcp.acme.example\"}}}"`
}

// Publication is the answer to a publish: the version in the state it reached so far. Poll Location
// (GET the version with ?pending=true) until the state is published or rejected.
type Publication struct {
	Version
	Stages []Stage `json:"stages,omitempty" doc:"Completed steps, in order."`
	Build  *Build  `json:"build,omitempty" doc:"The CI job that uploaded the version. Missing if it used a key or a session."`
	Review *Review `json:"review,omitempty" doc:"What the version waits for. Only in the state in_review."`
}

// Stage is one step of a publication.
type Stage struct {
	State  core.State `json:"state" doc:"State that the version reached."`
	At     time.Time  `json:"at" doc:"When it reached the state."`
	Reason string     `json:"reason,omitempty" doc:"Reason for the change, such as a failed check." example:"the bundle has no mcp.json"`
}

// HostShape tells how a host application keeps its servers.
type HostShape struct {
	ID        string          `json:"id" example:"claude-desktop" doc:"ID of the application, for the host parameter."`
	Name      string          `json:"name" example:"Claude Desktop" doc:"Display name."`
	Format    string          `json:"format" doc:"Format of the configuration file." enum:"json,jsonc,yaml,toml"`
	Key       string          `json:"key" example:"mcpServers" doc:"Key in the file that contains the servers."`
	Paths     []HostPath      `json:"paths" doc:"Locations of the configuration file."`
	Example   json.RawMessage `json:"example" doc:"Complete example file as JSON, with a local server and, if supported, a remote server."`
	Text      string          `json:"text" doc:"The example in the format of the file." example:"{\"mcpServers\": {}}"`
	List      bool            `json:"list" doc:"Whether the servers are a list instead of an object with names as keys."`
	Remote    bool            `json:"remote" doc:"Whether remote servers are supported."`
	AfterEdit string          `json:"afterEdit,omitempty" example:"restart Claude Desktop" doc:"What users must do to apply a change."`
}

// HostPath says where the file is.
type HostPath struct {
	OS    string `json:"os" doc:"Operating system." enum:"linux,darwin,windows,any"`
	Scope string `json:"scope" doc:"Whether the file applies to all projects of a user, or to one." enum:"user,project"`
	Path  string `json:"path" doc:"Path of the file." example:"~/.cursor/mcp.json"`
}

// HostConfig is a ready-to-paste configuration of one server for one host.
type HostConfig struct {
	Host      string          `json:"host" doc:"ID of the application." example:"cursor"`
	Name      string          `json:"name" doc:"Server name." example:"@acme/postgres"`
	Version   string          `json:"version" doc:"Version of the server." example:"2.3.1"`
	Path      string          `json:"path" doc:"User configuration file on Linux. GET /config/{host} returns all files." example:"~/.cursor/mcp.json"`
	Config    json.RawMessage `json:"config" doc:"Configuration to add to the file, as JSON."`
	Text      string          `json:"text" doc:"The same configuration in the format of the file." example:"{\"mcpServers\": {}}"`
	AfterEdit string          `json:"afterEdit,omitempty" doc:"What users must do to apply the change." example:"restart Claude Desktop"`
}

// ImageUsage is the storage that a namespace's container images use on the hub.
type ImageUsage struct {
	Namespace    string `json:"namespace" example:"acme" doc:"Name of the namespace."`
	Repositories int    `json:"repositories" doc:"Number of repositories." example:"2"`
	Tags         int    `json:"tags" doc:"Number of tags in all repositories." example:"14"`
	Bytes        int64  `json:"bytes" doc:"Storage used. Shared layers count once; unfinished uploads count too." example:"52428800"`
	Quota        int64  `json:"quota" doc:"Storage limit in bytes. 0 means no limit." example:"1073741824"`
}
