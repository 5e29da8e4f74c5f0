package notary

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// KeptRevisions is the length of the history of the rules.
const KeptRevisions = 200

// storedRevision has the author's ID instead of the name, so that the name disappears when the account is deleted.
type storedRevision struct {
	wire.RulesRevision

	Document json.RawMessage `json:"document,omitempty"` // Document is like that of storedRules.
}

// revisionTable is only read by key.
func revisionTable(s *Service) core.Table[storedRevision] {
	return core.Table[storedRevision]{Store: s.Store, Kind: "configuration revision"}
}

func (d *Draft) revisionKey(revision int64) string { return fmt.Sprint(d.Authority.Key, " ", revision) }

// addRevision returns the changes that add the draft's revision to the history.
func (s *Service) addRevision(ctx context.Context, d *Draft, ev core.Event, restores int64) ([]core.RecordChange, error) {
	row := &core.Row[storedRevision]{Key: d.revisionKey(d.Revision()), Owner: d.row.Owner}
	row.Value.Document = d.row.Value.Document
	row.Value.RulesRevision = wire.RulesRevision{
		Revision:  d.Revision(),
		CreatedAt: ev.At,
		Author:    ev.Actor,
		Comment:   ev.Reason,
		Restores:  restores,
		Rules:     d.row.Value.Rules.Rules,
	}

	changes := []core.RecordChange{revisionTable(s).Saving(row)}

	if d.Revision() <= KeptRevisions {
		return changes, nil
	}

	oldest, err := revisionTable(s).Get(ctx, d.revisionKey(d.Revision()-KeptRevisions))
	if err != nil {
		return nil, err
	}

	return append(changes, revisionTable(s).Deleting(oldest)), nil
}

// restored returns the rules of an earlier revision.
func (s *Service) restored(ctx context.Context, d *Draft, revision int64) (*proof.Rules, error) {
	row, err := revisionTable(s).Get(ctx, d.revisionKey(revision))
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.NotFound, "the history has no revision %d", revision).WithHint("it keeps the last %d", KeptRevisions)
	}

	if err != nil {
		return nil, err
	}

	if row.Value.Document != nil {
		return proof.ParseRules(row.Value.Document, d.Authority.Source())
	}

	return mergeReleased(d.Authority, row.Value.Rules, core.JSON(d.Current.AsPolicy()))
}

// Revision is an entry in the history of the rules.
type Revision struct {
	wire.RulesRevision

	Parsed *proof.Rules
}

// Revisions returns the history of a draft's rules, the newest first.
func (s *Service) Revisions(ctx context.Context, d *Draft, offset, limit int) ([]Revision, error) {
	var list []Revision

	names := map[string]string{"": ""}

	for n := d.Revision() - int64(offset); n > max(d.Revision()-KeptRevisions, 0) && len(list) < limit; n-- {
		row, err := revisionTable(s).Get(ctx, d.revisionKey(n))
		if err != nil {
			return nil, err
		}

		r := Revision{RulesRevision: row.Value.RulesRevision}

		if _, known := names[r.Author]; !known {
			names[r.Author], err = s.accountName(ctx, r.Author)
			if err != nil {
				return nil, err
			}
		}

		r.Parsed, err = row.Value.parse(d.Authority)
		if err != nil {
			return nil, err
		}

		r.Author = names[r.Author]
		r.Rules = core.JSON(r.Parsed)
		list = append(list, r)
	}

	return list, nil
}

func (r *storedRevision) parse(a Authority) (*proof.Rules, error) {
	if r.Document != nil {
		return proof.ParseRules(r.Document, a.Source())
	}

	return mergeReleased(a, r.Rules, nil)
}

func (s *Service) accountName(ctx context.Context, id string) (string, error) {
	a, err := s.Store.Account(ctx, id)
	if core.KindOf(err) == core.NotFound {
		return "", nil
	}

	if err != nil {
		return "", err
	}

	return a.Name, nil
}
