package auth_test

import (
	"context"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/memcache"
)

// countingStore counts the lookups that reach the database.
type countingStore struct {
	auth.Store
	lookups int
}

func (s *countingStore) GrantsOf(ctx context.Context, id string) ([]string, []core.Grant, error) {
	s.lookups++
	return s.Store.GrantsOf(ctx, id)
}

func TestCachedAccessEndsAtOnce(t *testing.T) {
	t.Parallel()

	type credentials struct {
		account *core.Account
		session *auth.Session
		key     *core.Token
	}

	for name, c := range map[string]struct {
		ofKey bool
		end   func(*fixture, credentials)
	}{
		"sign-out": {false, func(f *fixture, c credentials) {
			must(f.t, f.auth.Sessions.Logout(f.t.Context(), c.session.Refresh, ""))
		}},
		"stolen refresh token": {false, func(f *fixture, c credentials) {
			for range 2 {
				_, _ = f.auth.Sessions.Refresh(f.t.Context(), c.session.Refresh, "")
				f.clock.add(auth.RepeatWindow)
			}
		}},
		"disabled account": {false, func(f *fixture, c credentials) {
			c.account.Disabled = true
			must(f.t, f.store.UpdateAccount(f.t.Context(), c.account, core.Event{}))
		}},
		"revoked key": {true, func(f *fixture, c credentials) {
			must(f.t, f.store.RevokeToken(f.t.Context(), "", c.key.ID, core.Event{}))
		}},
		"expired key": {true, func(f *fixture, _ credentials) { f.clock.add(2 * time.Second) }},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			account := f.account("ada", core.RoleUser)
			session, actor := f.login("ada")

			key, secret, err := f.auth.Keys.New(t.Context(), actor, "ci", nil, time.Hour)
			must(t, err)

			if !c.ofKey {
				secret = session.Access
			} else {
				f.clock.add(time.Hour - time.Second)
			}

			store := &countingStore{Store: f.store}
			other, err := auth.New(t.Context(), store, f.clock.now)
			must(t, err)
			other.Share(auth.Sharing{Lookups: memcache.NewCache(1<<20, f.clock.now)})

			for range 2 {
				got, err := other.Actor(t.Context(), "Bearer "+secret, "test")
				if want := f.actor(secret); err != nil || !reflect.DeepEqual(got, want) || store.lookups != 1 {
					t.Fatalf("got %+v (%v) with %d lookups, want %+v", got, err, store.lookups, want)
				}
			}

			c.end(f, credentials{account, session, key})

			if _, err := other.Actor(t.Context(), "Bearer "+secret, "test"); core.KindOf(err) != core.Unauthenticated {
				t.Errorf("afterwards: %v", err)
			}
		})
	}
}

func TestBrowserRenewsOnSeveralHubsAtOnce(t *testing.T) {
	t.Parallel()

	f := newFixture(t)
	f.account("ada", core.RoleUser)
	first, _ := f.login("ada")

	var (
		wg   sync.WaitGroup
		next [4]*auth.Session
		errs [4]error
	)

	for i := range next {
		hub, err := auth.New(t.Context(), f.store, f.clock.now)
		must(t, err)
		wg.Go(func() { next[i], errs[i] = hub.Sessions.Refresh(t.Context(), first.Refresh, "") })
	}

	wg.Wait()

	for i := range next {
		if errs[i] != nil || next[i].Refresh != next[0].Refresh {
			t.Fatalf("request %d got another session: %v", i, errs[i])
		}
	}

	f.actor(next[0].Access)
	f.clock.add(time.Minute)

	_, late := f.auth.Sessions.Refresh(t.Context(), first.Refresh, "")
	if _, err := f.auth.Actor(t.Context(), "Bearer "+next[0].Access, ""); core.KindOf(late) != core.Unauthenticated || err == nil {
		t.Errorf("a later use of the old token does not end the login: %v, %v", late, err)
	}
}
