package installer

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// keepLockedProvider is a provider that always offers the locked versions installed on this machine, even if their registry has lost them or
// is down.
type keepLockedProvider struct {
	resolve.Provider
	report  progress.Reporter
	kept    map[core.Name][]string
	settled map[core.Name]bool // settled has the servers whose catalog need not be asked.
}

// keepLockedProvider returns the provider for a solution in which the servers in locked should keep their versions.
func (pl *Plan) keepLockedProvider(roots []resolve.Root, locked map[core.Name]string) (resolve.Provider, error) {
	h, err := pl.Versions.Home()
	if err != nil {
		return pl.Solver.Provider, err
	}

	if pl.Solver.Prefer != resolve.PreferLocked {
		return pl.Solver.Provider, nil
	}

	k := &keepLockedProvider{
		Provider: pl.Solver.Provider,
		report:   pl.installer.Report,
		kept:     map[core.Name][]string{},
		settled:  map[core.Name]bool{},
	}

	for id, version := range locked {
		e := pl.Lock.Servers[id]
		name := e.Of(id)

		// If a root needs another version, the registry's answer or error must not be hidden.
		moves := slices.ContainsFunc(roots, func(r resolve.Root) bool {
			version := locked[r.ID()]
			return r.Name == name && (version == "" || !satisfies(version, pl.effectiveRange(r.ID(), r.Range)))
		})

		if !moves && h.Lacking(e, store.Platform) == "" {
			k.kept[name] = append(k.kept[name], version)
			k.settled[name] = store.IsCatalog(e.Registry) && pl.Versions.IsPublic(name, e)
		}
	}

	return k, nil
}

// Offer implements resolve.Provider.
func (k *keepLockedProvider) Offer(ctx context.Context, name core.Name) (*resolve.Offer, error) {
	if k.kept[name] == nil {
		return k.Provider.Offer(ctx, name)
	}

	offer := resolve.Offer{Name: name}

	if !k.settled[name] {
		theirs, err := k.Provider.Offer(ctx, name)
		switch core.KindOf(err) {
		case core.NotFound, core.Gone, core.Unavailable:
			k.report.Debugf("mcpm: keeping the locked %s: %s\n", name, progress.Clean(err.Error()))
		default:
			if err != nil {
				return nil, err
			}

			offer = *theirs
		}
	}

	offer.Versions = slices.Clone(offer.Versions)

	for _, version := range k.kept[name] {
		i := slices.IndexFunc(offer.Versions, func(v resolve.Version) bool { return v.Version == version })
		switch {
		case i < 0:
			offer.Versions = append(offer.Versions, resolve.Version{Version: version, State: core.Published})
		case offer.Versions[i].State == core.Unpublished || offer.Versions[i].State == core.Quarantined:
			// It must not block changes of other servers. A recall is named after the change, and refuses the start.
			offer.Versions[i].State = core.Yanked
		}
	}

	return &offer, nil
}

// moveToCurrentSource moves a server that is installed or updated by name to the source that is used now: from a catalog to a hub, or back. It
// returns the entry to keep. If the new source describes the version differently, it returns nil, so the user must confirm the
// server again.
func (pl *Plan) moveToCurrentSource(ctx context.Context, c resolve.Choice, old *store.Locked) (*store.Locked, error) {
	if old == nil || old.Version != c.Version || !pl.fresh[c.ID()] {
		return old, nil
	}

	f, err := pl.Versions.Elsewhere(ctx, c.Name, old)
	if f == nil {
		return old, err
	}

	e := f.Entry()
	if e.Manifest != old.Manifest || e.Bundle() != nil || old.Bundle() != nil {
		return nil, nil
	}

	moved := *old
	moved.Registry = e.Registry
	moved.Publisher = e.Publisher
	moved.Described = e.Described

	if moved.Log, err = pl.Versions.Admit(c.Name, f, old); err != nil {
		return nil, err
	}

	pl.installer.Report.Notef("%s %s is the same in %s, so the lockfile now names that source.\n", c.ID(), c.Version, core.OriginName(e.Registry))

	return &moved, nil
}

// moveGrants keeps the permissions that the user added to servers that only changed between a hub and a catalog.
func (pl *Plan) moveGrants(h store.Home) error {
	for id, e := range pl.Next.Servers {
		old := pl.Lock.Servers[id]
		if old == nil || old.Manifest != e.Manifest || store.IsCatalog(old.Registry) == store.IsCatalog(e.Registry) {
			continue
		}

		from := (&launcher.Installed{Name: id, Locked: old}).Identity()
		to := (&launcher.Installed{Name: id, Locked: e}).Identity()

		for _, pt := range pl.Parts {
			if err := grants.Move(h, pt.Project, id, from, to); err != nil {
				return err
			}
		}
	}

	return nil
}
