package installer

import (
	"context"
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
)

func cleanedMarkPath(h store.Home, e *store.Locked) string {
	return filepath.Join(h.Dir, "cleaned", e.Fingerprint())
}

// BeforeClean remembers the installed servers of all projects, for Refill.
func BeforeClean(h store.Home) error {
	projects, err := h.Projects()
	if err != nil {
		return err
	}

	for _, p := range projects {
		lock, err := store.ReadLockfile(p.Lock())
		if err != nil {
			continue
		}

		for _, e := range lock.Servers {
			if h.Lacking(e, store.Platform) != "" {
				continue
			}

			if err := store.WriteCache(cleanedMarkPath(h, e), nil); err != nil {
				return err
			}
		}
	}

	return nil
}

// Refill downloads a server again if mcpm cache clean removed it, or if its Python is gone. It never downloads other servers, so the
// lockfile of a cloned repository cannot start a server that the user did not install.
func (in *Installer) Refill(ctx context.Context, name core.Name, global bool) error {
	h, err := in.Home()
	if err != nil {
		return err
	}

	if in.Offline {
		return nil
	}

	places, err := in.Scopes(global)
	if err != nil {
		return err
	}

	for _, p := range places {
		lock, err := store.ReadLock(p)
		if err != nil {
			return err
		}

		e := lock.Servers[name]
		if e == nil {
			continue
		}

		if in.Packages.NeedsOtherPython(ctx, e) && h.Lacking(e, store.Platform) == "" {
			in.Report.Notef("mcpm: installing %s %s again, because its Python is no longer on this machine\n", name, e.Version)
			return in.Repair(ctx, p, name, e)
		}

		if _, err := os.Stat(cleanedMarkPath(h, e)); err != nil || h.Lacking(e, store.Platform) == "" {
			return nil
		}

		in.Report.Notef("mcpm: downloading %s %s again after mcpm cache clean\n", name, e.Version)

		return in.Repair(ctx, p, name, e)
	}

	return nil
}
