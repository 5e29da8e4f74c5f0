package app

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/lib/certs"
	"golang.org/x/net/http/httpproxy"
)

// This file makes all clients for outgoing requests of a hub, so that its proxies and the setting offline apply everywhere.

// OperatorClient returns a client for an address that the operator named. It may be private, and HTTPS_PROXY applies.
func OperatorClient(c *config.Config, timeout time.Duration) *http.Client {
	return safehttp.NewClient(safehttp.Options{
		AllowPrivate: true,
		Proxy:        environmentProxy(),
		Timeout:      timeout,
		UserAgent:    userAgent(c),
	})
}

// MirrorClient is OperatorClient for another registry, whose answers can lead anywhere. Private addresses need a setting.
func MirrorClient(c *config.Config, timeout time.Duration) *http.Client {
	return safehttp.NewClient(safehttp.Options{
		AllowPrivate: c.AllowPrivate,
		Proxy:        environmentProxy(),
		Timeout:      timeout,
		UserAgent:    userAgent(c),
	})
}

// defaultsClient is OperatorClient for services whose addresses have defaults, such as GitHub. An offline hub only reaches
// those that the operator named.
func defaultsClient(c *config.Config) *http.Client {
	client := OperatorClient(c, time.Minute)
	if c.Offline {
		client.Transport = safehttp.OnlyHosts(client.Transport, namedAddresses(c)...)
	}

	return client
}

// namedAddresses returns the addresses with which the operator replaced or extended the defaults.
func namedAddresses(c *config.Config) (named []string) {
	for setting, address := range map[string]string{
		"publisher-github-api": c.Publishing.GitHubAPI, "publisher-github-issuer": c.Publishing.GitHubIssuer,
		"secret-scanning-keys": c.Publishing.ScannerKeys, "provenance-npm": c.Trust.NPM, "provenance-pypi": c.Trust.PyPI,
	} {
		if c.IsSet(setting) {
			named = append(named, address)
		}
	}

	for _, issuer := range c.Publishing.Issuers {
		_, address, _ := strings.Cut(issuer, "=")
		named = append(named, address)
	}

	return named
}

// userClient returns a client for addresses that users choose. It ignores HTTPS_PROXY, because a proxy resolves names
// itself, and a general one may reach internal hosts.
func userClient(c *config.Config, timeout time.Duration) *http.Client {
	return restrictedClient(c, safehttp.Options{AllowPrivate: c.AllowPrivate, Timeout: timeout})
}

func restrictedClient(c *config.Config, options safehttp.Options) *http.Client {
	options.UserAgent = userAgent(c)
	if c.EgressProxy != "" {
		options.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(c.EgressProxy) }
	}

	client := safehttp.NewClient(options)
	if c.Offline {
		client.Transport = safehttp.OnlyMatching(client.Transport, c.Probes.Hosts)
	}

	return client
}

// checkUserAddress fails for an address that userClient would never call. It resolves no names, because its answer would describe
// the hub's network to any user.
func (h *Hub) checkUserAddress(_ context.Context, address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return core.Errorf(core.Invalid, "the address is not a URL")
	}

	switch host := u.Hostname(); {
	case h.Config.Offline && !safehttp.MatchesHost(h.Config.Probes.Hosts, host):
		return core.Errorf(core.Invalid, "this hub is offline, and would never call %.100s", host).
			WithHint("ask the operator of the hub to add that host to the setting probe-hosts")
	case !h.Config.AllowPrivate && safehttp.PrivateHost(host):
		return core.Errorf(core.Invalid, "%.100s is a private address, which this hub would never call", host).
			WithHint("use a public address, or ask the operator of the hub for the setting allow-private-networks")
	}

	return nil
}

// probeClient is userClient for probes. An offline hub only probes the hosts that the operator named, which package uptime ensures.
func probeClient(c *config.Config, timeout time.Duration) *http.Client {
	probing := *c
	probing.Offline = c.Offline && len(c.Probes.Hosts) == 0

	return userClient(&probing, timeout)
}

// ownClient returns a client for the hub on this machine, without a proxy. It skips certificate verification: the certificate
// names the public host, and the client only reads the hub's status.
func ownClient(c *config.Config) *http.Client {
	return safehttp.NewClient(safehttp.Options{
		AllowPrivate: true,
		Timeout:      10 * time.Second,
		UserAgent:    userAgent(c),
		TLS:          func(t *tls.Config) { t.InsecureSkipVerify = true },
	})
}

// primaryTransport forwards a replica's requests to the primary region. It keeps many idle connections, because a new one costs
// several round trips. It has no response timeout, because a publish can wait for its checks.
func primaryTransport() http.RoundTripper {
	return certs.Use(&http.Transport{
		Proxy:               environmentProxy(),
		DialContext:         (&net.Dialer{Timeout: 3 * time.Second}).DialContext,
		TLSHandshakeTimeout: 5 * time.Second,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     50 * time.Second,
		DisableCompression:  true,
	})
}

// runnerClient reaches the runners of hosted endpoints. It has no response timeout, because a tool can take long.
func runnerClient() *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: 2 * time.Second}).DialContext,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}
}

// providerClient signs members in to the remote servers of hosted endpoints. It reaches the same private addresses as those do.
func providerClient(c *config.Config) *http.Client {
	return restrictedClient(c, safehttp.Options{Except: hosted.Networks(c.Hosting.Networks).Allow, Timeout: 20 * time.Second})
}

// environmentProxy reads HTTPS_PROXY, HTTP_PROXY, and NO_PROXY.
func environmentProxy() func(*http.Request) (*url.URL, error) {
	proxyFor := httpproxy.FromEnvironment().ProxyFunc()
	return func(r *http.Request) (*url.URL, error) { return proxyFor(r.URL) }
}

func userAgent(c *config.Config) string { return "mcphub/" + c.Version }

// lookupTXT returns the function that reads DNS records for the verification of namespaces.
func lookupTXT(c *config.Config) (func(context.Context, string) ([]string, error), error) {
	address := c.Publishing.Resolver

	switch {
	case address == "" && c.Offline:
		return func(_ context.Context, domain string) ([]string, error) { return nil, safehttp.Offline(domain) }, nil
	case address == "":
		return net.DefaultResolver.LookupTXT, nil
	}

	if _, _, err := net.SplitHostPort(address); err != nil {
		return nil, core.Errorf(core.Invalid, "publisher-dns-resolver: %q is not HOST:PORT", address).WithHint("for example 192.0.2.53:53")
	}

	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}}

	return resolver.LookupTXT, nil
}
