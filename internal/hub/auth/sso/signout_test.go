package sso_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth/sso/ssotest"
)

func (f *fixture) active(session core.Actor) bool {
	_, err := f.Store.Session(f.Context(), session.SessionID, f.Now())
	return err == nil
}

func TestSignedOutAtTheProvider(t *testing.T) {
	t.Parallel()

	f := newFixture(t, "company", "")
	ada, login := f.signIn(user("ada")).Account, core.Login{Method: "acme"}
	session := f.session(ada, login)
	others := []core.Actor{
		f.session(f.signIn(user("ben")).Account, login), f.session(ada, core.Login{Method: "password"}), f.session(ada, core.Login{Method: "acme", Application: "a"}),
	}
	send := func(token string) error { return f.SignedOut(t.Context(), "acme", token, "") }

	for name, value := range map[string]any{"aud": "other", "iss": "https://other.example.com", "exp": 1, "events": nil, "nonce": "n", "sub": ""} {
		c := claims{"sub": "id-ada"}
		c[name] = value
		f.refused(send(f.provider.LogoutToken(c)), "cannot verify")
	}

	f.refused(send(ssotest.New(t, f.Now).LogoutToken(claims{"sub": "id-ada", "iss": f.provider.URL})), "cannot verify")
	f.must(send(f.provider.LogoutToken(claims{"sub": "unknown"})))

	if !f.active(session) {
		t.Fatal("an invalid token ended the session")
	}

	token := f.provider.LogoutToken(claims{"sub": "id-ada"})
	f.must(send(token))

	if f.active(session) {
		t.Error("the session outlives that at the provider")
	}

	others = append(others, f.session(ada, login))
	f.must(send(token))

	for _, other := range others {
		if !f.active(other) {
			t.Errorf("another session has ended: %s, %+v", other.Name, other.Login)
		}
	}
}
