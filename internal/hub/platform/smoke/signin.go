package smoke

import (
	"cmp"
	"context"
	"net/http"
	"net/url"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// signIn makes the checks send Key if the hub requires sign-in. Other hubs are checked as their visitors see them.
func (r *run) signIn(ctx context.Context) error {
	a, err := get(ctx, r.visitor, r.URL+"/api/v1/servers?limit=1")
	if err != nil {
		return nil // The checks report it.
	}

	// The header tells the hub's refusal from that of a proxy, which is a failure.
	if a.StatusCode != http.StatusUnauthorized || a.Header.Get(wire.SignInHeader) == "" {
		return nil
	}

	if r.Key == "" {
		r.lockedOut = true
		return nil
	}

	client := *r.visitor
	client.Transport = withKey{cmp.Or(client.Transport, http.DefaultTransport), r.base, r.Key} //nolint:forbidigo // It is what the client would use.
	r.HTTP = &client
	r.hub, err = wire.NewClient(r.URL, wire.ClientOptions{HTTP: r.HTTP, Attempts: 1})

	return err
}

// withAccess skips a check that cannot get past the sign-in.
func (r *run) withAccess(check func(context.Context) (string, error)) func(context.Context) (string, error) {
	if !r.lockedOut {
		return check
	}

	return func(context.Context) (string, error) {
		return "", skip("the hub requires sign-in; set MCPM_TOKEN to a key with the scope read")
	}
}

// withKey sends an API key to the hub, and not to where the hub redirects.
type withKey struct {
	next http.RoundTripper
	hub  *url.URL
	key  string
}

func (t withKey) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == t.hub.Scheme && r.URL.Host == t.hub.Host {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+t.key)
	}

	return t.next.RoundTrip(r)
}

// isPublic keeps the names of the private servers that a key can see out of the report.
func isPublic(s wire.Server) bool { return s.Visibility == "" || s.Visibility == core.Public }
