// Package images transfers container images for mcpm: from registries to the local engine, and from projects to a hub.
// Hubs are also registries, for which it uses the credentials of mcpm login.
package images

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/mcphub/mcphub/internal/core"
)

// user is the user name for a hub's registry. The password identifies the account.
const user = "mcpm"

// Access is the access to container registries.
type Access struct {
	Hubs  []string // Hubs holds the URLs of the user's hubs.
	Token func(ctx context.Context, hub string) (string, error)
	HTTP  http.RoundTripper
}

// hubAt returns the hub with a registry host, or "".
func (a Access) hubAt(host string) string {
	for _, h := range a.Hubs {
		if strings.EqualFold(HostOf(h), host) {
			return h
		}
	}

	return ""
}

// HostOf returns the host of a hub's container registry, with the port unless it is the default one.
func HostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}

	if u.Scheme == "https" {
		return strings.TrimSuffix(u.Host, ":443")
	}

	return strings.TrimSuffix(u.Host, ":80")
}

// Password returns the user's password for the registry of a host, or "" if it is not a hub or the user is not signed
// in.
func (a Access) Password(ctx context.Context, host string) string {
	h := a.hubAt(host)
	if h == "" {
		return ""
	}

	token, err := a.Token(ctx, h)
	if err != nil {
		return "" // Public images still work, and the hub rejects other requests.
	}

	return token
}

// Resolve implements authn.Keychain.
func (a Access) Resolve(r authn.Resource) (authn.Authenticator, error) {
	return a.ResolveContext(context.Background(), r)
}

// ResolveContext implements authn.ContextKeychain. It uses the credentials of mcpm login for hubs, and those of docker
// login for other registries.
func (a Access) ResolveContext(ctx context.Context, r authn.Resource) (authn.Authenticator, error) {
	if secret := a.Password(ctx, r.RegistryStr()); secret != "" {
		return &authn.Basic{Username: user, Password: secret}, nil
	}

	return authn.Resolve(ctx, authn.DefaultKeychain, r)
}

// RoundTrip implements http.RoundTripper. It refuses plain HTTP for hubs with TLS: registry clients fall back to it for
// local addresses and would send the credentials unencrypted.
func (a Access) RoundTrip(r *http.Request) (*http.Response, error) {
	host := strings.ToLower(strings.TrimSuffix(r.URL.Host, ":80"))

	secure := func(h string) bool { return strings.HasPrefix(h, "https://") && strings.ToLower(HostOf(h)) == host }
	if r.URL.Scheme == "http" && slices.ContainsFunc(a.Hubs, secure) {
		return nil, core.Errorf(core.Unavailable, "cannot connect to the hub at https://%s without TLS", host)
	}

	return a.HTTP.RoundTrip(r)
}
