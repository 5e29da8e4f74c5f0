package sqlstore

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/engine"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/uptrace/bun"
)

type tokenRow struct {
	bun.BaseModel `bun:"table:tokens,alias:k"`

	ID        string `bun:"id,pk"`
	AccountID string `bun:"account_id"`
	Kind      string `bun:"kind"`
	Name      string `bun:"name"`
	Hash      string `bun:"hash"`
	Prefix    string `bun:"prefix"`
	Scopes    list   `bun:"scopes"`
	Family    string `bun:"family"`
	CreatedAt int64  `bun:"created_at"`
	ExpiresAt int64  `bun:"expires_at"`
	LastUsed  int64  `bun:"last_used"`
	Used      bool   `bun:"used"`
	Details   string `bun:"details"`
}

func detailsOf(d core.TokenDetails) string {
	if text := string(core.JSON(d)); text != "{}" {
		return text
	}

	return ""
}

func (r *tokenRow) hub() *core.Token {
	t := &core.Token{
		ID:        r.ID,
		AccountID: r.AccountID,
		Kind:      core.TokenKind(r.Kind),
		Name:      r.Name,
		Hash:      r.Hash,
		Prefix:    r.Prefix,
		Family:    r.Family,
		CreatedAt: instant(r.CreatedAt),
		ExpiresAt: instant(r.ExpiresAt),
		LastUsed:  instant(r.LastUsed),
		Used:      r.Used,
	}
	for _, sc := range r.Scopes {
		t.Scopes = append(t.Scopes, core.Scope(sc))
	}

	if r.Details != "" && json.Unmarshal([]byte(r.Details), &t.TokenDetails) != nil {
		t.Scopes = nil // The token's limits cannot be read, so it gets no scopes.
	}

	return t
}

// touchEvery is the minimum time between two updates of a token's last use.
const touchEvery = time.Minute

func newTokenRow(t *core.Token, now int64) *tokenRow {
	row := &tokenRow{
		ID:        t.ID,
		AccountID: t.AccountID,
		Kind:      string(t.Kind),
		Name:      t.Name,
		Hash:      t.Hash,
		Prefix:    t.Prefix,
		Family:    t.Family,
		CreatedAt: micros(t.CreatedAt),
		ExpiresAt: micros(t.ExpiresAt),
		LastUsed:  micros(t.LastUsed),
		Used:      t.Used,
		Details:   detailsOf(t.TokenDetails),
	}
	for _, sc := range t.Scopes {
		row.Scopes = append(row.Scopes, string(sc))
	}

	if row.CreatedAt == 0 {
		row.CreatedAt = now
	}

	return row
}

// CreateToken implements core.Tokens.
func (s *Store) CreateToken(ctx context.Context, t *core.Token, ev core.Event) error {
	now := s.stamp(0)
	row := newTokenRow(t, now)

	return s.db.Tx(ctx, func(tx bun.Tx) error {
		b := engine.NewBatch(tx)
		b.Insert(row)

		if ev.Action != "" {
			s.appendEvents(ctx, b, newEvent(ev, "", t.AccountID, t.Name, now))
		}

		return b.Exec(ctx)
	})
}

// TokenByHash implements core.Tokens.
func (s *Store) TokenByHash(ctx context.Context, hash string, now time.Time) (*core.Token, error) {
	return s.validToken(ctx, "SELECT * FROM tokens WHERE hash = ? AND NOT used AND "+unexpired, hash, now)
}

// TokenByID implements core.Tokens.
func (s *Store) TokenByID(ctx context.Context, id string, now time.Time) (*core.Token, error) {
	return s.validToken(ctx, "SELECT * FROM tokens WHERE id = ? AND NOT used AND "+unexpired, id, now)
}

func (s *Store) validToken(ctx context.Context, query, key string, now time.Time) (*core.Token, error) {
	row := new(tokenRow)

	err := s.db.One(ctx, row, query, key, micros(now))
	if errors.Is(err, sql.ErrNoRows) {
		return nil, tokenNotFound()
	}

	if err != nil {
		return nil, err
	}

	t := row.hub()
	if t.Guest == nil {
		return t, nil
	}

	if err := s.checkGuest(ctx, t.Guest); err != nil {
		return nil, err
	}

	return t, nil
}

func tokenNotFound() error { return core.Errorf(core.NotFound, "invalid token") }

// Spend implements core.Tokens.
func (s *Store) Spend(ctx context.Context, hash string, now time.Time) (*core.Token, error) {
	row := new(tokenRow)
	stolen := false

	err := s.db.Tx(ctx, func(tx bun.Tx) error {
		err := tx.NewRaw("SELECT * FROM tokens WHERE hash = ?"+s.db.RowLock, hash).Scan(ctx, row)
		if errors.Is(err, sql.ErrNoRows) || (err == nil && (row.Kind == string(core.TokenAPIKey) || row.Kind == string(core.TokenGuest))) {
			return tokenNotFound()
		}

		if err != nil {
			return err
		}

		b := engine.NewBatch(tx)

		switch {
		case row.Used:
			stolen = true

			if row.Family != "" {
				b.Addf("DELETE FROM tokens WHERE family = ?", row.Family)
				s.appendEvents(ctx, b, newEvent(core.Event{Reason: "its refresh token was used twice"}, core.ActionTokenRevoked, row.AccountID, row.Name, s.stamp(0)))
			}
		case row.ExpiresAt != 0 && row.ExpiresAt <= micros(now):
			return tokenNotFound()
		default:
			row.Used = true
			row.LastUsed = micros(now)
			b.Addf("UPDATE tokens SET used = TRUE, last_used = ? WHERE id = ?", row.LastUsed, row.ID)
		}

		return b.Exec(ctx)
	})
	if err != nil {
		return nil, err
	}

	if stolen {
		return nil, core.Errorf(core.Conflict, "the token was used before; all tokens of its login are revoked").
			WithHint("log in again; if you did not use it, change your password")
	}

	return row.hub(), nil
}

// Rotate implements core.Tokens.
func (s *Store) Rotate(ctx context.Context, hash string, next *core.Token, now time.Time) error {
	const query = "SELECT * FROM tokens WHERE hash = ? AND kind = ? AND NOT used AND " + unexpired

	return s.db.Tx(ctx, func(tx bun.Tx) error {
		row := new(tokenRow)

		err := tx.NewRaw(query+s.db.RowLock, hash, core.TokenRefresh, micros(now)).Scan(ctx, row)
		if errors.Is(err, sql.ErrNoRows) {
			return tokenNotFound()
		}

		if err != nil {
			return err
		}

		b := engine.NewBatch(tx)
		b.Addf("UPDATE tokens SET used = TRUE, last_used = ? WHERE id = ?", micros(now), row.ID)
		b.Insert(newTokenRow(next, s.stamp(0)))

		return b.Exec(ctx)
	})
}

// TokensOf implements core.Tokens.
func (s *Store) TokensOf(ctx context.Context, accountID string, now time.Time) ([]*core.Token, error) {
	return s.tokensOf(ctx, accountID, core.TokenAPIKey, now)
}

// ExpiringKeys implements core.KeyExpiry.
func (s *Store) ExpiringKeys(ctx context.Context, after, until time.Time) ([]*core.Token, error) {
	return s.tokensWhere(ctx, "kind = ? AND NOT used AND expires_at > ? AND expires_at <= ?", core.TokenAPIKey, micros(after), micros(until))
}

func (s *Store) tokensOf(ctx context.Context, accountID string, kind core.TokenKind, now time.Time) ([]*core.Token, error) {
	return s.tokensWhere(ctx, "account_id = ? AND kind = ? AND NOT used AND (expires_at = 0 OR expires_at > ?)", accountID, kind, micros(now))
}

func (s *Store) tokensWhere(ctx context.Context, condition string, args ...any) ([]*core.Token, error) {
	var rows []tokenRow

	err := s.db.Read.NewSelect().Model(&rows).Where(condition, args...).Order("created_at DESC", "id DESC").Scan(ctx)
	if err != nil {
		return nil, s.db.Fail(err)
	}

	out := make([]*core.Token, len(rows))
	for i := range rows {
		out[i] = rows[i].hub()
	}

	return out, nil
}

// RevokeToken implements core.Tokens.
func (s *Store) RevokeToken(ctx context.Context, accountID, id string, ev core.Event) error {
	return s.db.Tx(ctx, func(tx bun.Tx) error {
		row := new(tokenRow)

		err := tx.NewRaw("SELECT * FROM tokens WHERE id = ? AND (? = '' OR account_id = ?)"+s.db.RowLock, id, accountID, accountID).Scan(ctx, row)
		if errors.Is(err, sql.ErrNoRows) {
			return core.Errorf(core.NotFound, "no token with the ID %s", human.Quote(id))
		}

		if err != nil {
			return err
		}

		b := engine.NewBatch(tx)
		b.Addf("DELETE FROM tokens WHERE id = ?", id)

		if row.Kind == string(core.TokenRefresh) && row.Family != "" {
			b.Addf("DELETE FROM tokens WHERE family = ?", row.Family)
		}

		s.appendEvents(ctx, b, newEvent(ev, core.ActionTokenRevoked, row.AccountID, row.Name, s.stamp(0)))

		return b.Exec(ctx)
	})
}

// TouchToken implements core.Tokens.
func (s *Store) TouchToken(ctx context.Context, id string, at time.Time) error {
	before := micros(at.Add(-touchEvery))

	stale, err := s.db.Number(ctx, "SELECT 1 FROM tokens WHERE id = ? AND last_used <= ?", id, before)
	if err != nil {
		return err
	}

	if stale == 0 {
		return nil
	}

	_, err = s.db.Write.NewRaw("UPDATE tokens SET last_used = ? WHERE id = ? AND last_used <= ?", micros(at), id, before).Exec(ctx)

	return s.db.Fail(err)
}
