package sandboxpolicy_test

import (
	"testing"

	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
)

func TestProgramsOfATenant(t *testing.T) {
	t.Parallel()

	tenant := &sandboxpolicy.Tenant{Store: "/runner/store"}

	for command, allowed := range map[string]bool{
		"node": true, "/runner/store/a/bin/server": true,
		"/runner/store/../seats/b/notes": false, "/hub/mcphub.db": false, "./server": false,
	} {
		if err := tenant.CheckProgram(command); (err == nil) != allowed {
			t.Errorf("%s: %v", command, err)
		}
	}
}
