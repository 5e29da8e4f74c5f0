package managed_test

import (
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/mcpm/managed"
)

func TestStrandedMachineFollowsAgain(t *testing.T) {
	const urgent = `{"deniedServers":["@acme/bad"]}`

	for name, help := range map[string]func(*machine, *managed.Manager) error{
		"a recorded restore": func(m *machine, _ *managed.Manager) error {
			issued := proof.Issued{Enrollment: m.code.Digest(), Source: "@acme", Revision: 10_002, RevisionBase: 10_000, IssuedAt: m.now, Rules: []byte(urgent)}
			err := m.update(proof.Seal(proof.ConfigurationType, core.JSON(issued), key(2)))

			if !strings.Contains(m.log.String(), "now follows revision 2") {
				t.Errorf("mcpm said %q", &m.log)
			}

			return err
		},
		"a reset": func(m *machine, manager *managed.Manager) error {
			if _, err := manager.Reset(manager.States()[0].Hub); err != nil {
				return err
			}

			return m.update(m.envelope)
		},
		"enrolling again": func(_ *machine, manager *managed.Manager) error {
			return manager.Enroll(t.Context(), manager.States()[0].Enrollment)
		},
	} {
		m := newMachine(t)
		if err := m.update(m.sign(2, m.code, 5, `{}`)); err != nil {
			t.Fatal(err)
		}

		if err := m.update(m.sign(2, m.code, 2, urgent)); core.KindOf(err) != core.Integrity {
			t.Fatalf("an older revision: %v", err)
		}

		if err := help(m, m.manager()); err != nil {
			t.Errorf("%s: %v", name, err)
		}

		m.wants("acme/bad", "revision 2")

		if err := m.update(m.sign(2, m.code, 1, `{}`)); core.KindOf(err) != core.Integrity {
			t.Errorf("an older revision after %s: %v", name, err)
		}
	}
}
