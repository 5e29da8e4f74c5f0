package app_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso/ssotest"
)

const (
	deactivation = `{"op":"Replace","path":"active","value":"False"}`
	reactivation = `{"op":"Replace","path":"active","value":"True"}`
)

func (p *provisioned) signedIn(claims ssotest.Claims) *core.Account {
	p.t.Helper()

	result, err := p.signIn(claims)
	must(p.t, err)

	return result.Account
}

func TestSCIMAndSignInFindOneAccount(t *testing.T) {
	t.Parallel()

	una := ssotest.Claims{"sub": "pairwise", "oid": "object-1", "email": "una.lee@example.com", "preferred_username": "u123@example.com"}

	for name, user := range map[string]string{
		"subject":   `{"userName":"other@example.com","externalId":"pairwise"}`,
		"object ID": `{"userName":"u123@example.com","externalId":"object-1"}`,
		"address":   `{"userName":"u123","emails":[{"value":"Una.Lee@example.com"}]}`,
		"userName":  `{"userName":"una.lee@example.com","emails":[{"value":"una@mail.example.com"}]}`,
	} {
		t.Run(name+", SCIM first", func(t *testing.T) {
			p := newProvisioned(t)
			if id := p.scim("POST", "/Users", user, 201); p.signedIn(una).ID != id {
				t.Error("the sign-in made a second account")
			}
		})
		t.Run(name+", sign-in first", func(t *testing.T) {
			p := newProvisioned(t)
			if account := p.signedIn(una); p.scim("POST", "/Users", user, 201) != account.ID {
				t.Error("SCIM made a second account")
			}
		})
	}
}

func TestSCIMTrustsNoUsername(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	p.user("ada")

	for _, claims := range []ssotest.Claims{
		{"sub": "eve", "email": "eve@example.com", "preferred_username": "ada@example.com"},
		{"sub": "eve", "email": "ada@example.com", "email_verified": false, "preferred_username": "ada@example.com"},
	} {
		if _, err := p.signIn(claims); core.KindOf(err) != core.Exists {
			t.Errorf("%v: %v", claims, err)
		}
	}

	// In the other order, there are two accounts, and a deactivation reaches both.
	own := p.signedIn(ssotest.Claims{"sub": "pairwise", "email": "una.lee@example.com", "preferred_username": "u123@example.com"})

	twin := p.user("u123")
	if twin == own.ID {
		t.Fatal("a username linked the accounts")
	}

	p.patch("/Users/"+twin, deactivation, 200)

	if !p.account(own.ID).Disabled {
		t.Error("the deactivation missed the account in use")
	}

	p.patch("/Users/"+twin, reactivation, 200)

	if p.account(own.ID).Disabled {
		t.Error("the reactivation missed the account in use")
	}
}

func TestSCIMShowsTwinsThatItCannotProve(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	admin := p.credential("admin")

	// Like an account of an earlier release, this one has no stored name that SCIM knows.
	own := p.signedIn(ssotest.Claims{"sub": "pairwise", "email": "una.lee@example.com", "preferred_username": "u123"})
	p.patch("/Users/"+p.user("u123"), deactivation, 200)
	must(t, p.Jobs.Drain(t.Context(), "leavers"))

	p.page(admin, "GET /api/v1/notifications", "", 200, "Possible second account "+own.Name, "/admin/people/u123-2", "may have missed an account")
	p.page(admin, "GET /admin/people/u123-2", "", 200, `href="/admin/people/u123"`)
	p.page(admin, "GET /admin/provisioning", "", 200, "una.lee@example.com")
}

func TestSCIMRolesFollowARenamedGroup(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	ada := p.user("ada")
	group := "/Groups/" + p.scim("POST", "/Groups", `{"displayName":"admins","members":[{"value":"`+ada+`"}]}`, 201)
	p.signedIn(ssotest.Claims{"sub": "id-ada", "groups": []string{"admins"}})

	for _, name := range []string{"Hub Admins", "Platform"} {
		p.patch(group, `{"op":"replace","path":"displayName","value":"`+name+`"}`, 204)
		p.signedIn(ssotest.Claims{"sub": "id-ada", "groups": []string{name}})
		p.has(ada, "admin")
	}

	bob := p.user("bob")
	p.patch(group, `{"op":"add","path":"members","value":[{"value":"`+bob+`"}]}`, 204)
	p.has(bob, "admin")
	p.page(p.credential("admin"), "GET /api/v1/notifications", "", 200, "was renamed to", "keep their roles")

	p.scim("POST", "/Groups", `{"displayName":"admins","members":[{"value":"`+bob+`"}]}`, 201)
	p.has(ada, "user")
	p.has(bob, "admin")
	p.page(p.credential("admin"), "GET /api/v1/notifications", "", 200, "roles have passed")
}

func TestSCIMAnswersTheQuestionAboutAManager(t *testing.T) {
	t.Parallel()

	p := newProvisioned(t)
	ada := p.user("ada")

	for _, attribute := range []string{"manager", "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager.value"} {
		p.scim("GET", filtered("/Users", `id eq "`+ada+`" and `+attribute+` eq "x"`), "", 200, `"totalResults":0`)
	}

	p.patch("/Users/"+ada, `{"op":"Add","path":"manager","value":[{"value":"x"}]}`, 200)
}
