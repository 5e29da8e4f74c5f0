package fetch

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"golang.org/x/net/http/httpproxy"
)

// secure starts a registry with its own certificate authority. It answers with the name in the client's certificate.
func secure(t *testing.T, clients tls.ClientAuthType) (address, authority string) {
	t.Helper()

	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, c := range r.TLS.PeerCertificates {
			_, _ = io.WriteString(w, c.Subject.CommonName)
		}
	}))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.TLS = &tls.Config{ClientAuth: clients}
	s.StartTLS()
	t.Cleanup(s.Close)

	return s.URL, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

// TestRefusedClient: the answers differ between versions of TLS.
func TestRefusedClient(t *testing.T) {
	certificate, key := identity(t, "ana")

	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		s := httptest.NewUnstartedServer(http.NotFoundHandler())
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		s.TLS = &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(), MaxVersion: version}

		s.StartTLS()
		defer s.Close()

		if got := ask(t, Options{Insecure: true}, s.URL); !strings.Contains(got, "without a client certificate") {
			t.Errorf("%x: %s", version, got)
		}

		mine := ClientCertificate{Registry: s.URL, Certificate: PEM{Text: certificate}, Key: PEM{Text: key}}
		if got := ask(t, Options{Insecure: true, Clients: []ClientCertificate{mine}}, s.URL); !strings.Contains(got, "does not accept your client certificate") {
			t.Errorf("%x: %s", version, got)
		}
	}
}

// identity returns a certificate for a client and its key.
func identity(t *testing.T, name string) (certificate, key string) {
	t.Helper()

	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	about := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour)}

	signed, err := x509.CreateCertificate(rand.Reader, about, about, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}

	raw, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}

	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}))
}

// ask returns the answer to a request, or the message of the error.
func ask(t *testing.T, o Options, address string) string {
	t.Helper()

	transport, err := NewTransport(o)
	if err != nil {
		t.Fatal(err)
	}

	return askWith(t, transport, address)
}

func askWith(t *testing.T, transport http.RoundTripper, address string) string {
	t.Helper()

	c := &Client{HTTP: &http.Client{Transport: transport}, Sleep: func(context.Context, time.Duration) error { return errors.New("tried again") }}

	body, err := c.Get(t.Context(), Request{URL: address})
	if err != nil {
		return err.Error()
	}

	return string(body)
}

func write(t *testing.T, path, text string) string {
	t.Helper()

	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return path
}

func TestAuthorities(t *testing.T) {
	at, authority := secure(t, tls.NoClientCert)
	other, _ := identity(t, "another authority")
	host := strings.TrimPrefix(at, "https://")
	dir := t.TempDir()

	file := write(t, filepath.Join(dir, "ca.pem"), "Our CA\r\n"+strings.ReplaceAll(authority, "\n", "\r\n"))
	text := write(t, filepath.Join(dir, "notes.txt"), "no certificate")
	binary := write(t, filepath.Join(dir, "ca.der"), "\x30\x82\x00\xff")

	wide := "\xff\xfe"
	for _, c := range []byte(authority) {
		wide += string([]byte{c, 0})
	}

	wide = write(t, filepath.Join(t.TempDir(), "wide.pem"), wide)

	large := write(t, filepath.Join(t.TempDir(), "large.pem"), "")
	if err := os.Truncate(large, maxPEM+1); err != nil {
		t.Fatal(err)
	}

	for name, tt := range map[string]struct {
		o    Options
		want string
	}{
		"only the system":         {Options{}, "is not accepted: x509"},
		"a setting":               {Options{Trusted: []PEM{{Text: authority}}}, ""},
		"a file":                  {Options{Trusted: []PEM{{Path: file}}}, ""},
		"a file in UTF-16":        {Options{Trusted: []PEM{{Path: wide}}}, ""},
		"a directory":             {Options{Trusted: []PEM{{Path: dir}}}, ""},
		"in addition":             {Options{Extra: []PEM{{Path: file}}}, ""},
		"another authority":       {Options{Trusted: []PEM{{Text: other}}}, "is not accepted: x509"},
		"a missing file":          {Options{Trusted: []PEM{{Setting: "cafile", Path: dir + "/none"}}}, "/none (from the setting cafile): no such file"},
		"a missing file, ignored": {Options{Extra: []PEM{{Path: dir + "/none"}, {Path: file}}}, ""},
		"a text":                  {Options{Trusted: []PEM{{Setting: "cafile", Path: text}}}, "notes.txt (from the setting cafile) has no certificate in PEM format"},
		"a binary certificate":    {Options{Trusted: []PEM{{Setting: "cafile", Path: binary}}}, "has no certificate in PEM format"},
		"an empty setting":        {Options{Trusted: []PEM{{Setting: "ca", Text: "x"}}}, "the setting ca has no certificate"},
		"a large file":            {Options{Trusted: []PEM{{Setting: "cafile", Path: large}}}, "has more than 16 MB"},
		"no checks":               {Options{Insecure: true}, ""},
		"a trusted host":          {Options{InsecureHosts: []string{"a.example", host}}, ""},
		"a host on any port":      {Options{InsecureHosts: []string{"127.0.0.1"}}, ""},
		"another port":            {Options{InsecureHosts: []string{"127.0.0.1:1"}}, "is not accepted: x509"},
	} {
		got := ask(t, tt.o, at)
		if (tt.want == "" && got != "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func TestClientCertificates(t *testing.T) {
	at, authority := secure(t, tls.RequireAnyClientCert)
	curious, another := secure(t, tls.RequestClientCert)
	certificate, key := identity(t, "ana")
	team, teamKey := identity(t, "team")

	client := func(registry, certificate, key string) ClientCertificate {
		return ClientCertificate{Registry: registry, Certificate: PEM{Setting: "cert", Text: certificate}, Key: PEM{Setting: "key", Text: key}}
	}

	for name, tt := range map[string]struct {
		clients  []ClientCertificate
		at, want string
	}{
		"none":                       {nil, at, "without a client certificate"},
		"for this registry":          {[]ClientCertificate{client(at+"/npm/", certificate, key)}, at + "/npm/zod", "ana"},
		"for files of this registry": {[]ClientCertificate{client(at+"/simple/", certificate, key)}, at + "/files/zod.whl", "ana"},
		"for a longer path":          {[]ClientCertificate{client(at, certificate, key), client(at+"/team", team, teamKey)}, at + "/team/zod", "team"},
		"for a similar path":         {[]ClientCertificate{client(at, certificate, key), client(at+"/team", team, teamKey)}, at + "/teams/zod", "ana"},
		"for another registry":       {[]ClientCertificate{client(curious, certificate, key)}, at, "without a client certificate"},
		"not for this registry":      {[]ClientCertificate{client(at, certificate, key)}, curious, ""},
		"without a key":              {[]ClientCertificate{client(at, certificate, certificate)}, at, "does not have a client certificate with its key"},
		"of someone else":            {[]ClientCertificate{client(at, certificate, teamKey)}, at, "does not have a client certificate with its key"},
		"with a password":            {[]ClientCertificate{client(at, certificate, strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"))}, at, "has a password"},
	} {
		got := ask(t, Options{Trusted: []PEM{{Text: authority}, {Text: another}}, Clients: tt.clients}, tt.at)
		if !strings.Contains(got, tt.want) || (tt.want == "" && got != "") {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

// TestLogin: credentials are only looked up when a registry asks for them, and only once.
func TestLogin(t *testing.T) {
	for name, tt := range map[string]struct {
		refusal        int
		hidden         bool
		user, password string
		err            error
		registry       string // registry is "" for that of the request.
		want           string
		finds          int32
	}{
		"unauthorized":   {refusal: http.StatusUnauthorized, user: "ana", password: "s", want: "hello ana", finds: 1},
		"missing":        {refusal: http.StatusNotFound, user: "ana", password: "s", want: "does not have", finds: 0},
		"hidden":         {refusal: http.StatusNotFound, hidden: true, user: "ana", password: "s", want: "hello ana", finds: 1},
		"public":         {refusal: http.StatusOK, user: "ana", password: "s", want: "hello", finds: 0},
		"wrong password": {refusal: http.StatusUnauthorized, user: "ana", password: "x", want: "refused your password or token", finds: 1},
		"no password":    {refusal: http.StatusUnauthorized, want: "asks for a password or token", finds: 1},
		"no keyring":     {refusal: http.StatusUnauthorized, err: core.Errorf(core.NotFound, "no keyring"), want: "no keyring", finds: 3},
		"another registry": {
			refusal: http.StatusUnauthorized, user: "ana", password: "s", registry: "https://a.example", want: "asks for a password or token", finds: 0,
		},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if user, password, _ := r.BasicAuth(); password == "s" {
				_, _ = io.WriteString(w, "hello "+user)
				return
			}

			w.WriteHeader(tt.refusal)

			if tt.refusal == http.StatusOK {
				_, _ = io.WriteString(w, "hello")
			}
		}))
		defer s.Close()

		var finds atomic.Int32

		if tt.registry == "" {
			tt.registry = s.URL + "/simple"
		}

		transport, err := NewTransport(Options{Logins: []*Login{{Registry: tt.registry, Hidden: tt.hidden, Find: func(context.Context) (string, string, error) {
			finds.Add(1)
			return tt.user, tt.password, tt.err
		}}}})
		if err != nil {
			t.Fatal(err)
		}

		for _, path := range []string{"/simple/a/", "/simple/b/", "/files/a.whl"} {
			if got := askWith(t, transport, s.URL+path); !strings.Contains(got, tt.want) {
				t.Errorf("%s: %s: %q, want %q", name, path, got, tt.want)
			}
		}

		if finds.Load() != tt.finds {
			t.Errorf("%s: looked up %d times, want %d", name, finds.Load(), tt.finds)
		}
	}
}

func TestProxies(t *testing.T) {
	env := map[string]string{"https_proxy": "http://proxy.example:8080", "HTTP_PROXY": "plain.example", "http_proxy": "ignored.example", "NO_PROXY": "own.example"}
	o := Options{Proxies: Proxies(func(name string) string { return env[name] })}

	for at, want := range map[string]string{
		"https://a.example/": "http://proxy.example:8080", "http://a.example/": "http://plain.example", "https://npm.own.example/": "",
	} {
		u, err := url.Parse(at)
		if err != nil {
			t.Fatal(err)
		}

		got, err := o.Proxy()(&http.Request{URL: u})
		if err != nil || (got != nil && got.String() != want) || (got == nil && want != "") {
			t.Errorf("%s: %v, %v, want %q", at, got, err, want)
		}
	}

	for proxy, ok := range map[string]bool{
		"": true, "proxy.example:8080": true, "http://ana:secret@proxy.example": true, "socks5://127.0.0.1:1080": true,
		"socks4://127.0.0.1": false, "http://ana:secret@": false, "http://ana:secret@a b": false, "file:///etc/proxy": false,
	} {
		_, err := NewTransport(Options{Proxies: httpproxy.Config{HTTPSProxy: proxy}})
		if ok != (err == nil) || (err != nil && (core.KindOf(err) != core.Invalid || strings.Contains(err.Error(), "secret"))) {
			t.Errorf("%q: %v", proxy, err)
		}
	}
}
