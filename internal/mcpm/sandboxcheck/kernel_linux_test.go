package sandboxcheck

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// TestLandlockOf: each kernel is described by what its sandbox can enforce.
func TestLandlockOf(t *testing.T) {
	for _, tt := range []struct {
		abi    int
		errno  unix.Errno
		status Status
		text   string
	}{
		{-1, unix.ENOSYS, Absent, "Linux 5.13"}, {-1, unix.EOPNOTSUPP, Absent, "lsm="}, {-1, unix.EPERM, Absent, "operation not permitted"},
		{1, 0, Notice, "cannot move files"}, {2, 0, OK, "ABI 2"}, {7, 0, OK, "ABI 7"},
	} {
		if f := landlockOf(tt.abi, tt.errno); f.Status != tt.status || !strings.Contains(f.Text, tt.text) {
			t.Errorf("ABI %d, %v: %+v", tt.abi, tt.errno, f)
		}
	}
}
