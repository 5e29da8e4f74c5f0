package cli_test

import (
	"strings"
	"testing"
)

// TestMinimumReleaseAge: servers that are too new are not installed, and the message says why.
func TestMinimumReleaseAge(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.vars["MCPM_MINIMUM_RELEASE_AGE"] = "1000d"

	for _, name := range []string{"@acme/postgres@1.4.0", "@acme/postgres"} {
		code, _, errs := w.mcpm("install", name, "--yes", "--no-hosts", "-q")
		if code == 0 || !strings.Contains(errs, "too new") || !strings.Contains(errs, "minimumReleaseAge") {
			t.Errorf("%s: exit %d: %s", name, code, errs)
		}
	}

	w.vars["MCPM_MINIMUM_RELEASE_AGE_EXCLUDE"] = "@acme/*, npm:@acme/*"
	w.must("install", "@acme/postgres@1.4.0", "--yes", "--no-hosts", "-q")
}
