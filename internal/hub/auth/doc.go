// Package auth authenticates callers. It checks passwords and secrets, issues and verifies tokens, and converts an
// Authorization header to a core.Actor. internal/hub/registry checks the actor's permissions.
//
// There are three credentials: access tokens (EdDSA JWT, valid for minutes), refresh tokens (valid for days and one
// use; a second use revokes the login), and API keys ("mcph_...", valid until revoked). Refresh tokens and keys are
// stored as SHA-256. Since they are long and random, a fast hash is sufficient.
package auth
