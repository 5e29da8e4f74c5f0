package web

// OAuthConfig configures signing in with other providers, and the hub as a provider.
type OAuthConfig struct {
	Providers []Provider // signing in with one starts at /login/with/ID?next=PATH
}

// Provider is an identity provider with which users can sign in.
type Provider struct{ ID, Name string }

func (s *site) oauthRoutes(router) {}
