package installer

import (
	"context"
	"errors"
	"os"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// LockedServer is a server in the lockfile of a project.
type LockedServer struct {
	Project store.Project
	Name    core.Name
	Entry   *store.Locked
}

// AllLocked returns the servers of every project that has a lockfile.
func AllLocked(h store.Home) ([]LockedServer, error) {

	projects, err := h.Projects()
	if err != nil {
		return nil, err
	}

	var out []LockedServer

	for _, p := range projects {
		lock, err := store.ReadLockfile(p.Lock())
		if err != nil {
			return nil, err
		}

		for _, name := range lock.Names() {
			out = append(out, LockedServer{p, name, lock.Servers[name]})
		}
	}

	return out, nil
}

// CacheReport is the result of VerifyCache.
type CacheReport struct {
	Servers  int
	Repaired int          // Repaired counts the servers that were downloaded again.
	Bad      []core.Issue // Bad lists the damage that was not repaired.
}

// VerifyCache reads all files that the lockfiles on this machine need. With repair, it downloads missing and damaged ones
// again. It returns an error only for mcpm's own files; damaged servers are in Bad.
func (inst *Installer) VerifyCache(ctx context.Context, repair bool) (*CacheReport, error) {
	h, err := inst.Home()
	if err != nil {
		return nil, err
	}

	servers, err := AllLocked(h)
	if err != nil {
		return nil, err
	}

	found := &CacheReport{Servers: len(servers)}
	dropped := false
	for _, s := range servers {
		in := &launcher.Installed{Name: s.Name, Project: s.Project, Locked: s.Entry}

		err := inst.verifyFiles(h, s)
		if err == nil {
			continue
		}

		err = in.Wrap(err)
		if k := core.KindOf(err); repair && !inst.Offline && (k == core.Integrity || k == core.NotFound) {
			dropped = dropped || k == core.Integrity

			err = inst.dropDamaged(h, s.Entry)
			if err == nil {
				err = inst.Repair(ctx, s.Project, s.Name, s.Entry)
			}

			if err == nil {
				found.Repaired++
				continue
			}
		}

		var e *core.Error
		if !errors.As(err, &e) {
			return nil, err
		}

		found.Bad = append(found.Bad, core.Issue{Message: e.Message + ", in " + s.Project.Dir, Severity: core.SeverityError})
		for _, i := range e.Issues {
			found.Bad = append(found.Bad, core.Issue{Message: "  " + i.Message, Severity: core.SeverityError})
		}
	}

	if dropped {
		inst.noteSaved(h)
	}

	return found, nil
}

func (inst *Installer) noteSaved(h store.Home) {
	if launcher.HasFiles(h.SavedDir()) {
		inst.Report.Notef("Files that were added to the code of servers, or changed, were moved to %s.\n", h.SavedDir())
	}
}

// verifyFiles compares the content of all files of a server with the lockfile.
func (inst *Installer) verifyFiles(h store.Home, s LockedServer) error {
	if _, err := h.Manifest(s.Entry.Manifest); err != nil {
		return err
	}

	if b := s.Entry.Bundle(); b != nil {
		if _, _, err := h.OpenBundle(*b); err != nil {
			return err
		}
	}

	return inst.Packages.Verify(s.Entry)
}

// dropDamaged removes the damaged files of a server, so that they are downloaded again. It keeps the others, because the
// network may fail.
func (inst *Installer) dropDamaged(h store.Home, e *store.Locked) error {
	if _, err := h.Manifest(e.Manifest); err != nil {
		if err := h.RemoveManifest(e.Manifest); err != nil {
			return err
		}
	}

	if b := e.Bundle(); b != nil {
		if _, _, err := h.OpenBundle(*b); err != nil {
			if err := h.RemoveBundle(*b); err != nil {
				return err
			}
		}
	}

	for _, r := range e.RuntimesHere() {
		if _, err := inst.Packages.OpenRuntime(r, true); err != nil {
			if err := h.Trees().Remove(r.ID()); err != nil {
				return err
			}
		}
	}

	for _, art := range e.Artifacts {
		if art.Tree == nil {
			continue
		}

		err := inst.Packages.Verify(&store.Locked{Artifacts: []store.Artifact{art}})
		if err == nil || errors.Is(err, packages.ErrRuntimeChanged) { // Such a tree works again if its runtime returns.
			continue
		}

		if err := h.Trees().Remove(art.Tree.ID(store.Platform)); err != nil {
			return err
		}
	}

	return nil
}

// Freed is what Sweep has removed.
type Freed struct {
	Packages int
	Files    int
	Bytes    int64
}

// Sweep removes the downloaded files that no project uses, or all of them.
func (inst *Installer) Sweep(everything, dryRun bool) (Freed, error) {
	h, err := inst.Home()
	if err != nil {
		return Freed{}, err
	}

	if everything {
		if err := errors.Join(BeforeClean(h), os.RemoveAll(packages.Resolved(h)), os.RemoveAll(packages.Documents(h))); err != nil {
			return Freed{}, err
		}
	}

	freed, err := h.GC(store.Platform, everything, dryRun)
	if err != nil {
		return Freed{}, err
	}

	left, err := h.Trees().List()
	if err != nil {
		return Freed{}, err
	}

	compiled, err := launcher.Sweep(h.Dir, left, dryRun)
	if err != nil {
		return Freed{}, err
	}

	inst.noteSaved(h)

	return Freed{Packages: freed.Trees, Files: freed.Files, Bytes: freed.Bytes + compiled}, nil
}
