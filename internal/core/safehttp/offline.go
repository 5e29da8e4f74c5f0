package safehttp

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// ErrOffline is the cause of errors about requests that an offline hub does not send.
var ErrOffline = errors.New("offline")

// Offline returns the error for a host that an offline hub does not contact.
func Offline(host string) error {
	return core.Errorf(core.Unavailable, "this hub is offline, and does not connect to %s", host).
		WithHint("the operator of the hub can turn off the setting offline").WithCause(ErrOffline)
}

// OnlyHosts returns a transport that refuses all requests except those to the hosts of some URLs.
func OnlyHosts(next http.RoundTripper, urls ...string) http.RoundTripper {
	allowed := map[string]bool{}

	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			allowed[strings.ToLower(u.Host)] = true
		}
	}

	return onlyHosts{next, func(u *url.URL) bool { return allowed[strings.ToLower(u.Host)] }}
}

// OnlyMatching is like OnlyHosts for the patterns of MatchesHost.
func OnlyMatching(next http.RoundTripper, patterns []string) http.RoundTripper {
	return onlyHosts{next, func(u *url.URL) bool { return MatchesHost(patterns, u.Hostname()) }}
}

// MatchesHost reports whether a host name is among patterns such as chat.example.com and *.example.com.
func MatchesHost(patterns []string, host string) bool {
	host = strings.ToLower(host)

	return slices.ContainsFunc(patterns, func(pattern string) bool {
		domain, wild := strings.CutPrefix(strings.ToLower(pattern), "*.")
		return (!wild && host == domain) || (wild && strings.HasSuffix(host, "."+domain))
	})
}

type onlyHosts struct {
	next   http.RoundTripper
	allows func(*url.URL) bool
}

func (t onlyHosts) RoundTrip(req *http.Request) (*http.Response, error) {
	if t.allows(req.URL) {
		return t.next.RoundTrip(req)
	}

	if req.Body != nil {
		req.Body.Close()
	}

	return nil, Offline(req.URL.Host)
}
