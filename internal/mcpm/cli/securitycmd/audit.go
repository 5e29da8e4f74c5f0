package securitycmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/installcmd"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/vulncheck"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type auditOptions struct {
	*app.App
	members app.MemberFlags
	fixer   installcmd.Fixer
	global  bool
	fix     bool
	strict  bool
	level   string
	omit    string
	ignore  []string
}

// NewAudit makes mcpm audit.
func NewAudit(a *app.App) *cobra.Command {
	o := &auditOptions{App: a}
	c := &cobra.Command{
		Use:   "audit",
		Short: "Check servers for known vulnerabilities",
		Long: "Compares the locked servers and all their packages with the hub's advisories, its recalls, and its copy of\n" +
			"OSV. The comparison runs on this machine and works with --offline; the hub does not learn what is installed.\n" +
			"Without a hub, it sends the names and versions of the packages to OSV, and keeps the answers for --offline.\n\n" +
			"--fix moves affected servers and packages to versions without the problem, within the ranges in mcp.json.\n" +
			"To accept an advisory, add it to mcpm-exceptions.json next to mcp.json, with an id, a reason, and a date in until.\n" +
			"The exit code is 1 if something at or above --audit-level remains, and 5 if nothing could be checked.\n" +
			"In a project, the servers for all projects are shown, too, but only count with -g. --json and --fix use one scope.",
		Example: "  mcpm audit\n  mcpm audit --fix\n  mcpm audit --audit-level high --omit dev --json",
		Args:    cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 || (len(args) == 1 && args[0] != "fix") {
				return app.Usage("mcpm audit takes no names; it checks all servers of the project").WithHint("mcpm audit --help")
			}

			o.fix = o.fix || len(args) == 1

			return o.run(c.Context())
		},
	}
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "only servers installed for all projects")
	c.Flags().BoolVar(&o.fix, "fix", false, "install versions that are not affected")
	c.Flags().StringVar(&o.level, "audit-level", "low", "lowest `SEVERITY` that fails: low, medium, high, critical, or none")
	c.Flags().StringVar(&o.omit, "omit", "", "skip the servers of a `TYPE`: dev")
	c.Flags().StringSliceVar(&o.ignore, "ignore", nil, "accept these `ADVISORIES` for this run only; not for malware")
	c.Flags().BoolVar(&o.strict, "strict", false, "also fail if advisories are missing or outdated")
	o.fixer.FixFlags(a, c)

	return c
}

// threshold returns the rank of the lowest severity that fails.
func (o *auditOptions) threshold() (int, error) {
	switch {
	case o.omit != "" && o.omit != "dev":
		return 0, app.Usage("--omit: %q is not a type of dependency", o.omit).WithHint("use --omit dev")
	case o.fixer.Force && !o.fix:
		return 0, app.Usage("--force requires --fix").WithHint("mcpm audit --fix --force")
	case o.level == "none":
		return core.Critical.Rank() + 1, nil
	}

	risk, err := core.ParseRisk(o.level)

	return risk.Rank(), err
}

func (o *auditOptions) run(ctx context.Context) error {
	threshold, err := o.threshold()
	if err != nil {
		return err
	}

	if !o.members.Any() {
		if o.global, err = o.ChooseScope(o.global); err != nil {
			return err
		}
	}

	restore := o.CollectLess(800) // Collecting garbage would take a quarter of the time.
	defer restore()

	scopeChosen := o.global || o.AtHome() || o.members.Any()
	needsOneScope := o.JSON || o.fix

	if scopeChosen || needsOneScope || o.GlobalServers() == 0 {
		return o.audit(ctx, threshold)
	}

	return o.auditBoth(ctx, threshold)
}

// auditBoth audits the project and then the servers for all projects. Only the project decides the exit code, because
// that must be the same on every machine that has the project.
func (o *auditOptions) auditBoth(ctx context.Context, threshold int) error {
	o.IO.Printf("%s\n", o.IO.Bold("This project"))

	outcome := o.audit(ctx, threshold)
	if !isPrinted(outcome) {
		return outcome
	}

	o.IO.Printf("\n%s\n", o.IO.Bold("All projects"))

	leave := o.UseGlobal()
	defer leave()

	o.global = true

	if err := o.audit(ctx, threshold); !isPrinted(err) && ctx.Err() == nil {
		o.IO.Warnf("skipped the servers for all projects: %s", progress.Clean(err.Error()))
	}

	return cmp.Or(ctx.Err(), outcome)
}

// isPrinted reports whether an audit has printed its result, and err is at most its exit code.
func isPrinted(err error) bool {
	_, printed := errors.AsType[*app.ExitError](err)
	return err == nil || printed
}

// audit checks one scope, and prints the result.
func (o *auditOptions) audit(ctx context.Context, threshold int) error {
	auditor, err := o.Admission().Auditor()
	if err != nil {
		return err
	}
	defer auditor.Close()

	selection, err := o.selectServers()
	if err != nil {
		return err
	}

	if auditor.Exceptions, err = o.exceptions(selection.Project); err != nil {
		return err
	}

	auditor.WithOSV = o.WithoutHub()
	audit := &vulncheck.Audit{
		Selection: selection,
		Checker:   o.Admission(),
		Auditor:   auditor,
		Hubs:      admission.HubsOf(auditor, selection.Lock.Servers),
		OSV:       o.OSV,
	}
	stale := audit.Update(ctx)

	if err := ctx.Err(); err != nil {
		return err
	}

	if err := audit.HaveData(stale); err != nil && !auditor.WithOSV {
		return err
	}

	out, err := audit.Check(ctx)
	if err != nil {
		return err
	}

	if o.fix && len(out.Findings) > 0 {
		out, err = o.repair(ctx, audit, out)
		if err != nil {
			return err
		}
	}

	if err := audit.AddUnusedExceptions(out); err != nil {
		return err
	}

	if err := o.Admission().LogAccepted(out.Excepted); err != nil {
		return err
	}

	if stale != nil && core.KindOf(stale) != core.NotFound && core.KindOf(stale) != core.Integrity {
		out.Gaps = append(out.Gaps, "used the advisories on this machine: "+stale.Error())
	}

	source, err := o.Verdicts()
	if err != nil {
		return err
	}

	audit.AddVerdicts(ctx, source, out)
	o.show(out)
	o.advise(ctx, audit, out)
	o.adviseException(auditor.Home, out, threshold)

	if o.fix {
		o.MentionGlobal(selection.Project, "audit")
	}

	switch {
	case slices.ContainsFunc(out.Findings, func(f recalls.Finding) bool { return f.Risk().Rank() >= threshold }):
		return app.Silent(app.ExitNo)
	case core.KindOf(stale) == core.Integrity:
		return app.Silent(app.CodeOf(stale))
	case out.Nothing || (o.strict && len(out.Gaps) > 0):
		return app.Silent(app.CodeOf(core.Errorf(core.Unavailable, "incomplete")))
	}

	return nil
}

// exceptions returns the exceptions from files and from --ignore.
func (o *auditOptions) exceptions(project store.Project) ([]findings.Exception, error) {
	all, err := recalls.ReadExceptions(o.Machine(), project, o.Now())
	if err != nil {
		return nil, err
	}

	for _, id := range o.ignore {
		if !osv.IsID(id) {
			return nil, app.Usage("--ignore: %.100q is not the ID of an advisory", id).WithHint("mcpm audit --ignore CVE-2026-1234")
		}

		all = append(all, findings.Exception{
			ID:     id,
			Reason: "ignored for this run",
			Until:  o.Now().UTC().Format(time.DateOnly),
			Source: findings.ByUser,
		})
	}

	return all, nil
}

// selectServers returns the selected servers.
func (o *auditOptions) selectServers() (*vulncheck.Selection, error) {
	scope, err := o.members.Select(o.App, o.global, workspaces.Whole)
	if err != nil {
		return nil, err
	}

	selection, err := vulncheck.Select(scope, o.omit == "dev")
	if err != nil {
		return nil, err
	}

	empty := len(selection.Lock.Servers)+selection.Omitted == 0
	if empty && scope.All[0].Text == nil && !o.global {
		return nil, core.Errorf(core.Unavailable, "nothing was checked: there is no mcp.json in %s or its parent directories", o.Dir).
			WithHint("run it in a project")
	}

	return selection, nil
}

// repair installs what fixes findings, and returns what remains.
func (o *auditOptions) repair(ctx context.Context, audit *vulncheck.Audit, before *vulncheck.Result) (*vulncheck.Result, error) {
	changes, err := o.fixer.Fix(ctx, o.App, &o.members, o.global, audit.FixRequest(before))
	if err != nil {
		return nil, err
	}

	audit.Selection, err = o.selectServers()
	if err != nil {
		return nil, err
	}

	after, err := audit.Check(ctx)
	if err != nil {
		return nil, err
	}

	after.Changes = changes
	after.Fixed = max(len(before.Findings)-len(after.Findings), 0)

	return after, nil
}
