package installcmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

func (pl *changePlan) printMerges(a *app.App, dryRun bool) {
	done := "Merged"
	if dryRun {
		done = "Would merge"
	}

	if pl.Merged {
		a.IO.Notef("%s both sides of the conflicts in %s.\n", done, store.LockFile)
	}

	if len(pl.NestedLocks) == 0 {
		return
	}

	var files []string
	for _, s := range pl.NestedLocks {
		files = append(files, s.Member+"/"+store.LockFile)
	}

	a.IO.Notef("%s\n", a.IO.Wrap(fmt.Sprintf("%s %s into the %s of the workspace.", done, core.List(files), store.LockFile), 0))
}

// files returns which mcp.json files changed: "mcp.json", or those of the members.
func (pl *changePlan) files() string {
	var out []string

	for _, pt := range pl.Selected {
		if len(pt.Edits) > 0 {
			out = append(out, pt.File())
		}
	}

	if len(out) == 0 {
		return store.ManifestFile
	}

	return core.List(out)
}

// changesManifestOnly reports whether only mcp.json changed, because the servers were already installed.
func (pl *changePlan) changesManifestOnly(verb string) bool {
	return verb == "install" && len(pl.Steps)+len(pl.Remove) == 0 && slices.ContainsFunc(pl.Selected, (*installer.Part).ChangesDependencies)
}

// printManifestOnly prints the result if only mcp.json changed.
func (pl *changePlan) printManifestOnly(a *app.App) {
	verb := "requires"
	if strings.Contains(pl.files(), " and ") {
		verb = "require"
	}

	a.IO.Notef("%s now %s %s, already installed. Undo with mcpm rollback%s.\n", pl.files(), verb, core.List(nameStrings(pl.Edited())), pl.Owner.Flag())
}

// printLocals lists the workspace members that are used as servers.
func (pl *changePlan) printLocals(a *app.App) {
	told := map[core.Name]bool{}

	for _, pt := range pl.Selected {
		for _, id := range slices.Sorted(maps.Keys(pt.Local)) {
			if !told[id] {
				a.IO.Printf("%s %s   %s\n", a.IO.Green("="), a.IO.Accent(id.String()), a.IO.Dim("is "+pt.Local[id]))
			}

			told[id] = true
		}
	}
}

// printRemoved prints the result if a server was only removed from mcp.json.
func (pl *changePlan) printRemoved(a *app.App, touched int) {
	text := fmt.Sprintf("%[2]s was removed from %[1]s.", pl.files(), core.List(nameStrings(pl.Edited())))
	nothing := touched == 0

	for _, id := range pl.Edited() {
		if stays := pl.StillNeeded(id); stays != "" {
			text = text + " " + stays
			nothing = false
		}
	}

	if nothing {
		text += " It was not installed."
	}

	a.IO.Notef("%s Undo with mcpm rollback%s.\n", text, pl.Owner.Flag())
}

// PrintOutOfRange prints the newer versions outside of the ranges in mcp.json, and how to install them.
func (pl *changePlan) PrintOutOfRange(a *app.App, latest bool) {
	for _, b := range pl.OutOfRange {
		f := b.Flag
		if b.Dev {
			f += " -D"
		}

		if latest {
			a.IO.Notef("%s was not updated: %s conflicts with other servers. For details, run mcpm update%s %s --latest\n", b.Name, b.Version, b.Flag, b.Name)
			continue
		}

		a.IO.Notef("%s\n", fmt.Sprintf("%s %s is available, outside the range %s. To install it: mcpm install%s %s@%s",
			b.Name, b.Version, b.Range, f, b.Name, installer.RangeLike("", b.Version)))
	}
}

func nameStrings(names []core.Name) []string {
	var out []string
	for _, n := range names {
		out = append(out, n.String())
	}

	return out
}
