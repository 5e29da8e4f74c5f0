package managed_test

import (
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

func TestRefusalNamesAnEndedSession(t *testing.T) {
	t.Parallel()

	m := newMachine(t)
	receive := func(person string, approved proof.Approvals) {
		t.Helper()

		issued := proof.Issued{
			Enrollment: m.code.Digest(), Source: "@acme", Revision: 1, IssuedAt: m.now,
			Rules: []byte(`{"policies":[{"requireApproval":true}]}`), Person: person, Approved: approved,
		}
		m.envelope = proof.Seal(proof.ConfigurationType, core.JSON(issued), key(2))

		manager := m.manager()
		manager.Personal = manager.Client

		if err := manager.Update(t.Context(), time.Minute); err != nil {
			t.Fatal(err)
		}
	}

	receive("", nil)
	m.wants("acme/db", "not approved for you")

	receive("dana", proof.Approvals{proof.ApprovalKey("@acme/db"): {{Versions: []string{"1.0.0"}, Until: "2027-01-01"}}})
	m.wants("acme/db", "")

	for range 2 {
		receive("", nil)
		m.wants("acme/db", "your session has ended")
		m.wants("acme/other", "not approved for you")
	}

	receive("dana", nil)
	m.wants("acme/db", "not approved for you")
}
