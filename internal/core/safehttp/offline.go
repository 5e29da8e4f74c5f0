package safehttp

import (
	"errors"
	"net/http"
	"net/url"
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
	t := onlyHosts{next: next, allowed: map[string]bool{}}

	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			t.allowed[strings.ToLower(u.Host)] = true
		}
	}

	return t
}

type onlyHosts struct {
	next    http.RoundTripper
	allowed map[string]bool
}

func (t onlyHosts) RoundTrip(req *http.Request) (*http.Response, error) {
	if t.allowed[strings.ToLower(req.URL.Host)] {
		return t.next.RoundTrip(req)
	}

	if req.Body != nil {
		req.Body.Close()
	}

	return nil, Offline(req.URL.Host)
}
