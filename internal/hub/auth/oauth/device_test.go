package oauth_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
)

func (f *fixture) device(c *oauth2.Config) *oauth2.DeviceAuthResponse {
	f.Helper()
	codes, err := c.DeviceAuth(f.Context())
	f.must(err)

	return codes
}

func (f *fixture) poll(clientID, deviceCode string, status int, word string) {
	f.Helper()
	f.send("POST", "/oauth/token", url.Values{"grant_type": {deviceGrant}, "client_id": {clientID}, "device_code": {deviceCode}}.Encode(), nil, status, word)
}

func TestDeviceFlow(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "/hub", nil)
	c := f.register("none", "publish")
	codes := f.device(c)

	for _, want := range []string{"authorization_pending", "authorization_pending", "slow_down"} {
		f.poll(c.ClientID, codes.DeviceCode, 400, want)
	}

	f.page(codes.VerificationURI, "", 200, "Connect a device")
	f.page("/device?code="+strings.ToLower(strings.ReplaceAll(codes.UserCode, "-", "+")), "", 200, codes.UserCode, "Notes", "Publish", "<dd>127.0.0.1</dd>")
	f.page(codes.VerificationURIComplete, "decision=allow", 200, "Device connected")
	f.page(codes.VerificationURIComplete, "", 404, "already used")
	f.poll(c.ClientID, codes.UserCode+".guess", 400, "expired_token")
	f.poll("mcpm", codes.DeviceCode, 400, "expired_token")

	codes.Interval = 1
	token, err := c.DeviceAccessToken(t.Context(), codes)
	f.must(err)
	f.me(token.AccessToken, 200, `"scopes":["publish"]`)
	f.poll(c.ClientID, codes.DeviceCode, 200, "access_token")
	f.pass(auth.RepeatWindow)
	f.poll(c.ClientID, codes.DeviceCode, 400, "expired_token")
	f.me(token.AccessToken, 200)

	denied := f.device(c)
	f.page(denied.VerificationURIComplete, "decision=deny", 200, "Request denied")
	f.poll(c.ClientID, denied.DeviceCode, 400, "access_denied")

	late := f.device(c)
	f.pass(11 * time.Minute)
	f.page(late.VerificationURIComplete, "", 404)
	f.poll(c.ClientID, late.DeviceCode, 400, "expired_token")
}

// TestDeviceCodeIsNoPasskey: a code can be phished, however its user signed in.
func TestDeviceCodeIsNoPasskey(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	session, err := f.Auth.Sessions.Start(t.Context(), f.user, core.Login{Method: "passkey", Factor: core.PasskeyFactor}, nil, "")
	f.must(err)

	f.cookie = "mcphub_access=" + session.Access
	c := f.config("mcpm")
	codes := f.device(c)
	f.page(codes.VerificationURIComplete, "decision=allow", 200)

	codes.Interval = 1
	token, err := c.DeviceAccessToken(t.Context(), codes)
	f.must(err)

	if actor, err := f.Auth.Actor(t.Context(), "Bearer "+token.AccessToken, ""); err != nil || actor.Login.Factor != core.SecondFactor {
		t.Errorf("%+v: %v", actor.Login, err)
	}
}

func TestApprovalEndsWithItsSession(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	codes := f.device(f.config("mcpm"))
	f.page(codes.VerificationURIComplete, "decision=allow", 200)

	f.send("POST", "/oauth/revoke", "client_id=mcpm&token="+strings.TrimPrefix(f.cookie, "mcphub_access="), nil, 200)
	f.poll("mcpm", codes.DeviceCode, 400, "invalid_grant")
}

func TestDeviceLimits(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", nil)
	codes := f.device(f.config("mcpm"))

	for range 10 {
		f.page(codes.VerificationURIComplete, "", 200) // This visit does not count.
		f.page("/device?code=wrong", "", 404)
	}

	f.page(codes.VerificationURIComplete, "decision=allow", 429)

	for range 99 {
		f.device(f.config("mcpm"))
	}

	f.send("POST", "/oauth/device", "client_id=mcpm", nil, 429)
}
