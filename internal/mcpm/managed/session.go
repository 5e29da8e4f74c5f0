package managed

import (
	"errors"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// ErrSessionEnded is a cause of the refusal of a server that was approved while the user was signed in.
var ErrSessionEnded = errors.New("your session has ended")

// sessionFile has the approvals of the user's last session. They only explain a refusal, and never allow a server.
func sessionFile(h store.Home, code proof.Code) string {
	return h.Path("managed", store.ShortHash(string(code))+".session")
}

// noteSessionEnd keeps the user's approvals when the hub no longer recognizes the user.
func (m *Manager) noteSessionEnd(s *State, next *proof.Issued) error {
	wasSignedIn := s.Issued != nil && s.Issued.Person != ""
	if !wasSignedIn || next.Person != "" {
		return nil
	}

	h, err := m.Home()
	if err != nil {
		return err
	}

	return store.WriteJSON(sessionFile(h, s.Code), s.Issued.Approved, 0o600)
}

func (m *Manager) approvedInLastSession(s *State, server proof.Server) bool {
	h, err := m.Home()
	if err != nil {
		return false
	}

	text, err := store.ReadFile(sessionFile(h, s.Code), maxFile)
	if err != nil {
		return false
	}

	var approved proof.Approvals
	if err := input.Unmarshal(text, &approved); err != nil {
		return false
	}

	return slices.ContainsFunc(approved[proof.ApprovalKey(server.Name)], func(a proof.Approval) bool {
		return a.Covers(server.Version) && !a.Expired(m.Now())
	})
}

// explainSessionEnd rewords a violation if signing in again may end it, and reports whether it did.
func (m *Manager) explainSessionEnd(s *State, server proof.Server, v *proof.Violation) bool {
	unapproved := v.Rule == proof.RuleApproval && !v.Recalled() && !server.Linked
	if !unapproved || s.Issued.Person != "" || !m.approvedInLastSession(s, server) {
		return false
	}

	v.Why = "your session has ended, and the server is not approved for everyone"

	return true
}

func (s *State) loginHint() string {
	return "run mcpm login --registry " + shell.Quote(s.Hub) + ", and then mcpm rules sync"
}
