package main

import (
	"bytes"
	"encoding/base64"
	"io"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/spf13/pflag"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// everything runs mcphub, and returns all that it prints.
func everything(t *testing.T, args ...string) string {
	var out bytes.Buffer

	run(t.Context(), args, strings.NewReader(""), &out, &out)

	return out.String()
}

func TestNoSettingPrintsItsSecret(t *testing.T) {
	t.Parallel()
	testenv.Slow(t, "it reads the settings a thousand times")

	data := t.TempDir()
	host := testenv.Address()
	values := []string{"hub:TopSecret@" + host, "host=127.0.0.1 password=TopSecret", "https://" + host + "/?api_key=TopSecret", "ftp://hub:TopSecret@" + host}

	for _, between := range []string{"/", "#", "?", "@", "%", " "} {
		values = append(values, "postgres://hub:TopSecret"+between+"TopSecret@"+host+"/hub", "https://hub:1"+between+"TopSecret@"+host)
	}

	newRoot().PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !strings.HasPrefix(f.Value.Type(), "string") || f.Name == "data" || f.Name == "config" {
			return
		}

		for _, value := range values[:6] { // The others only differ in a character, which package redact tests.
			if got := everything(t, "config", "--data", data, "--"+f.Name, value); strings.Contains(got, "TopSecret") {
				t.Errorf("%s %s is printed: %.300s", f.Name, value, got[max(0, strings.Index(got, "TopSecret")-100):])
			}
		}
	})

	for _, value := range values {
		if got := everything(t, "admin", "user", "list", "--data", data, "--database", value); strings.Contains(got, "TopSecret") {
			t.Errorf("the database %s is printed: %s", value, got)
		}
	}
}

func TestHelpHasNoValuesOfVariables(t *testing.T) {
	t.Setenv("MCPHUB_DATABASE", "postgres://hub:TopSecret@db/hub")

	if got := said(t, "serve", "--help"); strings.Contains(got, "TopSecret") {
		t.Error(got)
	}
}

func TestSecretOutput(t *testing.T) {
	t.Parallel()

	identity, err := age.GenerateX25519Identity()
	must(t, err)

	data := "--data=" + t.TempDir()
	said(t, "admin", "user", "add", "dana", "--email=dana@example.com", "--no-password", data)

	for _, command := range []string{"key dana", "setup", "invite eva@example.com", "scim token okta", "rules code"} {
		if got := everything(t, append(strings.Fields("admin "+command), data, "--secret-output=off")...); !strings.Contains(got, "secret-output is off") {
			t.Errorf("%s: got %s, want a refusal", command, got)
		}
	}

	if got := said(t, "admin", "user", "show", "dana", data); strings.Contains(got, "mcphub admin") {
		t.Errorf("the refused key was created: %s", got)
	}

	for command, want := range map[string]string{"key dana": "mcph", "setup": "http://localhost:8080/setup?token=mcphs_"} {
		line := said(t, append(strings.Fields("admin "+command), data, "--secret-output", identity.Recipient().String())...)

		sealed, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(line, "age:"))
		must(t, err)

		opened, err := age.Decrypt(bytes.NewReader(sealed), identity)
		must(t, err)

		secret, err := io.ReadAll(opened)
		must(t, err)

		if !strings.HasPrefix(string(secret), want) {
			t.Errorf("%s: got %s, want %s...", command, secret, want)
		}
	}

	if got := everything(t, "config", data, "--secret-output", identity.String()); strings.Contains(got, "AGE-SECRET") || !strings.Contains(got, "error:") {
		t.Errorf("a private key: got %s", got)
	}
}
