package installcmd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/history"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
)

// Execute shows a plan, asks, downloads, and then writes the lockfile, mcp.json, and the files of AI applications, in
// this order. Until the first write, an interruption changes nothing. Each write is atomic.
func (o *changeOptions) Execute(ctx context.Context, a *app.App, pl *changePlan) error {
	if err := refuseRemovingRequired(a, pl); err != nil {
		return err
	}

	pl.printOptions(a)

	if err := pl.chooseSandboxes(ctx, a); err != nil {
		return err
	}

	asking := pl.announce(a)

	cleared, err := o.review(ctx, a, pl, asking)
	if err != nil {
		return err
	}

	if err := o.consent(ctx, a, pl, asking); err != nil {
		return err
	}

	if err := pl.Check(); err != nil {
		return err
	}

	if o.DryRun {
		return nil
	}

	a.WhileAsking(func(ctx context.Context, ask func() error) error { return o.whileAsking(ctx, a, pl, ask) })

	if err := pl.sandboxes.Confirm(ctx, o.Asks(a)); err != nil {
		return err
	}

	if err := a.Managed().Accept(o.shownValues); err != nil {
		return err
	}

	if err := a.Installer().Fetch(ctx, cleared); err != nil {
		return err
	}

	if err := o.confirmOutside(ctx, a, pl); err != nil {
		return err
	}

	// Recalls are checked again, because the download has revealed the packages. This must happen before a server gets secrets.
	cleared, _, err = o.refuseRecalls(ctx, a, pl)
	if err != nil {
		return err
	}

	if !o.Trying || !a.NoSandbox { // When trying a server, --sandbox=false applies to this run only, so it is not saved.
		if err := pl.sandboxes.Keep(); err != nil {
			return err
		}
	}

	if err := pl.grantProposals(o.ProjectLock.Home); err != nil {
		return err
	}

	if err := o.setUp(ctx, a, pl); err != nil {
		return err
	}

	if err := cleared.Commit(ctx, a.Now(), o.historyReason(pl)); err != nil {
		return err
	}

	return pl.storeSetups(ctx, a, o.ProjectLock.Home)
}

// historyReason describes the change for the history.
func (o *changeOptions) historyReason(pl *changePlan) string {
	var what []string
	for _, st := range pl.Steps {
		what = append(what, st.ID().String()+" "+st.Version)
	}

	for _, name := range pl.Remove {
		what = append(what, name.String())
	}

	if len(what) == 0 {
		what = nameStrings(pl.Edited())
	}

	const told = 4
	if more := len(what) - told; more > 0 {
		what = append(what[:told], fmt.Sprintf("%d more", more))
	}

	return strings.TrimSpace(o.Verb + " " + strings.Join(what, ", "))
}

// installedJSON is one server in the output of install, update, and uninstall with --json.
type installedJSON struct {
	Name     string         `json:"name"`
	Server   string         `json:"server,omitempty"` // Server is the server behind an alias.
	Version  string         `json:"version"`
	Previous string         `json:"previous,omitempty"`
	By       string         `json:"publisher,omitempty"` // By is the publisher in the lockfile.
	Registry string         `json:"registry,omitempty"`  // Registry is the hub or catalog that describes it, as in the lockfile.
	Asks     []declared.Ask `json:"asks"`
	Tools    int            `json:"tools"`
	Members  []string       `json:"members,omitempty"` // Members holds the workspace members that depend on it.
	Started  *bool          `json:"started,omitempty"` // Started is missing if the server was not tried.
	Verified bool           `json:"verified"`          // Verified means that the version is in the transparency log of its hub.

	Verdict  core.Verdict   `json:"verdict,omitzero"`
	Security *wire.Security `json:"security,omitempty"` // Security is missing if no hub has scanned the version.
}

type hostJSON struct {
	Host   string `json:"host"`
	Path   string `json:"path"`
	Server string `json:"server,omitempty"`
	Key    string `json:"key,omitempty"`
	Action string `json:"action"`
	Error  string `json:"error,omitempty"`
}

type changeJSON struct {
	Installed []installedJSON        `json:"installed"`
	Removed   []string               `json:"removed"`
	Hosts     []hostJSON             `json:"hosts"`
	Beyond    []installer.OutOfRange `json:"beyond,omitempty"`
	DryRun    bool                   `json:"dryRun,omitempty"`
	Needs     []string               `json:"needs,omitempty"` // In a dry run, Needs lists the flags that accept the change without a question.
	Seconds   float64                `json:"seconds"`
}

// Report updates the AI applications, and prints what was done.
func (o *changeOptions) Report(ctx context.Context, a *app.App, pl *changePlan, begun time.Time) error {
	changes, err := o.updateHostFiles(a, pl)
	if err != nil {
		return err
	}

	if h, err := a.Store(); err == nil && !o.DryRun { // If the store cannot be opened, Execute has already reported it.
		if err := history.Of(h, pl.Owner).Finish(pl.Owner, a.Now(), o.historyReason(pl), pl.Generation); err != nil {
			return err
		}
	}

	if o.Verb != "uninstall" {
		for _, pt := range pl.Selected {
			warnLacking(a, pt.Project, pl.Next)
		}
	}

	seconds := (a.Now().Sub(begun) - o.waited).Seconds()
	if a.JSON {
		ans := pl.answer(changes, o.DryRun, seconds)
		if o.DryRun {
			ans.Needs, _ = pl.neededFlags()
		}

		app.PrintJSON(a.IO, ans)

		return nil
	}

	short := pl.shortNames(a)

	for _, st := range pl.Steps {
		label := short(stepLabel(st))
		a.IO.Printf("%s %s%s\n", a.IO.Green("+"), a.IO.Accent(label), pl.counts(a, st, label))
	}

	for _, name := range pl.Remove {
		a.IO.Printf("%s %s %s\n", a.IO.Red("-"), short(name.String()), pl.Lock.Servers[name].Version)
	}

	if o.Verb == "install" {
		pl.printLocals(a)
	}

	a.PrintHostChanges(changes, o.DryRun)

	if o.Verb == "install" && !o.noHosts && len(changes) == 0 {
		pl.printNoHost(a)
	}

	o.printMissing(ctx, a, pl)
	pl.printMerges(a, o.DryRun)
	printSummary(a, pl, changes, o.DryRun, seconds, o.Verb)

	return nil
}

// shortNames gives the servers of a plan the short names that they have while they are installed.
func (pl *changePlan) shortNames(a *app.App) func(string) string {
	changing := slices.Clone(pl.Remove)
	for _, st := range pl.Steps {
		changing = append(changing, st.ID())
	}

	return a.ShortNamesWith(changing...)
}

// stepLabel returns the name of the server, and for an alias also the server behind it.
func stepLabel(st installer.Step) string {
	if st.Name != st.ID() {
		return fmt.Sprintf("%s -> %s %s", st.ID(), st.Name, st.Version)
	}

	return st.ID().String() + " " + st.Version
}

// counts returns what follows the name of an installed server: its previous version, and its numbers of tools, resources, and
// prompts.
func (pl *changePlan) counts(a *app.App, st installer.Step, label string) string {
	d := st.New.Detail

	var parts []string

	for _, c := range []struct {
		n    int
		noun string
	}{{pl.toolCount(st), "tool"}, {d.Skills, "skill"}, {d.Resources, "resource"}, {d.Prompts, "prompt"}} {
		if c.n > 0 {
			parts = append(parts, core.Plural(c.n, c.noun))
		}

		if c.noun == "tool" && c.n > 0 && c.n == d.Tools && st.New.Manifest != nil {
			parts[len(parts)-1] += phrase.Tokens(core.ToolTokens(manifest.CapabilitiesOf(st.New.Manifest)))
		}
	}

	if st.Previous != nil && st.Previous.Version != st.Version {
		parts = append([]string{"was " + st.Previous.Version}, parts...)
	}

	if len(parts) == 0 {
		return ""
	}

	text := strings.Join(parts, ", ")
	if a.IO.OutTTY && a.IO.Width > 0 && len("+ "+label+"   "+text) > a.IO.Width { // The terminal would break the line inside a word.
		return "\n  " + a.IO.Dim(text)
	}

	return "   " + a.IO.Dim(text)
}

// printSummary prints the end of a change: a note if the project or the scope may be unexpected, and then one line that says what
// was done. The first matching case of the switch decides that line.
func printSummary(a *app.App, pl *changePlan, changes []hostconfig.Change, dryRun bool, seconds float64, verb string) {
	touched := 0

	for _, c := range changes {
		if c.Action == "added" || c.Action == "updated" || c.Action == "removed" {
			touched++
		}
	}

	if p := a.FindProject(); !pl.Owner.Global && p.Dir != filepath.Clean(a.Dir) && len(pl.Steps)+len(pl.Remove)+len(pl.Edited()) > 0 {
		a.IO.Notef("  Project: %s (a parent directory)\n", p.Dir)

		if verb == "install" {
			a.IO.Notef("  For a separate project here, first create an mcp.json that contains {}.\n")
		}
	}

	if a.AtHome() && !a.Everywhere && len(pl.Steps) > 0 {
		a.IO.Notef("  Scope: all projects, because %s is not a project. To make it one, add -C with its path.\n", a.Dir)
	}

	switch {
	case dryRun && len(pl.Steps)+len(pl.Remove)+touched > 0:
		a.IO.Notef("No changes were made (--dry-run).%s\n", pl.scriptHint())
	case verb == "uninstall" && len(pl.Remove) == 0 && len(pl.Edited()) > 0 && !dryRun:
		pl.printRemoved(a, touched)
	case pl.changesManifestOnly(verb) && !dryRun:
		pl.printManifestOnly(a)
	case len(pl.Steps) == 0 && len(pl.Remove) == 0 && touched == 0:
		if len(pl.Next.Servers) == 0 {
			a.IO.Notef("mcp.json has no servers. To find some, run mcpm search WORDS.\n")
			return
		}

		a.IO.Notef("%s up to date.\n", isAre(len(pl.Next.Servers), "server"))
	case verb == "uninstall", len(pl.Steps) == 0 && len(pl.Remove) > 0:
		a.IO.Notef("Removed %s%s. Undo with mcpm rollback%s.\n", pl.servers(len(pl.Remove)), durationSuffix(seconds), pl.Owner.Flag())
	case len(pl.failedServers()) > 0:
		a.IO.Notef("Added %s, but %s did not start. To try again: mcpm test%s %s. Undo with mcpm rollback%[3]s.\n",
			core.Plural(len(pl.Steps), "server"), core.List(pl.failedServers()), pl.Owner.Flag(), pl.failedServers()[0])
	case verb == "update" && len(pl.Steps) > 0:
		a.IO.Notef("Updated %s%s. Undo with mcpm rollback%s.\n", pl.servers(len(pl.Steps)), durationSuffix(seconds), pl.Owner.Flag())
	case len(pl.Steps) == 0:
		a.IO.Notef("%s up to date.\n", isAre(len(pl.Next.Servers), "server"))
	default:
		a.IO.Notef("Installed %s%s. Undo with mcpm rollback%s.\n", pl.servers(len(pl.Steps)), durationSuffix(seconds), pl.Owner.Flag())
	}
}

// servers counts servers, and says if they are for all projects.
func (pl *changePlan) servers(n int) string {
	if pl.Owner.Global {
		return core.Plural(n, "server") + " for all projects"
	}

	return core.Plural(n, "server")
}

// durationSuffix returns " in 1.2 s" for the summary, or "" if the command was too fast to notice.
func durationSuffix(seconds float64) string {
	if seconds < 0.1 {
		return ""
	}

	return fmt.Sprintf(" in %.1f s", seconds)
}

func isAre(n int, noun string) string {
	if n == 1 {
		return "1 " + noun + " is"
	}

	return core.Plural(n, noun) + " are"
}

func (pl *changePlan) answer(changes []hostconfig.Change, dryRun bool, seconds float64) changeJSON {
	out := changeJSON{
		Installed: []installedJSON{},
		Removed:   []string{},
		Hosts:     []hostJSON{},
		Beyond:    pl.OutOfRange,
		DryRun:    dryRun,
		Seconds:   seconds,
	}
	for _, st := range pl.Steps {
		j := installedJSON{
			Name:    st.ID().String(),
			Version: st.Version,
			By:      pl.Next.Servers[st.ID()].Publisher,
			Asks:    declared.Asks(st.New.Manifest),
			Tools:   pl.toolCount(st),
			Members: pl.Next.Servers[st.ID()].Members,
		}
		j.Registry = st.New.Registry
		j.Verified = st.New.Trust.Logged != nil
		j.Security = st.New.Security
		j.Verdict = st.New.Verdict

		if st.Name != st.ID() {
			j.Server = st.Name.String()
		}

		if st.Previous != nil && st.Previous.Version != st.Version {
			j.Previous = st.Previous.Version
		}

		if st.Started || st.Failure != nil {
			j.Started = &st.Started
		}

		if j.Asks == nil {
			j.Asks = []declared.Ask{}
		}

		out.Installed = append(out.Installed, j)
	}

	for _, n := range pl.Remove {
		out.Removed = append(out.Removed, n.String())
	}

	for _, c := range changes {
		j := hostJSON{Host: c.Host.ID, Path: c.Path, Key: c.Key, Action: c.Action}
		if c.Server != "" {
			j.Server = c.Server.String()
		}

		if c.Err != nil {
			j.Error = c.Err.Error()
		}

		out.Hosts = append(out.Hosts, j)
	}

	return out
}
