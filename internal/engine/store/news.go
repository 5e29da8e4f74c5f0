package store

import "time"

// News is a hub's latest response about new versions of mcpm.
type News struct {
	Registry string    `json:"registry"` // the hub
	Asked    time.Time `json:"asked"`    // time of the response
	Version  string    `json:"version,omitempty"`
	Page     string    `json:"page,omitempty"`
	Told     time.Time `json:"told,omitzero"` // time of the last notice to the user
}

func (h Home) newsPath() string { return h.Path("news.json") }

// News returns the stored response, or an empty one if it cannot be read.
func (h Home) News() News {
	var n News
	if err := ReadJSON(h.newsPath(), &n); err != nil {
		return News{}
	}

	return n
}

// SetNews stores a response.
func (h Home) SetNews(n News) error { return WriteJSON(h.newsPath(), n, 0o600) }
