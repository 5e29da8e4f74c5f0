package safehttp

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
)

// proxyKey is the context key for the proxy of a request.
type proxyKey struct{}

// through returns a transport that uses the proxies of the options.
func (g *guard) through(next http.RoundTripper) http.RoundTripper {
	if g.opts.Proxy == nil {
		return next
	}

	return proxied{g, next}
}

type proxied struct {
	guard *guard
	next  http.RoundTripper
}

func (p proxied) RoundTrip(req *http.Request) (*http.Response, error) {
	proxy, err := p.guard.opts.Proxy(req)
	if err != nil {
		return nil, err
	}

	if proxy == nil {
		return p.next.RoundTrip(req)
	}

	var unknown *net.DNSError
	if _, err := p.guard.addresses(req.Context(), req.URL.Hostname(), PortOf(req.URL)); err != nil && !errors.As(err, &unknown) {
		return nil, err // Behind a proxy, external names often cannot be resolved.
	}

	return p.next.RoundTrip(req.WithContext(context.WithValue(req.Context(), proxyKey{}, proxy)))
}

func proxyOf(req *http.Request) (*url.URL, error) {
	proxy, _ := req.Context().Value(proxyKey{}).(*url.URL)
	return proxy, nil
}

// PortOf returns the port of an http or https URL, also if it is the default.
func PortOf(u *url.URL) string {
	if u.Scheme == "http" {
		return cmp.Or(u.Port(), "80")
	}

	return cmp.Or(u.Port(), "443")
}
