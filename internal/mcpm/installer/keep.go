package installer

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
)

// KeepLocked takes the update of one server out of the plan, and reports whether that was possible. It is not if the server depends on
// others or others on it, because their versions were chosen together.
func (pl *Plan) KeepLocked(id core.Name) bool {
	i := slices.IndexFunc(pl.Steps, func(st Step) bool { return st.ID() == id })
	if i < 0 || pl.Steps[i].Previous == nil {
		return false
	}

	old := pl.Steps[i].Previous
	if len(old.Dependencies)+len(pl.Next.Servers[id].Dependencies) > 0 || pl.isDependency(id) {
		return false
	}

	pl.Next.Servers[id] = old
	pl.Steps = slices.Delete(pl.Steps, i, i+1)

	for _, pt := range pl.Parts {
		pt.Edits = slices.DeleteFunc(pt.Edits, func(e Edit) bool { return e.ID() == id })
	}

	return true
}

func (pl *Plan) isDependency(id core.Name) bool {
	for _, e := range pl.Next.Servers {
		specs, _ := core.ParseSpecs(e.Dependencies) // Invalid specs cannot be locked.
		if _, found := specs[id]; found {
			return true
		}
	}

	return false
}
