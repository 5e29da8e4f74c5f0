package remoteauth

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/auth"
	"github.com/modelcontextprotocol/go-sdk/oauthex"
)

// Challenge is a server's demand for a sign-in.
type Challenge struct {
	URL *url.URL

	address string // address is URL as it was written.
	params  map[string]string
}

// probeRequests are the requests that find out whether a server requires a sign-in. Some servers answer initialize without one, so
// tools/list follows.
var probeRequests = []*jsonrpc.Message{
	{ID: []byte("1"), Method: "initialize", Params: []byte(`{"protocolVersion":"` + probeVersion + `","capabilities":{},"clientInfo":{"name":"mcpm","version":"1"}}`)},
	{ID: []byte("2"), Method: "tools/list"},
}

const probeVersion = "2025-11-25"

// Probe sends requests without a token until the server refuses one. It returns nil if the server requires no sign-in.
func Probe(ctx context.Context, client *http.Client, address string, headers map[string]string) (*Challenge, error) {
	session := ""

	for _, message := range probeRequests {
		req, err := probeRequest(ctx, address, string(message.Line()), session, headers)
		if err != nil {
			return nil, err
		}

		resp, err := client.Do(req)
		if err != nil {
			return nil, core.Errorf(core.Unavailable, "%s cannot be reached: %v", req.URL.Host, err).WithCause(err)
		}

		_ = resp.Body.Close()

		switch {
		case resp.StatusCode == http.StatusUnauthorized:
			return &Challenge{URL: req.URL, address: address, params: bearerParams(resp.Header)}, nil
		case resp.StatusCode >= http.StatusInternalServerError:
			return nil, core.Errorf(core.Unavailable, "%s responded with status %d and did not request a sign-in", req.URL.Host, resp.StatusCode)
		case resp.StatusCode >= http.StatusBadRequest:
			return nil, nil
		}

		session = resp.Header.Get("Mcp-Session-Id")
	}

	return nil, nil
}

// Unasked returns a challenge for a server that only demands a sign-in for calls.
func Unasked(address string) (*Challenge, error) {
	u, err := url.Parse(address)
	if err != nil {
		return nil, err
	}

	return &Challenge{URL: u, address: address}, nil
}

func probeRequest(ctx context.Context, address, text, session string, headers map[string]string) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(text))
	if err != nil {
		return nil, err
	}

	if !isProtected(req.URL) {
		return nil, core.Errorf(core.Forbidden, "%s uses http, which would expose the token", req.URL.Host)
	}

	for name, value := range headers {
		req.Header.Set(name, value)
	}

	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Accept", "application/json, text/event-stream")

	if session != "" {
		req.Header.Set("Mcp-Session-Id", session)
		req.Header.Set("MCP-Protocol-Version", probeVersion)
	}

	return req, nil
}

func bearerParams(h http.Header) map[string]string {
	challenges, _ := oauthex.ParseWWWAuthenticate(h.Values("WWW-Authenticate")) // The well-known addresses remain.
	for _, c := range challenges {
		if strings.EqualFold(c.Scheme, "bearer") {
			return c.Params
		}
	}

	return nil
}

// resource returns the metadata of the server (RFC 9728). A server of MCP 2025-03-26 has none, and signs users in itself.
func (c *Challenge) resource(ctx context.Context, client *http.Client) *oauthex.ProtectedResourceMetadata {
	origin := c.URL.Scheme + "://" + c.URL.Host
	wellKnown := origin + "/.well-known/oauth-protected-resource"

	for _, place := range []struct{ document, about string }{
		{c.params["resource_metadata"], c.address},
		{wellKnown + c.URL.RequestURI(), c.address},
		{wellKnown, origin},
	} {
		found, _ := oauthex.GetProtectedResourceMetadata(ctx, place.document, place.about, client) // The next place may have it.
		if found != nil {
			return found
		}
	}

	return &oauthex.ProtectedResourceMetadata{Resource: c.address, AuthorizationServers: []string{origin}}
}

// providerOf returns the metadata of a server's authorization server, or the defaults of MCP 2025-03-26.
func providerOf(ctx context.Context, client *http.Client, resource *oauthex.ProtectedResourceMetadata) (*oauthex.AuthServerMeta, error) {
	if len(resource.AuthorizationServers) == 0 {
		return nil, errors.New("it names no authorization server")
	}

	issuer := resource.AuthorizationServers[0]

	found, err := auth.GetAuthServerMetadata(ctx, issuer, client)
	if err != nil {
		return nil, err
	}

	if found != nil {
		return found, nil
	}

	return &oauthex.AuthServerMeta{
		Issuer:                issuer,
		AuthorizationEndpoint: issuer + "/authorize",
		TokenEndpoint:         issuer + "/token",
		RegistrationEndpoint:  issuer + "/register",
	}, nil
}

func isProtected(u *url.URL) bool {
	return u.Scheme == "https" || (u.Scheme == "http" && IsPrivate(u.Hostname()))
}

// IsPrivate reports whether a host is this machine or in a private network.
func IsPrivate(host string) bool {
	addrs := []netip.Addr{}
	if ip, err := netip.ParseAddr(host); err == nil {
		addrs = append(addrs, ip)
	} else if list, err := net.DefaultResolver.LookupNetIP(context.Background(), "ip", host); err == nil {
		addrs = list
	}

	for _, a := range addrs {
		a = a.Unmap()
		if a.IsLoopback() || a.IsPrivate() {
			return true
		}
	}

	return false
}
