package migrate_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/mcpm/migrate"
)

func TestSecretInAValue(t *testing.T) {
	for value, want := range map[string]bool{
		`{"prod": {"hosts": ["https://es.example"], "api_key": "hunter22"}}`: true,

		`{\"db\":{\"password\":\"hunter22\"}}`:         true,
		`{'auth': {'pass': 1234}}`:                     true,
		`{"basic_auth": ["ann", "hunter22"]}`:          true,
		`[{"name": "X-Api-Key", "value": "hunter22"}]`: true,
		`["--token", "hunter22"]`:                      true,
		"--verbose --token hunter22":                   true,
		"Server=db;User Id=ann;Pwd={hunter22}":         true,
		"password={hunter22},user=ann":                 true,
		"AccountName=a, AccountKey=hunter22":           true,
		"host=db user=ann password=hunter22":           true,
		"Authorization: Basic aHVudGVy":                true,
		"X-Own:Bearer hunter22":                        true,
		"Accept: text/plain\nCookie: id=hunter22":      true,
		"postgres://ann:hunter22@db.example/shop":      true,

		`{"max_tokens": 500, "use_token": false, "password": ""}`: false,

		`{"url": "http://a.example:80", "user": "ann@a.example"}`: false,

		`{"token_file": "/run/a", "auth": {"type": "oauth"}}`: false,

		"http://token-service:8080/a": false,
		"mode=safe,depth=2":           false,
		"~/secrets:/srv/keys":         false,
	} {
		if got := migrate.Secret("SETTINGS", value); got != want {
			t.Errorf("%s: %v", value, got)
		}
	}
}

func FuzzSecretFields(f *testing.F) {
	f.Add(`{"a": {"api_key": "b"}} --token c;pwd='d'`)
	f.Fuzz(func(t *testing.T, value string) {
		for _, secret := range migrate.SecretFields(value) {
			if !strings.Contains(value, secret) {
				t.Errorf("%q is not in %q", secret, value)
			}
		}
	})
}
