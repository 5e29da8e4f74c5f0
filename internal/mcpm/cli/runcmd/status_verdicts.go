package runcmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// addVerdicts fills in the verdicts of the locked servers.
func addVerdicts(ctx context.Context, a *app.App, servers []*serverStatus) {
	byProject := map[store.Project]map[core.Name]*store.Locked{}

	for _, s := range servers {
		if s.locked == nil {
			continue
		}

		if byProject[s.project] == nil {
			byProject[s.project] = map[core.Name]*store.Locked{}
		}

		byProject[s.project][s.id] = s.locked
	}

	for project, locked := range byProject {
		all, err := a.VerdictsOf(ctx, project, locked)
		if err != nil {
			a.IO.Warnf("could not get the verdicts: %s", progress.Clean(err.Error()))
		}

		for _, s := range servers {
			if s.project == project {
				s.setVerdict(all[s.id])
			}
		}
	}
}

// setVerdict also covers the minutes in which the hub knows of a recall, and this machine does not yet.
func (s *serverStatus) setVerdict(v core.Verdict) {
	s.Verdict = v

	if v.Level == core.VerdictHarmful && s.State != failing && s.State != off {
		s.State = attention
		s.Problem = "it starts, but is harmful"
		s.Hint = "mcpm uninstall" + s.project.Flag() + " " + s.Name
	}
}

func printVerdicts(a *app.App, servers []*serverStatus) {
	var all []verdicts.Server

	for _, s := range servers {
		if s.Verdict.Level != "" {
			all = append(all, verdicts.Server{Of: s.locked.Of(s.id), Name: s.Name, Version: s.Version, Verdict: s.Verdict})
		}
	}

	for i, line := range a.VerdictLines(all) {
		if i == 0 {
			a.IO.Printf("\n")
		}

		a.IO.Printf("%s\n", line)
	}
}
