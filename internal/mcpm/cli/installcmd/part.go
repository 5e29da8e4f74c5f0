package installcmd

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/workspaces"
)

// part is one mcp.json of a plan. All files of a workspace are resolved together, but only the selected ones change.
type part struct {
	*workspaces.Part
	edits   []edit
	options map[core.Name]*manifest.Options // to write; empty ones are removed
	args    map[core.Name]string            // stored lists of arguments to record in "configured"
	local   map[core.Name]string            // the directories of workspace members that are used as servers
}

// edit adds, changes, or removes a dependency in mcp.json. Without a range, it removes it.
type edit struct {
	core.Spec
	dev bool
}

// newEdit returns an edit for a server under its own name or an alias.
func newEdit(id, server core.Name, rng string, dev bool) edit {
	e := edit{Spec: core.Spec{Name: server, Range: rng}, dev: dev}
	if id != server {
		e.Alias = string(id)
	}

	return e
}

// wanted returns the dependencies in mcp.json after the edits.
func (pt *part) wanted() (map[core.Name]core.Spec, map[core.Name]bool, error) {
	want, _, err := pt.Specs() // workspace members are not resolved, see locals
	if err != nil {
		return nil, nil, err
	}

	own, _ := core.ParseSpecs(pt.Manifest.Dependencies) // loadFile has already reported an unreadable file
	dev := map[core.Name]bool{}

	for n := range want {
		_, direct := own[n]
		dev[n] = !direct
	}

	for _, e := range pt.edits {
		delete(want, e.ID())
		delete(dev, e.ID())

		if _, local := core.LocalRange(e.Range); e.Range != "" && !local {
			want[e.ID()], dev[e.ID()] = e.Spec, e.dev
		}
	}

	return want, dev, nil
}

// locals finds the workspace members that mcp.json depends on after the edits.
func (pt *part) locals(s *workspaces.Selection) error {
	_, local, err := pt.Specs()
	if err != nil {
		return err
	}

	for _, e := range pt.edits {
		delete(local, e.ID())

		if _, ok := core.LocalRange(e.Range); ok {
			local[e.ID()] = e.Spec
		}
	}

	pt.local, err = s.Locals(local)

	return err
}

// roots returns the dependencies of the part for the resolver. ask replaces ranges by those in the command line.
func (pt *part) roots(ask map[core.Name]string) ([]resolve.Root, error) {
	want, dev, err := pt.wanted()
	if err != nil {
		return nil, err
	}

	var roots []resolve.Root

	lines := app.DependencyLines(pt.Text)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		r := resolve.Root{
			Name: want[name].Name, Alias: want[name].Alias, Range: want[name].Range, From: pt.String(), Flag: pt.Flag(), Dev: dev[name],
		}
		if n := lines[name]; n > 0 {
			r.Where = fmt.Sprintf("%s line %d", pt.File(), n)
		}

		if rng, ok := ask[name]; ok {
			r.Range, r.From, r.Where = rng, "", ""
		}

		roots = append(roots, r)
	}

	return roots, nil
}

// newText applies the edits to the text of an mcp.json, and keeps comments and order.
func (pt *part) newText(text []byte) ([]byte, error) {
	if text == nil {
		text = []byte("{}\n")
	}

	for _, e := range pt.edits {
		var err error
		if e.Range == "" {
			if text, err = manifest.RemoveDependency(text, e.ID().String()); err == nil {
				text, err = manifest.SetOptions(text, e.ID().String(), nil)
			}

			if err == nil {
				text, err = manifest.SetConfigured(text, e.ID().String(), manifest.Configured{})
			}
		} else {
			text, err = manifest.SetDependency(text, e.ID().String(), e.Spec.Value(), e.dev)
		}

		if err != nil {
			return nil, err
		}
	}

	for _, id := range slices.Sorted(maps.Keys(pt.options)) {
		var err error
		if text, err = manifest.SetOptions(text, id.String(), pt.options[id]); err != nil {
			return nil, err
		}
	}

	for _, id := range slices.Sorted(maps.Keys(pt.args)) {
		var err error
		if text, err = withConfigured(text, id, map[string]string{values.Arguments: pt.args[id]}); err != nil {
			return nil, err
		}
	}

	return text, nil
}

// check applies the edits without writing them, because the user may have changed the file.
func (pt *part) check() error {
	text, err := store.ReadFile(pt.Project.Manifest(), jsonc.MaxBytes)
	if err == nil {
		_, err = pt.newText(text)
	}

	return err
}

// save applies the edits to the current content of the file.
func (pt *part) save() error {
	return store.EditFile(pt.Project.Manifest(), jsonc.MaxBytes, 0o644, pt.newText)
}

// asking returns the workspace members that depend on each server, or nil outside of a workspace.
func (pl *plan) asking() (map[core.Name][]string, error) {
	out := map[core.Name][]string{}

	for _, pt := range pl.parts {
		want, _, err := pt.wanted()
		if err != nil {
			return nil, err
		}

		for id := range want {
			if pt.Member != "" {
				out[id] = append(out[id], pt.Member)
			}
		}
	}

	for id := range out {
		slices.Sort(out[id])
	}

	return out, nil
}

// foldIn imports the lockfiles that members had before they joined the workspace. If two of them have different
// versions of a server, it prefers the one that matches more ranges, then the higher one.
func (pl *plan) foldIn() error {
	pl.strays = pl.scope.Strays()
	for _, stray := range pl.strays {
		lock, err := store.ReadLockfile(stray.OwnLock())
		if err != nil {
			return err
		}

		for id, e := range lock.Servers {
			have := pl.lock.Servers[id]
			if have == nil || pl.folded[id] && pl.better(id, e, have) {
				pl.lock.Servers[id], pl.folded[id] = e, true
			}
		}
	}

	return nil
}

func newer(a, b string) bool {
	v, err := core.ParseVersion(a)
	w, err2 := core.ParseVersion(b)

	return err == nil && err2 == nil && v.Compare(w) > 0
}

// taking counts the ranges in the workspace that match a locked server.
func (pl *plan) taking(id core.Name, e *store.Locked) int {
	n := 0

	for _, pt := range pl.parts {
		want, _, _ := pt.wanted() // errors are reported by solve

		spec, ok := want[id]
		if r, err := semver.ParseRange(spec.Range); ok && err == nil && spec.Name == e.Of(id) && (r.Tag() != "" || r.Fits(e.Version, nil)) {
			n++
		}
	}

	return n
}

// dropStrays deletes the imported lockfiles.
func (pl *plan) dropStrays() error {
	for _, stray := range pl.strays {
		if err := os.Remove(stray.OwnLock()); err != nil && !os.IsNotExist(err) { // the history has its content
			return core.Errorf(core.Forbidden, "%v", err).WithHint("remove %s", stray.OwnLock())
		}
	}

	return nil
}

func (pl *plan) tellStrays(a *app.App, dryRun bool) {
	done := "Merged"
	if dryRun {
		done = "Would merge"
	}

	if pl.merged {
		a.IO.Notef("%s both sides of the conflicts in %s.\n", done, store.LockFile)
	}

	if len(pl.strays) == 0 {
		return
	}

	var files []string
	for _, s := range pl.strays {
		files = append(files, s.Member+"/"+store.LockFile)
	}

	a.IO.Notef("%s\n", a.IO.Wrap(fmt.Sprintf("%s %s into the %s of the workspace.", done, core.List(files), store.LockFile), 0))
}

// others returns the unselected members that depend on a server.
func (pl *plan) others(id core.Name) []*part {
	var out []*part

	for _, pt := range pl.parts {
		want, _, _ := pt.wanted()
		if _, ok := want[id]; ok && !slices.Contains(pl.on, pt) {
			out = append(out, pt)
		}
	}

	return out
}

// edited returns the names that change in mcp.json.
func (pl *plan) edited() []core.Name {
	var out []core.Name

	for _, pt := range pl.on {
		for _, e := range pt.edits {
			if !slices.Contains(out, e.ID()) {
				out = append(out, e.ID())
			}
		}
	}

	return out
}

func spell(names []core.Name) []string {
	var out []string
	for _, n := range names {
		out = append(out, n.String())
	}

	return out
}

// files returns which mcp.json files changed: "mcp.json", or those of the members.
func (pl *plan) files() string {
	var out []string

	for _, pt := range pl.on {
		if len(pt.edits) > 0 {
			out = append(out, pt.File())
		}
	}

	if len(out) == 0 {
		return store.ManifestFile
	}

	return core.List(out)
}

// stays says which members still need a server that was removed here, or "".
func (pl *plan) stays(id core.Name) string {
	var who []string
	for _, pt := range pl.others(id) {
		who = append(who, pt.String())
	}

	asks := "requires"
	if len(who) > 1 {
		asks = "require"
	}

	if len(who) == 0 {
		for _, by := range pl.next.Names() {
			deps, _ := core.ParseSpecs(pl.next.Servers[by].Dependencies) // invalid specs cannot be locked
			if _, ok := deps[id]; ok {
				who = append(who, by.String())
			}
		}

		if asks = "requires"; len(who) > 1 {
			asks = "require"
		}
	}

	if len(who) == 0 {
		return ""
	}

	return fmt.Sprintf("%s is still installed because %s %s it.", id, core.List(who), asks)
}

// mine returns the locked servers that belong to the selection: all, or those that the selected members need.
func (pl *plan) mine() (map[core.Name]bool, error) {
	out := map[core.Name]bool{}

	todo := pl.lock.Names()
	if len(pl.on) < len(pl.parts) {
		var err error
		if todo, err = pl.direct(pl.on); err != nil {
			return nil, err
		}
	}

	for len(todo) > 0 {
		id := todo[len(todo)-1]
		todo = todo[:len(todo)-1]

		e := pl.lock.Servers[id]
		if e == nil || out[id] {
			continue
		}

		out[id] = true

		deps, _ := core.ParseSpecs(e.Dependencies) // invalid specs cannot be locked
		for n := range deps {
			todo = append(todo, n)
		}
	}

	return out, nil
}

// onlyNoted reports whether only mcp.json changed, because the servers were already installed.
func (pl *plan) onlyNoted(verb string) bool {
	return verb == "install" && len(pl.steps)+len(pl.remove) == 0 && slices.ContainsFunc(pl.on, (*part).asksAnew)
}

// asksAnew reports whether the edits change the dependencies in an mcp.json.
func (pt *part) asksAnew() bool {
	was, local, err := pt.Specs()
	if err != nil {
		return false
	}

	maps.Copy(was, local)

	return slices.ContainsFunc(pt.edits, func(e edit) bool { return was[e.ID()].Value() != e.Spec.Value() })
}

// tellNoted prints the result if only mcp.json changed.
func (pl *plan) tellNoted(a *app.App) {
	verb := "requires"
	if strings.Contains(pl.files(), " and ") {
		verb = "require"
	}

	a.IO.Notef("%s now %s %s, already installed. Undo with mcpm rollback%s.\n", pl.files(), verb, core.List(spell(pl.edited())), pl.flag())
}

// of returns the selected part that depends on a server, or the first one.
func (pl *plan) of(id core.Name) *part {
	for _, pt := range pl.on {
		if want, _, err := pt.wanted(); err == nil && want[id].Name != "" {
			return pt
		}
	}

	return pl.on[0]
}

// tellLocals lists the workspace members that are used as servers.
func (pl *plan) tellLocals(a *app.App) {
	told := map[core.Name]bool{}

	for _, pt := range pl.on {
		for _, id := range slices.SortedFunc(maps.Keys(pt.local), app.CompareNames) {
			if !told[id] {
				a.IO.Printf("%s %s   %s\n", a.IO.Green("="), a.IO.Accent(id.String()), a.IO.Dim("is "+pt.local[id]))
			}

			told[id] = true
		}
	}
}

// tellTakenOut prints the result if a server was only removed from mcp.json.
func (pl *plan) tellTakenOut(a *app.App, touched int) {
	text := fmt.Sprintf("%[2]s was removed from %[1]s.", pl.files(), core.List(spell(pl.edited())))
	nothing := touched == 0

	for _, id := range pl.edited() {
		if stays := pl.stays(id); stays != "" {
			text, nothing = text+" "+stays, false
		}
	}

	if nothing {
		text += " It was not installed."
	}

	a.IO.Notef("%s Undo with mcpm rollback%s.\n", text, pl.flag())
}
