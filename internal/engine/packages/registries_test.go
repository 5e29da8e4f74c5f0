package packages

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/config"
)

// zod is the answer of all registries.
const zod = `{"name": "zod", "versions": {"1.0.0": {"name": "zod", "version": "1.0.0", "os": ["aix"], "dist": {"integrity": "sha512-x"}}}}`

// registries starts registries that need something of the user, and returns the values for settings: their addresses by
// name, and files with certificates.
func registries(t *testing.T) *strings.Replacer {
	t.Helper()

	needsLogin := func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); r.Header.Get("Authorization") != "Bearer s3cret" && user+password != "anas3cret" {
			w.WriteHeader(http.StatusUnauthorized)
		}

		_, _ = io.WriteString(w, zod)
	}
	usual := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, zod) }
	proxy := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Host != "registry.test" {
			w.WriteHeader(http.StatusBadGateway)
		}

		_, _ = io.WriteString(w, zod)
	}

	secure := func(clients tls.ClientAuthType) *httptest.Server {
		s := httptest.NewUnstartedServer(http.HandlerFunc(usual))
		s.TLS, s.Config.ErrorLog = &tls.Config{ClientAuth: clients}, log.New(io.Discard, "", 0)
		s.StartTLS()
		t.Cleanup(s.Close)

		return s
	}
	plain := func(h http.HandlerFunc) string {
		s := httptest.NewServer(h)
		t.Cleanup(s.Close)

		return strings.TrimPrefix(s.URL, "http://")
	}

	signed, strict := secure(tls.NoClientCert), secure(tls.RequireAnyClientCert)
	dir := t.TempDir()

	key, err := x509.MarshalPKCS8PrivateKey(signed.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}

	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed.Certificate().Raw})
	private := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})

	for name, text := range map[string][]byte{"ca.pem": ca, "me.key": private, "me.pem": append(ca, private...)} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return strings.NewReplacer(
		"{login}", plain(needsLogin), "{proxy}", plain(proxy), "{secure}", strings.TrimPrefix(signed.URL, "https://"),
		"{strict}", strings.TrimPrefix(strict.URL, "https://"), "{dir}", filepath.ToSlash(dir),
	)
}

// client returns a client with the settings of a package manager.
func client(t *testing.T, o fetch.Options) *fetch.Client {
	t.Helper()

	transport, err := fetch.NewTransport(o)
	if err != nil {
		t.Fatal(err)
	}

	return &fetch.Client{HTTP: &http.Client{Transport: transport}}
}

// differs reports whether an error is not the wanted one, "" for none.
func differs(err error, want string) bool {
	if known, ok := errors.AsType[*core.Error](err); ok && want != "" {
		return !strings.Contains(err.Error()+known.Hint, want)
	}

	return want != "" || err != nil
}

func TestSettingsOfNPM(t *testing.T) {
	values := registries(t)

	for _, tt := range []struct{ npmrc, environ, want string }{
		{"registry=http://{login}/", "", "asks for a password or token"},
		{"registry=http://{login}/npm/\n//{login}/npm/:_authToken=s3cret", "", ""},
		{"registry=http://{login}/npm/\n//{login}/:username=ana\n//{login}/:_password=czNjcmV0", "", ""},
		{"registry=http://{login}/\n//{login}/:_authToken=${TOKEN}", "TOKEN=old", "refused your password or token"},
		{"registry=http://{login}/\n//{login}/:_authToken=${TOKEN}", "", "set the variable TOKEN"},
		{"registry=http://{login}/\n//{login}/:username=ana\n//{login}/:_password=${WORD}", "", "set the variable WORD"},
		{"registry=https://{secure}/", "", "is not accepted"},
		{"registry=https://{secure}/\ncafile={dir}/ca.pem", "", ""},
		{"registry=https://{secure}/\nstrict-ssl=false", "", ""},
		{"registry=https://{secure}/", "NODE_EXTRA_CA_CERTS={dir}/ca.pem", ""},
		{"registry=https://{secure}/", "NODE_EXTRA_CA_CERTS={dir}/none", "setting NODE_EXTRA_CA_CERTS"},
		{"registry=https://{strict}/\ncafile={dir}/ca.pem", "", "without a client certificate"},
		{"registry=https://{strict}/\ncafile={dir}/ca.pem\n//{strict}/:certfile={dir}/me.pem\n//{strict}/:keyfile={dir}/me.key", "", ""},
		{"registry=http://registry.test/\nproxy=http://{proxy}", "", ""},
		{"registry=http://registry.test/", "HTTP_PROXY={proxy}", ""},
	} {
		home := t.TempDir()
		if err := os.WriteFile(filepath.Join(home, ".npmrc"), []byte(values.Replace(tt.npmrc)), 0o600); err != nil {
			t.Fatal(err)
		}

		environ := []string{values.Replace(tt.environ), "npm_config_globalconfig=" + filepath.Join(home, "none")}
		c := npm.ReadConfig(environ, home, "")
		e := &npm.Engine{Fetch: client(t, c.Options(environ)), Config: c, Host: npm.Host{OS: "linux"}}

		if _, err := e.Resolve(t.Context(), "zod", "1.0.0"); differs(err, tt.want) {
			t.Errorf("%s %s: %v, want %q", tt.npmrc, tt.environ, err, tt.want)
		}
	}
}

func TestSettingsOfPython(t *testing.T) {
	values := registries(t)

	for settings, want := range map[string]string{
		"PIP_INDEX_URL=http://{login}/simple/":                                                               "asks for a password or token",
		"PIP_INDEX_URL=http://ana:s3cret@{login}/simple/":                                                    "",
		"UV_DEFAULT_INDEX=own=http://{login}/simple/ UV_INDEX_OWN_USERNAME=ana UV_INDEX_OWN_PASSWORD=s3cret": "",
		"PIP_INDEX_URL=https://{secure}":                                                                     "is not accepted",
		"PIP_INDEX_URL=https://{secure} PIP_CERT={dir}/ca.pem":                                               "",
		"PIP_INDEX_URL=https://{secure} PIP_TRUSTED_HOST={secure}":                                           "",
		"UV_DEFAULT_INDEX=https://{secure} SSL_CERT_DIR={dir}":                                               "",
		"UV_DEFAULT_INDEX=https://{secure} SSL_CERT_FILE={dir}/none":                                         "setting SSL_CERT_FILE",
		"UV_DEFAULT_INDEX=https://{strict} SSL_CERT_FILE={dir}/ca.pem":                                       "without a client certificate",
		"UV_DEFAULT_INDEX=https://{strict} SSL_CERT_FILE={dir}/ca.pem SSL_CLIENT_CERT={dir}/me.pem":          "",
		"UV_DEFAULT_INDEX=https://{strict} SSL_CERT_FILE={dir}/ca.pem SSL_CLIENT_CERT={dir}/ca.pem":          "does not have a client certificate with its key",
		"PIP_INDEX_URL=https://{strict} PIP_CERT={dir}/ca.pem PIP_CLIENT_CERT={dir}/me.pem":                  "",
		"PIP_INDEX_URL=http://registry.test/simple PIP_PROXY=http://{proxy} NO_PROXY=registry.test":          "",
		"UV_DEFAULT_INDEX=http://registry.test/simple ALL_PROXY=http://{proxy}":                              "",
	} {
		env := map[string]string{}

		for _, kv := range strings.Fields(values.Replace(settings)) {
			name, value, _ := strings.Cut(kv, "=")
			env[name] = value
		}

		home := t.TempDir()

		c, err := config.Read(config.Machine{OS: "linux", Home: home, Etc: home, Getenv: func(name string) string { return env[name] }})
		if err != nil {
			t.Errorf("%s: %v", settings, err)
			continue
		}

		if _, err := client(t, c.Options()).Get(t.Context(), fetch.Request{URL: c.Indexes[0].URL + "/six/", Header: c.Indexes[0].Header}); differs(err, want) {
			t.Errorf("%s: %v, want %q", settings, err, want)
		}
	}
}

// Addresses that packages choose get the user's certificates, and stay out of private networks.
func TestGuardedClient(t *testing.T) {
	values := registries(t)

	for _, tt := range []struct {
		setting string
		private bool
		want    string
	}{
		{"npm_config_cafile={dir}/ca.pem", true, ""},
		{"npm_config_strict_ssl=false", true, ""},
		{"", true, "set cafile in .npmrc"},
		{"npm_config_cafile={dir}/ca.pem", false, "MCPM_PRIVATE_DOWNLOADS=1"},
	} {
		environ := []string{values.Replace(tt.setting), "npm_config_globalconfig=" + filepath.Join(t.TempDir(), "none")}
		c := &fetch.Client{HTTP: fetch.Guarded(npm.ReadConfig(environ, "", "").Options(environ), safehttp.Options{AllowPrivate: tt.private})}

		if _, err := c.Get(t.Context(), fetch.Request{URL: values.Replace("https://{secure}/a.tgz")}); differs(err, tt.want) {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}
