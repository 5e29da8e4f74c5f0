// Package rollback restores mcp.json, the lockfile, and the entries in AI applications from a generation of the history.
package rollback

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/history"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
)

// Plan holds the changes that restore a project's files to a generation.
type Plan struct {
	To       *history.Generation
	Changed  []Change // Changed holds the servers to install or change.
	Removed  []Change
	Migrated bool // Migrated means that the rollback crosses a change made by mcpm migrate.

	project store.Project
	log     history.Log
	lock    *store.Lockfile // lock is the restored lockfile.
	now     *store.Lockfile // now is the current lockfile.
	parts   []restoredManifest
	earlier bool // earlier means that the generation is older than the current one.
}

// Change is a server that differs. A version is "" if the server is missing.
type Change struct {
	Name     core.Name
	From, To string
}

// crossesMigration reports whether there is a change by mcpm migrate between the current generation and another, and whether the
// other is an earlier one.
func crossesMigration(log history.Log, to int) (migrated, earlier bool, err error) {
	current, err := log.Current()
	if err != nil {
		return false, false, err
	}

	list, err := log.List()
	if err != nil {
		return false, false, err
	}

	return slices.ContainsFunc(list, func(g history.Generation) bool {
		return strings.HasPrefix(g.Why, "migrate") && g.Number > min(current, to) && g.Number <= max(current, to)
	}), to < current, nil
}

// Compare compares the current files with those of a generation, without changing them.
func Compare(p store.Project, log history.Log, to *history.Generation) (*Plan, error) {
	now, _, err := store.ReadLockfileSides(p.Lock())
	if core.KindOf(err) == core.Invalid {
		now = store.NewLockfile()
		err = nil
	}

	if err != nil {
		return nil, err
	}

	pl := &Plan{project: p, log: log, To: to, now: now, lock: store.NewLockfile()}
	if to.Lock != nil {
		if pl.lock, _, err = store.ParseLockfileSides([]byte(*to.Lock)); err != nil {
			return nil, core.Errorf(core.Integrity, "cannot restore the lockfile of generation %d: %v", to.Number, err)
		}
	}
	if err := pl.read(); err != nil {
		return nil, err
	}

	for _, name := range pl.lock.Names() {
		was := ""
		if e := now.Servers[name]; e != nil {
			was = e.Version
		}

		if is := pl.lock.Servers[name].Version; is != was {
			pl.Changed = append(pl.Changed, Change{name, was, is})
		}
	}

	for _, name := range now.Names() {
		if pl.lock.Servers[name] == nil {
			pl.Removed = append(pl.Removed, Change{name, now.Servers[name].Version, ""})
		}
	}

	pl.Migrated, pl.earlier, err = crossesMigration(log, to.Number)
	if err != nil {
		return nil, err
	}

	return pl, nil
}

// Apply installs the servers that lack their files or their runtime, adds the current state to the history, and restores the files.
func (pl *Plan) Apply(ctx context.Context, inst *installer.Installer, changed map[core.Name]launcher.Cleared, now func() time.Time) error {
	h, err := inst.Home()
	if err != nil {
		return err
	}

	for _, name := range pl.lock.Names() {
		e := pl.lock.Servers[name]

		complete := h.Complete(e, store.Platform)
		if complete && !inst.Packages.NeedsOtherRuntime(ctx, e, "") {
			continue
		}

		cleared, changes := changed[name]
		if changes {
			err = inst.Restore(ctx, cleared)
		} else {
			err = inst.Repair(ctx, pl.project, name, e)
		}

		if err != nil && complete && !changes { // It did not start before either, which must not prevent the rollback of others.
			inst.Report.Warnf("%v; to repair it: mcpm install%s", err, pl.project.Flag())
			continue
		}

		if err != nil {
			return err
		}
	}

	if err := ctx.Err(); err != nil {
		return err
	}

	if err := pl.log.Witness(pl.project, now()); err != nil {
		return err
	}

	links := pl.links()
	for _, f := range pl.files() {
		if err := f.write(); err != nil {
			return err
		}
	}

	for _, l := range links {
		if _, err := h.Link(l.project, l.name, l.dir); err != nil {
			return err
		}
	}

	if err := pl.log.Use(pl.To.Number); err != nil {
		return err
	}

	return errors.Join(h.AcceptOptions(pl.lock), h.Remember(pl.project))
}

// SyncHosts updates the AI applications. With recordOnly, it only restores which of them get each server.
func (pl *Plan) SyncHosts(r *hostconfig.Registrar, recordOnly bool) ([]hostconfig.Change, error) {
	r.GiveBack = pl.Migrated && pl.earlier
	r.Returning = true
	r.Earlier = pl.To.Entries

	var wants []hostconfig.Want
	for _, part := range pl.parts {
		wants = append(wants, hostconfig.Want{Project: part.project, Servers: part.direct})

		if pl.To.Hosts != nil {
			r.Select(part.project, part.direct, *pl.To.Hosts)
		}
	}

	if recordOnly {
		return nil, r.Save()
	}

	return r.Sync(wants...)
}

// Summary says in a sentence what a rollback did.
func (pl *Plan) Summary(last bool) string {
	changes := slices.Concat(pl.Changed, pl.Removed)

	switch {
	case !last:
		return fmt.Sprintf("Restored generation %d (%s).", pl.To.Number, core.Plural(len(pl.lock.Servers), "server"))
	case len(changes) == 0:
		return "Undid the last change to mcp.json and mcpm-lock.json."
	case len(changes) > 1:
		return fmt.Sprintf("Undid the last change to %s.", core.Plural(len(changes), "server"))
	}

	c := changes[0]
	switch {
	case c.From == "":
		return fmt.Sprintf("Undid the removal of %s %s.", c.Name, c.To)
	case c.To == "":
		return fmt.Sprintf("Undid the installation of %s %s.", c.Name, c.From)
	default:
		return fmt.Sprintf("Undid the update of %s: %s -> %s", c.Name, c.From, c.To)
	}
}

// Changing returns the servers that get another version or other packages.
func (pl *Plan) Changing() map[core.Name]*store.Locked {
	changed := map[core.Name]*store.Locked{}

	for name, e := range pl.lock.Servers {
		if now := pl.now.Servers[name]; now == nil || now.Version != e.Version || !bytes.Equal(core.JSON(now.Artifacts), core.JSON(e.Artifacts)) {
			changed[name] = e
		}
	}

	return changed
}
