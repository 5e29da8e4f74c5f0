package bundle_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/format/bundle"
)

// The texts are joined from parts, so that other scanners do not report this file.
var (
	awsID     = "AKIA" + "QWERTY23456ASDFG"
	awsSecret = "hT7/" + strings.Repeat("k9Qz", 9)
	googleKey = "AIza" + strings.Repeat("Sy9d3", 7)
	keyStart  = "-----BEGIN " + "PRIVATE KEY-----"
	keyBlock  = keyStart + "\n" + strings.Repeat("MIIEvQIB", 8) + "\nAAAA==\n-----END PRIVATE KEY-----"
)

func TestFindUsableSecret(t *testing.T) {
	t.Parallel()

	github := "ghp_" + strings.Repeat("a1B2", 9)
	slack := "xoxb-" + "2718281828-aBcD3fGh1jKl"

	for text, want := range map[string]string{
		"https://files.example/a.pdf?X-Amz-Credential=" + awsID + "%2F20260101%2Fus-east-1&X-Amz-Signature=5d41402abc4b2a76": "",
		"https://files.example/a.pdf?AWSAccessKeyId=" + awsID + "&Expires=1&Signature=abc%3D":                                "",
		"when was " + awsID + " last used? It is in " + strings.Repeat("0a1b", 10):                                           "",
		"https://maps.googleapis.com/maps/api/js?key=" + googleKey:                                                           "",
		`{apiKey: "` + googleKey + `", authDomain: "shop.firebaseapp.com"}`:                                                  "",
		"grep -r '" + keyStart + "' .":                   "",
		"needs_auth = check_login_of_the_current_user()": "",
		"set it to xoxb-" + "token-of-the-team":          "",
		"func mcph_" + "read_settings_from_file()":       "",
		"ada," + awsID + "," + awsSecret:                 awsSecret,
		"aws_secret_access_key = " + awsSecret:           awsSecret,
		"GEMINI=" + googleKey:                            googleKey,
		"key: " + keyBlock + "\nnext":                    keyBlock,
		awsID + " " + github:                             github,
		"Bearer " + slack:                                slack,
	} {
		if got := bundle.FindUsableSecret(text); got != want {
			t.Errorf("FindUsableSecret(%q) = %q, want %q", text, got, want)
		}
	}
}

func FuzzFindUsableSecret(f *testing.F) {
	f.Add(awsID + "," + awsSecret)
	f.Add(keyBlock)

	f.Fuzz(func(t *testing.T, text string) {
		if got := bundle.FindUsableSecret(text); !strings.Contains(text, got) {
			t.Errorf("%q is not in %q", got, text)
		}
	})
}
