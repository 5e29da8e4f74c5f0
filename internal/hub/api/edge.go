package api

import (
	"net/http"
	"time"

	"github.com/mcphub/mcphub/internal/hub/cdn"
)

// EdgeConfig configures a hub behind a CDN, or in a further region.
type EdgeConfig struct {
	Caching    cdn.Policy
	Redirects  cdn.Downloads
	ReplicaLag func() time.Duration // ReplicaLag is nil in the primary region.
}

// withCaching puts the hub's own cache and the policy for shared caches in front of the routes. Without purges, cached responses
// already have the headers of the policy, and skip it.
func (s *server) withCaching(routes http.Handler) http.Handler {
	if s.Caching.Purged {
		return s.Caching.Wrap(s.serveKept(routes))
	}

	return s.serveKept(s.Caching.Wrap(routes))
}

// AddressOf is ClientOf for the full IP address.
func AddressOf(trusted []string) (func(*http.Request) string, error) {
	p, err := parseProxies(trusted)
	return p.client, err
}
