// Package auditcmd is mcpm audit, which compares the lockfile with known vulnerabilities and recalls, and the warnings of
// other commands about them.
package auditcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/advisory"
	"github.com/mcphub/mcphub/internal/advisory/local"
	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/installcmd"
	"github.com/mcphub/mcphub/internal/cli/recall"
	"github.com/mcphub/mcphub/internal/cli/workspaces"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/spf13/cobra"
)

type options struct {
	*app.App
	members workspaces.MemberFlags
	fixer   installcmd.Fixer
	global  bool
	fix     bool
	strict  bool
	level   string
	omit    string
}

// New makes mcpm audit.
func New(a *app.App) *cobra.Command {
	o := &options{App: a}
	c := &cobra.Command{
		Use:   "audit",
		Short: "Check servers for known vulnerabilities",
		Long: "Compares the locked servers and all their packages with the hub's advisories, its recalls, and its copy of\n" +
			"OSV. The comparison runs on this machine and works with --offline; the hub does not learn what is installed.\n\n" +
			"--fix moves affected servers and packages to versions without the problem, within the ranges in mcp.json.\n" +
			"The exit code is 1 if something at or above --audit-level remains.",
		Example: "  mcpm audit\n  mcpm audit --fix\n  mcpm audit --audit-level high --omit dev --json",
		Args:    cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 1 || len(args) == 1 && args[0] != "fix" {
				return app.Usage("mcpm audit takes no names; it checks all servers of the project").WithHint("mcpm audit --help")
			}

			o.fix = o.fix || len(args) == 1 // as in npm

			return o.run(c.Context())
		},
	}
	o.members.Flags(c)
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use servers installed for all projects")
	c.Flags().BoolVar(&o.fix, "fix", false, "install versions that are not affected")
	c.Flags().StringVar(&o.level, "audit-level", "low", "lowest `SEVERITY` that fails: low, medium, high, critical, or none")
	c.Flags().StringVar(&o.omit, "omit", "", "skip the servers of a `TYPE`: dev")
	c.Flags().BoolVar(&o.strict, "strict", false, "also fail if advisories are missing or outdated")
	o.fixer.Flags(a, c)

	return c
}

// threshold returns the rank of the lowest severity that fails.
func (o *options) threshold() (int, error) {
	switch {
	case o.omit != "" && o.omit != "dev":
		return 0, app.Usage("--omit: %q is not a type of dependency", o.omit).WithHint("use --omit dev")
	case o.fixer.Force && !o.fix:
		return 0, app.Usage("--force requires --fix").WithHint("mcpm audit --fix --force")
	case o.level == "none":
		return hub.Critical.Rank() + 1, nil
	}

	risk, err := hub.ParseRisk(o.level)

	return risk.Rank(), err
}

func (o *options) run(ctx context.Context) error {
	threshold, err := o.threshold()
	if err != nil {
		return err
	}

	defer debug.SetGCPercent(debug.SetGCPercent(800)) // collecting would take a quarter of the time

	auditor, err := recall.Auditor(o.App)
	if err != nil {
		return err
	}
	defer auditor.Close()

	project, lock, err := o.read()
	if err != nil {
		return err
	}

	hubs := o.hubsOf(auditor, lock)
	stale := o.update(ctx, hubs)

	if err := cmp.Or(ctx.Err(), o.haveData(hubs, stale)); err != nil {
		return err
	}

	out, err := o.check(auditor, project, lock, hubs)
	if err == nil && o.fix && len(out.findings) > 0 {
		out, err = o.repair(ctx, auditor, out, lock, hubs)
	}

	if err != nil {
		return err
	}

	if stale != nil && hub.KindOf(stale) != hub.NotFound && hub.KindOf(stale) != hub.Integrity {
		out.Gaps = append(out.Gaps, "used the advisories on this machine: "+stale.Error())
	}

	o.show(out)

	switch {
	case slices.ContainsFunc(out.findings, func(f local.Finding) bool { return f.Risk().Rank() >= threshold }):
		return app.Silent(app.ExitNo)
	case hub.KindOf(stale) == hub.Integrity:
		return app.Silent(app.CodeOf(stale))
	case o.strict && len(out.Gaps) > 0:
		return app.Silent(app.CodeOf(hub.Errorf(hub.Unavailable, "incomplete")))
	}

	return nil
}

// read returns the selected servers.
func (o *options) read() (install.Project, *install.Lockfile, error) {
	scope, err := o.members.Select(o.App, o.global, workspaces.Whole)
	if err != nil {
		return install.Project{}, nil, err
	}

	var lock *install.Lockfile

	if scope.Alone() {
		lock, err = local.ReadLockfile(scope.Owner.Lock())
	} else {
		lock, err = scope.Lock()
	}

	if err != nil {
		return scope.Owner, nil, err
	}

	if m := scope.All[0].Manifest; len(lock.Servers) == 0 && scope.Alone() && len(m.Dependencies)+len(m.DevDependencies) > 0 {
		return scope.Owner, nil, hub.Errorf(hub.NotFound, "no servers are locked in %s", scope.Owner.Lock()).WithHint("mcpm install%s", scope.Owner.Flag())
	}

	maps.DeleteFunc(lock.Servers, func(_ hub.Name, e *install.Locked) bool { return e.Dev && o.omit == "dev" })

	return scope.Owner, lock, nil
}

// hubsOf returns the hubs to ask: those that the settings name for the servers, and others that have answered before. The
// lockfile of a cloned repository could name any address.
func (o *options) hubsOf(auditor *local.Auditor, lock *install.Lockfile) (hubs []local.Kept) {
	configured := map[string]bool{}

	for id, e := range lock.Servers {
		_, all := auditor.Hubs(id, e)
		for _, url := range all {
			configured[url] = configured[url] || url == strings.TrimRight(auditor.Settings.RegistryFor(e.Of(id)), "/")
		}
	}

	for _, url := range slices.Sorted(maps.Keys(configured)) {
		kept := local.Of(auditor.Home, url)
		if state := kept.State(); configured[url] || state.HasList() {
			hubs = append(hubs, kept)
		}
	}

	return hubs
}

// update asks the hubs for news. It returns the most serious reason why some may be missing.
func (o *options) update(ctx context.Context, hubs []local.Kept) (stale error) {
	if o.Offline {
		return nil
	}

	for _, kept := range hubs {
		r, err := recall.Remote(o.App, kept.URL)
		if err == nil {
			err = r.Update(ctx, recall.Patience, local.Whole)
		}

		if state := kept.State(); hub.KindOf(err) == hub.NotFound && state.HasList() {
			err = hub.Errorf(hub.Unavailable, "%s no longer offers its advisories", kept.URL)
		}

		if hub.KindOf(err) == hub.Integrity && kept.Doubt(o.Now()) == "" { // otherwise it is one of the gaps
			o.IO.Warnf("%v", err)
		}

		if err != nil && (stale == nil || hub.KindOf(stale) == hub.NotFound || hub.KindOf(err) == hub.Integrity) {
			stale = err
		}
	}

	return stale
}

// haveData fails if nothing at all can be checked.
func (o *options) haveData(hubs []local.Kept, stale error) error {
	switch {
	case len(hubs) == 0 || slices.ContainsFunc(hubs, func(k local.Kept) bool { state := k.State(); return state.HasList() }):
		return nil
	case o.Offline:
		return hub.Errorf(hub.Unavailable, "this machine has no advisories from %s yet", hubs[0].URL).WithHint("run mcpm audit once without --offline")
	case hub.KindOf(stale) == hub.NotFound:
		return hub.Errorf(hub.Unavailable, "nothing was checked: the hub at %s has no advisories", hubs[0].URL).WithHint("ask its operator to update mcphub")
	}

	return stale
}

// check compares all servers with what is kept.
func (o *options) check(auditor *local.Auditor, project install.Project, lock *install.Lockfile, hubs []local.Kept) (*outcome, error) {
	out := &outcome{project: project, Servers: len(lock.Servers), Gaps: []string{}}
	unchecked := map[string]int{}

	var unlisted []string

	for _, id := range lock.Names() {
		r, err := auditor.Check(id, lock.Servers[id])
		if err != nil {
			return nil, err
		}

		out.findings, out.Packages = append(out.findings, r.Findings...), out.Packages+r.Packages

		for ecosystem, n := range r.Unchecked {
			unchecked[ecosystem] += n
		}

		if !r.AsOf.IsZero() && (out.AsOf.IsZero() || r.AsOf.Before(out.AsOf)) {
			out.AsOf = r.AsOf
		}

		if !r.Listed {
			unlisted = append(unlisted, id.String())
		}

		if r.Opaque {
			out.Opaque = append(out.Opaque, id.String())
		}
	}

	gap := func(format string, args ...any) { out.Gaps = append(out.Gaps, fmt.Sprintf(format, args...)) }

	for _, kept := range hubs {
		if doubt := kept.Doubt(o.Now()); doubt != "" {
			gap("%s", doubt)
		}

		if n := kept.State().List.Omitted; n > 0 {
			gap("the list from %s has no room for %d of its advisories; see %[1]s/security/advisories", kept.URL, n)
		}
	}

	if len(unlisted) > 0 {
		gap("no advisories are known from the hub of %s", hub.List(unlisted))
	}

	for _, ecosystem := range slices.Sorted(maps.Keys(unchecked)) {
		gap("%s not checked: there is no advisory database for %s from the hub", hub.Plural(unchecked[ecosystem], "package"), ecosystem)
		out.Packages -= unchecked[ecosystem]
	}

	if !out.AsOf.IsZero() && o.Now().Sub(out.AsOf) > advisory.MaxAge {
		gap("the advisory database is outdated: it is from %s", out.AsOf.UTC().Format(time.DateOnly))
	}

	return out, nil
}
