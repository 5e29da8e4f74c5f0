package config

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// machine returns a machine with files in the home directory and environment variables, in which {home} is replaced.
func machine(t *testing.T, files, env map[string]string) Machine {
	t.Helper()

	home := t.TempDir()

	for name, text := range files {
		path := filepath.Join(home, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	get := func(name string) string { return strings.ReplaceAll(env[name], "{home}", home) }

	return Machine{
		OS: "linux", Home: home, Etc: filepath.Join(home, "etc"), Getenv: get, Environ: append(os.Environ(), keyringTest+"="+env[keyringTest]),
		LookPath: func(string) (string, error) {
			if env[keyringTest] == "" {
				return "", exec.ErrNotFound
			}

			return os.Executable()
		},
	}
}

// show writes indexes as "NAME=URL USER:PASSWORD", without the parts that they do not have.
func show(t *testing.T, list []pypi.Index) string {
	t.Helper()

	var out []string

	for _, index := range list {
		text := index.URL
		if index.Flat {
			text = "files in " + text
		}

		if index.Name != "" {
			text = index.Name + "=" + text
		}

		if code, ok := strings.CutPrefix(index.Header.Get("Authorization"), "Basic "); ok {
			who, err := base64.StdEncoding.DecodeString(code)
			if err != nil {
				t.Fatal(err)
			}

			text += " " + string(who)
		}

		out = append(out, text)
	}

	return strings.Join(out, ", ")
}

func TestRead(t *testing.T) {
	usual := model.RegistryURLPyPI + "/simple"

	for name, tt := range map[string]struct {
		files, env map[string]string
		want       string
	}{
		"nothing":                 {nil, nil, usual},
		"pip":                     {nil, map[string]string{"PIP_INDEX_URL": "https://ana:p%40ss@one.example/simple/", "PIP_EXTRA_INDEX_URL": "https://a.example https://b.example"}, "https://a.example, https://b.example, https://one.example/simple/ ana:p@ss"},
		"uv":                      {nil, map[string]string{"UV_DEFAULT_INDEX": "main=https://one.example", "UV_INDEX_URL": "https://two.example", "PIP_INDEX_URL": "https://three.example"}, "main=https://one.example"},
		"older uv":                {nil, map[string]string{"UV_INDEX_URL": "https://two.example", "UV_EXTRA_INDEX_URL": "https://x.example"}, "https://x.example, https://two.example"},
		"uv by name":              {nil, map[string]string{"UV_INDEX": "my-own=https://x.example", "UV_INDEX_MY_OWN_USERNAME": "ana", "UV_INDEX_MY_OWN_PASSWORD": "s"}, "my-own=https://x.example ana:s, " + usual},
		"pip.conf":                {map[string]string{".config/pip/pip.conf": "# mine\n[global]\nindex-url = https://one.example\nextra_index_url:\n  https://a.example\n  https://b.example\n[install]\nindex-url=https://two.example\n"}, nil, "https://a.example, https://b.example, https://two.example"},
		"pip.conf of all and one": {map[string]string{"etc/xdg/pip/pip.conf": "[global]\nindex-url = https://all.example\nproxy=x", ".pip/pip.conf": "[global]\nindex-url = https://old.example"}, nil, "https://old.example"},
		"PIP_CONFIG_FILE":         {map[string]string{"my.conf": "[global]\nindex-url = https://my.example", ".pip/pip.conf": "[global]\nindex-url = https://old.example"}, map[string]string{"PIP_CONFIG_FILE": "{home}/my.conf"}, "https://my.example"},
		"no pip.conf":             {map[string]string{".pip/pip.conf": "[global]\nindex-url = https://old.example"}, map[string]string{"PIP_CONFIG_FILE": "/dev/null"}, usual},
		"uv.toml": {map[string]string{".config/uv/uv.toml": "[[index]]\nname='own'\nurl='https://own.example'\n[[index]]\nurl='https://main.example'\ndefault=true\n[[index]]\nname='torch'\nurl='https://torch.example'\nexplicit=true\n", "etc/uv/uv.toml": "extra-index-url=['https://all.example']"}, nil,
			"own=https://own.example, https://all.example, https://main.example"},
		"uv.toml for pip":                     {map[string]string{".config/uv/uv.toml": "[pip]\nindex-url='https://main.example'"}, nil, "https://main.example"},
		".netrc":                              {map[string]string{".netrc": "# logins\nmacdef init\nmachine one.example login no password no\n\nmachine one.example\n login ana\n password s3\nmachine two.example login x password y\n"}, map[string]string{"PIP_INDEX_URL": "https://one.example", "PIP_EXTRA_INDEX_URL": "https://bo:b@two.example"}, "https://two.example bo:b, https://one.example ana:s3"},
		"comments in .netrc":                  {map[string]string{".netrc": "machine one.example login ana password \"s 3\" # mine\r\nmachine two.example login bo password b#\\\\c\r\n"}, map[string]string{"PIP_INDEX_URL": "https://one.example", "PIP_EXTRA_INDEX_URL": "https://two.example"}, "https://two.example bo:b#\\c, https://one.example ana:s 3"},
		"a user in the URL":                   {map[string]string{"_netrc": "machine one.example login ana password s\n"}, map[string]string{"PIP_INDEX_URL": "https://ana@one.example", "PIP_EXTRA_INDEX_URL": "https://token@one.example/x"}, "https://one.example/x token:, https://one.example ana:s"},
		"an indented pip.conf":                {map[string]string{".pip/pip.conf": "\ufeff[global]\r\n    index-url = \"https://one.example\" # ours\r\n    extra-index-url =\r\n        https://a.example ; a\r\n\t# no\r\n        https://b.example\r\n    timeout = 60\r\n"}, nil, "https://a.example, https://b.example, https://one.example"},
		"a virtual environment":               {map[string]string{".pip/pip.conf": "[global]\nindex-url = https://old.example", "venv/pip.conf": "[global]\nindex-url = https://venv.example"}, map[string]string{"VIRTUAL_ENV": "{home}/venv"}, "https://venv.example"},
		"PIP_CONFIG_FILE replaces the user's": {map[string]string{"my.conf": "[global]\nno-cache = 1", "venv/pip.conf": "[global]\nextra-index-url = https://venv.example", ".pip/pip.conf": "[global]\nindex-url = https://old.example"}, map[string]string{"PIP_CONFIG_FILE": "{home}/my.conf", "VIRTUAL_ENV": "{home}/venv"}, "https://venv.example, " + usual},
		"a missing PIP_CONFIG_FILE":           {map[string]string{".pip/pip.conf": "[global]\nindex-url = https://old.example"}, map[string]string{"PIP_CONFIG_FILE": "{home}/none"}, "https://old.example"},
		"indexes with the same name":          {map[string]string{".config/uv/uv.toml": "[[index]]\nname='a'\nurl='https://file.example'\ndefault=true\n[[index]]\nname='b'\nurl='https://b.example'\nexplicit=true\n"}, map[string]string{"UV_INDEX": "a=https://variable.example b=https://c.example"}, "a=https://variable.example, b=https://c.example, " + usual},
		"two default indexes":                 {map[string]string{".config/uv/uv.toml": "index-url='https://old.example'\nextra-index-url=['https://x.example']\n[[index]]\nurl='https://one.example'\ndefault=true\n[[index]]\nurl='https://two.example'\ndefault=true\n"}, nil, "https://x.example, https://one.example"},
		"only explicit indexes":               {map[string]string{".config/uv/uv.toml": "[[index]]\nname='torch'\nurl='https://torch.example'\nexplicit=true\n"}, map[string]string{"PIP_INDEX_URL": "https://pip.example"}, "https://pip.example"},
		"uv auth login": {map[string]string{".local/share/uv/credentials/credentials.toml": "[[credential]]\nservice='https://one.example/'\nusername='ana'\nscheme='basic'\npassword='a'\n[[credential]]\nservice='https://one.example/team/'\nusername='bo'\nscheme='basic'\npassword='b'\n"}, map[string]string{"UV_INDEX": "https://one.example/team/simple https://one.example/teams https://cy@one.example/x https://two.example", "UV_DEFAULT_INDEX": "https://ana@one.example/team"},
			"https://one.example/team/simple bo:b, https://one.example/teams ana:a, https://one.example/x cy:, https://two.example, https://one.example/team ana:a"},
		"[install] of all users":         {map[string]string{"etc/pip.conf": "[install]\nindex-url = https://all.example", ".pip/pip.conf": "[global]\nindex-url = https://mine.example"}, nil, "https://all.example"},
		"several uv.toml for all users":  {map[string]string{"a/uv/uv.toml": "extra-index-url=['https://a.example']", "b/uv/uv.toml": "index-url='https://b.example'", "etc/uv/uv.toml": "index-url='https://c.example'"}, map[string]string{"XDG_CONFIG_DIRS": "{home}/a:{home}/b"}, "https://a.example, " + usual},
		"authenticate":                   {map[string]string{".config/uv/uv.toml": "[[index]]\nname='a'\nurl='https://ana:s@a.example'\nauthenticate='never'\n[[index]]\nname='b'\nurl='https://b.example'\nauthenticate='always'"}, map[string]string{"UV_INDEX_B_USERNAME": "bo", "UV_INDEX_B_PASSWORD": "s"}, "a=https://a.example, b=https://b.example bo:s, " + usual},
		"no system configuration":        {map[string]string{"etc/uv/uv.toml": "index-url='https://all.example'"}, map[string]string{"UV_NO_SYSTEM_CONFIG": "1"}, usual},
		"no-index of uv, indexes of pip": {map[string]string{".config/uv/uv.toml": "no-index=true"}, map[string]string{"PIP_INDEX_URL": "https://pip.example"}, "https://pip.example"},
		"find-links of pip":              {nil, map[string]string{"PIP_FIND_LINKS": "/srv/wheels https://files.example/all.html"}, "files in file:///srv/wheels, files in https://files.example/all.html, " + usual},
		"only directories":               {map[string]string{".config/uv/uv.toml": "no-index=true\nfind-links=['/srv/a b']\n[[index]]\nurl='https://one.example'"}, nil, "files in file:///srv/a%20b"},
		"a flat index":                   {map[string]string{".config/uv/uv.toml": "[[index]]\nurl='/srv/wheels'\nformat='flat'\n[[index]]\nurl='https://two.example'"}, nil, "files in file:///srv/wheels, https://two.example, " + usual},
		"a default login":                {map[string]string{"x": "default login ana password s"}, map[string]string{"PIP_INDEX_URL": "https://one.example", "NETRC": "{home}/x"}, "https://one.example ana:s"},
	} {
		c, err := Read(machine(t, tt.files, tt.env))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		if got := show(t, c.Indexes); got != tt.want {
			t.Errorf("%s: %s\nwant %s", name, got, tt.want)
		}
	}
}

func TestReadRefuses(t *testing.T) {
	for name, tt := range map[string]struct{ files, env map[string]string }{
		"a file as an index": {nil, map[string]string{"PIP_INDEX_URL": "file:///srv/wheels"}},
		"a bad URL":          {nil, map[string]string{"UV_DEFAULT_INDEX": "http://ana:secret@ x"}},
		"a bad pip.conf":     {map[string]string{".pip/pip.conf": "index-url = x"}, nil},
		"no place at all":    {nil, map[string]string{"PIP_NO_INDEX": "true"}},
		"a relative path":    {nil, map[string]string{"PIP_FIND_LINKS": "wheels"}},
		"Windows-1252":       {map[string]string{".pip/pip.conf": "[global]\nproxy = http://caf\xe9.example"}, nil},
		"a bad uv.toml":      {map[string]string{".config/uv/uv.toml": "index-url = "}, nil},
	} {
		c, err := Read(machine(t, tt.files, tt.env))
		if core.KindOf(err) != core.Invalid || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
}

// TestConnection: the settings of the package manager whose indexes are used decide.
func TestConnection(t *testing.T) {
	const uv, pip = "UV_DEFAULT_INDEX", "PIP_INDEX_URL"

	for name, tt := range map[string]struct {
		files, env map[string]string
		want       string // want lists the authorities, the client certificate, the proxies, the hosts without a proxy, and the insecure hosts.
	}{
		"nothing":          {nil, nil, ";;;;;"},
		"pip.conf":         {map[string]string{".pip/pip.conf": "[global]\ncert=~/ca.pem\nclient-cert=/me.pem\nproxy=http://p.example\ntrusted-host=a.example\n b.example:8080\n"}, map[string]string{"NO_PROXY": "a.example"}, "{home}/ca.pem;/me.pem;http://p.example;http://p.example;;a.example b.example:8080"},
		"pip's variables":  {nil, map[string]string{pip: "https://one.example", "PIP_CERT": "/a", "PIP_CLIENT_CERT": "/b", "PIP_PROXY": "c", "PIP_TRUSTED_HOST": "d e", "SSL_CERT_FILE": "/f", "UV_INSECURE_HOST": "g"}, "/a;/b;c;c;;d e g"},
		"requests first":   {nil, map[string]string{"PIP_CERT": "/a", "REQUESTS_CA_BUNDLE": "/b", "CURL_CA_BUNDLE": "/c"}, "/b;;;;;"},
		"curl":             {nil, map[string]string{"PIP_CERT": "/a", "CURL_CA_BUNDLE": "/c"}, "/c;;;;;"},
		"uv, also for pip": {nil, map[string]string{"SSL_CERT_FILE": "/a", "SSL_CERT_DIR": "/b:/c", "SSL_CLIENT_CERT": "/d"}, "/a /b /c;/d;;;;"},
		"uv without pip's": {nil, map[string]string{uv: "https://one.example", "PIP_CERT": "/a", "PIP_CLIENT_CERT": "/b", "PIP_PROXY": "c", "PIP_TRUSTED_HOST": "d"}, ";;;;;"},
		"uv's variables":   {nil, map[string]string{uv: "https://one.example", "UV_INSECURE_HOST": "a https://b.example:8443/", "ALL_PROXY": "socks5://p", "HTTP_PROXY": "q", "no_proxy": "r"}, ";;q;socks5://p;r;a b.example:8443"},
		"uv.toml":          {map[string]string{".config/uv/uv.toml": "http-proxy='a'\nhttps-proxy='b'\nno-proxy=['c','d']\nallow-insecure-host=['e']\n[[index]]\nurl='https://one.example'"}, map[string]string{"HTTP_PROXY": "z"}, ";;a;b;c,d;e"},
		"two uv.toml":      {map[string]string{".config/uv/uv.toml": "http-proxy='a'", "etc/uv/uv.toml": "http-proxy='b'\nhttps-proxy='c'"}, map[string]string{"PIP_INDEX_URL": "https://one.example", "NO_PROXY": "d"}, ";;a;c;d;"},
	} {
		m := machine(t, tt.files, tt.env)

		c, err := Read(m)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		o := c.Options()

		var trusted []string
		for _, p := range o.Trusted {
			trusted = append(trusted, p.Path)
		}

		client := ""
		for _, one := range o.Clients {
			client = one.Certificate.Path
		}

		got := strings.Join([]string{strings.Join(trusted, " "), client, o.Proxies.HTTPProxy, o.Proxies.HTTPSProxy, o.Proxies.NoProxy, strings.Join(o.InsecureHosts, " ")}, ";")
		if want := strings.ReplaceAll(tt.want, "{home}", m.Home); got != want {
			t.Errorf("%s: %s\nwant %s", name, got, want)
		}
	}
}

func TestWith(t *testing.T) {
	c, err := Read(machine(t, nil, map[string]string{"PIP_INDEX_URL": "https://one.example", "PIP_EXTRA_INDEX_URL": "https://ana:s@two.example/simple/"}))
	if err != nil {
		t.Fatal(err)
	}

	for registry, want := range map[string]string{
		"":                           "https://two.example/simple/ ana:s, https://one.example",
		"https://three.example":      "https://two.example/simple/ ana:s, https://three.example",
		"https://two.example/simple": "https://two.example/simple/ ana:s, https://two.example/simple/ ana:s",
	} {
		if got := show(t, c.With(registry, false)); got != want {
			t.Errorf("%q: %s, want %s", registry, got, want)
		}
	}
}

func FuzzINI(f *testing.F) {
	f.Add("[global]\nindex-url = https://a.example\n  b\n; x\n[install]\nno_cache: 1")
	f.Fuzz(func(t *testing.T, text string) {
		sections, err := parseINI(text)
		if err != nil {
			return
		}

		for section, settings := range sections {
			for name := range settings {
				if name != strings.ToLower(name) || strings.Contains(section, "\n") {
					t.Errorf("%q has %q in %q", text, name, section)
				}
			}
		}
	})
}

func FuzzNetrc(f *testing.F) {
	f.Add("machine a login b password c\ndefault login d\nmacdef x\ny\n\n")
	f.Fuzz(func(_ *testing.T, text string) { parseNetrc(text) })
}

// An index that a manifest names must not get the login for all hosts, nor one in clear text.
func TestLoginOfNamedIndex(t *testing.T) {
	c := &Config{Indexes: make([]pypi.Index, 1), stored: logins{hosts: map[string]login{"": {"all", "x"}, "a.example": {"ana", "x"}}}}

	for _, tt := range []struct {
		url         string
		typed, sent bool
	}{{"https://a.example", false, true}, {"http://a.example", false, false}, {"https://b.example", false, false}, {"http://b.example", true, true}} {
		if got := c.With(tt.url, tt.typed)[0].Header != nil; got != tt.sent {
			t.Errorf("%+v", tt)
		}
	}
}
