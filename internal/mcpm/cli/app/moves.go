package app

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
	"github.com/mcphub/mcphub/internal/mcpm/relocate"
	"github.com/mcphub/mcphub/internal/mcpm/sandboxcheck"
)

func (a *App) program() hostconfig.Program {
	return hostconfig.Program{Machine: a.Machine(), Exe: a.Exe, Invoked: a.Invoked, NoCopy: a.OS == "linux" && !store.Missing(sandboxcheck.ProfileFile)}
}

// existingDir returns the directory of -C. The entry of an application may name a project that has been moved since.
func (a *App) existingDir(dir string) (string, error) {
	if isDir(dir) {
		return dir, nil
	}

	notFound := core.Errorf(core.NotFound, "-C %s is not a directory", a.DirFlag)

	h, err := a.Store()
	if err != nil {
		return "", notFound
	}

	moved := h.FindMoved(dir, a.Dir, a.Env.UserHome)
	if isDir(moved) {
		return moved, nil
	}

	if h.Knows(store.Project{Dir: dir}) {
		return "", notFound.WithHint("if you moved the project, run mcpm install in its new folder; if you deleted it, run mcpm doctor --fix")
	}

	return "", notFound
}

// FollowProject lets what is stored for the current project follow it, if its directory was moved.
func (a *App) FollowProject(ctx context.Context) error {
	h, err := a.Store()
	if err != nil {
		return nil //nolint:nilerr // The commands that need the home report the error.
	}

	p := a.FindProject().Owner()

	if err := a.Follow(ctx, p.Dir); err != nil {
		return err
	}

	if h.Knows(p) {
		_ = h.Identify(p.Dir) // Earlier releases recorded no identity. A read-only home must not stop the command.
	}

	return nil
}

// Follow is FollowProject for the project in a directory. It also corrects the entries in applications.
func (a *App) Follow(ctx context.Context, dir string) error {
	h, err := a.Store()
	if err != nil {
		return err
	}

	from, err := relocate.Follow(ctx, h, a.Values(), dir)
	if err != nil {
		return err
	}

	if from == "" {
		return nil
	}

	a.IO.Notef("This project was moved from %s. Its values, permissions, and saved files moved with it.\n", progress.Clean(from))
	a.repoint()

	return nil
}

// FollowProgram corrects the entries in applications after mcpm was upgraded or moved. The path for which all entries were last
// correct is cached, so that other commands do not read the files of applications.
func (a *App) FollowProgram() {
	h, err := a.Store()
	if err != nil {
		return
	}

	if a.Exe == "" || store.Missing(h.Path("hosts.json")) {
		return
	}

	program := a.program()
	if program.HasCopy() {
		if err := program.UpdateCopy(); err != nil {
			a.IO.Warnf("AI applications still start an earlier mcpm: %v", err)
		}
	}

	mark := h.Path("cache", "program")

	checked, _ := store.ReadFile(mark, 4096) // Without the file, the entries are checked.
	if string(checked) == program.Command() {
		return
	}

	projects, _ := h.Projects() // The commands that need the list report its errors.
	for _, p := range projects {
		if !p.Global {
			_ = h.Identify(p.Dir) // This is the first command after an upgrade, and earlier releases recorded no identities.
		}
	}

	if a.repoint() {
		_ = store.WriteCache(mark, []byte(program.Command()))
	}
}

// repoint corrects the paths in entries, and reports whether all entries run this mcpm. It is a side job of another command, so it
// leaves errors to mcpm status and mcpm doctor.
func (a *App) repoint() (settled bool) {
	r, err := a.Registrar(false)
	if err != nil {
		return false
	}

	changes, settled, err := r.Repoint()
	if err != nil {
		return false
	}

	var names []string

	for _, c := range changes {
		if c.Action == "updated" && !slices.Contains(names, c.Host.Name) {
			names = append(names, c.Host.Name)
		}
	}

	if len(names) > 0 {
		a.IO.Notef("Updated the paths in the entries of %s.\n", core.List(names))
	}

	return settled
}
