package runcmd

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/doctor"
)

// entryDoctor returns the part of mcpm doctor that checks and repairs the entries in AI applications.
func entryDoctor(a *app.App) *doctor.Doctor {
	return &doctor.Doctor{Machine: a.Machine(), OS: a.OS, Exe: a.Exe, Report: a.IO, Registrar: a.Registrar, Follow: a.Follow}
}

// checkEntries returns what is wrong with the entries in AI applications. In a terminal, it first offers to repair them.
func checkEntries(ctx context.Context, a *app.App, global bool) ([]doctor.Finding, error) {
	d := entryDoctor(a)

	found, err := d.CheckEntries(ctx, global)
	if err != nil {
		return nil, err
	}

	_, _, fixable := doctor.Count(found)
	if fixable == 0 || a.JSON || !a.IO.Interactive() {
		return found, nil
	}

	for _, f := range found {
		if f.Fix != "" {
			a.IO.Notef("%s\n", a.IO.Wrap(f.Name+": "+f.Text, 2))
		}
	}

	answer, err := a.IO.Choose(ctx, "Repair "+core.Count(fixable, "entry", "entries")+"? [Y/n]", "yn")
	if err != nil {
		return nil, err
	}

	if answer != 'y' {
		return found, nil
	}

	d.Repair(ctx, found)

	return d.CheckEntries(ctx, global)
}

// noteEntries marks a server that works here, but that an application cannot start.
func (s *serverStatus) noteEntries(found []doctor.Finding) {
	broken := slices.ContainsFunc(found, func(f doctor.Finding) bool {
		return f.Status == doctor.Problem && f.Server == s.id && f.Project.Dir == s.project.Dir
	})
	if broken && (s.State == working || s.State == ready) {
		s.State = attention
	}
}

// printEntries prints the findings about entries, and each hint once.
func printEntries(a *app.App, found []doctor.Finding) {
	var hints []string

	for _, f := range found {
		if !slices.Contains(hints, f.Hint) {
			hints = append(hints, f.Hint)
		}
	}

	for _, hint := range hints {
		a.IO.Printf("\n")

		for _, f := range found {
			if f.Hint == hint {
				a.IO.Printf("%s\n", a.IO.Wrap(a.IO.Accent(f.Name)+": "+f.Text, 2))
			}
		}

		a.IO.Printf("  %s\n", a.IO.Wrap("hint: "+hint, 8))
	}
}
