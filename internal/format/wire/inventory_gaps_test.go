package wire_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestWhatAGapMayHide(t *testing.T) {
	t.Parallel()

	for gap, want := range map[string]struct{ locked, byHand bool }{
		"a file of Cursor cannot be read":              {byHand: true},
		"the lockfile of a project cannot be read":     {locked: true},
		"the packages of @acme/db did not fit":         {locked: true},
		"the packages of @acme/other did not fit":      {},
		"the locked packages of @acme/db are damaged":  {locked: true},
		"3 more permissions of @acme/db did not fit":   {},
		wire.GapOfProject:                              {},
		"3 more servers did not fit":                   {locked: true, byHand: true},
		"something that a later release could not see": {locked: true, byHand: true},
	} {
		in := &wire.Inventory{Gaps: []string{gap}}
		if in.MayHide("@acme/db", "1.0.0", false) != want.locked || in.MayHide("npm:db", "1.0.0", true) != want.byHand {
			t.Errorf("%s: want %+v", gap, want)
		}
	}

	unpinned := &wire.Inventory{Servers: []wire.InventoryServer{{Name: "npm:db", ByHand: true}}}
	if !unpinned.MayHide("npm:db", "1.0.0", true) {
		t.Error("an entry that lost its version counts as an update")
	}
}
