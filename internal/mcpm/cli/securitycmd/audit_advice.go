package securitycmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/vulncheck"
)

// advise says what to do next. It recommends --fix or --force only for a fix that it has seen. It does not ask a hub for versions,
// which would tell the hub what is installed.
func (o *auditOptions) advise(ctx context.Context, audit *vulncheck.Audit, out *vulncheck.Result) {
	if !o.advises() || len(out.Findings) == 0 {
		return
	}

	g := out.Scope.Flag()
	command := "mcpm audit" + g + " --fix"
	worst := &out.Findings[max(slices.IndexFunc(out.Findings, func(f recalls.Finding) bool { return f.Recalls() }), 0)]
	remove := fmt.Sprintf("mcpm uninstall%s %s", g, worst.Server)

	if _, direct := audit.Ranges[worst.Server]; !direct {
		remove = fmt.Sprintf("uninstall the server that requires it; mcpm info %s names that one", worst.Server)
	}

	if o.fix {
		if i := slices.IndexFunc(out.Findings, func(f recalls.Finding) bool { return o.fixer.OutOfRange[f.Server] != "" }); i >= 0 {
			id := out.Findings[i].Server
			o.IO.Notef("No fix fits the ranges in mcp.json. To move %s to %s, which may have breaking changes, run %s --force\n", id, o.fixer.OutOfRange[id], command)
		} else {
			o.IO.Notef("No fixed version is available. Ask the publisher, or remove the server: %s\n%s", remove, otherServersLine(out, worst.Server))
		}

		return
	}

	inRange, beyond := audit.FixedServers(out)

	switch {
	case inRange || audit.Relocks(ctx, o.Packages(), out):
		o.IO.Notef("To install fixed versions, run %s\n", command)
	case beyond:
		o.IO.Notef("The fixed version is outside of the range in mcp.json. To install it, run %s --force\n", command)
	case o.Offline:
		o.IO.Notef("To learn whether a fix can be installed, run mcpm audit%s without --offline.\n", g)
	default:
		look := "mcpm outdated" + g
		if name := worst.Locked.Of(worst.Server); !name.Unlisted() { // An older version can replace a recalled one.
			look = fmt.Sprintf("mcpm info %s --versions", name)
		}

		o.IO.Notef("This needs another version of %s. To look for one: %s\nTo remove it: %s\n%s", worst.Server, look, remove, otherServersLine(out, worst.Server))
	}
}

func (o *auditOptions) advises() bool {
	dryRun := o.fix && o.fixer.DryRun
	return !o.JSON && o.IO.Verbosity >= 0 && !dryRun
}

// adviseException shows the exception that would accept the first finding that fails the audit.
func (o *auditOptions) adviseException(h store.Home, out *vulncheck.Result, threshold int) {
	i := slices.IndexFunc(out.Findings, func(f recalls.Finding) bool { return f.Acceptable() && f.Risk().Rank() >= threshold })
	if !o.advises() || i < 0 {
		return
	}

	if lines := recalls.HowToAccept(h, out.Scope, &out.Findings[i], o.Now()); lines != nil {
		o.IO.Notef("Or, %s\n  %s\n", progress.Clean(lines[0]), progress.Clean(lines[1]))
	}
}

// otherServersLine returns a line that names the other servers with findings, or "".
func otherServersLine(out *vulncheck.Result, first core.Name) string {
	var names []string

	for _, f := range out.Findings {
		if f.Server != first {
			names = append(names, f.Server.String())
		}
	}

	if len(names) == 0 {
		return ""
	}

	return "The same goes for " + core.Some(slices.Compact(names), 10) + ".\n"
}
