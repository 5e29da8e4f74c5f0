package outdated

import (
	"context"
	"fmt"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/deptree"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// addVerdicts sets the verdicts of the locked versions, and of newer ones.
func (cp *Comparer) addVerdicts(ctx context.Context, v *deptree.View, rows []Server) {
	var (
		versions []verdicts.Version
		setters  []func(*wire.Security)
	)

	for i := range rows {
		r := &rows[i]

		locked := v.Locked.Servers[r.ID]
		if locked == nil {
			continue
		}

		versions = append(versions, verdicts.Locked(r.ID, locked))
		setters = append(setters, func(report *wire.Security) {
			r.Verdict = verdicts.Of(report, verdicts.Local{Server: r.ID, Findings: cp.Known})
			r.Score = scoreOf(report)
		})

		if r.Change == "" {
			continue
		}

		versions = append(versions, verdicts.Version{Name: r.Of, Version: r.Latest, Registry: r.latestRegistry, Manifest: r.latestManifest})
		setters = append(setters, func(report *wire.Security) {
			r.LatestVerdict = report.Scored().Verdict
			r.LatestScore = scoreOf(report)
		})
	}

	for i, report := range cp.Verdicts.Reports(ctx, versions) {
		setters[i](report)
	}
}

func scoreOf(report *wire.Security) *int {
	if report == nil || !report.Score.Scanned {
		return nil
	}

	return &report.Score.Total
}

// securityNews returns the verdict of the latest version if it warns, or ends a warning.
func (r Server) securityNews() []string {
	if r.LatestVerdict.Level == "" || (!r.LatestVerdict.Level.Warns() && !r.Verdict.Level.Warns()) {
		return nil
	}

	text := strings.ToLower(r.LatestVerdict.Title)
	if r.Score != nil && r.LatestScore != nil && *r.Score != *r.LatestScore {
		text += fmt.Sprintf(" (score %d -> %d)", *r.Score, *r.LatestScore)
	}

	return []string{text}
}

// Verdicts returns the verdicts that matter for an update: those of outdated servers, and the warnings about all others.
func (c *Result) Verdicts() (all []verdicts.Server) {
	for _, r := range c.All {
		if r.Verdict.Level.Warns() || (r.old && r.Verdict.Level != "" && r.Verdict != core.Unscanned()) {
			all = append(all, verdicts.Server{Of: r.Of, Name: r.Spelled, Version: r.Locked, Verdict: r.Verdict})
		}

		if r.old && r.LatestVerdict.Level != "" && r.LatestVerdict != core.Unscanned() {
			all = append(all, verdicts.Server{Of: r.Of, Name: r.Spelled, Version: r.Latest, Verdict: r.LatestVerdict})
		}
	}

	return all
}
