package app_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"golang.org/x/sys/unix"
)

// TestScanOnFullDisk lets a real disk fill up while the hub copies a bundle, and while the scanner unpacks it.
func TestScanOnFullDisk(t *testing.T) {
	t.Parallel()

	g := newGuarded(t)
	g.Scans.Command, g.Scans.Dir = []string{os.Args[0], "scan", "--job"}, t.TempDir()

	if err := unix.Mount("tmpfs", g.Scans.Dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("mounting a small disk needs root: %v", err)
	}

	t.Cleanup(func() { _ = unix.Unmount(g.Scans.Dir, unix.MNT_DETACH) })

	var numbers strings.Builder // The text has 2 MB, and a third of that when it is packed.
	for i := range 300_000 {
		fmt.Fprintln(&numbers, i)
	}

	for i, limit := range []string{"size=4k", "size=1m", "size=1g,nr_inodes=5"} {
		must(t, unix.Mount("", g.Scans.Dir, "", unix.MS_REMOUNT, limit))

		v := g.upload(fmt.Sprint("1.0.", i), "data.txt", numbers.String())
		g.wantState(v, core.InReview)
		g.ask("owner", "GET /api/v1/servers/acme%2Ftool/versions/"+v.Version+"/publication", "", http.StatusOK, "in_review", "!"+g.Scans.Dir)

		if left, _ := os.ReadDir(g.Scans.Dir); len(left) > 0 {
			t.Errorf("%s: files of the scan are left: %v", limit, left)
		}
	}
}
