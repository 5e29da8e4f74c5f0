package installcmd

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// showAccess prints what a new server can access on this machine, and what it needs from the user. It never shortens a
// list, because the part that it left out could be the harmful one.
func (pl *changePlan) showAccess(ctx context.Context, a *app.App, st installer.Step, confined bool) {
	m := st.New.Manifest
	preview := pl.preview(ctx, a, st)
	p := preview.Permissions

	away := declared.RemoteHosts(m)
	switch {
	case len(away) > 0:
		showFact(a, "Runs at", declared.RemoteInWords(away))
	case !confined:
		showWarning(a, "Access", "all your files, programs, and the network: it runs without a sandbox")
	default:
		showFact(a, "Network", declared.HostsInWords(p.Network.Outbound))
		showFact(a, "Files", declared.FilesInWords(p.Filesystem, a.Env.UserHome)+" (sandboxed)")

		if p.Subprocess {
			showFact(a, "Programs", "can start other programs")
		}
	}

	needed, optional := declared.ValuesInWords(m, preview.Set)
	// An untried server of the starter catalog that needs no token uses OAuth.
	if len(needed) == 0 && st.New.Registry == store.Starter && st.New.Trust.Untried {
		needed = append(needed, "a sign-in: mcpm auth"+pl.Owner.Flag()+" "+pl.shortNames(a)(st.ID().String()))
	}

	showFact(a, "Needs", strings.Join(needed, ", "))
	showFact(a, "Optional", strings.Join(optional, ", "))
	showFact(a, "Variables", strings.Join(p.Environment, ", "))
}

// preview returns the permissions of a server with the values that it will get, unless the user enters others.
func (pl *changePlan) preview(ctx context.Context, a *app.App, st installer.Step) launcher.Preview {
	in := &launcher.Installed{
		Name:     st.ID(),
		Project:  pl.PartOf(st.ID()).Project,
		Locked:   pl.Next.Servers[st.ID()],
		Manifest: st.New.Manifest,
	}

	return a.Launcher().Preview(ctx, in, pl.setupOf(st.ID()).values)
}
