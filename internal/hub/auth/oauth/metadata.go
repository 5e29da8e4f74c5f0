package oauth

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// Grant types.
const (
	grantCode      = "authorization_code"
	grantRefresh   = "refresh_token"
	grantDevice    = "urn:ietf:params:oauth:grant-type:device_code"
	grantAssertion = "urn:ietf:params:oauth:grant-type:jwt-bearer"
)

var (
	grantTypes  = []string{grantCode, grantRefresh, grantDevice}
	authMethods = []string{"none", "client_secret_basic", "client_secret_post"}
)

// Metadata returns the document of RFC 8414.
func (s *Service) Metadata() map[string]any {
	document := map[string]any{
		"issuer":                        s.BaseURL,
		"authorization_endpoint":        s.BaseURL + "/authorize",
		"token_endpoint":                s.BaseURL + "/oauth/token",
		"device_authorization_endpoint": s.BaseURL + "/oauth/device",
		"registration_endpoint":         s.BaseURL + "/oauth/register",
		"revocation_endpoint":           s.BaseURL + "/oauth/revoke",
		"service_documentation":         s.BaseURL + "/docs/oauth",

		"scopes_supported":         []core.Scope{core.ScopeRead, core.ScopePublish},
		"response_types_supported": []string{"code"},
		"response_modes_supported": []string{"query"},
		"grant_types_supported":    grantTypes,

		"code_challenge_methods_supported":               []string{"S256"},
		"token_endpoint_auth_methods_supported":          authMethods,
		"revocation_endpoint_auth_methods_supported":     authMethods,
		"authorization_response_iss_parameter_supported": true,
		"client_id_metadata_document_supported":          true,
	}

	if s.takesAssertions() {
		document["grant_types_supported"] = append(slices.Clone(grantTypes), grantAssertion)
		document["authorization_grant_profiles_supported"] = []string{assertionProfile}
	}

	return document
}

// ResourceMetadata returns the document of RFC 9728 for a URL of this hub.
func (s *Service) ResourceMetadata(resource string, scopes ...core.Scope) map[string]any {
	return map[string]any{
		"resource":                 resource,
		"resource_name":            "mcphub",
		"authorization_servers":    []string{s.BaseURL},
		"scopes_supported":         scopes,
		"bearer_methods_supported": []string{"header"},
	}
}

// MCP returns the URL of the hub's MCP server. Tokens can be restricted to it, or to a hosted endpoint.
func (s *Service) MCP() string { return s.BaseURL + "/mcp" }
