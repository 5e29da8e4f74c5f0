package installer

import (
	"context"
	"os"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/modelcontextprotocol/registry/pkg/model"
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

// Refill downloads a server again if mcpm cache clean removed it, or if its runtime is gone. It never downloads other servers, so the
// lockfile of a cloned repository cannot start a server that the user did not install.
func (in *Installer) Refill(ctx context.Context, name core.Name, global bool) error {
	h, err := in.Home()
	if err != nil {
		return err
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

		if in.Packages.NeedsOtherRuntime(ctx, e, model.RegistryTypeNPM) && h.Complete(e, store.Platform) {
			in.reuseBuilds(ctx, p, name, e)
			return nil
		}

		if in.Offline {
			return nil
		}

		if in.Packages.NeedsOtherRuntime(ctx, e, model.RegistryTypePyPI) && h.Lacking(e, store.Platform) == "" {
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

// reuseBuilds installs a server again for the Node.js of this machine, if the store has its native modules for that version. Otherwise
// the start fails, and names the command that builds them.
func (in *Installer) reuseBuilds(ctx context.Context, p store.Project, name core.Name, e *store.Locked) {
	unattended := *in
	unattended.Packages = in.Packages.Unattended()

	defer unattended.Packages.Close()

	if err := unattended.Repair(ctx, p, name, e); err != nil {
		in.Report.Debugf("mcpm: %v\n", err)
		return
	}

	in.Report.Notef("mcpm: installed %s %s again, because its Node.js is no longer on this machine\n", name, e.Version)
}
