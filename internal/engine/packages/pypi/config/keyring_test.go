package config

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// keyringTest is the environment variable with the content of the keyring: "SERVICE USER PASSWORD", or else what it does.
const keyringTest = "MCPHUB_TEST_KEYRING"

// TestMain lets the test program also be the program keyring.
func TestMain(m *testing.M) {
	if what := os.Getenv(keyringTest); what != "" {
		os.Exit(keyringProgram(what, os.Args[1:]))
	}

	os.Exit(m.Run())
}

func keyringProgram(what string, arguments []string) int {
	if what == "endless" {
		for {
			if _, err := fmt.Println(strings.Repeat("x", 1000)); err != nil {
				return 1
			}
		}
	}

	service, rest, _ := strings.Cut(what, " ")
	user, password, _ := strings.Cut(rest, " ")

	switch strings.Join(arguments, " ") {
	case "get " + service + " " + user:
		fmt.Println(password)
	case "get " + service + " --mode creds":
		fmt.Printf("%s\r\n%s\r\n", user, password)
	default:
		fmt.Fprintln(os.Stderr, "nothing here")
		return 1
	}

	return 0
}

func TestKeyring(t *testing.T) {
	const entry = "one.example:8443 ana s 3"

	for name, tt := range map[string]struct {
		env  map[string]string
		toml string
		want string
		err  string
	}{
		"off":      {map[string]string{"PIP_INDEX_URL": "https://ana@one.example:8443"}, "", "-", ""},
		"disabled": {map[string]string{"PIP_INDEX_URL": "https://ana@one.example:8443", "PIP_KEYRING_PROVIDER": "disabled"}, "", "-", ""},
		"pip": {
			map[string]string{"PIP_INDEX_URL": "https://ana@one.example:8443/simple/", "PIP_KEYRING_PROVIDER": "subprocess"}, "", "ana:s 3", "",
		},
		"pip without a user":   {map[string]string{"PIP_INDEX_URL": "https://one.example:8443", "PIP_KEYRING_PROVIDER": "subprocess"}, "", "-", ""},
		"pip, import":          {map[string]string{"PIP_INDEX_URL": "https://one.example:8443", "PIP_KEYRING_PROVIDER": "import"}, "", "ana:s 3", ""},
		"with a password":      {map[string]string{"PIP_INDEX_URL": "https://ana:x@one.example:8443", "PIP_KEYRING_PROVIDER": "auto"}, "", "-", ""},
		"uv":                   {map[string]string{"UV_DEFAULT_INDEX": "https://ana@one.example:8443", "UV_KEYRING_PROVIDER": "subprocess"}, "", "ana:s 3", ""},
		"uv with another user": {map[string]string{"UV_DEFAULT_INDEX": "https://bo@one.example:8443", "UV_KEYRING_PROVIDER": "subprocess"}, "", "bo:", ""},
		"uv.toml": {
			nil, "keyring-provider='subprocess'\n[[index]]\nurl='https://one.example:8443'\nauthenticate='always'\ndefault=true", "ana:s 3", "",
		},
		"off by a variable": {
			map[string]string{"UV_KEYRING_PROVIDER": "disabled"}, "keyring-provider='subprocess'\n[[index]]\nurl='https://ana@one.example:8443'\ndefault=true", "-", "",
		},
		"uv's with pip's index": {map[string]string{"PIP_INDEX_URL": "https://ana@one.example:8443", "UV_KEYRING_PROVIDER": "subprocess"}, "", "ana:s 3", ""},
		"not installed": {
			map[string]string{"PIP_INDEX_URL": "https://ana@one.example", "PIP_KEYRING_PROVIDER": "auto", keyringTest: "none"}, "", "", "needs the program keyring",
		},
		"endless output": {
			map[string]string{"PIP_INDEX_URL": "https://ana@one.example", "PIP_KEYRING_PROVIDER": "auto", keyringTest: "endless"},
			"", "", "printed more than 65536 bytes",
		},
	} {
		env := map[string]string{keyringTest: entry}
		for k, v := range tt.env {
			env[k] = strings.TrimPrefix(v, "none")
		}

		c, err := Read(machine(t, map[string]string{".config/uv/uv.toml": tt.toml}, env))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}

		got := "-"

		for _, l := range c.Options().Logins {
			user, password, failure := l.Find(t.Context())
			got = user + ":" + password

			if failure != nil {
				got, err = "", failure
			}
		}

		if got != tt.want || (tt.err == "" && err != nil) || (tt.err != "" && (core.KindOf(err) == "" || !strings.Contains(err.Error(), tt.err))) {
			t.Errorf("%s: %q, %v, want %q, %q", name, got, err, tt.want, tt.err)
		}
	}
}

func TestKeyringTimeLimit(t *testing.T) {
	m := machine(t, nil, map[string]string{keyringTest: "endless"})

	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()

	if _, _, err := m.fromKeyring(ctx, "a setting", &url.URL{Scheme: "https", Host: "one.example"}, "ana"); core.KindOf(err) != core.Unavailable ||
		!strings.Contains(err.Error(), "took longer") {
		t.Error(err)
	}
}
