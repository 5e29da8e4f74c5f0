package npm

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

// configured returns the settings in an .npmrc file, in which {home} is the directory of the file.
func configured(t *testing.T, text string, environ ...string) (c *Config, home string) {
	t.Helper()

	home = t.TempDir()
	text = strings.ReplaceAll(text, "{home}", filepath.ToSlash(home))

	if err := os.WriteFile(filepath.Join(home, ".npmrc"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	return ReadConfig(append(environ, "npm_config_globalconfig="+filepath.Join(home, "none")), home, ""), home
}

func TestNpmrc(t *testing.T) {
	for text, want := range map[string]string{
		"registry=https://a.example":                                                 "https://a.example",
		"\ufeffregistry = https://a.example/\r\nx=1\r\n":                             "https://a.example",
		"\tregistry\t=\thttps://a.example ; ours":                                    "https://a.example",
		"registry=https://a.example#ours":                                            "https://a.example",
		`registry="https://a.example/a#b"`:                                           "https://a.example/a#b",
		"registry='https://a.example'":                                               "https://a.example",
		`registry="https://a.example/a#b" ; "ours"`:                                  "https://a.example/a#b",
		`registry='https://a.example' # it's ours`:                                   "https://a.example",
		`registry="C:\\Users\\ana"`:                                                  `C:\Users\ana`,
		`registry="C:\Users\ana"`:                                                    `C:\Users\ana`,
		`"registry" = "https:\/\/a.example"`:                                         "https://a.example",
		"registry=https://b.example\rregistry=https://a.example":                     "https://a.example",
		"registry=https://a.example\n[section]\nregistry=https://b.example":          "https://a.example",
		"registry=https://${HOST}/${NONE?}":                                          "https://a.example",
		`registry=https://a.example/\${HOST}`:                                        "https://a.example/${HOST}",
		"registry=https://a.example/${NONE}":                                         "https://a.example/${NONE}",
		"# caf\xe9\nregistry=https://a.example":                                      "https://a.example",
		"\xff\xfer\x00e\x00g\x00i\x00s\x00t\x00r\x00y\x00=\x00h\x00:\x00a\x00\n\x00": "h:a",
	} {
		c, _ := configured(t, text, "HOST=a.example")
		if got := c.For("zod").URL; got != want || c.Err() != nil {
			t.Errorf("%q: %s, %v, want %s", text, got, c.Err(), want)
		}
	}

	for text, want := range map[string]core.Kind{
		"registry=https://caf\xe9.example":            core.Invalid,
		"r\x00e\x00g\x00i\x00s\x00=\x00a\x00\xe9\x00": core.Invalid,
		"registry=a\n;" + strings.Repeat("x", 1<<20):  core.TooLarge,
	} {
		if c, _ := configured(t, text); core.KindOf(c.Err()) != want {
			t.Errorf("%.40q: %v, want %s", text, c.Err(), want)
		}
	}
}

func TestEnvironmentSettings(t *testing.T) {
	c, _ := configured(t, "registry=https://a.example\n//b.example/:_authToken=old",
		"npm_config_registry=https://b.example", "npm_config_//b.example/:_authToken=s",
		"NPM_CONFIG_STRICT_SSL=false", "npm_config_@acme:registry=https://c.example", "npm_config_proxy=")

	if r := c.For("zod"); r.URL != "https://b.example" || r.auth != "Bearer s" || c.For("@acme/db").URL != "https://c.example" || !c.Options(nil).Insecure {
		t.Errorf("%+v, %+v", r, c.values)
	}
}

func TestOldCredentials(t *testing.T) {
	for text, want := range map[string]string{
		"_authToken=s":                              "Bearer s",
		"_auth=YTpi\nalways-auth=true":              "Basic YTpi",
		"username=a\n_password=Yg==":                "Basic YTpi",
		"_authToken=s\n//a.example/:_authToken=new": "Bearer new",
	} {
		c, _ := configured(t, "registry=https://a.example/npm/\n@acme:registry=https://b.example\n"+text)
		if got, other := c.For("zod").auth, c.For("@acme/db").auth; got != want || other != "" {
			t.Errorf("%q: %q, and %q for another registry", text, got, other)
		}
	}
}

func TestGlobalConfig(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"bin/node", "etc/npmrc"} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte("registry=https://a.example"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for name, environ := range map[string][]string{
		"of Node.js":  {"PATH=" + strings.Join([]string{"bin", filepath.Join(dir, "none"), filepath.Join(dir, "bin")}, string(filepath.ListSeparator))},
		"of a prefix": {"PREFIX=" + dir},
		"of npm":      {"npm_config_globalconfig=" + filepath.Join(dir, "etc", "npmrc")},
	} {
		if got := ReadConfig(environ, "", "").For("zod").URL; got != "https://a.example" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// TestAuthorities: the file or text in the settings replaces the authorities of the system, and NODE_EXTRA_CA_CERTS adds
// to them.
func TestAuthorities(t *testing.T) {
	show := func(list []fetch.PEM, home string) string {
		var out []string
		for _, p := range list {
			out = append(out, p.Setting+"="+strings.TrimPrefix(filepath.ToSlash(p.Path), filepath.ToSlash(home))+strings.ReplaceAll(p.Text, "\n", "|"))
		}

		return strings.Join(out, " ")
	}

	for text, want := range map[string][2]string{
		"":                           {"", "NODE_EXTRA_CA_CERTS=/extra"},
		"cafile={home}/.npmrc":       {"cafile=/.npmrc", ""},
		"cafile=~/.npmrc":            {"cafile=/.npmrc", ""},
		"cafile={home}/none":         {"", "cafile=/none NODE_EXTRA_CA_CERTS=/extra"},
		"cafile=null\nca=null":       {"", "NODE_EXTRA_CA_CERTS=/extra"},
		`ca="A\nB"`:                  {"ca=A|B", ""},
		`ca=A\nB`:                    {"ca=A|B", ""},
		"ca[]=\"A\\nB\"\nca[] = C":   {"ca=A|B|C", ""},
		"ca=A\ncafile={home}/.npmrc": {"cafile=/.npmrc", ""},
	} {
		c, home := configured(t, text)

		o := c.Options([]string{"NODE_EXTRA_CA_CERTS=/extra"})
		if got := [2]string{show(o.Trusted, home), show(o.Extra, home)}; got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}

	c, _ := configured(t, "cafile={home}/.npmrc", "npm_config_ca=A")
	if o := c.Options(nil); show(o.Trusted, "") != "ca=A" {
		t.Errorf("the environment does not replace cafile: %+v", o.Trusted)
	}
}

func TestClientCertificates(t *testing.T) {
	for text, want := range map[string][]string{
		"//a.example/npm/:certfile=~/c.pem\n//a.example/npm/:keyfile=/k.pem":                {"https://a.example/npm/ c.pem /k.pem"},
		"//a.example/:certfile=/c.pem":                                                      nil,
		"certfile=/c.pem\nkeyfile=/k.pem":                                                   nil,
		"cert=C\nkey=K\nregistry=https://a.example/\n@acme:registry=https://b.example/npm/": {"https://a.example C K", "https://b.example/npm C K"},
		"cert=C": nil,
	} {
		c, home := configured(t, text)

		var got []string

		for _, one := range c.Options(nil).Clients {
			path := strings.TrimPrefix(strings.TrimPrefix(one.Certificate.Path, home), string(filepath.Separator))
			if one.Certificate.Path == "/c.pem" {
				path = "/c.pem"
			}

			got = append(got, one.Registry+" "+path+one.Certificate.Text+" "+one.Key.Path+one.Key.Text)
		}

		if !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestProxies(t *testing.T) {
	for _, tt := range []struct {
		text    string
		environ []string
		plain   string
		secure  string
	}{
		{"", nil, "", ""},
		{"proxy=http://p.example", nil, "http://p.example", "http://p.example"},
		{"https-proxy=http://s.example\nproxy=http://p.example", nil, "http://s.example", "http://s.example"},
		{"proxy=null", []string{"HTTP_PROXY=http://e.example"}, "http://e.example", ""},
		{"proxy=false", []string{"https_proxy=http://e.example"}, "http://e.example", "http://e.example"},
		{"proxy=http://p.example\nnoproxy=b.example,a.example", nil, "", ""},
		{"proxy=http://p.example\nnoproxy[]=a.example\nnoproxy[]=b.example", nil, "", ""},
		{"proxy=http://p.example", []string{"NO_PROXY=a.example"}, "", ""},
	} {
		c, _ := configured(t, tt.text)
		choose := c.Options(tt.environ).Proxy()

		for at, want := range map[string]string{"http://a.example": tt.plain, "https://a.example": tt.secure} {
			u, err := url.Parse(at)
			if err != nil {
				t.Fatal(err)
			}

			got := ""

			if p, err := choose(&http.Request{URL: u}); err != nil {
				t.Error(err)
			} else if p != nil {
				got = p.String()
			}

			if got != want {
				t.Errorf("%q %q: %s uses %q, want %q", tt.text, tt.environ, at, got, want)
			}
		}
	}
}

// TestUse: a manifest can ask for a registry, which is only trusted if the user has configured it.
func TestUse(t *testing.T) {
	for registry, untrusted := range map[string]bool{
		"https://a.example/": false, "https://b.example/npm/": false, "https://c.example": true, "https://b.example": true,
	} {
		c, _ := configured(t, "registry=https://a.example\n@acme:registry=https://b.example/npm")
		if got := c.Use(registry, ""); got != untrusted || c.For("zod").URL != strings.TrimRight(registry, "/") {
			t.Errorf("%s: %t, %s", registry, got, c.For("zod").URL)
		}
	}
}
