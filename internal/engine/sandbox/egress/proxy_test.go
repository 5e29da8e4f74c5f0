package egress

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// outside is a network in which the test resolves all names, and one server has all public addresses.
type outside struct {
	names map[string]string
	mu    sync.Mutex
	dials []string
}

func (o *outside) use(p *Proxy, server string) {
	p.upstreamFor = func(*url.URL) (*url.URL, error) { return nil, nil }
	p.lookup = func(_ context.Context, host string) ([]netip.Addr, error) {
		if at, ok := o.names[normalizeHost(host)]; ok {
			return []netip.Addr{netip.MustParseAddr(at)}, nil
		}

		return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	}
	p.dialAddr = func(ctx context.Context, network, addr string) (net.Conn, error) {
		o.mu.Lock()
		o.dials = append(o.dials, addr)
		o.mu.Unlock()

		return new(net.Dialer).DialContext(ctx, network, server)
	}
}

func newOutside(t *testing.T, server *httptest.Server, rules ...string) (*outside, *http.Client, func() []Denial) {
	t.Helper()

	list, err := ParseRules(rules)
	if err != nil {
		t.Fatal(err)
	}

	var (
		mu      sync.Mutex
		denials []Denial
	)

	p := New(list, Observer{Denied: func(d Denial) { mu.Lock(); denials = append(denials, d); mu.Unlock() }})
	o := &outside{names: map[string]string{
		"api.example.com": "93.184.215.14", "rebound.example.com": "127.0.0.1", "inner.example.com": "10.0.0.7", "metadata.example.com": "169.254.169.254",
		"six.example.com": "::ffff:192.168.1.1", "nat.example.com": "64:ff9b::a9fe:a9fe", "localhost": "127.0.0.1",
	}}
	o.use(p, server.Listener.Addr().String())
	front := httptest.NewServer(p)
	t.Cleanup(front.Close)

	at, err := url.Parse(front.URL)
	if err != nil {
		t.Fatal(err)
	}

	transport := &http.Transport{Proxy: http.ProxyURL(at), TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	t.Cleanup(transport.CloseIdleConnections)

	return o, &http.Client{Transport: transport}, func() []Denial { mu.Lock(); defer mu.Unlock(); return denials }
}

// TestProxy: permitted hosts are reached over plain HTTP and tunnels, at exactly the checked address. Everything else
// is refused and reported with the reason, however a name resolves to a private address.
func TestProxy(t *testing.T) {
	var host string

	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { host = r.Host; _, _ = io.Copy(w, r.Body) })

	plain, secure := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer plain.Close()
	defer secure.Close()

	for _, c := range []struct{ url, reason string }{
		{"http://api.example.com/x", ""}, {"https://api.example.com/x", ""},
		{"http://API.example.com./x", ""}, {"http://192.168.9.9:8080/x", ""}, {"http://localhost:5432/", ""},
		{"https://rebound.example.com/", "this machine"}, {"http://inner.example.com/", "private network"}, {"https://metadata.example.com/", "metadata"},
		{"https://six.example.com/", "private network"}, {"https://nat.example.com/", "not a public address"}, {"http://other.org/", "no rule"},
		{"http://169.254.169.254/latest", "metadata"}, {"http://192.168.9.9:22/", "no rule"},
		{"http://localhost:22/", "no rule"}, {"http://api.example.com:8080/", "no rule"},
	} {
		server := plain
		if strings.HasPrefix(c.url, "https:") {
			server = secure
		}

		o, client, denials := newOutside(t, server, "*.example.com:80", "*.example.com:443", "192.168.9.9:8080", "localhost:5432", "169.254.169.254:80")
		res, err := client.Post(c.url, "text/plain", strings.NewReader("hello"))

		var body string

		if err == nil {
			b, _ := io.ReadAll(res.Body)
			res.Body.Close()

			body = string(b)
		}

		if c.reason == "" {
			if err != nil || body != "hello" || len(o.dials) != 1 || len(denials()) > 0 ||
				!strings.EqualFold(strings.TrimSuffix(host, "."), strings.TrimSuffix(hostOf(c.url), ".")) {
				t.Errorf("%s: %v, %q, dialled %v, host %q", c.url, err, body, o.dials, host)
			}

			continue
		}

		if d := denials(); len(o.dials) > 0 || len(d) != 1 || !strings.Contains(d[0].Reason, c.reason) || (err == nil && !strings.Contains(body, c.reason)) {
			t.Errorf("%s: %v, %q, dialled %v, told %v", c.url, err, body, o.dials, d)
		}
	}
}

// TestEarlyResponse: a server that responds before a request has ended gets the rest of it, and the client gets the whole
// response.
func TestEarlyResponse(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		_, _ = control.EnableFullDuplex(), control.Flush()
		_, _ = io.Copy(w, r.Body)
	}))
	defer server.Close()

	const begin, rest = "before the response, ", "and after it"

	for name, length := range map[string]int{"with a length": len(begin + rest), "in chunks": -1} {
		t.Run(name, func(t *testing.T) {
			_, client, _ := newOutside(t, server, "api.example.com:80")

			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()

			later, send := io.Pipe()

			context.AfterFunc(ctx, func() { send.CloseWithError(ctx.Err()) })

			req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://api.example.com/", io.MultiReader(strings.NewReader(begin), later))
			if err != nil {
				t.Fatal(err)
			}

			req.ContentLength = int64(length)

			res, err := client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()

			_, err = io.WriteString(send, rest)
			send.CloseWithError(err)

			if got, err := io.ReadAll(res.Body); err != nil || string(got) != begin+rest {
				t.Errorf("the response is %q, %v", got, err)
			}
		})
	}
}

// TestRefusedBodies: a request whose body was not read does not break the next one.
func TestRefusedBodies(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()

	_, client, _ := newOutside(t, server)
	for i := range 200 {
		res, err := client.Post("http://api.example.com/", "text/plain", strings.NewReader("hello"))
		if err != nil {
			t.Fatalf("request %d: %v", i, err)
		}

		_, err = io.Copy(io.Discard, res.Body)
		res.Body.Close()

		if err != nil || res.StatusCode != http.StatusForbidden {
			t.Fatalf("request %d: %s, %v", i, res.Status, err)
		}
	}
}

// TestPrivate: a permitted name with a private address is only reached if the address is permitted for the same port.
// Otherwise the error names the missing permission.
func TestPrivate(t *testing.T) {
	server := echo(t)

	for _, tt := range []struct{ rules, to, passed, missing string }{
		{"db.example:5432 10.1.2.3:5432", "db.example:5432", "10.1.2.3:5432 db.example:5432", ""},
		{"*:* 10.1.2.3:*", "db.example:5432", "10.1.2.3:5432 db.example:5432", ""},
		{"db.example:5432", "db.example:5432", "", "10.1.2.3:5432"},
		{"db.example:5432 10.1.2.3:22 10.1.2.4:5432 localhost:5432", "db.example:5432", "", "10.1.2.3:5432"},
		{"10.1.2.3:5432", "db.example:5432", "", "db.example:5432"},
		{"own.example:80 localhost:80", "own.example:80", "127.0.0.1:80 own.example:80", ""},
		{"own.example:80 127.0.0.1:80", "own.example:80", "127.0.0.1:80 own.example:80", ""},
		{"own.example:80 localhost:81", "own.example:80", "", "127.0.0.1:80"},
		{"six.example:80", "six.example:80", "", "[fd00::1]:80"},
		{"cloud.example:80 169.254.169.254:80", "cloud.example:80", "", "none"},
		{"api.example:443 10.1.2.3:443", "api.example:443", "api.example:443", ""},
	} {
		rules, err := ParseRules(strings.Fields(tt.rules))
		if err != nil {
			t.Fatal(err)
		}

		var passed []string

		missing := ""
		p := New(rules, Observer{
			Denied: func(d Denial) { missing = cmp.Or(d.Missing, "none") },
			Passed: func(host, port string) { passed = append(passed, net.JoinHostPort(host, port)) },
		})
		o := &outside{
			names: map[string]string{
				"db.example": "10.1.2.3", "own.example": "127.0.0.1", "six.example": "fd00::1", "cloud.example": "169.254.169.254", "api.example": "93.184.215.14",
			},
		}
		o.use(p, server.Addr().String())

		conn, err := p.dial(context.Background(), tt.to)
		if err == nil {
			conn.Close()
		}

		slices.Sort(passed)

		if got := strings.Join(passed, " "); got != tt.passed || missing != tt.missing || (err == nil) != (tt.missing == "") {
			t.Errorf("%s with %s: passed %q, missing %q, %v", tt.to, tt.rules, got, missing, err)
		}
	}
}

func hostOf(text string) string { u, _ := url.Parse(text); return u.Host }

// TestRules: which hosts rules match, and which rules are invalid.
func TestRules(t *testing.T) {
	for _, c := range []struct {
		rule, host, port string
		want             bool
	}{
		{"a.com:443", "a.com", "443", true}, {"a.com:443", "A.COM.", "443", true}, {"a.com:443", "b.a.com", "443", false}, {"*.a.com:443", "b.a.com", "443", true},
		{"*.a.com:443", "c.b.a.com", "443", true}, {"*.a.com:443", "a.com", "443", false},
		{"*.a.com:443", "ba.com", "443", false}, {"*.a.com:443", ".a.com", "443", false},
		{"*:443", "anything", "443", true}, {"*:443", "10.0.0.1", "443", false},
		{"a.com:*", "a.com", "1", true}, {"[::1]:80", "::1", "80", true}, {"10.0.0.1:80", "10.0.0.1", "80", true},
		{"10.0.0.1:80", "::ffff:10.0.0.1", "80", true},
	} {
		r, err := ParseRule(c.rule)
		if err != nil || r.Matches(c.host, c.port) != c.want {
			t.Errorf("%s of %s:%s: %v, %v", c.rule, c.host, c.port, !c.want, err)
		}
	}

	for _, bad := range []string{
		"", "a.com", "a.com:", "a.com:0", "a.com:65536", "a.com:+80", "a b:1",
		"https://a.com:443", "a..b:1", "*.*.a:1", "[::1:80", "[fe80::1%eth0]:80", "-a.com:1", "a.com:08",
	} {
		if _, err := ParseRule(bad); err == nil {
			t.Errorf("%q is taken for a rule", bad)
		}
	}
}

func FuzzRule(f *testing.F) {
	for _, s := range []string{"a.com:443", "*.a.com:*", "[::1]:80", "*:1", "10.0.0.1:80"} {
		f.Add(s, "a.com")
	}

	f.Fuzz(func(t *testing.T, text, host string) {
		r, err := ParseRule(text)
		if err != nil {
			return
		}

		if r.Matches(host, "443") && r.addr.IsValid() {
			if addr, err := netip.ParseAddr(strings.Trim(host, "[]")); err != nil || addr.Unmap() != r.addr {
				t.Errorf("%q lets %q pass", text, host)
			}
		}
	})
}

func TestUnreachableIsOnlyForAllowedHosts(t *testing.T) {
	rules, err := ParseRules([]string{"gone.example:443"})
	if err != nil {
		t.Fatal(err)
	}

	var got string

	p := New(rules, Observer{Unreachable: func(host, port string) { got += host + ":" + port }})
	new(outside).use(p, "")

	for _, target := range []string{"gone.example:443", "refused.example:443"} {
		if _, err := p.dial(t.Context(), target); err == nil {
			t.Errorf("%s was reached", target)
		}
	}

	if got != "gone.example:443" {
		t.Error(got)
	}
}
