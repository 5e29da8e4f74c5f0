package web

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
	"github.com/mcphub/mcphub/internal/hub/web/account"
	"github.com/mcphub/mcphub/internal/hub/web/oversight"
)

// RecalledOnMachines returns the recalls that enrolled machines have not followed, or may not have.
func RecalledOnMachines(pages *oversight.Pages) account.Source {
	return func(ctx context.Context, who account.Subject) (items []account.Item, _ error) {
		fleets, err := pages.Overseen(ctx, who.Actor)
		if err != nil {
			return nil, err
		}

		for _, f := range fleets {
			state, err := pages.Inventory.RecallState(ctx, f)
			if err != nil {
				return nil, err
			}

			items = append(items, recallItems(f, state)...)
		}

		return items, nil
	}
}

func recallItems(f inventory.Fleet, state *inventory.RecallState) (items []account.Item) {
	add := func(id, text, detail string, urgent bool) {
		path := oversight.MachinesPath(f.Name, inventory.Filter{Advisory: id})
		items = append(items, account.Item{Kind: "machines", Text: text, Detail: detail, Urgent: urgent, Action: "See the machines", Path: path})
	}

	unknown := func(servers []string) string {
		return "It is unknown whether machines have stopped " + core.Some(servers, 3) + " after a recall"
	}

	for _, e := range state.Recalls {
		if len(e.RunningOn) > 0 {
			add(e.ID, "Machines have not stopped "+core.Some(e.Servers, 3)+" after a recall", core.Some(e.RunningOn, 3)+": "+e.Summary, true)
		} else {
			add(e.ID, unknown(e.Servers), core.Some(e.UnknownOn, 3)+": "+e.Summary, false)
		}
	}

	for _, o := range state.Unchecked {
		add(o.ID, unknown(o.Servers), "The hub has no copy of OSV.", true)
	}

	return items
}
