package config

import (
	"bytes"
	"encoding/base64"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// awsVariables have the credentials for buckets, which the AWS library reads by itself.
var awsVariables = []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}

// trimCredentials removes the line break that a file of a secret leaves in the variables that libraries read.
func trimCredentials() error {
	for _, name := range append([]string{"PGPASSWORD"}, awsVariables...) {
		value := os.Getenv(name)

		trimmed := strings.TrimSpace(value)
		if name == "PGPASSWORD" {
			trimmed = strings.TrimRight(value, "\r\n") // A password can end in a space.
		}

		if trimmed == value {
			continue
		}

		if err := os.Setenv(name, trimmed); err != nil {
			return err
		}
	}

	return nil
}

// checkPasswords refuses addresses that a driver would split in the middle of the password, and then repeat in parts.
func (c *Config) checkPasswords() error {
	for _, f := range fieldsOf(reflect.ValueOf(*c)) {
		if f.name != "sso-providers" && slices.ContainsFunc(f.texts(), redact.NeedsEncoding) {
			return core.Errorf(core.Invalid, "%s: the password in the URL has characters that must be percent-encoded", f.name).
				WithHint("write / as %%2F, ? as %%3F, # as %%23, @ as %%40, %% as %%25, and a space as %%20")
		}
	}

	return nil
}

// Redactor returns a function that removes the secrets of these settings, and those of any address, from a message.
func (c *Config) Redactor() func(string) string {
	var secrets, replacements []string

	for _, name := range awsVariables[1:] {
		secrets = append(secrets, os.Getenv(name))
	}

	for _, f := range fieldsOf(reflect.ValueOf(*c)) {
		for _, text := range f.texts() {
			secrets = append(secrets, f.secretsIn(text)...)

			if masked := redact.Address(text); masked != text {
				replacements = append(replacements, text, masked)
			}
		}
	}

	values := strings.NewReplacer(replacements...)
	hide := redact.With(secrets)

	return func(text string) string { return hide(values.Replace(text)) }
}

func (f field) secretsIn(text string) []string {
	switch {
	case f.name == "sso-providers":
		_, rest, _ := strings.Cut(text, "client-secret=")
		secret, _, _ := strings.Cut(rest, " ")

		return []string{secret}
	case f.secret && !strings.Contains(text, "://"):
		return strings.Fields(text) // A header has a scheme before its token.
	}

	return redact.Secrets(text)
}

// Values of secret-output, besides a public key.
const (
	plainSecrets = "plain"
	noSecrets    = "off"
)

// ErrSecretsOff refuses to create a secret that could not be shown.
var ErrSecretsOff = core.Errorf(core.Forbidden, "this command prints a secret, and secret-output is off, because the output may go to a log").
	WithHint("add --secret-output with your public key of age to get it encrypted, or --secret-output plain in a terminal")

// SecretOutput returns the function that prepares a new key, token, or link for printing. Call it before the secret is created, because
// it fails with ErrSecretsOff.
func (c *Config) SecretOutput() (func(secret string) (string, error), error) {
	switch c.Operation.SecretOutput {
	case plainSecrets:
		return func(secret string) (string, error) { return secret, nil }, nil
	case noSecrets:
		return nil, ErrSecretsOff
	}

	recipients, err := age.ParseRecipients(strings.NewReader(input.Pasted(c.Operation.SecretOutput)))
	if err != nil { // The value is not repeated, because it may be a private key.
		return nil, core.Errorf(core.Invalid, "secret-output is not plain, off, or a public key of age").
			WithHint("a public key starts with age1; age-keygen -y FILE prints that of a private key")
	}

	return func(secret string) (string, error) { return encrypt(secret, recipients) }, nil
}

// encrypt returns one word, because log services split and reorder lines.
func encrypt(secret string, recipients []age.Recipient) (string, error) {
	var sealed bytes.Buffer

	w, err := age.Encrypt(&sealed, recipients...)
	if err != nil {
		return "", err
	}

	if _, err := io.WriteString(w, secret+"\n"); err != nil {
		return "", err
	}

	if err := w.Close(); err != nil {
		return "", err
	}

	return "age:" + base64.StdEncoding.EncodeToString(sealed.Bytes()), nil
}
