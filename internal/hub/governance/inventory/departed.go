package inventory

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
)

// Removing a machine does not remove its servers. So the fleet remembers, without the machine's name, those that it may still start.

func departedTable(s *Service) core.Table[[]MachineServer] {
	return core.Table[[]MachineServer]{Store: s.Store, Kind: "departed machine", Name: "machines"}
}

// departedOwner keeps these rows apart from the machines of the fleet.
func (f Fleet) departedOwner() string { return "departed:" + f.key }

// departure also looks at the label, because a copy of a machine can get its ID once it has left.
func (s *Service) departure(ctx context.Context, f Fleet, m *Machine) (*core.Row[[]MachineServer], error) {
	return departedTable(s).GetOrNew(ctx, f.departedOwner()+" "+shortDigest([]byte(m.ID+m.Label())))
}

// departing returns the changes that remember the servers of a machine that leaves its fleet.
func (s *Service) departing(ctx context.Context, f Fleet, m *Machine) ([]core.RecordChange, error) {
	row, err := s.departure(ctx, f, m)
	if err != nil {
		return nil, err
	}

	row.Owner = f.departedOwner()
	row.ExpiresAt = s.Now().Add(Silence)
	row.Value = nil

	for _, server := range m.Servers {
		if server.Runs() || server.State == Unknown {
			row.Value = append(row.Value, MachineServer{Use: server.Use, State: Unknown, Since: s.Now().UTC()})
		}
	}

	if len(row.Value) == 0 {
		return nil, nil
	}

	return []core.RecordChange{departedTable(s).Saving(row)}, nil
}

// returning returns the servers with which a machine left, if it did, and the changes that end its departure.
func (s *Service) returning(ctx context.Context, f Fleet, m *Machine) ([]MachineServer, []core.RecordChange, error) {
	row, err := s.departure(ctx, f, m)
	if err != nil {
		return nil, nil, err
	}

	if row.Revision == 0 {
		return nil, nil, nil
	}

	return row.Value, []core.RecordChange{departedTable(s).Deleting(row)}, nil
}
