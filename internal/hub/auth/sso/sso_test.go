package sso_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

func TestIdentityIsTheSubject(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "", auth.SignUpOpen)

	first := f.signIn(user("ada"))
	if a := first.Account; a.Name != "ada" || a.Email != "ada@example.com" || first.Next != "/next" || first.Login.Method != "acme" {
		t.Errorf("%+v, %+v", first, a)
	}

	if f.signIn(user("renamed", "sub", "id-ada")).Account.ID != first.Account.ID {
		t.Error("a new name and address lead to another account")
	}

	f.noSignIn(user("ada", "sub", "successor"), "already exists")

	first.Account.Disabled = true
	f.must(f.Store.UpdateAccount(t.Context(), first.Account, core.Event{}))
	f.noSignIn(user("ada"), "disabled")
}

func TestSignUpPolicy(t *testing.T) {
	t.Parallel()

	newFixture(t, "", auth.SignUpClosed).noSignIn(user("ada"), "requires an invitation")
	newFixture(t, "", auth.SignUpOpen).noSignIn(user("ada", "email_verified", false), "no verified email address")
	newFixture(t, "company", auth.SignUpClosed).signIn(user("ada"))
}

func TestSameEmailNeedsTrust(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", auth.SignUpOpen)
	f.local("ada", core.RoleUser)
	f.noSignIn(user("ada"), "already exists")

	f = newFixture(t, "company trust-email", auth.SignUpOpen)
	ada := f.local("ada", core.RoleUser)

	if f.signIn(user("ada", "sub", "other", "email_verified", false)).Account.ID == ada.ID {
		t.Error("an unverified address signs in to its account")
	}

	if f.signIn(user("ada")).Account.ID != ada.ID || !slices.Contains(f.mail, "ada@example.com: acme was linked to your account") {
		t.Errorf("not linked, or without notice: %q", f.mail)
	}

	f.noSignIn(user("ada", "sub", "successor"), "already linked")
}

func TestInvalidResponses(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")

	for claim, value := range map[string]any{"nonce": "other", "aud": "other", "azp": "other", "iss": "https://other.example.com", "exp": 1, "sub": ""} {
		f.noSignIn(user("ada", claim, value), "cannot verify")
	}

	finish := func(secret string, q map[string][]string) error {
		_, err := f.Finish(t.Context(), core.Actor{}, "acme", secret, q)
		return err
	}

	mine, myQuery := f.visit(core.Actor{}, sso.SignIn, user("ada"))
	theirs, theirQuery := f.visit(core.Actor{}, sso.SignIn, user("ada"))
	f.refused(finish("", myQuery), "another browser")
	f.refused(finish(theirs, myQuery), "another browser")
	f.refused(finish(mine, map[string][]string{"state": myQuery["state"], "error": {"access_denied"}}), "access_denied")
	f.must(finish(mine, myQuery))
	f.refused(finish(mine, myQuery), "cannot verify")

	f.passed.Add(int64(sso.FlowTTL + time.Second))
	f.refused(finish(theirs, theirQuery), "expired")
}

func TestGroups(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company require-group=staff admin-group=hub%20admins group=eng:acme/backend:publisher group=audit:acme:auditor", "")
	f.noSignIn(user("eve", "groups", []string{"Staff"}), "not in a group")

	role := func(groups ...string) core.Role { return f.signIn(user("ada", "groups", groups)).Account.Role }
	backend := []core.Affiliation{{Organization: "acme", Team: "backend", Role: core.Publisher}}

	if r := role("staff", "hub admins", "eng"); r != core.RoleAdmin || !slices.Equal(f.teams, backend) {
		t.Errorf("with groups: %s, %v", r, f.teams)
	}

	if r := role("staff"); r != core.RoleUser || f.teams != nil {
		t.Errorf("after leaving them: %s, %v", r, f.teams)
	}

	f.signIn(user("ada", "/userinfo", claims{"sub": "id-ada", "groups": []string{"staff", "hub admins", "eng"}}))

	if !slices.Equal(f.teams, backend) {
		t.Errorf("with groups from UserInfo: %v", f.teams)
	}

	f.noSignIn(user("ada", "groups", []string{}), "not in a group")

	if acc, err := f.Store.Account(t.Context(), "ada"); err != nil || acc.Role != core.RoleUser || f.teams != nil {
		t.Errorf("after leaving the company: %+v, %v, %v", acc, f.teams, err)
	}

	_, err := f.try(f.session(f.local("boss", core.RoleAdmin), core.Login{}), sso.Link, user("boss", "groups", "staff"))
	f.must(err)

	if f.signIn(user("boss", "groups", "staff")).Account.Role != core.RoleAdmin {
		t.Error("an administrator loses a role that no group gave")
	}
}

func TestFactor(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")

	for amr, want := range map[string]core.Factor{
		"pwd": core.OneFactor, "otp": core.OneFactor, "pwd otp": core.SecondFactor, "mfa hwk": core.SecondFactor, "phr": core.PasskeyFactor,
	} {
		if got := f.signIn(user("ada", "amr", strings.Fields(amr))).Login.Factor; got != want {
			t.Errorf("amr %s is factor %d, want %d", amr, got, want)
		}
	}

	if got := newFixture(t, "company factor=second", "").signIn(user("ada")).Login.Factor; got != core.SecondFactor {
		t.Errorf("the setting gives factor %d", got)
	}
}

func TestConfirm(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")
	f.signIn(user("eve"))

	result, began := f.signIn(user("ada", "amr", []string{"phr"})), f.Now()
	actor := f.session(result.Account, result.Login)
	f.passed.Add(int64(time.Hour))

	_, err := f.try(actor, sso.Confirm, user("eve"))
	f.refused(err, "not linked to ada")
	_, err = f.try(actor, sso.Confirm, user("ada", "auth_time", began.Unix()))
	f.refused(err, "did not ask you to sign in again")
	_, err = f.try(actor, sso.Confirm, user("ada"))
	f.must(err)

	session, err := f.Store.Session(t.Context(), actor.SessionID, f.Now())
	f.must(err)

	if l := session.Login; !l.At.Equal(f.Now()) || l.Factor != core.OneFactor || !l.Started.Equal(began) {
		t.Errorf("%+v", l)
	}
}

func TestLinkAndUnlink(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company admin-group=admins", "")
	acc := f.local("ada", core.RoleUser)
	ada := f.session(acc, core.Login{})

	_, _, err := f.Begin(t.Context(), f.session(acc, core.Login{At: f.Now().Add(-time.Hour)}), "acme", sso.Link, "/")
	f.refused(err, "recent sign-in")

	eve := f.session(f.signIn(user("eve")).Account, core.Login{})
	f.refused(f.Unlink(t.Context(), eve, "acme"), "only way to sign in")
	_, err = f.try(ada, sso.Link, user("eve"))
	f.refused(err, "linked to another account")

	work := user("work", "groups", "admins")
	secret, q := f.visit(ada, sso.Link, work)
	_, err = f.Finish(t.Context(), eve, "acme", secret, q)
	f.refused(err, "another browser")
	_, err = f.Finish(t.Context(), ada, "acme", secret, q)
	f.must(err)

	if got := f.signIn(work).Account; got.ID != acc.ID || got.Role != core.RoleAdmin {
		t.Errorf("the linked user signs in as %+v", got)
	}

	f.must(f.Unlink(t.Context(), ada, "acme"))

	if got, err := f.Store.Account(t.Context(), acc.ID); err != nil || got.Role != core.RoleUser || f.signIn(work).Account.ID == acc.ID {
		t.Errorf("after unlinking: %+v, %v", got, err)
	}

	for _, want := range []string{"ada@example.com: acme was linked to your account", "ada@example.com: acme was unlinked from your account"} {
		if !slices.Contains(f.mail, want) {
			t.Errorf("no %q in %q", want, f.mail)
		}
	}
}

func TestGitHub(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "type=github require-group=#7 group=ACME/ops:acme/ops:maintainer", auth.SignUpOpen)
	org := claims{"id": 7, "login": "acme"}

	octocat := func(id int, login string, verified bool) claims {
		return claims{
			"/api/v3/user":        claims{"id": id, "login": login, "email": "public@example.com"},
			"/api/v3/user/emails": []claims{{"email": login + "@example.com", "primary": true, "verified": verified}},
			"/api/v3/user/orgs":   []claims{org}, "/api/v3/user/teams": []claims{{"id": 9, "slug": "ops", "organization": org}},
		}
	}

	f.noSignIn(octocat(1, "ada", false), "no verified email address")

	ada := f.signIn(octocat(1, "ada", true)).Account
	if ada.Email != "ada@example.com" || len(f.teams) != 1 || f.signIn(octocat(1, "renamed", true)).Account.ID != ada.ID {
		t.Errorf("%+v, %v", ada, f.teams)
	}

	f.noSignIn(octocat(2, "ada", true), "already exists")
}

func TestGoogle(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "type=google company require-group=example.com", "")
	f.noSignIn(user("ada"), "not in a group")

	if name := f.signIn(user("ada", "hd", "example.com", "preferred_username", nil)).Account.Name; name != "ada" {
		t.Errorf("the account is named %s", name)
	}
}

func TestProviderSettings(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"id=acme":                           "issuer is required",
		"id=acme issuer=http://example.com": "https",
		"id=password":                       "id must be",
		"id=acme type=saml":                 "unknown type saml",
		"id=github company":                 "requires require-group",
		"id=google company":                 "requires require-group",
		"id=github trust-email=false":       "takes no value",
		"id=github group=a:b:boss":          "GROUP:ORGANIZATION",
		"id=github sign-out":                "only for the type oidc",
		"id=github factor=2":                "unknown factor 2",
		"id=github colour=red":              "unknown option colour",
		"id=github client-secret=a hunter":  "NAME=VALUE",
		"id=second type=github":             "used twice",
		"id=github":                         "used twice",
	} {
		_, err := sso.ParseProviders([]string{"id=github client-id=a", text + " client-id=a client-secret=hunter"})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
