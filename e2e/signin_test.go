package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/mcphub/mcphub/internal/hub/auth/sso/ssotest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// ssoHub starts a hub below a path prefix, on which users can only sign in with providers.
func ssoHub(t *testing.T, provider, github *ssotest.Provider) *hub {
	t.Helper()

	addr := testenv.Address()
	h := &hub{program: filepath.Join(bin(), "mcphub"), url: "http://" + addr + "/hub", data: t.TempDir()}
	h.args = []string{"serve", "--addr", addr, "--base-url", h.url, "--data", h.data, "--starter=false", "--scan=quick", "--sso-only", "--offline"}

	providers := "MCPHUB_SSO_PROVIDERS=id=acme name=Acme%20SSO company admin-group=admins issuer=" + provider.URL + " " + ssotest.Client +
		",id=github issuer=" + github.URL + " " + ssotest.Client
	if err := h.start(append(os.Environ(), "HOME="+t.TempDir(), providers)); err != nil {
		t.Fatal(err)
	}

	t.Cleanup(h.kill)

	return h
}

// laptop is a user's computer, whose browser only writes down the address that it should open.
type laptop struct {
	*testing.T
	home string
	env  []string
}

func newLaptop(t *testing.T, h *hub) *laptop {
	m := &laptop{T: t, home: t.TempDir()}
	m.env = []string{"HOME=" + m.home, "PATH=" + m.home, "MCPM_REGISTRY=" + h.url, "NO_COLOR=1"}

	for _, name := range []string{"xdg-open", "open"} {
		if err := os.WriteFile(filepath.Join(m.home, name), []byte("#!/bin/sh\necho \"$1\" > \"$HOME/opened\"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	return m
}

// start runs mcpm. wait checks that its output has a text when it has ended.
func (m *laptop) start(args ...string) (out *output, wait func(text string)) {
	m.Helper()

	out = &output{}
	cmd := exec.CommandContext(m.Context(), filepath.Join(bin(), "mcpm"), args...)
	cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = m.env, m.home, out, out

	if err := cmd.Start(); err != nil {
		m.Fatal(err)
	}

	return out, func(text string) {
		m.Helper()

		if err := cmd.Wait(); !strings.Contains(out.String(), text) {
			m.Fatalf("mcpm %v does not say %q (%v):\n%s", args, text, err, out)
		}
	}
}

func (m *laptop) says(text string, args ...string) {
	m.Helper()
	_, wait := m.start(args...)
	wait(text)
}

func (m *laptop) opened() (address string) {
	poll(m.T, "mcpm opens the browser", func() bool {
		text, _ := os.ReadFile(filepath.Join(m.home, "opened"))
		address = string(text)

		return strings.HasSuffix(address, "\n")
	})

	return strings.TrimSpace(address)
}

func (x *tab) enterDeviceCode(out *output) {
	x.Helper()

	codeRE := regexp.MustCompile(`[A-Z]{4}-[A-Z]{4}`)

	poll(x.TB, "mcpm shows a code", func() bool { return codeRE.MatchString(out.String()) })

	x.open("/device")
	x.do(chromedp.SendKeys(chromedp.CSS("#code"), codeRE.FindString(out.String())))
	x.click("main .btn-primary")
	x.sees("Requested from")
}

// TestSingleSignOnAndMcpmLogin signs in to the site through an OpenID Connect provider, and to mcpm in both ways.
func TestSingleSignOnAndMcpmLogin(t *testing.T) {
	t.Parallel()

	provider, github := ssotest.New(t, time.Now), ssotest.New(t, time.Now)
	github.SetUser(ssotest.Claims{"/api/v3/user": ssotest.Claims{"id": 7, "login": "octocat"}, "/api/v3/user/emails": []any{}})
	provider.SetUser(ssotest.Claims{"sub": "1", "preferred_username": "ada", "email": "ada@example.com", "email_verified": true, "groups": []string{"admins"}})

	h, b := ssoHub(t, provider, github), startBrowser(t)
	x, m := b.tab(t, h.url, 1100, "light", true), newLaptop(t, h)

	_, wait := m.start("login", "--browser")
	x.do(chromedp.Navigate(m.opened()))
	x.click(`a[href*="/login/with/acme"]`)
	x.sees("Full access")
	x.sound(b, "consent")
	x.click(`button[value="allow"]`)
	wait("Signed in to " + h.url + " as ada.")
	m.says(`"admin"`, "whoami", "--json")
	m.says(`"revoked": true`, "logout", "--json")

	out, wait := m.start("login", "--no-browser")
	x.enterDeviceCode(out)
	x.click(`button[value="deny"]`)
	wait("denied in the browser")

	out, wait = m.start("login", "--no-browser")
	x.enterDeviceCode(out)
	x.click(`button[value="allow"]`)
	x.sees("Device connected")
	wait("Signed in to " + h.url + " as ada.")
	m.says(`"admin"`, "whoami", "--json")

	x.open("/login/with/acme?confirm=1&next=/account/connections")
	x.sees("ada@example.com")
	x.sound(b, "connections")
	x.click(`form[action$="/link"] button`)
	x.sees("octocat")
}
