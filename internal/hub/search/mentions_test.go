package search

import (
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/analysis"
)

func TestMentions(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct {
		query, description string
		want               bool
	}{
		{"tide", "", true},
		{"tides queries", "Runs a Query", true},
		{"dies", "Finds dying pods", true},
		{"file", "Offers readFile", true},
		{"pdf", "Reads ＰＤＦ", true},
		{"port", "Writes a report", false},
		{"tides weather", "Phases of the moon", false},
	} {
		srv := &core.Server{Name: "acme/tides", Description: tt.description}
		if got := mentions(srv, analysis.Tokenize(tt.query, maxWords)); got != tt.want {
			t.Errorf("%q in %q: got %t", tt.query, tt.description, got)
		}
	}
}
