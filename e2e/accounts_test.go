package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestPasskeysInBrowser follows a user from an invitation through all uses of a passkey, and the loss of it.
func TestPasskeysInBrowser(t *testing.T) {
	t.Parallel()

	b := startBrowser(t)

	h, err := startHub(t.TempDir(), append(os.Environ(), "HOME="+t.TempDir()), "--starter=false", "--require-mfa")
	if err != nil {
		t.Fatal(err)
	}
	defer h.kill()

	x := b.passkeyTab(t, h)

	x.open(regexp.MustCompile(`/signup/finish\S+`).FindString(h.adminOutput(t, "invite", "acme@example.com")))
	x.sound(b, "sign-up")
	x.fill("#name", "acme")
	x.fill("#password", passkeyPassword)
	x.click("main form button")
	x.sees("Needs attention")
	x.signOut()

	x.signInAndAddPasskey("acme", passkeyPassword)
	x.signOut()

	x.open("/login?next=/account/security")
	x.sound(b, "sign-in")
	x.usePasskey()
	x.sees("Test laptop")
	x.sound(b, "security")
	x.signOut()

	x.submitPassword("acme", passkeyPassword)
	x.sees("Two-factor authentication")
	x.sound(b, "second factor")
	x.usePasskey()
	x.sees("Needs attention")

	x.open("/login/confirm?next=/account/security/totp&passkey=1")
	x.usePasskey()
	x.sees("Scan this QR code")
	x.sound(b, "authenticator app")

	poll(t, "the hub emails the user", func() bool { return strings.Contains(h.out.String(), "email written to a file") })
	h.adminOutput(t, "user", "reset-mfa", "acme")

	if files, _ := filepath.Glob(filepath.Join(h.data, "mail", "*.eml")); len(files) != 3 {
		t.Errorf("want email about the invitation, the passkey, and the reset: %q", files)
	}

	x.open("/login")
	x.usePasskey()
	x.sees("he passkey was not accepted")
	x.submitPassword("acme", passkeyPassword)
	x.sees("Needs attention")
}
