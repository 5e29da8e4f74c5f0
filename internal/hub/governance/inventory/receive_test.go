package inventory

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestLimitsOfAReport(t *testing.T) {
	server := wire.InventoryServer{Name: "@acme/db", State: wire.ServerOn, Packages: []string{"npm a 1.0.0"}}

	for name, change := range map[string]func(*wire.Inventory){
		"":           func(*wire.Inventory) {},
		"line break": func(in *wire.Inventory) { in.Hostname = "a\nb" },
		"direction":  func(in *wire.Inventory) { in.Servers[0].Name = "a\u202eb" },
		"long":       func(in *wire.Inventory) { in.Gaps = []string{strings.Repeat("a", wire.MaxInventoryText+1)} },
		"state":      func(in *wire.Inventory) { in.Servers[0].State = Removed },
		"package":    func(in *wire.Inventory) { in.Servers[0].Packages = []string{"npm a"} },
		"servers":    func(in *wire.Inventory) { in.Servers = slices.Repeat(in.Servers, wire.MaxInventoryServers+1) },
		"packages": func(in *wire.Inventory) {
			in.Servers[0].Packages = slices.Repeat(server.Packages, wire.MaxInventoryPackages+1)
		},
		"applications": func(in *wire.Inventory) { in.Servers[0].Applications = make([]string, wire.MaxInventoryList+1) },
	} {
		in := &wire.Inventory{Hostname: "Zoë的电脑", Servers: []wire.InventoryServer{server}}
		change(in)

		if (checkInventory(in) == nil) != (name == "") {
			t.Errorf("%q: %v", name, checkInventory(in))
		}
	}
}

func TestRemovedServersAreRemembered(t *testing.T) {
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	report := func(old *Machine, days int, names ...string) *Machine {
		m, now := &Machine{ID: "id"}, start.AddDate(0, 0, days)
		for _, name := range names {
			m.Servers = append(m.Servers, MachineServer{Use: Use{Name: name}, State: wire.ServerOn, Since: now})
		}

		m.inherit(old.Servers, &wire.Inventory{}, now)

		return m
	}

	first := report(&Machine{}, 0, "a", "b")
	second := report(report(first, 1, "a"), 90, "a")

	if s := second.Servers; len(s) != 2 || !s[0].Since.Equal(start) || s[1].State != Removed || !s[1].Since.Equal(start.AddDate(0, 0, 1)) {
		t.Errorf("%+v", s)
	}

	third := report(second, 91, "a")
	if len(third.Servers) != 1 || changeEvent(Fleet{}, second, third).Action != "" || changeEvent(Fleet{}, first, third).Action != ActionChanged {
		t.Errorf("%+v", third.Servers)
	}
}
