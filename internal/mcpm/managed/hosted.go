package managed

import (
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Use replaces the enrollments with the rules that a hub has sent to its own runner. Their values need no consent, since they can
// give no access to the user's machine.
func (m *Manager) Use(all []proof.Issued) error {
	var states []*State

	for _, issued := range all {
		if err := issued.Parse(issued.Source); err != nil {
			return err
		}

		states = append(states, &State{Issued: &issued, live: true})
	}

	m.mu.Lock()
	m.given = true
	m.states = states
	m.stamp = m.stampOf(states)
	m.mu.Unlock()

	return m.Accept(m.Unseen(""))
}
