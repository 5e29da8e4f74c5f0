package hosting

import (
	"context"
	"time"

	"filippo.io/age"
	"github.com/mcphub/mcphub/internal/core"
)

// keptForLeavers is how long a seat stays after its member has lost access, which may have been a mistake.
const keptForLeavers = 30 * 24 * time.Hour

// seatRecord is what is stored for one member of one endpoint.
type seatRecord struct {
	ID       string `json:"id"`
	Endpoint string `json:"endpoint"`
	Secrets  string `json:"secrets"` // Secrets is an encrypted seatSecrets.

	// Home is the runner with the saved files. While it is away, Runner stands in, and keeps its lease as long as the gateway runs.
	Home   string    `json:"home,omitempty"`
	Runner string    `json:"runner,omitempty"`
	Until  time.Time `json:"until,omitzero"`
}

func (r seatRecord) runnerAt(now time.Time) string {
	if now.Before(r.Until) {
		return r.Runner
	}

	return r.Home
}

type seatSecrets struct {
	FilesKey    string                   `json:"filesKey"`
	Connections map[core.Name]connection `json:"connections"`
}

type seat struct {
	*core.Row[seatRecord]
	seatSecrets
}

func seatTable(s *Service) core.Table[seatRecord] {
	return core.Table[seatRecord]{Store: s.Store, Kind: "seat", Name: "endpoint_seats", Columns: func(r seatRecord) core.Columns {
		return core.Columns{"endpoint": r.Endpoint, "seat": r.ID}
	}}
}

func seatKey(e endpoint, accountID string) string { return e.Key + " " + accountID }

func (s *Service) openSeat(row *core.Row[seatRecord]) (*seat, error) {
	st := &seat{Row: row}
	return st, s.vault.open("seat "+row.Key, row.Value.Secrets, &st.seatSecrets)
}

func (s *Service) readSeat(ctx context.Context, key string) (*seat, error) {
	row, err := seatTable(s).Get(ctx, key)
	if err != nil {
		return nil, err
	}

	return s.openSeat(row)
}

func (s *Service) saveSeat(ctx context.Context, st *seat, ev core.Event) error {
	st.Value.Secrets = s.vault.seal("seat "+st.Key, st.seatSecrets)
	return seatTable(s).Save(ctx, st.Row, ev)
}

// changeSeat applies a change to the stored seat. It may call change more than once.
func (s *Service) changeSeat(ctx context.Context, key string, ev core.Event, change func(*seat) error) error {
	return retrying(func() error {
		st, err := s.readSeat(ctx, key)
		if err != nil {
			return err
		}

		if err := change(st); err != nil {
			return err
		}

		return s.saveSeat(ctx, st, ev)
	})
}

// takeSeat returns the seat of a member, and creates it at their first visit.
func (s *Service) takeSeat(ctx context.Context, e endpoint, accountID string) (*seat, error) {
	key := seatKey(e, accountID)

	st, err := s.readSeat(ctx, key)
	if core.KindOf(err) != core.NotFound {
		return st, err
	}

	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}

	st = &seat{
		Row:         &core.Row[seatRecord]{Key: key, Owner: accountID, Value: seatRecord{ID: s.seatPrefix() + core.NewID(), Endpoint: e.Key}},
		seatSecrets: seatSecrets{FilesKey: identity.String(), Connections: map[core.Name]connection{}},
	}

	err = s.saveSeat(ctx, st, core.Event{})
	if core.LostRace(err) {
		return s.readSeat(ctx, key)
	}

	return st, err
}

// seatPrefix keeps a hub with the wrong database from telling runners to erase all files.
func (s *Service) seatPrefix() string { return s.Auth.HubID() + "-" }

// seatWithID fails with NotFound if the seat was deleted.
func (s *Service) seatWithID(ctx context.Context, id string) (*core.Row[seatRecord], error) {
	rows, err := seatTable(s).Page(ctx, core.Query{Where: core.Columns{"seat": id}, Limit: 1})
	if err != nil {
		return nil, err
	}

	if len(rows) == 0 {
		return nil, core.Errorf(core.NotFound, "your data at this endpoint was deleted")
	}

	return rows[0], nil
}

// expireSeats schedules the deletion of what former members have left, and cancels it for those who are back.
func (s *Service) expireSeats(ctx context.Context) error {
	for row, err := range seatTable(s).All(ctx, core.Query{}) {
		if err != nil {
			return err
		}

		if err := s.expireSeat(ctx, row); err != nil && !core.LostRace(err) {
			return err
		}
	}

	return nil
}

func (s *Service) expireSeat(ctx context.Context, row *core.Row[seatRecord]) error {
	name, err := s.nameOf(ctx, row.Value.Endpoint)
	if err != nil {
		return err
	}

	_, _, err = s.admit(ctx, row.Owner, name)
	left := core.KindOf(err) == core.NotFound

	switch {
	case err != nil && !left:
		return err
	case left && row.ExpiresAt.IsZero():
		row.ExpiresAt = s.Now().Add(keptForLeavers)
	case !left && !row.ExpiresAt.IsZero():
		row.ExpiresAt = time.Time{}
	default:
		return nil
	}

	return seatTable(s).Save(ctx, row, core.Event{})
}
