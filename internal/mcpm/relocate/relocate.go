// Package relocate lets everything that mcpm stores for a project follow its directory when that is renamed or moved: values,
// secrets, permissions, accepted tools, saved files, and generations. A copy or another clone of the project gets none of it.
package relocate

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/paths"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
	"github.com/mcphub/mcphub/internal/mcpm/history"
	"github.com/mcphub/mcphub/internal/mcpm/relay"
	"github.com/mcphub/mcphub/internal/mcpm/valuestore"
)

// Follow checks whether a directory was a project under another path. If so, it moves what is stored for it, and returns that path.
func Follow(ctx context.Context, h store.Home, values *valuestore.Store, dir string) (from string, err error) {
	if formerPath(h, dir) == "" {
		return "", nil
	}

	unlock, err := h.Lock("relocate") // An application starts all servers of the project at once.
	if err != nil {
		return "", err
	}
	defer unlock()

	from = formerPath(h, dir)
	if from == "" {
		return "", nil
	}

	return from, move(ctx, h, values, store.Move{From: from, To: dir})
}

// formerPath returns the path under which the home still knows a directory, or "".
func formerPath(h store.Home, dir string) string {
	former := h.FormerDirs(dir)

	i := slices.IndexFunc(former, func(old string) bool { return h.Knows(store.Project{Dir: old}) })
	if i < 0 {
		return ""
	}

	return former[i]
}

func move(ctx context.Context, h store.Home, values *valuestore.Store, m store.Move) error {
	removeOldSecrets, err := values.CopySecrets(ctx, m)
	if err != nil {
		return err
	}

	if err := pins.Move(relay.PinsDir(h.Dir), m); err != nil {
		return err
	}

	for _, old := range h.Gone() { // Other projects may be inside of the directory.
		if !paths.Within(m.From, old) {
			continue
		}

		if err := moveProject(h, store.Move{From: old, To: m.Path(old)}); err != nil {
			return err
		}
	}

	if err := h.MovePaths(m); err != nil {
		return err
	}

	return removeOldSecrets()
}

func moveProject(h store.Home, m store.Move) error {
	if err := h.Identify(m.To); err != nil {
		return err
	}

	if err := history.Move(h, m); err != nil {
		return err
	}

	p := store.Project{Dir: m.To}

	lock, err := store.ReadLock(p)
	if err != nil {
		return nil //nolint:nilerr // The files of each server also follow when it starts.
	}

	for name, e := range lock.Servers {
		if err := launcher.FollowFiles(h, p, name, e.Of(name)); err != nil {
			return err
		}
	}

	return nil
}
