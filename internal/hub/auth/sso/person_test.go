package sso_test

import (
	"slices"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso"
)

func TestNestedGroupsClaim(t *testing.T) {
	t.Parallel()

	staff := []string{"staff"}

	for name, answer := range map[string]claims{
		"realm_access.roles":               user("ada", "realm_access", claims{"roles": staff}),
		"resource_access.hub.acme.roles":   user("ada", "resource_access", claims{"hub": claims{}, "hub.acme": claims{"roles": staff}}),
		"https://example.com/groups":       user("ada", "https://example.com/groups", staff),
		"https://example.com/claims.roles": user("ada", "https://example.com/claims", claims{"roles": staff}),
		"access.roles":                     user("ada", "access", claims{}, "/userinfo", claims{"sub": "id-ada", "access": claims{"roles": staff}}),
	} {
		newFixture(t, "company require-group=staff groups-claim="+name, "").signIn(answer)
	}

	f := newFixture(t, "company require-group=staff groups-claim=resource_access.hub.roles", "")
	f.noSignIn(user("eve", "resource_access", claims{"other": claims{"roles": staff}}, "roles", staff), "is missing")
	f.noSignIn(user("eve", "resource_access", "staff"), "is missing")
	f.noSignIn(user("eve", "resource_access", claims{"hub": claims{"roles": []string{"guests"}}}), "not in a group")
}

func TestNamesInAnyScript(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")

	for _, c := range []struct{ username, email, name, want string }{
		{"jürgen.müller", "jm@example.com", "", "jurgen-muller"},
		{"Jürgen Mu\u0308ller", "jm2@example.com", "", "jurgen-muller-2"},
		{"Łukasz Großø", "", "", "lukasz-grosso"},
		{"Nguyễn Đức", "", "", "nguyen-duc"},
		{"İpek Işık", "", "", "ipek-isik"},
		{"ｔａｒｏ", "", "", "taro"},
		{"张伟", "wei.zhang@example.com", "", "wei-zhang"},
		{"张伟 (IT)", "wei.it@example.com", "", "wei-it"},
		{"Иван", "ivan.petrov@example.com", "", "ivan-petrov"},
		{"Юрий Щукин", "", "", "yuriy-shchukin"},
		{"Νίκος", "", "", "nikos"},
		{"محمد", "", "Mohamed Ali", "mohamed-ali"},
		{"李 lee", "", "", "lee"},
		{"李", "", "", "user"},
	} {
		got := f.signIn(claims{"sub": c.username, "preferred_username": c.username, "name": c.name, "email": c.email, "email_verified": true}).Account
		if got.Name != c.want {
			t.Errorf("%s is named %s, want %s", c.username, got.Name, c.want)
		}
	}
}

func TestAddressFollowsTheCompany(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")
	f.signIn(user("ada"))

	boss := f.local("boss", core.RoleAdmin)

	for _, c := range []struct {
		given    string
		verified bool
		want     string
	}{
		{"Lovelace@example.com", true, "lovelace@example.com"},
		{"unproven@example.com", false, "lovelace@example.com"},
		{"boss@example.com", true, "lovelace@example.com"},
		{"\u212Aim@example.com", true, "lovelace@example.com"},
		{"king@example.com", true, "king@example.com"},
	} {
		if got := f.signIn(user("ada", "email", c.given, "email_verified", c.verified)).Account; got.Name != "ada" || got.Email != c.want {
			t.Errorf("after %s: %+v", c.given, got)
		}
	}

	if !slices.Contains(f.mail, "ada@example.com: Your email address was changed") {
		t.Errorf("no notice in %q", f.mail)
	}

	acc := f.signIn(user("ada", "email", "king@example.com")).Account
	acc.Email = "chosen@example.com"
	f.must(f.Store.UpdateAccount(t.Context(), acc, core.Event{}))

	_, err := f.try(f.session(boss, core.Login{}), sso.Link, user("boss"))
	f.must(err)

	for name, want := range map[string]string{"ada": "chosen@example.com", "boss": "boss@example.com"} {
		if got := f.signIn(user(name, "email", "new@example.com")).Account.Email; got != want {
			t.Errorf("the provider replaced %s with %s", want, got)
		}
	}
}

func TestRecreatedUser(t *testing.T) {
	t.Parallel()

	for _, options := range []string{"company admin-group=admins", "company admin-group=admins trust-email"} {
		f := newFixture(t, options, "")
		as := func(subject string, more ...any) claims {
			return user("eva", append([]any{"sub", subject, "groups", "staff"}, more...)...)
		}

		eva := f.signIn(as("old", "groups", "admins")).Account
		session, works := f.session(eva, core.Login{Method: "acme"}), f.key(eva)

		f.noSignIn(as("new"), "already linked")
		f.refused(f.Release(t.Context(), f.session(f.local("eve", core.RoleUser), core.Login{}), eva, ""), "only administrators")
		f.refused(f.Release(t.Context(), core.System(""), eva, "https://other.example.com"), f.provider.URL)

		f.must(f.Release(t.Context(), core.System(""), eva, ""))
		f.passed.Add(int64(sso.RelinkTTL))
		f.noSignIn(as("new"), "already linked")
		f.must(f.Release(t.Context(), core.System(""), eva, f.provider.URL))

		if f.signIn(as("unproven", "email_verified", false)).Account.ID == eva.ID {
			t.Error("an unverified address gets the account")
		}

		if got := f.signIn(as("new")).Account; got.ID != eva.ID || got.Role != core.RoleUser || !works() || f.active(session) {
			t.Errorf("%+v; the key works: %v; the old session works: %v", got, works(), f.active(session))
		}

		f.noSignIn(as("old"), "already linked")
		f.noSignIn(as("third"), "already linked")
	}
}

func TestAddressPassesToAnotherPerson(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company trust-email", "")
	former := f.signIn(user("eva")).Account
	works := f.key(former)

	f.must(f.Retire(t.Context(), core.System(""), former, ""))

	if got := f.signIn(user("eva", "sub", "successor")).Account; got.ID == former.ID || got.Email != "eva@example.com" || works() {
		t.Errorf("%+v; the old key works: %v", got, works())
	}

	f.noSignIn(user("eva"), "disabled")
	f.refused(f.Release(t.Context(), core.System(""), former, ""), "no verified email address")
	f.refused(f.Retire(t.Context(), core.System(""), f.local("ada", core.RoleUser), ""), "not linked")
}
