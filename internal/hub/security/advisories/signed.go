package advisories

import (
	"context"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// Times of signed files.
const (
	rebuildAfter = 5 * time.Minute    // A file is rebuilt at this age even without an event that concerns it.
	reissueAfter = 24 * time.Hour     // A file is issued again at this age even with the same content.
	validFor     = 7 * 24 * time.Hour // Readers warn of an older file.
)

// Signed is a signed file.
type Signed struct {
	Envelope []byte // Envelope is in the DSSE format.
	Serial   int64

	built time.Time
}

// issue is the latest edition of a signed file. It is stored, so that all hubs on one database give the same serial to the same
// content.
type issue struct {
	Serial  int64     `json:"serial"`
	Issued  time.Time `json:"issued"`
	Content string    `json:"content"` // Content is a digest.
	Seq     int64     `json:"seq"`     // Seq is the last event before the file was built.
}

// draft is a file without its edition.
type draft struct {
	content any // content is hashed to decide whether a new edition is needed.
	payload func(osv.Edition) any
}

// RecallList returns the file for mcpm. It is the same for all viewers.
func (s *Service) RecallList(ctx context.Context) (*Signed, error) {
	return s.sign(core.SeeingAll(ctx), osv.RecallListType, s.draftList)
}

// Export returns the file for mirrors, with the advisories and quarantines of public servers.
func (s *Service) Export(ctx context.Context) (*Signed, error) {
	return s.sign(core.SeeingAll(ctx), osv.ExportType, s.draftExport)
}

func (s *Service) sign(ctx context.Context, payloadType string, build func(context.Context) (draft, error)) (*Signed, error) {
	if s.Signer == nil {
		return nil, core.Errorf(core.NotFound, "this hub signs no advisories")
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for range 5 {
		if err := s.catchUp(ctx); err != nil {
			return nil, err
		}

		if kept := s.signed[payloadType]; kept != nil && s.Now().Sub(kept.built).Abs() < rebuildAfter {
			return kept, nil
		}

		d, err := build(ctx)
		if err != nil {
			return nil, err
		}

		edition, err := s.editionFor(ctx, payloadType, digest.SHA256(core.JSON(d.content)))
		if core.LostRace(err) {
			continue
		}

		if err != nil {
			return nil, err
		}

		envelope, err := s.Signer.Sign(ctx, payloadType, core.JSON(d.payload(edition)))
		if err != nil {
			return nil, err
		}

		s.signed[payloadType] = &Signed{envelope, edition.Serial, s.Now()}

		return s.signed[payloadType], nil
	}

	return nil, core.Errorf(core.Unavailable, "the advisories are changing").WithHint("try again in a moment")
}

func issueTable(store core.Records) core.Table[issue] {
	return core.Table[issue]{Store: store, Kind: "signed advisories"}
}

// Reissuing returns the changes after which the signed files get new editions. A restored hub would otherwise repeat an edition that
// is older than those that clients have.
func Reissuing(ctx context.Context, store core.Records, now time.Time) (changes []core.RecordChange, _ error) {
	for _, payloadType := range []string{osv.RecallListType, osv.ExportType} {
		row, err := issueTable(store).GetOrNew(ctx, payloadType)
		if err != nil {
			return nil, err
		}

		// Several editions within a second put the lost serial numbers ahead of the clock.
		row.Value = issue{Serial: max(row.Value.Serial, now.Add(time.Minute).Unix())}
		changes = append(changes, issueTable(store).Saving(row))
	}

	return changes, nil
}

// editionFor returns the edition for some content. It fails with Conflict if another hub has issued newer content.
func (s *Service) editionFor(ctx context.Context, payloadType, content string) (osv.Edition, error) {
	issues := issueTable(s.Store)

	row, err := issues.GetOrNew(ctx, payloadType)
	if err != nil {
		return osv.Edition{}, err
	}

	if last := row.Value; last.Content != content || s.now().Sub(last.Issued).Abs() >= reissueAfter {
		if last.Seq > s.tail.Seq {
			return osv.Edition{}, core.Errorf(core.Conflict, "another hub knows later events")
		}

		// The serial is at least the current Unix time, so that it still rises after an older backup was restored.
		row.Value = issue{max(last.Serial+1, s.now().Unix()), s.now(), content, s.tail.Seq}
		err = issues.Save(ctx, row, core.Event{})
	}

	return osv.Edition{
		Hub:     s.BaseURL,
		Serial:  row.Value.Serial,
		Issued:  row.Value.Issued,
		Expires: row.Value.Issued.Add(validFor),
	}, err
}
