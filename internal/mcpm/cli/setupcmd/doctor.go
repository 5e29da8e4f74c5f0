package setupcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/installcmd"
	"github.com/mcphub/mcphub/internal/mcpm/doctor"
	"github.com/spf13/cobra"
)

type doctorOptions struct {
	*app.App
	fix bool
}

// NewDoctor makes mcpm doctor.
func NewDoctor(a *app.App) *cobra.Command {
	o := &doctorOptions{App: a}
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Find and fix problems",
		Long: "Checks the hub, Node.js, Python, container engines, the sandbox, AI applications, installed files, and\n" +
			"PATH. It also shows which usage data mcpm sends. The exit code is 1 if something does not work.\n\n" +
			"--fix downloads missing or changed files and repairs the entries that mcpm added to AI applications.",
		Example: "  mcpm doctor\n  mcpm doctor --fix\n  mcpm doctor --json",
		Args:    app.Args(0, 0, "no argument"),
		RunE:    func(c *cobra.Command, _ []string) error { return o.run(c.Context()) },
	}
	c.Flags().BoolVar(&o.fix, "fix", false, "fix problems automatically, if possible")

	return c
}

func (o *doctorOptions) doctor() *doctor.Doctor {
	return &doctor.Doctor{
		Machine:       o.Machine(),
		OS:            o.OS,
		Exe:           o.Exe,
		Version:       app.Version,
		UserAgent:     o.UserAgent(),
		HTTP:          o.HTTP,
		Now:           o.Now,
		Report:        o.IO,
		Installer:     o.Installer(),
		Values:        o.Values(),
		Managed:       o.Managed(),
		Admission:     o.Admission(),
		Registrar:     o.Registrar,
		Follow:        o.Follow,
		WithoutHub:    o.WithoutHub,
		LockedHub:     o.LockedHub,
		LinuxProgram:  installcmd.LinuxProgram(o.App),
		UpdateNotices: func() string { return noticeState(o.App, app.Version) },
	}
}

func (o *doctorOptions) run(ctx context.Context) error {
	found := o.runChecks(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}

	var done []string

	if o.fix {
		if !o.JSON {
			o.show(found)
		}

		done = o.doctor().Repair(ctx, found)
		if len(done) > 0 {
			found = o.runChecks(ctx)
		}
	}

	problems, notices, fixable := doctor.Count(found)

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, map[string]any{"healthy": problems == 0, "problems": problems, "notices": notices, "checks": found, "fixed": append([]string{}, done...)})
	case !o.fix:
		o.show(found)
	case len(done) > 0:
		o.IO.Notef("Remaining problems:\n")
		o.show(slices.DeleteFunc(slices.Clone(found), func(f doctor.Finding) bool { return f.Status != doctor.Problem && f.Status != doctor.Notice }))
	}

	o.printSummary(problems, notices, fixable, len(done))

	if problems > 0 {
		return app.Silent(app.ExitNo)
	}

	return nil
}

func (o *doctorOptions) runChecks(ctx context.Context) []doctor.Finding {
	bar := o.IO.Progress("checking this machine and the hub", 0)
	defer bar.Done()

	return o.doctor().Check(ctx)
}

func (o *doctorOptions) printSummary(problems, notices, fixable, done int) {
	var parts []string
	if problems > 0 {
		parts = append(parts, core.Plural(problems, "problem"))
	}

	if notices > 0 {
		parts = append(parts, core.Plural(notices, "notice"))
	}

	text := "No problems found."
	if len(parts) > 0 {
		text = strings.Join(parts, ", ") + "."
	}

	if fixable > 0 && !o.fix {
		text += fmt.Sprintf(" mcpm doctor --fix can fix %d of them.", fixable)
	}

	if o.fix && done == 0 {
		text += " Nothing to fix."
	}

	o.IO.Notef("%s\n", text)
}

// maxName is the width of the column of names. Longer ones, such as names of servers, get their own line.
const maxName = 18

// labels are the names of findings in the text output. JSON has the original names.
var labels = map[string]string{
	"always": "requests", "asking": "check", "in use": "enabled", "kept": "files", "left behind": "processes", "newest mcpm": "updates",
	"others": "other hosts", "this one": "mcpm",
}

// show prints the findings in three columns, each with its hint below. With -q, it only prints problems.
func (o *doctorOptions) show(found []doctor.Finding) {
	if o.IO.Verbosity < 0 {
		found = slices.DeleteFunc(slices.Clone(found), func(f doctor.Finding) bool { return f.Status != doctor.Problem && f.Status != doctor.Notice })
	}

	found = slices.Clone(found)
	for i, f := range found {
		found[i].Name = cmp.Or(labels[f.Name], f.Name)
	}

	group := 0
	name := 0
	for _, f := range found {
		group = max(group, ansi.StringWidth(f.Group))
		if n := ansi.StringWidth(f.Name); n <= maxName {
			name = max(name, n)
		}
	}

	indent := group + name + 4

	var last doctor.Finding

	for _, f := range found {
		label := ""
		if f.Group != last.Group {
			label = f.Group
		} else if f.Name == last.Name {
			f.Name = ""
		}

		last = doctor.Finding{Group: f.Group, Name: cmp.Or(f.Name, last.Name)}

		o.IO.Printf("%s%s  ", o.IO.Dim(label), strings.Repeat(" ", group-ansi.StringWidth(label)))

		text := f.Text
		switch f.Status {
		case doctor.Problem:
			text = o.IO.Red("problem:") + " " + text
		case doctor.Notice:
			text = o.IO.Yellow("notice:") + " " + text
		case doctor.Absent:
			text = o.IO.Dim(text)
		}

		head := o.IO.Accent(f.Name)
		if f.Status == doctor.Absent {
			head = o.IO.Dim(f.Name)
		}

		pad := indent - group - 2 - ansi.StringWidth(f.Name)
		if pad < 2 {
			o.IO.Printf("%s\n%s", head, strings.Repeat(" ", indent))
		} else {
			o.IO.Printf("%s%s", head, strings.Repeat(" ", pad))
		}

		o.IO.Printf("%s\n", o.IO.Wrap(text, indent))

		if f.Hint != "" {
			o.IO.Printf("%s%s %s\n", strings.Repeat(" ", indent), o.IO.Accent("hint:"), o.IO.Wrap(f.Hint, indent+6))
		}
	}
}
