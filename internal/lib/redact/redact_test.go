package redact_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/redact"
)

func TestAddress(t *testing.T) {
	t.Parallel()

	for address, want := range map[string]string{
		"postgres://hub:a/b+c=@db1:5432,db2/hub?sslmode=require": "postgres://hub:MASKED@db1:5432,db2/hub?sslmode=require",
		"postgres://db:5432/hub?user=a@b&password=x&y&sslmode=a": "postgres://db:5432/hub?user=a@b&password=MASKED&sslmode=a",
		"host=db password='a \\' b' dbname=hub":                  "host=db password=MASKED dbname=hub",
		"host=db password = a\\ b dbname=hub":                    "host=db password = MASKED dbname=hub",
		"Host=db;Password=a b;Database=hub":                      "Host=db;Password=MASKED;Database=hub",
		"smtp://me@example.com:a#b@mail:587":                     "smtp://me@example.com:MASKED@mail:587",
		"hub:secret@proxy:3128":                                  "hub:MASKED@proxy:3128",
		"oidc=https://a:b@id.example.com":                        "oidc=https://a:MASKED@id.example.com",
		"https://ghp_abc@github.com/a/b":                         "https://MASKED@github.com/a/b",
		"https://a:b@npm.example.com/@acme/x":                    "https://a:MASKED@npm.example.com/@acme/x",
		"https://example.com/v1?api_key=abc&page=2#token=x":      "https://example.com/v1?api_key=MASKED&page=2#token=MASKED",
		"https://example.com/0123456789abcdef0123/simple":        "https://example.com/MASKED/simple",
	} {
		if got := redact.Address(address); got != want {
			t.Errorf("%s: got %s, want %s", address, got, want)
		}
	}
}

func TestHarmlessAddressesStay(t *testing.T) {
	t.Parallel()

	for _, address := range []string{
		"", "postgres://hub@db/hub", "redis://cache:6379/0", "file:///srv/a:b@c", `sqlite:C:\a@b`, "mailto:a@example.com", "ops@example.com",
		"http://localhost:8080/servers/@acme/x@1.0.0", "http://nexus:8081/npm/@acme/x", "s3://hub?region=eu&endpoint=http://minio:9000",
		"https://storage.googleapis.com/osv-vulnerabilities", "https://api.github.com/meta/public_keys/secret_scanning", "http://[::1]:80/a@b",
	} {
		if got := redact.Address(address); got != address || redact.NeedsEncoding(address) {
			t.Errorf("%s became %s, or needs encoding", address, got)
		}
	}
}

func TestPasswordsWithAnyCharacter(t *testing.T) {
	t.Parallel()

	for _, form := range []string{"postgres://hub:%s@db:5432/hub", "redis://:%s@cache", "http://hub:%s@proxy:3128", "https://hub:%s@example.com/a?b=c"} {
		for _, start := range []string{"Top", "123", ""} {
			for _, between := range []string{"/", "#", "?", "@", "%", ":", " ", `"`, "@x/", "/@", "&", "\\", "%2F", "://"} {
				if start != "Top" && between == "/@" {
					continue // This is a host with a port and a scope.
				}

				address := fmt.Sprintf(form, start+between+"Secret")
				_, err := url.Parse(address)

				for _, got := range []string{redact.Address(address), redact.Text(fmt.Sprintf("cannot use %q: %v", address, err))} {
					if strings.Contains(got, "Top") || strings.Contains(got, "Se") {
						t.Errorf("%s is printed as %s", address, got)
					}
				}

				if err != nil && !redact.NeedsEncoding(address) {
					t.Errorf("%s cannot be parsed, but needs no encoding", address)
				}
			}
		}
	}
}

func TestText(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"cannot reach https://a:b@example.com: timeout":                         "cannot reach https://a:MASKED@example.com: timeout",
		`Get "https://example.com/?token=abc": EOF`:                             `Get "https://example.com/?token=MASKED": EOF`,
		"Post https://chat.example.com/T01/x7Kp2mQ9rT4vW8yZ1bC3dE5f failed":     "Post https://chat.example.com/T01/MASKED failed",
		"cannot parse `host=db password=abc user=hub`":                          "cannot parse `host=db password=MASKED user=hub`",
		"use postgres://USER:PASSWORD@HOST or https://example.com/?key=${KEY}":  "",
		"https://example.com/0123456789abcdef0123456789abcdef/a.whl is missing": "",
		"see https://github.com/acme/MyAwesomeServer2024, or ask a@example.com": "",
		"wrong user or password":                                                "",
	} {
		if want == "" {
			want = text
		}

		if got := redact.Text(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKnownSecrets(t *testing.T) {
	t.Parallel()

	hide := redact.With([]string{"long%2Fpassword", "sk-0123456789", "postgres"})

	got := hide("postgres refused long/password and sk-0123456789 at redis://:x@cache")
	if want := "postgres refused MASKED and MASKED at redis://:MASKED@cache"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzText(f *testing.F) {
	f.Add(`parse "http://a:b/c@d?key=e": invalid port ":b"`)
	f.Fuzz(func(_ *testing.T, text string) {
		redact.Text(text)
		redact.Address(text)
		redact.NeedsEncoding(text)
	})
}
