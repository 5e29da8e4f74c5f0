package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/ownership"
)

// page sends a request, and checks its status and some texts. Those that start with "!" must be missing.
func (c *company) page(credential, route, body string, status int, texts ...string) string {
	c.t.Helper()

	method, target, _ := strings.Cut(route, " ")

	w := c.send(credential, method, target, body)
	if w.Code != status {
		c.t.Fatalf("%s: %d, want %d: %.600s", route, w.Code, status, errorIn(w))
	}

	needPositive(c.t, route, texts)

	for _, text := range texts {
		if part, absent := strings.CutPrefix(text, "!"); strings.Contains(w.Body.String(), part) == absent {
			c.t.Errorf("%s: want %q in %.3000s", route, text, errorIn(w))
		}
	}

	return w.Body.String()
}

// api is page for JSON, which it decodes into out unless that is nil.
func (c *company) api(credential, route, body string, status int, out any) {
	c.t.Helper()

	if text := c.page(credential, route, body, status); out != nil {
		must(c.t, json.Unmarshal([]byte(text), out))
	}
}

// addAuthenticator gives a person a second factor, and returns the session that added it.
func (c *company) addAuthenticator(name string) string {
	c.t.Helper()

	session := c.credential(name)
	actor, err := c.Auth.Actor(c.t.Context(), "Bearer "+session, "")
	must(c.t, err)

	setup, err := c.Auth.Factors.BeginTOTP(c.t.Context(), actor, "")
	must(c.t, err)

	code, err := totp.GenerateCode(setup.Key.Secret(), app.Now())
	must(c.t, err)

	_, err = c.Auth.Factors.EnableTOTP(c.t.Context(), actor, setup.State, code)
	must(c.t, err)

	return session
}

func TestAdministratorsManageAccounts(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	admin := c.credential("admin")

	const login = `{"user":"ada","password":"correct horse battery"}`

	c.page(admin, "POST /api/v1/users", `{"name":"ada","email":"ada@example.com","password":"short"}`, 422, "password", "!short\"")
	c.page(admin, "POST /api/v1/users", `{"name":"ada","email":"ada@example.com","password":"correct horse battery"}`, 201, `"role":"user"`)
	c.page(admin, "POST /admin/create-account", "username=bob&email=bob@example.com&new-role=admin", 303)
	c.page(admin, "GET /admin/people/bob", "", 200, "Role: admin", "No password")
	c.page("", "POST /api/v1/auth/login", login, 200)

	var first, second wire.UserList

	c.api(admin, "GET /api/v1/users?q=example.com&limit=5", "", 200, &first)
	c.api(admin, "GET /api/v1/users?q=example.com&limit=5&cursor="+first.NextCursor, "", 200, &second)

	if first.Total != 10 || len(first.Users) != 5 || len(second.Users) != 5 || second.NextCursor != "" {
		t.Errorf("pages: %+v, %+v", first, second)
	}

	c.page(admin, "POST /admin/people/ada/disable", "", 303)
	c.page("", "POST /api/v1/auth/login", login, 401)
	c.page(admin, "PATCH /api/v1/users/ada@example.com", `{"disabled":false,"role":"admin"}`, 200, `"role":"admin"`)
	c.page("", "POST /api/v1/auth/login", login, 200)
	c.page(admin, "DELETE /api/v1/users/ada", "", 409, "is an administrator")
	c.page(admin, "POST /admin/people/ada/role", "role=user", 303)
	c.page(admin, "POST /admin/people/ada/delete", "again=bob", 422)
	c.page(admin, "POST /admin/people/ada/delete", "again=ada", 303)
	c.page(admin, "GET /api/v1/users/ada", "", 404)

	c.page(admin, "PATCH /api/v1/users/admin", `{"disabled":true}`, 409, "your own")
	c.page(admin, "DELETE /api/v1/users/admin/second-factors", "", 409, "your own")
	c.page(admin, "DELETE /api/v1/users/owner", "", 409, "would have no owner")

	var owner wire.UserDetails

	session := c.addAuthenticator("owner")
	c.api(admin, "GET /api/v1/users/owner", "", 200, &owner)

	if !owner.AuthenticatorApp || len(owner.Sessions) != 1 || len(owner.Keys) != 1 || owner.Organizations[0] != (wire.Member{Name: "acme", Role: "owner"}) {
		t.Fatalf("details: %+v", owner)
	}

	c.page(admin, "GET /admin/people/owner", "", 200, "Authenticator app", owner.Keys[0].ID, owner.Sessions[0].ID)
	c.page(admin, "DELETE /api/v1/users/reader/credentials/"+owner.Sessions[0].ID, "", 404)
	c.page(admin, "DELETE /api/v1/users/owner/credentials/"+owner.Sessions[0].ID, "", 204)
	c.page(session, "GET /api/v1/me", "", 401)
	c.page(c.key, "GET /api/v1/me", "", 200)
	c.page(admin, "POST /admin/people/owner/revoke", "id="+owner.Keys[0].ID, 303)
	c.page(c.key, "GET /api/v1/me", "", 401)
	c.page(admin, "DELETE /api/v1/users/owner/second-factors", "", 204)
	c.page(admin, "GET /api/v1/users/owner", "", 200, `"authenticatorApp":false`)

	session = c.credential("reader")
	c.page(admin, "DELETE /api/v1/users/reader/credentials", "", 204)
	c.page(session, "GET /api/v1/me", "", 401)
}

// throughProvider signs in at the provider of the company, and returns the access cookie, or "" if the hub refuses.
func (p *provisioned) throughProvider(claims map[string]any) string {
	p.t.Helper()
	p.idp.SetUser(claims)

	start := p.send("", "GET", "/login/with/idp", "")
	there, err := (&http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}).Get(start.Header().Get("Location"))
	must(p.t, err)
	there.Body.Close()

	back, err := url.Parse(there.Header.Get("Location"))
	must(p.t, err)

	cookie, _, _ := strings.Cut(start.Header().Get("Set-Cookie"), ";")
	for _, c := range p.send("", "GET", back.RequestURI(), "", "Cookie", cookie).Result().Cookies() {
		if c.Name == "mcphub_access" {
			return c.Value
		}
	}

	return ""
}

func eva(methods ...string) map[string]any {
	return map[string]any{"sub": "1", "preferred_username": "eva", "email": "eva@example.com", "email_verified": true, "groups": []string{"backend"}, "amr": methods}
}

func TestAdministratorsManageProviders(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	admin, session := p.credential("admin"), p.throughProvider(eva("pwd"))

	p.page(admin, "GET /api/v1/users/eva", "", 200, `"issuer":"`+p.idp.URL, `"teams":["acme/backend"]`)
	p.page(admin, "POST /admin/people/eva/unlink", "issuer="+p.idp.URL, 303)
	p.page(admin, "GET /api/v1/users/eva", "", 200, `"providers":[]`)
	p.page(session, "GET /api/v1/me", "", 401)
	p.page(admin, "POST /api/v1/users/eva/unlink", `{"newPerson":true}`, 204)
	p.page(admin, "GET /api/v1/users/eva", "", 200, `"disabled":true`, "!eva@example.com")

	p.page(admin, "POST /admin/provisioning/create", "provider=wary", 422, "could not sign in")
	p.page(admin, "POST /admin/provisioning/create", "provider=idp&days=-1", 422)

	p.token = regexp.MustCompile(`mcphp_\w+`).FindString(p.page(admin, "POST /admin/provisioning/create", "provider=idp&days=30", 201))
	p.scim("GET", "/Users", "", 200)

	tokens, err := p.SCIM.Tokens(t.Context(), core.System(""))
	must(t, err)

	p.page(admin, "GET /admin/provisioning", "", 200, tokens[1].Value.ID, "!"+p.token)
	p.page(admin, "POST /admin/provisioning/revoke", "id="+tokens[1].Value.ID, 303)
	p.scim("GET", "/Users", "", 401)
}

func (c *company) addVault() {
	c.publish(registry.Publish{Visibility: core.Private, Manifest: manifestOf("@acme/vault", "1.0.0", "Keeps secrets.", "open", "")})
}

const vault = "GET /api/v1/servers/acme%2Fvault"

func TestServiceAccounts(t *testing.T) {
	t.Parallel()

	c := newCompany(t, "--require-sign-in")
	c.addVault()

	const accounts, name = "/api/v1/orgs/acme/service-accounts", "acme-ci%5Bbot%5D"

	var key wire.NewKey

	owner, admin := c.credential("owner"), c.credential("admin")
	c.page(owner, "POST /orgs/acme/credentials/create", "name=ci&role=owner", 422, "be an owner")
	c.page(owner, "POST "+accounts, `{"name":"ci","role":"reader"}`, 201, `"acme-ci[bot]"`)
	c.page(owner, "POST "+accounts, `{"name":"ci","role":"reader"}`, 409)
	c.page(c.limitedKey(core.Limit{Actions: []core.Permission{core.MayManage}}), "POST "+accounts+"/ci/keys", `{"name":"x"}`, 403)
	c.api(owner, "POST "+accounts+"/ci/keys", `{"name":"release"}`, 201, &key)

	publish := `{"manifest":` + string(manifestOf("@acme/built", "1.0.0", "Is built.", "build", "")) + `}`

	c.page(key.Secret, vault, "", 200)
	c.page(key.Secret, "PUT /api/v1/servers/acme%2Fbuilt", publish, 403)
	c.page(owner, "PUT /api/v1/orgs/acme/members/"+name, `{"role":"owner"}`, 422)
	c.page(owner, "PUT /api/v1/orgs/acme/members/"+name, `{"role":"publisher"}`, 204)
	c.page(owner, "GET /api/v1/orgs/acme", "", 200, `"serviceAccount":true`)
	c.page(owner, "GET /orgs/acme/members", "", 200, "Service account")
	c.page(owner, "GET /orgs/acme/credentials", "", 200, "release", "!"+key.Secret)

	// It stays inside of its organization, and never becomes a person.
	c.page(key.Secret, "POST /api/v1/orgs", `{"name":"mine"}`, 403)
	c.page(key.Secret, "POST /api/v1/keys", `{"name":"more"}`, 403)
	c.page(key.Secret, "GET /api/v1/me", "", 200, `"role":"service"`, `"namespaces":["@acme"]`)
	c.page(admin, "PATCH /api/v1/users/"+name, `{"role":"admin"}`, 422)
	c.page(admin, "GET /admin/people/"+name, "", 200, "Role: service")
	c.page(admin, "POST /api/v1/orgs", `{"name":"other"}`, 204)
	c.page(admin, "POST /api/v1/orgs/other/invitations", `{"who":"acme-ci[bot]","role":"reader"}`, 422)
	c.page(admin, "PUT /api/v1/shares?target=other&holder="+name, `{"role":"reader"}`, 422)

	bot, err := c.Store.Account(t.Context(), "acme-ci[bot]")
	must(t, err)
	must(t, c.Auth.Accounts.SetPassword(t.Context(), core.System(""), bot, "correct horse battery"))
	c.page("", "POST /api/v1/auth/login", `{"user":"acme-ci[bot]","password":"correct horse battery"}`, 401)

	// It outlives its creator, and a required second factor.
	c.page(owner, "PUT /api/v1/orgs/acme/members/maintainer", `{"role":"owner"}`, 204)
	c.page(admin, "DELETE /api/v1/users/owner", "", 204)
	c.page(admin, "PUT /api/v1/orgs/acme/security", `{"maxKeyDays":30,"requireSecondFactor":true}`, 204)
	c.page(key.Secret, "PUT /api/v1/servers/acme%2Fbuilt", publish, 200)
	c.page(admin, "GET /orgs/acme/audit", "", 200, "created the service account", "created a key for the service account", "acme-ci[bot]")
	c.page(admin, "GET /api/v1/audit?of=acme&q=version.submitted", "", 200, "acme-ci[bot]")

	c.page(admin, "POST "+accounts+"/ci/keys", `{"name":"long","expiresInDays":31}`, 422)

	next := regexp.MustCompile(`mcph_\w{20,}`).FindString(c.page(admin, "POST /orgs/acme/credentials/create-key", "member=ci&key-name=next", 201))
	c.page(next, "GET /api/v1/keys", "", 200, app.Now().AddDate(0, 0, 30).Format(`"expiresAt":"2006-01-02`))
	c.page(admin, "DELETE "+accounts+"/ci/keys/"+key.ID, "", 204)
	c.page(key.Secret, vault, "", 401)
	c.page(admin, "POST /orgs/acme/settings/delete", "again=acme", 303)
	c.page(next, "GET /api/v1/servers", "", 401)
}

func TestLongestLifeOfKeys(t *testing.T) {
	t.Parallel()

	c := newCompany(t)
	c.addVault()

	keys, err := c.Auth.Keys.ListOf(t.Context(), c.owner.AccountID)
	must(t, err)

	keys[0].CreatedAt = app.Now().Add(-40 * 24 * time.Hour)
	must(t, c.Store.RevokeToken(t.Context(), "", keys[0].ID, core.Event{}))
	must(t, c.Store.CreateToken(t.Context(), keys[0], core.Event{}))

	owner, images := c.credential("owner"), c.imageToken(c.key, "acme/open")

	c.page(owner, "POST /orgs/acme/credentials/rules", "max-key-days=41", 303)
	c.page(c.key, vault, "", 200)
	c.page(owner, "POST /orgs/acme/credentials/rules", "max-key-days=30", 303)
	c.page(c.key, vault, "", 404, "accepts API keys for 30 days")
	c.page(c.key, "GET /api/v1/orgs/acme", "", 403, "create a new API key")
	c.page(images, "POST /v2/acme/open/blobs/uploads/", "", 403, "accepts API keys for 30 days")
	c.page(c.key, "GET /api/v1/me", "", 200, `"namespaces":["@owner"]`)
	c.page(c.limitedKey(core.Limit{}), vault, "", 200)
	c.page(owner, "POST /api/v1/keys", `{"name":"x","targets":["@acme/vault"]}`, 422, "at most 30 days")
	c.page(owner, "POST /api/v1/keys", `{"name":"x","targets":["@acme/vault"],"expiresInDays":30}`, 201)
}

func TestRequiredSecondFactor(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	p.addVault()

	const security, required = "/api/v1/orgs/acme/security", `{"maxKeyDays":0,"requireSecondFactor":true}`

	must(t, p.Ownership.Share(t.Context(), p.owner, "acme/vault", "outsider", core.Reader))

	_, err := p.Ownership.SetRegistryURL(t.Context(), p.owner, "acme", true, false)
	must(t, err)

	u, err := p.Ownership.RegistryURL(t.Context(), p.actor("reader"), "acme")
	must(t, err)

	_, key, err := p.Auth.Keys.New(t.Context(), p.actor("reader"), "laptop", nil, 0)
	must(t, err)

	weak, listing := p.throughProvider(eva("pwd")), "GET "+ownership.RegistryURLPrefix+u.Secret+"/v0.1/servers"

	p.page(p.credential("owner"), "PUT "+security, required, 409, "you would lose access")

	owner, reader := p.addAuthenticator("owner"), p.credential("reader")
	p.page(owner, "PUT "+security, required, 204)
	p.page(owner, "GET "+security, "", 200, `["approver","auditor","eva","maintainer","publisher","reader","outsider"]`)
	p.page(owner, "GET /orgs/acme/credentials", "", 200, "People without a second factor", "outsider")

	for _, credential := range []string{reader, key, weak, p.credential("outsider")} {
		p.page(credential, vault, "", 404, "acme requires a second factor", "/account/security")
		p.page(credential, "GET /api/v1/servers/acme%2Fmissing", "", 404, "acme requires a second factor")
	}

	p.page(reader, "GET /orgs/acme", "", 403, "cme requires a second factor")
	p.page(reader, "GET /servers/@acme/vault", "", 404, "acme requires a second factor")
	p.page(reader, "GET /account", "", 200, "@acme requires a second factor")
	p.page(reader, "GET /api/v1/servers/acme%2Fopen", "", 200)
	p.page("", listing, "", 404, "requires a second factor")

	p.page(p.addAuthenticator("reader"), vault, "", 200)
	p.page(key, vault, "", 200)
	p.page("", listing, "", 200, "acme/vault")

	var evas wire.NewKey

	strong := p.throughProvider(eva("pwd", "mfa"))
	p.page(strong, vault, "", 200)
	p.page(owner, "GET /orgs/acme/members?q=eva", "", 200, "At provider")
	p.page(weak, vault, "", 404)
	p.api(strong, "POST /api/v1/keys", `{"name":"x"}`, 201, &evas)
	p.page(evas.Secret, vault, "", 200)
	p.page(owner, "GET "+security, "", 200, `["approver","auditor","maintainer","publisher","outsider"]`)

	account, err := p.Store.Account(t.Context(), "eva")
	must(t, err)
	must(t, p.Auth.Accounts.SetPassword(t.Context(), core.System(""), account, "correct horse battery"))
	p.page(evas.Secret, vault, "", 404) // The password alone could have created it.
}

// failures returns "NAME METHOD: REASON" for each failed sign-in, the oldest first.
func (c *company) failures() (lines []string) {
	c.t.Helper()

	events, err := c.Store.SearchEvents(c.t.Context(), core.EventQuery{Text: auth.ActionSignInFailed, Limit: 1000})
	must(c.t, err)

	for _, e := range slices.Backward(events) {
		var after struct{ Method string }

		must(c.t, json.Unmarshal(e.After, &after))
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s: %s", e.Name, after.Method, e.Reason)))

		if e.Address == "" || strings.Contains(string(core.JSON(e)), "hunter2") {
			c.t.Errorf("the event lacks the address, or has what was typed: %+v", e)
		}
	}

	return lines
}

func TestFailedSignIns(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	admin := p.credential("admin")

	must(t, p.Auth.Accounts.SetPassword(t.Context(), core.System(""), p.people["reader"], "correct horse battery"))
	p.addAuthenticator("reader")
	p.throughProvider(eva())
	p.page(admin, "PATCH /api/v1/users/eva", `{"disabled":true}`, 200)

	generation := func() string {
		p.indexed()
		must(t, p.Jobs.RunTask(t.Context(), "cache-invalidation"))

		return fmt.Sprint(p.Registry.Generation())
	}
	before := generation()

	p.page("", "POST /login", "user=hunter2&password=x", 401)
	p.page("", "POST /api/v1/auth/login", `{"user":"reader","password":"hunter2"}`, 401)
	p.page("", "POST /api/v1/auth/login", `{"user":"reader","password":"correct horse battery"}`, 401) // This only asks for the code.
	p.page("", "POST /api/v1/auth/login", `{"user":"reader","password":"correct horse battery","code":"hunter2"}`, 401)
	p.page("hunter2", "GET /v2/token", "", 401)
	p.page("mcph_hunter2", "GET /v2/token", "", 401)

	state := regexp.MustCompile(`name="state" value="([^"]+)"`).FindStringSubmatch(p.page("", "GET /login", "", 200))[1]
	p.page("", "POST /login", "passkey=hunter2&state="+url.QueryEscape(state), 401)
	p.throughProvider(eva())

	want := []string{"password: unknown account", "reader password: wrong password", "reader code: wrong code", "docker login: unknown account",
		"docker login: invalid API key", "passkey: wrong passkey", "eva idp: this account is disabled"}
	if got := p.failures(); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}

	if generation() != before {
		t.Error("failed sign-ins invalidate the cached pages")
	}

	p.page(admin, "GET /admin/audit?topic=signin", "", 200, "A sign-in to an unknown account failed", "A sign-in as ", "wrong code")
	p.page(admin, "PATCH /api/v1/users/eva", `{"disabled":false}`, 200)

	if generation() == before {
		t.Error("a change does not invalidate them")
	}
}

func TestWeakCredentialIsStillBound(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	owner := p.addAuthenticator("owner")

	p.page(owner, "PUT /api/v1/namespaces/acme/policy", `{"rules":{"requireApproval":true}}`, 200)
	p.page(owner, "PUT /api/v1/orgs/acme/security", `{"maxKeyDays":0,"requireSecondFactor":true}`, 204)

	weak := p.credential("publisher")

	p.page(weak, "GET /api/v1/servers/acme%2Fopen/versions/1.0.0?proof=true", "", 200, "requireApproval")
	p.page(weak, "POST /api/v1/server-requests", `{"server":"@acme/open","reason":"Reports."}`, 200, "pending")
	p.page(weak, "PUT /api/v1/servers/acme%2Fopen/review", `{"rating":5}`, 403) // A publisher cannot rate it.
}

func TestAccountPageOmitsEmptyLists(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.ask("admin", "GET /admin/people/owner", "", http.StatusOK, "Organizations and teams")

	page := g.ask("admin", "GET /admin/people/outsider", "", http.StatusOK, "Disable account")
	if strings.Contains(page, "Organizations and teams") || strings.Contains(page, "Identity providers") || strings.Contains(page, "When they leave") {
		t.Errorf("the page has empty lists: %s", page)
	}
}
