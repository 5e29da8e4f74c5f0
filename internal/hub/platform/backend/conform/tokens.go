package conform

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

func token(accountID string, kind core.TokenKind, hash string) *core.Token {
	return &core.Token{
		ID:        id(),
		AccountID: accountID,
		Kind:      kind,
		Name:      "laptop",
		Hash:      hash,
		Prefix:    "mcph_ab",
		Scopes:    []core.Scope{core.ScopeRead, core.ScopePublish},
		CreatedAt: time.Date(2025, 4, 1, 8, 0, 0, 0, time.UTC),
	}
}

func tokens(t *testing.T, open func(t *testing.T) Backend) {
	now := time.Date(2025, 6, 1, 12, 0, 0, 0, time.UTC)

	each(t, open, "CreateToken stores a token and appends ev", func(f *fixture) {
		k := token("acc", core.TokenAPIKey, "h1")
		k.ExpiresAt = now.Add(time.Hour)
		f.ok(f.CreateToken(f.ctx, k, event(core.ActionTokenCreated)))
		got, err := f.TokenByHash(f.ctx, "h1", now)
		f.ok(err)
		equal(f, "token", got, k)
		equal(f, "events", len(f.all()), 1)
	})
	each(t, open, "CreateToken appends no event that has no action", func(f *fixture) {
		f.ok(f.CreateToken(f.ctx, token("acc", core.TokenRefresh, "h1"), core.Event{}))
		equal(f, "events", len(f.all()), 0)
	})
	each(t, open, "TokenByHash: NotFound when it is unknown, revoked, spent or expired", func(f *fixture) {
		expired := token("acc", core.TokenAPIKey, "expired")
		spent := token("acc", core.TokenRefresh, "spent")
		revoked := token("acc", core.TokenAPIKey, "revoked")

		expired.ExpiresAt = now
		for _, k := range []*core.Token{expired, spent, revoked} {
			f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		}

		_, err := f.TokenByHash(f.ctx, "expired", now.Add(-time.Microsecond))
		f.ok(err)
		_, err = f.Spend(f.ctx, "spent", now)
		f.ok(err)
		f.ok(f.RevokeToken(f.ctx, "acc", revoked.ID, event("")))

		for _, hash := range []string{"unknown", "revoked", "spent", "expired", ""} {
			_, err := f.TokenByHash(f.ctx, hash, now)
			f.kind(err, core.NotFound)
		}
	})
	each(t, open, "TokensOf returns unexpired API keys, newest first", func(f *fixture) {
		for i, hash := range []string{"old", "new", "expired", "refresh", "other"} {
			k := token("acc", core.TokenAPIKey, hash)
			k.CreatedAt = now.Add(time.Duration(i) * time.Second)

			switch hash {
			case "expired":
				k.ExpiresAt = now.Add(-time.Second)
			case "refresh":
				k.Kind = core.TokenRefresh
			case "other":
				k.AccountID = "bob"
			}

			f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		}

		got, err := f.TokensOf(f.ctx, "acc", now)
		f.ok(err)

		if len(got) != 2 || got[0].Hash != "new" || got[1].Hash != "old" {
			f.Fatalf("tokens: %+v", got)
		}
	})
	tokenSpending(t, open, now)
	tokenRevoking(t, open, now)
	each(t, open, "TouchToken notes the last use, a write a minute at most, and ignores unknown IDs", func(f *fixture) {
		k := token("acc", core.TokenAPIKey, "h1")
		f.ok(f.CreateToken(f.ctx, k, core.Event{}))

		for _, c := range []struct{ at, want time.Duration }{{0, 0}, {59 * time.Second, 0}, {time.Minute, time.Minute}, {10 * time.Second, time.Minute}} {
			f.ok(f.TouchToken(f.ctx, k.ID, now.Add(c.at)))
			got, err := f.TokenByHash(f.ctx, "h1", now)
			f.ok(err)
			equal(f, c.at.String(), got.LastUsed, now.Add(c.want))
		}

		f.ok(f.TouchToken(f.ctx, id(), now))
	})
}

func tokenSpending(t *testing.T, open func(t *testing.T) Backend, now time.Time) {
	each(t, open, "Spend marks a one-time token as used and returns it", func(f *fixture) {
		for _, kind := range []core.TokenKind{core.TokenRefresh, core.TokenSetup} {
			k := token("acc", kind, string(kind))
			f.ok(f.CreateToken(f.ctx, k, core.Event{}))
			got, err := f.Spend(f.ctx, string(kind), now)
			f.ok(err)
			equal(f, "token", []any{got.ID, got.Used}, []any{k.ID, true})
		}
	})
	each(t, open, "Spend: Conflict when it was used before, and the whole family is revoked", func(f *fixture) {
		for _, hash := range []string{"first", "second", "stranger"} {
			k := token("acc", core.TokenRefresh, hash)

			k.Family = "login-1"
			if hash == "stranger" {
				k.Family = "login-2"
			}

			f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		}

		_, err := f.Spend(f.ctx, "first", now)
		f.ok(err)
		_, err = f.Spend(f.ctx, "first", now)
		f.kind(err, core.Conflict)
		_, err = f.TokenByHash(f.ctx, "second", now)
		f.kind(err, core.NotFound)
		_, err = f.TokenByHash(f.ctx, "stranger", now)
		f.ok(err)
	})
	each(t, open, "Spend: NotFound when it is unknown, expired or not a one-time token", func(f *fixture) {
		k := token("acc", core.TokenSetup, "expired")
		k.ExpiresAt = now
		f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		f.ok(f.CreateToken(f.ctx, token("acc", core.TokenAPIKey, "key"), core.Event{}))

		for _, hash := range []string{"unknown", "expired", "key"} {
			_, err := f.Spend(f.ctx, hash, now)
			f.kind(err, core.NotFound)
		}
	})
	each(t, open, "Rotate: of many at once exactly one stores a successor", func(f *fixture) {
		f.ok(f.CreateToken(f.ctx, token("acc", core.TokenRefresh, "old"), core.Event{}))

		got := Together(10, func(int) error { return f.Rotate(f.ctx, "old", token("acc", core.TokenRefresh, "next"), now) })
		equal(f, "results", got, map[core.Kind]int{"": 1, core.NotFound: 9})

		_, err := f.TokenByHash(f.ctx, "next", now)
		f.ok(err)
		_, err = f.Spend(f.ctx, "old", now)
		f.kind(err, core.Conflict)
	})
	each(t, open, "Spend: of many at once exactly one wins", func(f *fixture) {
		f.ok(f.CreateToken(f.ctx, token("acc", core.TokenSetup, "h"), core.Event{}))

		got := Together(10, func(int) error { _, err := f.Spend(f.ctx, "h", now); return err })
		equal(f, "results", got, map[core.Kind]int{"": 1, core.Conflict: 9})
	})
}

func tokenRevoking(t *testing.T, open func(t *testing.T) Backend, now time.Time) {
	each(t, open, "RevokeToken deletes a token of the account and appends ev", func(f *fixture) {
		k := token("acc", core.TokenAPIKey, "h")
		f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		f.kind(f.RevokeToken(f.ctx, "bob", k.ID, event("")), core.NotFound)
		f.ok(f.RevokeToken(f.ctx, "acc", k.ID, event(core.ActionTokenRevoked)))
		f.kind(f.RevokeToken(f.ctx, "acc", k.ID, event("")), core.NotFound)
		equal(f, "events", len(f.all()), 1)
	})
	each(t, open, "RevokeToken: any account when accountID is empty; a refresh token takes its family along", func(f *fixture) {
		var first string

		for _, hash := range []string{"a", "b"} {
			k := token("acc", core.TokenRefresh, hash)
			k.Family = "login-1"
			first = k.ID
			f.ok(f.CreateToken(f.ctx, k, core.Event{}))
		}

		f.ok(f.RevokeToken(f.ctx, "", first, event("")))

		for _, hash := range []string{"a", "b"} {
			_, err := f.TokenByHash(f.ctx, hash, now)
			f.kind(err, core.NotFound)
		}
	})
}
