package auth_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func TestLostAnswerToARefresh(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		firstKey, secondKey string
		pause               time.Duration
		staysSignedIn       bool
	}{
		"at once":                {"", "", 30 * time.Second, true},
		"later":                  {"", "", time.Hour, false},
		"later with its key":     {"one", "one", 24 * time.Hour, true},
		"later with another key": {"one", "two", time.Hour, false},
		"later without its key":  {"one", "", time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.account("ada", core.RoleUser)
			first, _ := f.login("ada")

			lost, err := f.auth.Sessions.RefreshOnce(t.Context(), first.Refresh, c.firstKey)
			must(t, err)
			f.clock.add(c.pause)

			again, err := f.auth.Sessions.RefreshOnce(t.Context(), first.Refresh, c.secondKey)
			if !c.staysSignedIn {
				refused(t, "the copy", err, core.Unauthenticated, spentRefresh)

				_, err = f.auth.Sessions.Refresh(t.Context(), lost.Refresh, "")
				refused(t, "the session", err, core.Unauthenticated, spentRefresh)

				return
			}

			must(t, err)
			f.actor(again.Access)

			if again.Refresh != lost.Refresh {
				t.Error("the repeated request got another refresh token")
			}
		})
	}
}

func TestRepeatedRefreshDoesNotUndoALogout(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.account("ada", core.RoleUser)
	first, _ := f.login("ada")

	_, err := f.auth.Sessions.Refresh(t.Context(), first.Refresh, "")
	must(t, err)
	must(t, f.auth.Sessions.Logout(t.Context(), first.Refresh, ""))

	_, err = f.auth.Sessions.Refresh(t.Context(), first.Refresh, "")
	refused(t, "after the logout", err, core.Unauthenticated, spentRefresh)
}
