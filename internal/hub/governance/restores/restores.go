// Package restores keeps a restore from taking back decisions unnoticed. It logs the restore, lets clients follow the hub again, ends
// the credentials that are easy to get again, and keeps a list for the operator.
package restores

import (
	"context"
	"encoding/json"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/auth"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/runtime/uptime"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// Actions in the event log, besides core.ActionRestored.
const (
	ActionConfirmed   = "restore.confirmed"
	ActionSignedOut   = "restore.signed_out"
	ActionKeysRevoked = "restore.keys_revoked"
	ActionAffected    = "restore.affected"
)

// Store is the part of the store that this package uses.
type Store interface {
	auth.Store
	notary.Store

	// WriteRestore is like WriteRecords. It also deletes all tokens except API keys, and gives the event at least the position leastSeq.
	WriteRestore(ctx context.Context, ev core.Event, leastSeq int64, changes ...core.RecordChange) error

	// DeleteTokens deletes the tokens of a kind that were created up to a time.
	DeleteTokens(ctx context.Context, kind core.TokenKind, upTo time.Time, ev core.Event) error
}

// Service has the latest restore of a hub. Every method fails with Forbidden unless the actor is an administrator.
type Service struct {
	Store Store
	Now   func() time.Time
}

// Review is the latest restore with what it took back. It includes earlier restores that were not confirmed.
type Review struct {
	At        time.Time `json:"at"`
	Since     time.Time `json:"since,omitzero"` // Since is the time of the restored state, or zero if it is not known.
	Confirmed time.Time `json:"confirmed,omitzero"`

	Exact       bool         `json:"exact,omitempty"`     // Exact means that Decisions has all lost decisions.
	Decisions   []core.Event `json:"decisions,omitempty"` // Decisions has the oldest first. Confirming deletes them, since they name people.
	Omitted     int          `json:"omitted,omitempty"`   // Omitted counts the older decisions that did not fit.
	KeysAdopted bool         `json:"keysAdopted,omitempty"`
}

// Open reports whether the operator has yet to confirm the restore. r may be nil.
func (r *Review) Open() bool { return r != nil && r.Confirmed.IsZero() }

func reviewTable(s *Service) core.Table[*Review] {
	return core.Table[*Review]{Store: s.Store, Kind: "restore"}
}

func (s *Service) row(ctx context.Context, actor core.Actor) (*core.Row[*Review], error) {
	if err := registry.MustAdminister(actor); err != nil {
		return nil, err
	}

	return reviewTable(s).GetOrNew(ctx, "latest")
}

// Latest returns nil for a hub that was never restored.
func (s *Service) Latest(ctx context.Context, actor core.Actor) (*Review, error) {
	row, err := s.row(ctx, actor)
	if err != nil {
		return nil, err
	}

	return row.Value, nil
}

// Record says that the database went back to its state at a time, which may be zero. replaced may be nil. It fails with Invalid,
// and changes nothing, if replaced belongs to another hub.
func (s *Service) Record(ctx context.Context, actor core.Actor, since time.Time, replaced Replaced) (*Review, error) {
	row, err := s.row(ctx, actor)
	if err != nil {
		return nil, err
	}

	now := s.Now().UTC()
	review := &Review{At: now.Truncate(time.Second), Since: since}

	if replaced != nil {
		if err := s.compare(ctx, review, replaced); err != nil {
			return nil, err
		}
	}

	changes, err := s.recovery(ctx, review)
	if err != nil {
		return nil, err
	}

	ev := actor.Event(core.ActionRestored, "", "")
	ev.After = core.JSON(struct {
		Since       time.Time `json:"restoredState,omitzero"`
		KeysAdopted bool      `json:"keptLaterSigningKeys,omitempty"`
	}{review.Since, review.KeysAdopted})

	review.include(row.Value)
	row.Value = review

	// Positions in the log are the IDs of alerts and parts of cache keys, so the lost ones must not be used again. A hub logs far
	// less than an event each millisecond.
	if err := s.Store.WriteRestore(ctx, ev, now.UnixMilli(), append(changes, reviewTable(s).Saving(row))...); err != nil {
		return nil, err
	}

	return review, s.logForOrganizations(ctx, actor, ev.After)
}

// logForOrganizations explains the gap in their audit logs, which do not have the events of the whole hub.
func (s *Service) logForOrganizations(ctx context.Context, actor core.Actor, details json.RawMessage) error {
	for organization, err := range core.AllAccounts(ctx, s.Store, core.AccountQuery{Role: core.RoleOrganization}) {
		if err != nil {
			return err
		}

		ev := actor.Event(ActionAffected, organization.ID, organization.Name)
		ev.After = details

		if err := s.Store.WriteRecords(ctx, ev); err != nil {
			return err
		}
	}

	return nil
}

// recovery returns what must change together with the event of a restore.
func (s *Service) recovery(ctx context.Context, r *Review) ([]core.RecordChange, error) {
	signer, err := notary.New(ctx, notary.Config{Store: s.Store, Now: s.Now})
	if err != nil {
		return nil, err
	}

	statement, err := signer.StatingRestore(ctx, r.At, r.Since)
	if err != nil {
		return nil, err
	}

	editions, err := advisories.Reissuing(ctx, s.Store, r.At)
	if err != nil {
		return nil, err
	}

	invitations, err := auth.RevokingInvitations(ctx, s.Store)
	if err != nil {
		return nil, err
	}

	gap, err := uptime.NotingRestore(ctx, s.Store, r.At)
	if err != nil {
		return nil, err
	}

	return append(append(editions, invitations...), statement, gap), nil
}

// include keeps what an earlier restore lost, unless that was confirmed, or the new list is exact for its time, too.
func (r *Review) include(earlier *Review) {
	if !earlier.Open() {
		return
	}

	r.KeysAdopted = r.KeysAdopted || earlier.KeysAdopted

	if r.Exact && !earlier.Since.Before(r.Since) {
		return
	}

	if earlier.Since.Before(r.Since) {
		r.Since = earlier.Since
	}

	decisions := append(earlier.Decisions, r.Decisions...)
	tooMany := max(len(decisions)-maxDecisions, 0)

	r.Decisions = decisions[tooMany:]
	r.Omitted += earlier.Omitted + tooMany
	r.Exact = r.Exact && earlier.Exact && tooMany == 0
}

func (s *Service) restored(ctx context.Context, actor core.Actor) (*core.Row[*Review], error) {
	row, err := s.row(ctx, actor)
	if err != nil {
		return nil, err
	}

	if row.Value == nil {
		return nil, core.Errorf(core.Conflict, "the hub has no record of a restore").
			WithHint("after a restore with the tools of the database, run mcphub admin restore record")
	}

	return row, nil
}

// Confirm says that the operator has gone through the list.
func (s *Service) Confirm(ctx context.Context, actor core.Actor) error {
	row, err := s.restored(ctx, actor)
	if err != nil {
		return err
	}

	if !row.Value.Open() {
		return nil
	}

	row.Value = &Review{At: row.Value.At, Since: row.Value.Since, Confirmed: s.Now().UTC()}

	return reviewTable(s).Save(ctx, row, actor.Event(ActionConfirmed, "", ""))
}

// SignOutEveryone ends all sessions, including the actor's and those of connected applications.
func (s *Service) SignOutEveryone(ctx context.Context, actor core.Actor) error {
	if _, err := s.restored(ctx, actor); err != nil {
		return err
	}

	return s.Store.DeleteTokens(ctx, core.TokenRefresh, s.Now(), actor.Event(ActionSignedOut, "", ""))
}

// RevokeKeys revokes the API keys of people and service accounts that were created before the restore.
func (s *Service) RevokeKeys(ctx context.Context, actor core.Actor) error {
	row, err := s.restored(ctx, actor)
	if err != nil {
		return err
	}

	return s.Store.DeleteTokens(ctx, core.TokenAPIKey, row.Value.At, actor.Event(ActionKeysRevoked, "", ""))
}
