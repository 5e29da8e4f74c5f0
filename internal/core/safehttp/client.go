// Package safehttp is an HTTP client for untrusted URLs. It refuses private and special addresses, and limits
// redirects, response times and sizes.
package safehttp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/certs"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// Options configure NewClient. The zero value is safe.
type Options struct {
	AllowPrivate bool          // Allow this machine and private networks; only the operator may set it.
	Timeout      time.Duration // Timeout limits a request, including its body. The default is one minute.
	UserAgent    string

	// Proxy returns the proxy for a request, or nil, like [http.ProxyFromEnvironment]; nil for no proxies. Use it only
	// on users' machines, whose settings are trusted: the proxy can have any address. The requested host is checked
	// first if its name can be resolved here.
	Proxy func(*http.Request) (*url.URL, error)

	// Except reports whether the operator has allowed a private address. It may be nil.
	Except func(netip.AddrPort) bool

	// Patient leaves all time limits after the connection to the context, for streams and for calls of tools.
	Patient bool

	// TLS changes the settings for certificates. It may be nil.
	TLS func(*tls.Config)

	// Resolve resolves host names. The default is the system's resolver.
	Resolve func(ctx context.Context, host string) ([]netip.Addr, error)
}

// ErrPrivateAddress is the cause of errors about hosts with a local, private or special address.
var ErrPrivateAddress = errors.New("private address")

// MaxRedirects is the maximum number of redirects.
const MaxRedirects = 5

// headerTime is how long a server may work on an answer. The official MCP Registry and OSV sometimes need more than half a minute.
const headerTime = time.Minute

// NewClient returns an HTTP client for untrusted URLs. It resolves a host name once, checks all its addresses, and
// connects to one of them, so that DNS rebinding is not possible. Unless AllowPrivate is set, it refuses loopback,
// private, link-local, shared (CGNAT), multicast and reserved addresses, and IPv6 addresses with an embedded IPv4
// address, with Forbidden. It checks redirects in the same way and does not follow them from https to http. It only
// uses the proxy of opts.Proxy, since a proxy resolves names itself.
func NewClient(opts Options) *http.Client {
	g := &guard{opts: opts, dialer: &net.Dialer{Timeout: 10 * time.Second, KeepAlive: 30 * time.Second}}
	if g.opts.Timeout <= 0 {
		g.opts.Timeout = time.Minute
	}

	if g.opts.Resolve == nil {
		g.opts.Resolve = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}

	transport := certs.Use(&http.Transport{
		Proxy:                  proxyOf,
		DialContext:            g.dial,
		ForceAttemptHTTP2:      true,
		TLSHandshakeTimeout:    10 * time.Second,
		ResponseHeaderTimeout:  headerTime,
		IdleConnTimeout:        30 * time.Second,
		MaxIdleConnsPerHost:    4,
		MaxResponseHeaderBytes: 256 << 10,
	})
	if opts.TLS != nil {
		transport.TLSClientConfig = cmp.Or(transport.TLSClientConfig, &tls.Config{})
		opts.TLS(transport.TLSClientConfig)
	}

	if opts.Patient {
		transport.ResponseHeaderTimeout = 0
		g.opts.Timeout = 0
	}

	return &http.Client{
		Timeout:       g.opts.Timeout,
		CheckRedirect: checkRedirect,
		Transport:     userAgent{opts.UserAgent, g.through(transport)},
	}
}

type guard struct {
	opts   Options
	dialer *net.Dialer
}

func (g *guard) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}

	if ctx.Value(proxyKey{}) != nil {
		return g.dialer.DialContext(ctx, network, address)
	}

	addrs, err := g.addresses(ctx, host, port)
	if err != nil {
		return nil, err
	}

	var last error

	for _, a := range addrs {
		conn, err := g.dialer.DialContext(ctx, network, net.JoinHostPort(a.String(), port))
		if err == nil {
			return conn, nil
		}

		// On a machine without IPv6, an IPv6 address fails with "no route". Errors from the other addresses are more informative.
		if last == nil || (!errors.Is(err, syscall.ENETUNREACH) && !errors.Is(err, syscall.EADDRNOTAVAIL)) {
			last = err
		}
	}

	return nil, last
}

// addresses returns the addresses of a host, if all of them are allowed. A public host has no reason to list a private
// address.
func (g *guard) addresses(ctx context.Context, host, port string) ([]netip.Addr, error) {
	addrs := []netip.Addr{}
	if literal, err := netip.ParseAddr(host); err == nil {
		addrs = append(addrs, literal)
	} else if addrs, err = g.opts.Resolve(ctx, host); err != nil {
		return nil, err
	}

	if len(addrs) == 0 {
		return nil, &net.DNSError{Err: "no address", Name: host, IsNotFound: true}
	}

	if g.opts.AllowPrivate {
		return addrs, nil
	}

	for _, a := range addrs {
		if why := forbidden(a); why != "" && !g.excepts(a, port) {
			return nil, core.Errorf(core.Forbidden, "the host %q has the address %s, which is not allowed: %s", host, a, why).
				WithHint("the operator of the hub can allow private addresses").WithCause(ErrPrivateAddress)
		}
	}

	return addrs, nil
}

func (g *guard) excepts(a netip.Addr, port string) bool {
	address, err := netip.ParseAddrPort(net.JoinHostPort(a.Unmap().String(), port))
	if err != nil {
		return false
	}

	return g.opts.Except != nil && g.opts.Except(address)
}

// PrivateHost reports whether a host is refused as private whatever DNS says.
func PrivateHost(host string) bool {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return core.Loopback(host)
	}

	return forbidden(address) != ""
}

// special lists special ranges that the methods of netip.Addr do not cover.
var special = []struct {
	prefix netip.Prefix
	why    string
}{
	{netip.MustParsePrefix("0.0.0.0/8"), "this network"},
	{netip.MustParsePrefix("100.64.0.0/10"), "carrier-grade NAT"},
	{netip.MustParsePrefix("192.0.0.0/24"), "reserved"},
	{netip.MustParsePrefix("192.0.2.0/24"), "documentation address"},
	{netip.MustParsePrefix("192.88.99.0/24"), "reserved"},
	{netip.MustParsePrefix("198.18.0.0/15"), "benchmark address"},
	{netip.MustParsePrefix("198.51.100.0/24"), "documentation address"},
	{netip.MustParsePrefix("203.0.113.0/24"), "documentation address"},
	{netip.MustParsePrefix("240.0.0.0/4"), "reserved"},
	{netip.MustParsePrefix("::/96"), "IPv4 address in IPv6"},
	{netip.MustParsePrefix("64:ff9b::/96"), "IPv4 address in IPv6"},
	{netip.MustParsePrefix("64:ff9b:1::/48"), "IPv4 address in IPv6"},
	{netip.MustParsePrefix("2002::/16"), "IPv4 address in IPv6"},
	{netip.MustParsePrefix("2001::/32"), "IPv4 address in IPv6"},
	{netip.MustParsePrefix("100::/64"), "reserved"},
	{netip.MustParsePrefix("2001:10::/28"), "reserved"},
	{netip.MustParsePrefix("2001:db8::/32"), "documentation address"},
	{netip.MustParsePrefix("fec0::/10"), "private"},
}

// forbidden returns why an address is not allowed, or "".
func forbidden(a netip.Addr) string {
	switch {
	case a.Zone() != "":
		return "local to an interface"
	case a.Is4In6():
		if why := forbidden(a.Unmap()); why != "" {
			return why
		}

		return "IPv4 address in IPv6"
	case a.IsLoopback():
		return "this machine"
	case a.IsUnspecified():
		return "unspecified address"
	case a.IsPrivate():
		return "private"
	case a.IsLinkLocalUnicast(), a.IsLinkLocalMulticast(), a.IsInterfaceLocalMulticast():
		return "link-local"
	case a.IsMulticast():
		return "multicast"
	}

	for _, s := range special {
		if s.prefix.Contains(a) {
			return s.why
		}
	}

	return ""
}

func checkRedirect(req *http.Request, via []*http.Request) error {
	switch {
	case len(via) > MaxRedirects:
		return core.Errorf(core.Unavailable, "%s redirects more than %d times", redact.URL(via[0].URL), MaxRedirects)
	case req.URL.Scheme != "https" && req.URL.Scheme != "http":
		return core.Errorf(core.Forbidden, "%s redirects to %s:, which is not supported", redact.URL(via[0].URL), req.URL.Scheme)
	case via[len(via)-1].URL.Scheme == "https" && req.URL.Scheme != "https":
		return core.Errorf(core.Forbidden, "%s redirects from https to http", redact.URL(via[0].URL))
	}

	return nil
}

type userAgent struct {
	name string
	next http.RoundTripper
}

func (u userAgent) RoundTrip(req *http.Request) (*http.Response, error) {
	if u.name != "" && req.Header.Get("User-Agent") == "" {
		req = req.Clone(req.Context())
		req.Header.Set("User-Agent", u.name)
	}

	return u.next.RoundTrip(req)
}

// ReadLimited reads r to the end. It fails with TooLarge above limit bytes; what names the data in the message.
func ReadLimited(r io.Reader, limit int64, what string) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", what, err)
	}

	if int64(len(data)) > limit {
		return nil, core.Errorf(core.TooLarge, "%s has more than %d bytes", what, limit)
	}

	return data, nil
}
