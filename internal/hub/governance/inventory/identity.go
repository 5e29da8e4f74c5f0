package inventory

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// keptMarks allows for reports of one machine that arrive out of order.
const keptMarks = 8

// identify returns the row of the machine that sent a report. Computers from one image share their secret, so another host name
// or user is another machine.
func (s *Service) identify(ctx context.Context, f Fleet, r *wire.InventoryRequest) (id string, _ *core.Row[storedMachine], _ error) {
	copyID := shortDigest(core.JSON([]string{r.Secret, r.Inventory.Hostname, r.Inventory.User}))

	copyRow, err := machineTable(s).GetOrNew(ctx, f.key+" "+copyID)
	if err != nil {
		return "", nil, err
	}

	if copyRow.Revision > 0 {
		return copyID, copyRow, nil
	}

	firstID := shortDigest([]byte(r.Secret))

	first, err := machineTable(s).GetOrNew(ctx, f.key+" "+firstID)
	if err != nil {
		return "", nil, err
	}

	if first.Revision > 0 && (first.Value.Hostname != r.Inventory.Hostname || first.Value.User != r.Inventory.User) {
		return copyID, copyRow, nil
	}

	return firstID, first, nil
}

// isCopy reports whether another machine has already continued from the report that this one follows. A mark that the hub does not
// have proves nothing, because the hub may have been restored.
func (m *storedMachine) isCopy(r *wire.InventoryRequest) bool {
	follows := slices.Index(m.Marks, r.LastMark)
	return follows >= 0 && follows < len(m.Marks)-1 && !slices.Contains(m.Marks, r.Mark)
}

func (m *storedMachine) addMark(mark string) {
	if mark != "" && !slices.Contains(m.Marks, mark) {
		m.Marks = append(m.Marks[max(len(m.Marks)+1-keptMarks, 0):], mark)
	}
}
