package vulncheck

import (
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
)

// Selection is the servers that an audit checks.
type Selection struct {
	Project store.Project
	Lock    *store.Lockfile
	Ranges  map[core.Name]core.Spec // Ranges has the servers that mcp.json names.
	Omitted int                     // Omitted counts the development servers that were left out.

	unlocked    []string // unlocked holds the servers in mcp.json that the lockfile lacks.
	someMembers bool     // someMembers means that other members of the workspace were left out.
}

// Select reads the locked servers of some mcp.json files. It fails with NotFound if they have servers, but none is locked.
func Select(scope *workspaces.Selection, omitDev bool) (*Selection, error) {
	var (
		lock *store.Lockfile
		err  error
	)

	if scope.Alone() {
		lock, err = recalls.ReadLockfile(scope.Owner.Lock())
	} else {
		lock, err = scope.Lock()
	}

	if err != nil {
		return nil, err
	}

	if m := scope.All[0].Manifest; len(lock.Servers) == 0 && scope.Alone() && len(m.Dependencies)+len(m.DevDependencies) > 0 {
		return nil, core.Errorf(core.NotFound, "no servers are locked in %s", scope.Owner.Lock()).WithHint("mcpm install%s", scope.Owner.Flag())
	}

	s := &Selection{Project: scope.Owner, Lock: lock, Ranges: map[core.Name]core.Spec{}}
	s.someMembers = len(scope.Selected) < len(scope.All)

	for _, part := range scope.Selected {
		specs, _, _ := part.Specs() // mcpm install explains invalid ones.
		maps.Copy(s.Ranges, specs)

		for id := range specs {
			_, dev := part.Manifest.DevDependencies[id.String()]
			omitted := dev && omitDev

			if lock.Servers[id] == nil && !omitted && !slices.Contains(s.unlocked, id.String()) {
				s.unlocked = append(s.unlocked, id.String())
			}
		}
	}

	all := len(lock.Servers)
	maps.DeleteFunc(lock.Servers, func(_ core.Name, e *store.Locked) bool { return e.Dev && omitDev })
	s.Omitted = all - len(lock.Servers)

	return s, nil
}
