package advisories

import (
	"context"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/registry"
)

// Findings returns the published advisories that affect a version, for its verdict.
func (s *Service) Findings(ctx context.Context, v *core.Version) ([]findings.Finding, error) {
	rows, err := advisoryTable(s).List(ctx, v.ServerID)
	if err != nil {
		return nil, err
	}

	var all []findings.Finding

	for _, row := range rows {
		a := &row.Value

		inRecall := a.Malicious && registry.Recalled(v)
		if a.State == Published && a.Affects(v.Version) && !inRecall {
			all = append(all, a.finding())
		}
	}

	return all, nil
}

func (a *Advisory) finding() findings.Finding {
	names := strings.Join(append([]string{a.ID}, a.Aliases...), ", ")

	f := findings.Finding{
		Rule:       "advisories/published",
		Severity:   a.Severity,
		Confidence: findings.Certain,
		Message:    fmt.Sprintf("An advisory (%s): %s.", names, strings.TrimSuffix(a.Summary, ".")),
		Malicious:  a.Malicious,
		Advisory:   a.ID,
		SeenAt:     a.PublishedAt,
	}

	if fixed := a.Fixed(); len(fixed) > 0 {
		f.Message += " It is fixed in " + core.List(fixed) + "."
	}

	return f
}
