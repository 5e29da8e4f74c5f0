// Package egress is the only way out of a sandbox: a proxy that allows the connections that rules grant.
package egress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"
)

const (
	maxConnections = 256
	headerTime     = 10 * time.Second
	dialTime       = 20 * time.Second
	idleTime       = time.Hour // idleTime is the time without data after which a connection is closed.
	maxHeader      = 64 << 10  // maxHeader is in bytes.
)

// Proxy is an HTTP proxy (RFC 9110, CONNECT and absolute URLs) that allows connections by rules. It resolves names
// itself, and does not look into TLS.
type Proxy struct {
	rules       []Rule
	observer    Observer
	lookup      func(ctx context.Context, host string) ([]netip.Addr, error)
	dialAddr    func(ctx context.Context, network, addr string) (net.Conn, error)
	upstreamFor func(*url.URL) (*url.URL, error) // upstreamFor returns the proxy through which a host is reached, or nil.
	slots       chan struct{}
	plain       *httputil.ReverseProxy
}

// Observer is notified of what a proxy does, concurrently. All functions are optional.
type Observer struct {
	Permits func(Denial) bool // Permits decides about a connection that no rule allows, before it is denied.
	Denied  func(Denial)
	Opens   func(address string)    // Opens gets the pages that the process wants to show in the browser. It must not wait for the user.
	Passed  func(host, port string) // Passed is an allowed connection, even if it then fails.

	Unreachable func(host, port string) // Unreachable is an allowed connection that failed, also if the name was not found.
}

// Denial is a refused connection.
type Denial struct {
	Host    string // Host is the name in the request.
	Port    string
	Reason  string
	Missing string // Missing is the rule that would allow it, or "" if none can.
}

// NoRule is the reason of a denial if no rule matches.
const NoRule = "no rule grants it"

// New returns a proxy with these rules.
func New(rules []Rule, observer Observer) *Proxy {
	if observer.Denied == nil {
		observer.Denied = func(Denial) {}
	}

	if observer.Passed == nil {
		observer.Passed = func(string, string) {}
	}

	dialer := &net.Dialer{Timeout: dialTime}
	p := &Proxy{
		rules:       rules,
		observer:    observer,
		slots:       make(chan struct{}, maxConnections),
		dialAddr:    dialer.DialContext,
		upstreamFor: proxyFromEnvironment(),
		lookup: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		},
	}
	p.plain = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.Host = r.In.Host },
		Transport: &http.Transport{
			DialContext:           func(ctx context.Context, _, addr string) (net.Conn, error) { return p.dial(ctx, addr) },
			Proxy:                 nil,
			DisableCompression:    true,
			MaxIdleConns:          32,
			IdleConnTimeout:       30 * time.Second,
			ResponseHeaderTimeout: 2 * time.Minute,
		},
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) { writeError(w, err) },
	}

	return p
}

// Serve handles the connections of l until it is closed.
func (p *Proxy) Serve(l net.Listener) {
	srv := &http.Server{
		Handler:           p,
		ReadHeaderTimeout: headerTime,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          log.New(io.Discard, "", 0),
	}
	_ = srv.Serve(l)

	p.plain.Transport.(*http.Transport).CloseIdleConnections()
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	default:
		http.Error(w, fmt.Sprintf("more than %d connections at once", maxConnections), http.StatusServiceUnavailable)
		return
	}

	switch {
	case r.Method == http.MethodConnect:
		p.tunnel(w, r)
	case r.URL.Host == PagesHost:
		p.openPage(w, r)
	case r.URL.Scheme == "http" && r.URL.Host != "":
		p.relay(w, r)
	default:
		http.Error(w, "this is the proxy of a sandbox: it supports CONNECT and http:// URLs", http.StatusBadRequest)
	}
}

// relay passes on a request in plain HTTP.
func (p *Proxy) relay(w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 && r.Header.Get("Upgrade") == "" {
		// Otherwise net/http drains and closes the body when the response begins, while it may still be passed on.
		_ = http.NewResponseController(w).EnableFullDuplex() // HTTP/1 supports it.

		// In this mode, net/http drops a connection without notice if the body stays unread.
		w.Header().Set("Connection", "close")
	}

	p.plain.ServeHTTP(w, r)
}

// tunnel copies data in both directions.
func (p *Proxy) tunnel(w http.ResponseWriter, r *http.Request) {
	far, err := p.dial(r.Context(), r.Host)
	if err != nil {
		writeError(w, err)
		return
	}
	defer far.Close()

	near, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer near.Close()

	if _, err := io.WriteString(near, "HTTP/1.1 200 Connection established\r\n\r\n"); err != nil {
		return
	}

	var wg sync.WaitGroup
	wg.Go(func() { copyUntilIdle(far, buffered, near) })
	wg.Go(func() { copyUntilIdle(near, far, far) })
	wg.Wait()
}

// copyUntilIdle copies data until one side closes or nothing arrives for idleTime, and then closes the other side.
func copyUntilIdle(to net.Conn, from io.Reader, conn net.Conn) {
	buf := make([]byte, 32<<10)

	for {
		_ = conn.SetReadDeadline(time.Now().Add(idleTime))

		n, err := from.Read(buf)
		if n > 0 {
			_ = to.SetWriteDeadline(time.Now().Add(idleTime))
			if _, werr := to.Write(buf[:n]); werr != nil {
				_ = conn.Close()
				return
			}
		}

		if err != nil {
			if half, ok := to.(interface{ CloseWrite() error }); ok && errors.Is(err, io.EOF) {
				_ = half.CloseWrite()
			} else {
				_ = to.Close()
			}

			return
		}
	}
}

// deniedError is returned for connections that the rules refuse.
type deniedError struct{ Denial }

func (e *deniedError) Error() string {
	return fmt.Sprintf("%s was refused: %s", net.JoinHostPort(e.Host, e.Port), e.Reason)
}

func writeError(w http.ResponseWriter, err error) {
	var d *deniedError
	if errors.As(err, &d) {
		http.Error(w, "the sandbox blocked a connection that was not granted: "+err.Error(), http.StatusForbidden)
		return
	}

	http.Error(w, "the sandbox's proxy did not reach it: "+err.Error(), http.StatusBadGateway)
}

// dial connects to "host:port" if a rule allows it.
func (p *Proxy) dial(ctx context.Context, target string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(target)
	if err != nil {
		host = target
		port = "80"
	}

	conn, err := p.dialAllowed(ctx, host, port)
	_, denied := errors.AsType[*deniedError](err)

	if err != nil && !denied && ctx.Err() == nil && p.observer.Unreachable != nil {
		p.observer.Unreachable(host, port)
	}

	return conn, err
}

// dialAllowed checks the rules, and connects to the very address that it checked.
func (p *Proxy) dialAllowed(ctx context.Context, host, port string) (_ net.Conn, err error) {
	deny := func(reason, missing string) error {
		d := Denial{Host: host, Port: port, Reason: reason, Missing: missing}
		p.observer.Denied(d)

		return &deniedError{d}
	}

	var by []Rule

	for _, r := range p.rules {
		if r.Matches(host, port) {
			by = append(by, r)
		}
	}

	if len(by) == 0 {
		missing := ruleFor(host, port)
		if p.observer.Permits == nil || !p.observer.Permits(Denial{Host: host, Port: port, Reason: NoRule, Missing: missing}) {
			return nil, deny(NoRule, missing)
		}

		if by, err = ParseRules([]string{missing}); err != nil {
			return nil, deny(NoRule, missing)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()

	if conn, err := p.dialUpstream(ctx, host, port, by); conn != nil || err != nil {
		return conn, err
	}

	addrs, err := p.addresses(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", host, err)
	}

	reason := "no address found"
	missing := ""
	failed := error(nil)
	for _, addr := range addrs {
		reason = denialReasonForAll(addr, by)

		beside := reason != "" && p.isNamed(addr, port)
		if reason != "" && !beside {
			missing = ruleFor(addr.String(), port)
			continue
		}

		p.observer.Passed(host, port)

		if beside {
			p.observer.Passed(addr.String(), port)
		}

		conn, err := p.dialAddr(ctx, "tcp", net.JoinHostPort(addr.String(), port))
		if err == nil {
			return conn, nil
		}

		failed = err
	}

	if failed != nil {
		return nil, failed
	}

	return nil, deny(reason, missing)
}

// isNamed reports whether a rule names an address and port, so that a name may resolve to it.
func (p *Proxy) isNamed(addr netip.Addr, port string) bool {
	return slices.ContainsFunc(p.rules, func(r Rule) bool { return r.matchesPort(port) && r.names(addr) && denialReason(addr, r) == "" })
}

// dialUpstream connects through the configured upstream proxy, or returns nil if there is none for this host. Addresses
// are checked against the rules; names are resolved by that proxy.
func (p *Proxy) dialUpstream(ctx context.Context, host, port string, by []Rule) (net.Conn, error) {
	target := net.JoinHostPort(host, port)

	up, err := p.upstreamFor(&url.URL{Scheme: "https", Host: target})
	if err != nil {
		return nil, err
	}

	if up == nil {
		return nil, nil
	}

	if addr, err := netip.ParseAddr(host); err == nil {
		if reason := denialReasonForAll(addr.Unmap(), by); reason != "" {
			d := Denial{Host: host, Port: port, Reason: reason}
			p.observer.Denied(d)

			return nil, &deniedError{d}
		}
	}

	p.observer.Passed(host, port)

	return p.connectThrough(ctx, up, target)
}

func (p *Proxy) addresses(ctx context.Context, host string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr.Unmap()}, nil
	}

	list, err := p.lookup(ctx, host)
	if err != nil {
		return nil, err
	}

	for i := range list {
		list[i] = list[i].Unmap()
	}

	return list, nil
}

// denialReasonForAll returns why none of the rules allows an address, or "".
func denialReasonForAll(addr netip.Addr, rules []Rule) string {
	reason := ""
	for _, r := range rules {
		reason = denialReason(addr, r)
		if reason == "" {
			return ""
		}
	}

	return reason
}
