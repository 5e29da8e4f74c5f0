package store

import "time"

// UpdateCheck is a hub's latest response about new versions of mcpm.
type UpdateCheck struct {
	Registry string    `json:"registry"`
	Asked    time.Time `json:"asked"` // Asked is the time of the response.
	Version  string    `json:"version,omitempty"`
	Page     string    `json:"page,omitempty"`
	Told     time.Time `json:"told,omitzero"` // Told is the time of the last notice to the user.
}

func (h Home) updateCheckPath() string { return h.Path("news.json") }

// UpdateCheck returns the stored response, or an empty one if it cannot be read.
func (h Home) UpdateCheck() UpdateCheck {
	var n UpdateCheck
	if err := ReadJSON(h.updateCheckPath(), &n); err != nil {
		return UpdateCheck{}
	}

	return n
}

// SetUpdateCheck stores a response.
func (h Home) SetUpdateCheck(n UpdateCheck) error { return WriteJSON(h.updateCheckPath(), n, 0o600) }
