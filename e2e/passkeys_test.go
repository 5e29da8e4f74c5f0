package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp"
)

// passkeyPassword is the password of the accounts of addUser.
const passkeyPassword = "A-Long-Passphrase-7"

// passkeyTab opens a tab with a virtual authenticator that verifies the user and answers every request. It visits the hub as
// localhost, the hub's default base URL, because passkeys do not work at IP addresses.
func (b *browser) passkeyTab(t testing.TB, h *hub) *tab {
	t.Helper()

	x := b.tab(t, strings.Replace(h.url, "127.0.0.1", "localhost", 1), 1200, "light", true)

	_, err := chromedp.Call(x.ctx, webauthn.Enable, webauthn.EnableParams{})
	x.must(err)

	_, err = chromedp.Call(x.ctx, webauthn.AddVirtualAuthenticator, webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
		Protocol: "ctap2", Transport: "internal", HasResidentKey: true, HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true}})
	x.must(err)

	return x
}

// adminOutput runs mcphub admin for a hub, with passkeyPassword on standard input.
func (h *hub) adminOutput(t testing.TB, args ...string) string {
	t.Helper()

	cmd := exec.Command(filepath.Join(bin(), "mcphub"), append([]string{"admin", "--data", h.data}, args...)...)
	cmd.Env, cmd.Stdin = append(os.Environ(), "HOME="+t.TempDir()), strings.NewReader(passkeyPassword+"\n")

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("mcphub admin %q: %v\n%s", args, err, out)
	}

	return string(out)
}

// addUser creates an account with passkeyPassword.
func (h *hub) addUser(t testing.TB, name string, flags ...string) {
	t.Helper()
	h.adminOutput(t, append([]string{"user", "add", name, "--email", name + "@example.com"}, flags...)...)
}

func (x *tab) fill(selector, text string) {
	x.Helper()
	x.do(chromedp.SendKeys(chromedp.CSS(selector), text))
}

// submitPassword submits the sign-in form. The next page is the account, or asks for the second factor.
func (x *tab) submitPassword(user, password string) {
	x.Helper()
	x.open("/login")
	x.fill("#user", user)
	x.fill("#password", password)
	x.click("#with-password button")
}

// usePasskey answers the page's request for a passkey: to sign in, as a second factor, to confirm, or to create one.
func (x *tab) usePasskey() {
	x.Helper()
	x.click("form[data-passkey] button:enabled")
}

// signInAndAddPasskey signs in to an account without a second factor, and adds its first passkey. The session then counts as
// confirmed with a passkey.
func (x *tab) signInAndAddPasskey(user, password string) {
	x.Helper()
	x.submitPassword(user, password)
	x.sees("Needs attention")
	x.open("/account/security/passkeys")
	x.fill("#name", "Test laptop")
	x.usePasskey()
	x.sees("Save your recovery codes")
}

func (x *tab) signOut() {
	x.Helper()
	x.open("/account")
	x.click(`form[action$="/logout"] button`)
	x.do(chromedp.WaitVisible(chromedp.CSS(`header a[href$="/login"]`)))
}
