package app_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

func TestOverviewShowsARestoreUntilItIsConfirmed(t *testing.T) {
	t.Parallel()

	f := newFleet(t)
	f.ask("admin", "GET /admin", "", 200, "Queues", "!Last restore")
	f.ask("admin", "GET /admin/restore", "", 200, "no record of a restore")

	before, err := f.Advisories.RecallList(t.Context())
	must(t, err)

	_, err = f.RecordRestore(t.Context(), core.System("test"), time.Time{}, "")
	must(t, err)

	after, err := f.Advisories.RecallList(t.Context())
	must(t, err)

	if after.Serial <= before.Serial {
		t.Errorf("the list of recalls had the serial number %d, and has %d", before.Serial, after.Serial)
	}

	stopped := lockedTool
	stopped.State = wire.ServerStopped
	f.reports(200, "knows-a-recall", stopped)

	f.ask("admin", "GET /admin", "", 200, "Not confirmed", "Leavers", "hub.restored", "Machines have stopped @acme/tool 1.0.0")
	f.ask("owner", "GET /api/v1/audit?of=acme", "", 200, "restore.affected")
	f.ask("owner", "GET /orgs/acme/rules/history", "", 200, "The hub was restored")
	f.ask("admin", "GET /api/v1/rules/history", "", 200, "The hub was restored")

	must(t, f.Jobs.Drain(t.Context(), "restore-notices"))
	f.ask("admin", "GET /api/v1/notifications", "", 200, "The hub was restored")
	f.ask("anonymous", "GET /api/v1/trust", "", 200, `"restores":[`)
	f.has(f.file("owner", "acme", f.make("owner", "acme", 0, 0), "report.json"), "The hub was restored on")

	f.ask("admin", "POST /admin/restore/confirm", "", saved)
	f.ask("admin", "GET /admin", "", 200, "Last restore", "!Not confirmed", "!Leavers")
	f.ask("admin", "GET /admin/restore", "", 200, "Sign everyone out", "Revoke all earlier API keys")

	session := f.credential("reader")
	f.ask("admin", "POST /admin/restore/sign-out", "", saved)
	f.ask("admin", "POST /admin/restore/revoke-keys", "", saved)

	if w := f.send(session, "GET", "/api/v1/me", ""); w.Code != 401 {
		t.Errorf("a session after everyone was signed out: status %d", w.Code)
	}
}
