package notary

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// revisionDigits leaves the last four digits of a signed revision to the revision that people see.
const revisionDigits = 10_000

// storedRestores is what clients learn about the restores of a hub.
type storedRestores struct {
	List         []proof.Restore `json:"list"` // List has the oldest first.
	RevisionBase int64           `json:"revisionBase"`
}

func restoreTable(s *Service) core.Table[storedRestores] {
	return core.Table[storedRestores]{Store: s.Store, Kind: "list of restores"}
}

func (s *Service) restores(ctx context.Context) (*core.Row[storedRestores], error) {
	return restoreTable(s).GetOrNew(ctx, "hub")
}

// Restores returns the latest restores of the hub, the oldest first.
func (s *Service) Restores(ctx context.Context) ([]proof.Restore, error) {
	row, err := s.restores(ctx)
	if err != nil {
		return nil, err
	}

	return row.Value.List, nil
}

// SignedRestores returns Restores as envelopes. They are signed with the current key, so they outlast the revocation of a key.
func (s *Service) SignedRestores(ctx context.Context) (envelopes []json.RawMessage, _ error) {
	all, err := s.Restores(ctx)
	if err != nil {
		return nil, err
	}

	for _, r := range all {
		envelope, err := s.Sign(ctx, proof.RestoreType, core.JSON(r))
		if err != nil {
			return nil, err
		}

		envelopes = append(envelopes, envelope)
	}

	return envelopes, nil
}

// StatingRestore returns the change after which clients accept the current logs and rules, whatever they saw before.
func (s *Service) StatingRestore(ctx context.Context, at, since time.Time) (core.RecordChange, error) {
	root, _, err := s.Roots(ctx)
	if err != nil {
		return core.RecordChange{}, err
	}

	head, err := s.head(ctx)
	if err != nil {
		return core.RecordChange{}, err
	}

	row, err := s.restores(ctx)
	if err != nil {
		return core.RecordChange{}, err
	}

	list := append(row.Value.List, proof.Restore{Hub: root.Origin, At: at, Since: since, Trees: head.Value.Trees})

	row.Value.List = list[max(len(list)-proof.MaxRestores, 0):]
	row.Value.RevisionBase = max(revisionBaseAt(at), row.Value.RevisionBase+revisionDigits)

	return restoreTable(s).Saving(row), nil
}

// revisionBaseAt comes from the clock, because a backup knows neither the later revisions nor the earlier attempts to restore it.
// After a restore on 2027-03-01 at 09:30:15, revision 4 is signed as 2703010930150004.
func revisionBaseAt(at time.Time) int64 {
	digits, _ := strconv.ParseInt(at.UTC().Format("060102150405"), 10, 64) // The layout has only digits.
	return digits * revisionDigits
}

// AdoptKeys takes over the rotations that a restore has lost from the database that it replaces, because clients never go back to an
// earlier trust root. It fails with Invalid if that database belongs to another hub.
func AdoptKeys(ctx context.Context, store, replaced core.Records) (adopted bool, _ error) {
	table := core.Table[storedKeys]{Store: store, Kind: keysKind}

	ours, err := table.GetOrNew(ctx, keysKey)
	if err != nil {
		return false, err
	}

	theirs, err := core.Table[storedKeys]{Store: replaced, Kind: keysKind}.GetOrNew(ctx, keysKey)
	if err != nil {
		return false, err
	}

	shared := min(len(ours.Value.Roots), len(theirs.Value.Roots))
	same := func(a, b json.RawMessage) bool { return bytes.Equal(a, b) }

	if !slices.EqualFunc(ours.Value.Roots[:shared], theirs.Value.Roots[:shared], same) {
		return false, core.Errorf(core.Invalid, "the replaced database has other signing keys").WithHint("name the database of the same hub")
	}

	if len(theirs.Value.Roots) == shared {
		return false, nil
	}

	if _, err := proof.Follow(nil, theirs.Value.Roots); err != nil {
		return false, err
	}

	ours.Value = theirs.Value

	return true, table.Save(ctx, ours, core.Event{})
}

// AdoptCode gives the rules with the subject of an event the enrollment code that they have in the database that a restore replaces.
// Machines have that code, and the restored one may have leaked. The code is not kept if the backup has no such rules.
func AdoptCode(ctx context.Context, store Store, replaced core.Records, subject string) (kept bool, _ error) {
	s := &Service{Config: Config{Store: store}}
	key := cmp.Or(subject, operatorKey)

	ours, err := rulesTable(s).GetOrNew(ctx, key)
	if err != nil {
		return false, err
	}

	theirs, err := core.Table[storedRules]{Store: replaced, Kind: rulesTable(s).Kind}.GetOrNew(ctx, key)
	if err != nil {
		return false, err
	}

	code := theirs.Value.Code
	if ours.Value.Code == "" || code == "" {
		return false, nil
	}

	if code == ours.Value.Code {
		return true, nil
	}

	ours.Value.Generation = theirs.Value.Generation

	changes, err := s.setCode(ctx, ours, code)
	if err != nil {
		return false, err
	}

	return true, store.WriteRecords(ctx, core.Event{}, append(changes, rulesTable(s).Saving(ours))...)
}

// AdoptMachines goes with AdoptCode. It copies the own codes of machines, which need them once their enrollment code is replaced.
func AdoptMachines(ctx context.Context, store Store, replaced core.Records, subject string) error {
	ours := machineCodeTable(&Service{Config: Config{Store: store}})
	theirs := ours
	theirs.Store = replaced

	for machine, err := range theirs.All(ctx, core.Query{Owner: cmp.Or(subject, operatorKey)}) {
		if err != nil {
			return err
		}

		known, err := ours.GetOrNew(ctx, machine.Key)
		if err != nil {
			return err
		}

		machine.Revision = known.Revision

		if err := ours.Save(ctx, machine, core.Event{}); err != nil {
			return err
		}
	}

	return nil
}
