package app

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// verdictTime is how long a command that only informs waits for verdicts.
const verdictTime = 3 * time.Second

// Verdicts returns the source of security reports.
func (a *App) Verdicts() (verdicts.Source, error) {
	home, err := a.Store()

	return verdicts.Source{Home: home, Client: a.ClientAt, Patience: verdictTime}, err
}

// VerdictsOf returns the verdicts of locked servers.
func (a *App) VerdictsOf(ctx context.Context, p store.Project, servers map[core.Name]*store.Locked) (map[core.Name]core.Verdict, error) {
	source, err := a.Verdicts()
	if err != nil {
		return nil, err
	}

	known, err := a.Admission().Look(ctx, p, servers)
	if err != nil {
		return nil, err
	}

	ids := slices.Collect(maps.Keys(servers))

	var versions []verdicts.Version
	for _, id := range ids {
		versions = append(versions, verdicts.Locked(id, servers[id]))
	}

	all := map[core.Name]core.Verdict{}
	for i, report := range source.Reports(ctx, versions) {
		all[ids[i]] = verdicts.Of(report, verdicts.Local{Server: ids[i], Findings: known.Findings})
	}

	return all, nil
}

// Paint colors a text in one of the colors of a verdict.
func (a *App) Paint(color, text string) string {
	switch color {
	case "red":
		return a.IO.Red(text)
	case "amber":
		return a.IO.Yellow(text)
	case "green":
		return a.IO.Green(text)
	}

	return text
}

// VerdictLines returns a line for each verdict with the servers that have it, the worst first.
func (a *App) VerdictLines(servers []verdicts.Server) (lines []string) {
	servers = slices.Clone(servers)
	slices.SortStableFunc(servers, func(x, y verdicts.Server) int { return x.Verdict.Level.Compare(y.Verdict.Level) })

	short := a.IO.Shortener()
	names := map[core.Verdict][]string{}

	var order []core.Verdict

	for _, s := range servers {
		if names[s.Verdict] == nil {
			order = append(order, s.Verdict)
		}

		names[s.Verdict] = append(names[s.Verdict], progress.Clean(short(s.Name)+" "+s.Version))
	}

	for _, v := range order {
		text := core.List(slices.Compact(names[v])) + ": " + a.Paint(v.Level.Color(), progress.Clean(v.Title)) + "."
		if remarks := v.Remarks(); remarks != "" {
			text += " " + progress.Clean(remarks)
		}

		lines = append(lines, a.IO.Wrap(text, 2))
	}

	// A package that no hub lists only has advisories, which mcpm audit shows.
	i := slices.IndexFunc(servers, func(s verdicts.Server) bool { return s.Verdict.Level.Warns() && !s.Of.Unlisted() })
	if i >= 0 {
		lines = append(lines, "To read the findings: mcpm info "+progress.Clean(short(servers[i].Of.String())+"@"+servers[i].Version))
	}

	return lines
}
