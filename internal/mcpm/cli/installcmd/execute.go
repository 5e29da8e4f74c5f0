package installcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/hostcmd"
	"github.com/mcphub/mcphub/internal/mcpm/cli/permissions"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
	"github.com/mcphub/mcphub/internal/mcpm/history"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"golang.org/x/sync/errgroup"
)

// execute shows a plan, asks, downloads, and then writes the lockfile, mcp.json, and the files of AI applications, in
// this order. Until the first write, an interruption changes nothing. Each write is atomic.
func (o *apply) execute(ctx context.Context, a *app.App, pl *plan) error {
	pl.tellOptions(a)

	if err := o.consent(ctx, a, pl); err != nil {
		return err
	}

	if err := pl.check(); err != nil || o.dryRun { // fail before the download
		return err
	}

	a.WhileAsking(func(ctx context.Context, ask func() error) error { return o.whileAsking(ctx, a, pl, ask) })

	if err := fetch(ctx, a, pl); err != nil {
		return err
	}

	if _, err := o.refuseRecalls(ctx, a, pl); err != nil { // before a server gets secrets
		return err
	}

	if err := o.setUp(ctx, a, pl); err != nil {
		return err
	}

	if err := pl.check(); err != nil { // the files may have changed during the download
		return err
	}

	lock, err := pl.next.Bytes()
	if err != nil {
		return err
	}

	if err := ctx.Err(); err != nil {
		return err
	}

	h, err := a.Store()
	if err != nil {
		return err
	}

	log := history.Of(h, pl.owner)
	if err := log.Witness(pl.owner, a.Now()); err != nil {
		return err
	}

	if pl.generation, err = log.Current(); err != nil {
		return err
	}

	if old, err := pl.lock.Bytes(); err != nil || string(old) != string(lock) || len(pl.lock.Servers) == 0 || len(pl.strays) > 0 || pl.merged {
		if err := store.WriteFile(pl.owner.Lock(), lock, 0o644); err != nil {
			return err
		}
	}

	for _, pt := range pl.parts {
		if !slices.Contains(pl.on, pt) && len(pt.options) == 0 {
			continue
		}

		if err := pt.save(); err != nil {
			return err
		}
	}

	if err := pl.dropStrays(); err != nil {
		return err
	}

	var writes errgroup.Group // each waits for the disk

	writes.Go(func() error { return h.Remember(pl.owner) })
	writes.Go(func() error { return h.AcceptOptions(pl.next) })

	_, err = log.Note(pl.owner, a.Now(), o.why(pl))
	if err = cmp.Or(err, writes.Wait()); err != nil {
		return err
	}

	for _, pt := range pl.on {
		if _, err := workspaces.Link(a, pt.Project, pt.local); err != nil {
			return err
		}
	}

	return pl.keepSetups(ctx, a, h)
}

// check makes sure that all mcp.json files can be edited before anything is written.
func (pl *plan) check() error {
	for _, pt := range pl.on {
		if err := pt.check(); err != nil {
			return err
		}
	}

	return nil
}

// why describes the change for the history.
func (o *apply) why(pl *plan) string {
	var what []string
	for _, st := range pl.steps {
		what = append(what, st.ID().String()+" "+st.Version)
	}

	for _, name := range pl.remove {
		what = append(what, name.String())
	}

	if len(what) == 0 {
		what = spell(pl.edited())
	}

	const told = 4
	if more := len(what) - told; more > 0 {
		what = append(what[:told], fmt.Sprintf("%d more", more))
	}

	return strings.TrimSpace(o.verb + " " + strings.Join(what, ", "))
}

// fetchAtOnce is the number of servers that are downloaded at the same time.
const fetchAtOnce = 16

// fetch downloads what the steps need. The first error stops the others.
func fetch(ctx context.Context, a *app.App, pl *plan) error {
	in := a.Installer() // shared, so that servers with the same packages share their downloads

	group, downloading := errgroup.WithContext(ctx)
	group.SetLimit(fetchAtOnce)

	for _, st := range pl.steps {
		group.Go(func() error {
			return named(in.Add(downloading, st.Name, st.new, pl.next.Servers[st.ID()], st.previous), st)
		})
	}

	return group.Wait()
}

func named(err error, st step) error {
	if k := core.KindOf(err); k == core.Integrity || k == core.NotFound || k == core.TooLarge || k == core.Invalid || k == core.Malformed || k == store.RefusedKind {
		e := core.Errorf(k, "%s %s: %s", st.ID(), st.Version, err.Error())

		var told *core.Error
		if errors.As(err, &told) {
			e.Issues = told.Issues
		}

		if told != nil && told.Hint != "" && (k == core.NotFound || k == core.Invalid || k == store.RefusedKind) { // not a fault of the publisher
			return e.WithHint("%s", told.Hint)
		}

		return e.WithHint("choose another version: mcpm info %s --versions", st.Name)
	}

	return err
}

// installedJSON is one server in the output of install, update, and uninstall with --json.
type installedJSON struct {
	Name     string            `json:"name"`
	Server   string            `json:"server,omitempty"` // the server behind an alias
	Version  string            `json:"version"`
	Previous string            `json:"previous,omitempty"`
	By       string            `json:"publisher,omitempty"` // publisher in the lockfile
	Asks     []permissions.Ask `json:"asks"`
	Tools    int               `json:"tools"`
	Members  []string          `json:"members,omitempty"` // workspace members that depend on it
	Started  *bool             `json:"started,omitempty"` // missing if it was not tried
	Verified bool              `json:"verified"`          // it is in the transparency log of its hub

	Security *wire.Security `json:"security,omitempty"` // missing if no hub has scanned it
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
	Installed []installedJSON `json:"installed"`
	Removed   []string        `json:"removed"`
	Hosts     []hostJSON      `json:"hosts"`
	Beyond    []beyond        `json:"beyond,omitempty"` // newer than the ranges in mcp.json
	DryRun    bool            `json:"dryRun,omitempty"`
	Needs     []string        `json:"needs,omitempty"` // with dryRun: the flags that accept it without a question
	Seconds   float64         `json:"seconds"`
}

// report updates the AI applications, and prints what was done.
func (o *apply) report(ctx context.Context, a *app.App, pl *plan, begun time.Time) error {
	changes, err := o.hostFiles(a, pl)
	if err != nil {
		return err
	}

	if h, err := a.Store(); err == nil && !o.dryRun { // execute has reported the error
		if err := history.Of(h, pl.owner).Finish(pl.owner, a.Now(), o.why(pl), pl.generation); err != nil {
			return err
		}
	}

	if o.verb != "uninstall" {
		for _, pt := range pl.on {
			TellLacking(a, pt.Project, pl.next)
		}
	}

	seconds := (a.Now().Sub(begun) - o.waited).Seconds()
	if a.JSON {
		ans := pl.answer(changes, o.dryRun, seconds)
		if o.dryRun {
			ans.Needs, _ = pl.needs()
		}

		app.PrintJSON(a.IO, ans)

		return nil
	}

	for _, st := range pl.steps {
		a.IO.Printf("%s %s%s\n", a.IO.Green("+"), a.IO.Accent(st.spelled()), counts(a, st))
	}

	for _, name := range pl.remove {
		a.IO.Printf("%s %s %s\n", a.IO.Red("-"), name, pl.lock.Servers[name].Version)
	}

	if o.verb == "install" {
		pl.tellLocals(a)
	}

	hostcmd.Tell(a, changes, o.dryRun)

	if o.verb == "install" && !o.noHosts && len(changes) == 0 {
		pl.tellNoHost(a)
	}

	tellMissing(ctx, a, pl)
	pl.tellStrays(a, o.dryRun)
	summary(a, pl, changes, o.dryRun, seconds, o.verb)

	return nil
}

// spelled returns the name of the server, and for an alias also the server behind it.
func (st step) spelled() string {
	if st.Name != st.ID() {
		return fmt.Sprintf("%s -> %s %s", st.ID(), st.Name, st.Version)
	}

	return st.ID().String() + " " + st.Version
}

func counts(a *app.App, st step) string {
	d := st.new.Detail

	var parts []string

	for _, c := range []struct {
		n    int
		noun string
	}{{d.Tools, "tool"}, {d.Resources, "resource"}, {d.Prompts, "prompt"}} {
		if c.n > 0 {
			parts = append(parts, core.Plural(c.n, c.noun))
		}

		if c.noun == "tool" && c.n > 0 && st.new.Manifest != nil {
			parts[len(parts)-1] += app.TokensText(app.Tokens(manifest.CapabilitiesOf(st.new.Manifest)))
		}
	}

	if st.previous != nil && st.previous.Version != st.Version {
		parts = append([]string{"was " + st.previous.Version}, parts...)
	}

	if len(parts) == 0 {
		return ""
	}

	text := strings.Join(parts, ", ")
	if a.IO.OutTTY && a.IO.Width > 0 && len("+ "+st.spelled()+"   "+text) > a.IO.Width { // the terminal would break the line inside a word
		return "\n  " + a.IO.Dim(text)
	}

	return "   " + a.IO.Dim(text)
}

func summary(a *app.App, pl *plan, changes []hostconfig.Change, dryRun bool, seconds float64, verb string) {
	touched := 0

	for _, c := range changes {
		if c.Action == "added" || c.Action == "updated" || c.Action == "removed" {
			touched++
		}
	}

	if p := store.FindProject(a.Dir); !pl.owner.Global && p.Dir != filepath.Clean(a.Dir) && len(pl.steps)+len(pl.remove)+len(pl.edited()) > 0 {
		a.IO.Notef("  Project: %s (a parent directory)\n", p.Dir)
	}

	switch {
	case dryRun && len(pl.steps)+len(pl.remove)+touched > 0:
		a.IO.Notef("No changes were made (--dry-run).%s\n", pl.answerNeeded())
	case verb == "uninstall" && len(pl.remove) == 0 && len(pl.edited()) > 0 && !dryRun:
		pl.tellTakenOut(a, touched)
	case pl.onlyNoted(verb) && !dryRun:
		pl.tellNoted(a)
	case len(pl.steps) == 0 && len(pl.remove) == 0 && touched == 0:
		if len(pl.next.Servers) == 0 {
			a.IO.Notef("mcp.json has no servers. To find some, run mcpm search WORDS.\n")
			return
		}

		a.IO.Notef("%s up to date.\n", isAre(len(pl.next.Servers), "server"))
	case verb == "uninstall", len(pl.steps) == 0 && len(pl.remove) > 0:
		a.IO.Notef("Removed %s%s. Undo with mcpm rollback%s.\n", core.Plural(len(pl.remove), "server"), took(seconds), pl.flag())
	case len(pl.failing()) > 0:
		a.IO.Notef("Added %s, but %s did not start. To try again: mcpm test%s %s. Undo with mcpm rollback%[3]s.\n",
			core.Plural(len(pl.steps), "server"), core.List(pl.failing()), pl.flag(), pl.failing()[0])
	case verb == "update" && len(pl.steps) > 0:
		a.IO.Notef("Updated %s%s. Undo with mcpm rollback%s.\n", core.Plural(len(pl.steps), "server"), took(seconds), pl.flag())
	case len(pl.steps) == 0:
		a.IO.Notef("%s up to date.\n", isAre(len(pl.next.Servers), "server"))
	default:
		a.IO.Notef("Installed %s%s. Undo with mcpm rollback%s.\n", core.Plural(len(pl.steps), "server"), took(seconds), pl.flag())
	}
}

// took says how long a command worked, if it was noticeable.
func took(seconds float64) string {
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

// flag returns the flag that selects the project in another command.
func (pl *plan) flag() string {
	if pl.owner.Global {
		return " -g"
	}

	return ""
}

func (pl *plan) answer(changes []hostconfig.Change, dryRun bool, seconds float64) changeJSON {
	out := changeJSON{Installed: []installedJSON{}, Removed: []string{}, Hosts: []hostJSON{}, Beyond: pl.beyond, DryRun: dryRun, Seconds: seconds}
	for _, st := range pl.steps {
		j := installedJSON{Name: st.ID().String(), Version: st.Version, By: pl.next.Servers[st.ID()].Publisher, Asks: permissions.Of(st.new.Manifest), Tools: st.new.Detail.Tools, Members: pl.next.Servers[st.ID()].Members}
		j.Verified, j.Security = st.new.Trust.Logged != nil, st.new.Security

		if st.Name != st.ID() {
			j.Server = st.Name.String()
		}

		if st.previous != nil && st.previous.Version != st.Version {
			j.Previous = st.previous.Version
		}

		if st.started || st.failure != nil {
			j.Started = &st.started
		}

		if j.Asks == nil {
			j.Asks = []permissions.Ask{}
		}

		out.Installed = append(out.Installed, j)
	}

	for _, n := range pl.remove {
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
