package app_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/app"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
)

// sends sends a report with the secret that all copies of one image have.
func (f *fleet) sends(in wire.Inventory, lastMark, mark string) (receipt wire.InventoryReceipt) {
	f.t.Helper()

	in.Servers = append([]wire.InventoryServer{}, in.Servers...)
	r := wire.InventoryRequest{Secret: strings.Repeat("image", 4), Inventory: in, LastMark: lastMark, Mark: mark}
	r.Code = f.code

	must(f.t, json.Unmarshal([]byte(f.ask("anonymous", "POST /api/v1/enrollment/inventory", string(core.JSON(r)), 200)), &receipt))

	return receipt
}

func TestCopiesAreSeparateMachines(t *testing.T) {
	t.Parallel()

	f := newFleet(t)

	for range 2 { // Without marks, as from a released mcpm.
		f.sends(wire.Inventory{Hostname: "desk1", User: "ada", Servers: []wire.InventoryServer{lockedTool}}, "", "")
		f.sends(wire.Inventory{Hostname: "desk2", User: "ada"}, "", "")
		f.sends(wire.Inventory{Hostname: "desk2", User: "bob"}, "", "")
	}

	f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"machines":3`, "@acme/tool")

	for _, step := range []struct {
		what, lastMark, mark string
		copy                 bool
	}{
		{"the image", "", "a", false},
		{"the first copy", "a", "b", false},
		{"a retry", "a", "b", false},
		{"its next report", "b", "c", false},
		{"a late retry", "a", "b", false},
		{"a second copy with the same name", "a", "x", true},
		{"the first copy after the hub lost some reports", "e", "f", false},
	} {
		if got := f.sends(wire.Inventory{Hostname: "desk1", User: "ada"}, step.lastMark, step.mark); got.Copy != step.copy {
			t.Errorf("%s: %+v", step.what, got)
		}
	}
}

func TestOverviewNamesAMachineAtOnceAfterARecall(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.reports(200, "asleep", lockedTool)
	f.recall()

	f.ask("owner", "GET /account", "", 200, "Machines have not stopped", "asleep")
	f.ask("admin", "GET /admin", "", 200, "Recall not followed", "asleep")

	must(t, f.Jobs.RunTask(t.Context(), "inventory"))
	f.ask("owner", "GET /api/v1/notifications", "", 200, "Machines have a recalled server")
}

func TestWhatLeftOurSightIsNotFixed(t *testing.T) {
	t.Parallel()

	for name, leave := range map[string]func(f *fleet, id string){
		"removed": func(f *fleet, id string) { f.ask("owner", "POST /orgs/acme/machines/"+id+"/remove", "", saved) },
		"not mounted": func(f *fleet, _ string) {
			f.sends(wire.Inventory{Hostname: "desk", Gaps: []string{wire.GapOfProject}, Unseen: []string{"@acme/tool 1.0.0"}}, "", "")
			f.ask("owner", "GET /account", "", 200, "It is unknown whether", "desk")
		},
		"not readable": func(f *fleet, id string) {
			f.sends(wire.Inventory{Hostname: "desk", Gaps: []string{wire.GapOfLockfile}}, "", "")
			f.ask("owner", "GET /api/v1/machines/"+id+"?organization=acme", "", 200, `"state":"unknown"`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			f := newFleet(t)
			id := f.sends(wire.Inventory{Hostname: "desk", Servers: []wire.InventoryServer{lockedTool}}, "", "").Machine
			f.reports(200, "cleaned", lockedTool)

			recall := f.recall()
			must(t, f.Jobs.RunTask(t.Context(), "inventory"))
			f.reports(200, "cleaned")
			leave(f, id)

			f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"running":0,"stopped":1,"unknown":1`)
			f.ask("owner", "GET /orgs/acme/machines?advisory="+recall, "", 200, "Unknown")

			got := f.figures("owner", "acme", f.make("owner", "acme", -1, 1))
			if got["vulnerabilities.fixed"] != 0 || got["vulnerabilities.unknown"] != 1 {
				t.Errorf("figures of the report: %v", got)
			}

			f.sends(wire.Inventory{Hostname: "desk"}, "", "")
			f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"running":0,"stopped":2`, "!unknown")
		})
	}
}

func TestSilentMachinesAreUnknown(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.reports(200, "silent", lockedTool)
	f.recall()

	f.Inventory.Now = func() time.Time { return app.Now().Add(inventory.Overdue + time.Hour) }
	f.ask("owner", "GET /orgs/acme/machines", "", 200, "Current state unknown")

	f.Inventory.Now = func() time.Time { return app.Now().Add(inventory.Silence + time.Hour) }
	must(t, f.Jobs.RunTask(t.Context(), "inventory"))
	f.ask("owner", "GET /api/v1/inventory?organization=acme", "", 200, `"machines":0`, `"running":0,"stopped":0,"unknown":1`)
}
