package egress

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// TestUpstream: if the environment names a proxy, permitted connections use it, with its credentials and the name of
// the host. Refused ones and private addresses don't.
func TestUpstream(t *testing.T) {
	server := echo(t)

	var mu sync.Mutex

	asked, refuse := []string{}, false

	company := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()

		asked = append(asked, r.Method+" "+r.Host+" "+r.Header.Get("Proxy-Authorization"))
		no := refuse
		mu.Unlock()

		if no {
			http.Error(w, "no", http.StatusForbidden)
			return
		}

		far, err := net.Dial("tcp", server.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}

		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}

		_, _ = near.Write([]byte("HTTP/1.1 200 OK\r\n\r\n"))
		go copyUntilIdle(far, near, near)

		copyUntilIdle(near, far, far)
	}))
	defer company.Close()

	at, err := url.Parse(company.URL)
	if err != nil {
		t.Fatal(err)
	}

	at.User = url.UserPassword("me", "secret")

	rules, err := ParseRules([]string{"api.example.com:443", "*:80", "10.1.2.3:443", "169.254.169.254:80"})
	if err != nil {
		t.Fatal(err)
	}

	p := New(rules, Observer{})
	p.upstreamFor = func(u *url.URL) (*url.URL, error) {
		if u.Hostname() == "direct.example.com" {
			return nil, errors.New("not asked")
		}

		return at, nil
	}

	conn, err := p.dial(context.Background(), "api.example.com:443")
	if err != nil {
		t.Fatal(err)
	}

	buf := make([]byte, 6)

	if _, err := conn.Write([]byte("hello\n")); err != nil {
		t.Fatal(err)
	}

	if _, err := conn.Read(buf); string(buf) != "HELLO\n" {
		t.Errorf("%q %v", buf, err)
	}

	conn.Close()

	for target, want := range map[string]string{"other.example.com:443": NoRule, "192.168.1.1:80": NoRule, "169.254.169.254:80": "link-local"} {
		if _, err := p.dial(context.Background(), target); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", target, err, want)
		}
	}

	conn, err = p.dial(context.Background(), "10.1.2.3:443")
	if err != nil {
		t.Error(err)
	} else {
		conn.Close()
	}

	mu.Lock()
	refuse = true
	mu.Unlock()

	if _, err := p.dial(context.Background(), "api.example.com:443"); err == nil ||
		!strings.Contains(err.Error(), "answered 403") || strings.Contains(err.Error(), "secret") {
		t.Errorf("refused by the company: %v", err)
	}

	mu.Lock()
	defer mu.Unlock()

	if want := "CONNECT api.example.com:443 Basic bWU6c2VjcmV0"; len(asked) != 3 || asked[0] != want || asked[1] != "CONNECT 10.1.2.3:443 Basic bWU6c2VjcmV0" {
		t.Errorf("asked: %q", asked)
	}
}
