//go:build linux

package main

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// TestManual adds a region and promotes it with the commands of docs/operate/regions.md.
func TestManual(t *testing.T) {
	_, noPostgres := postgresBin()
	_, noTUN := os.Stat("/dev/net/tun")

	if err := errors.Join(noPostgres, noTUN); err != nil || os.Geteuid() != 0 {
		testenv.Missing(t, "root, /dev/net/tun, and PostgreSQL: "+err.Error())
	}

	if err := run(t.Context(), options{root: "../..", roundTrip: 80 * time.Millisecond, reads: 20, out: t.Output()}); err != nil {
		t.Fatal(err)
	}
}
