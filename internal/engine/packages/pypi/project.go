package pypi

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/pep508"
)

// Project has the dependencies of a project that is in no package index.
type Project struct {
	Requirements []string
	Tested       map[string][]string // Tested holds the versions that its author has, by normalized name; they are used wherever they fit.
}

// ResolveProject is like Resolve for the dependencies of a project. The lock has no version.
func (e *Engine) ResolveProject(ctx context.Context, p Project) (*Lock, error) {
	var root []pep508.Requirement

	for _, text := range p.Requirements {
		r, err := pep508.ParseRequirement(text)
		if err != nil {
			return nil, err
		}

		if r.URL != "" {
			return nil, core.Errorf(core.Invalid, "cannot lock the dependency %.120q, which is not in a package index", text).
				WithHint("copy its code into the project, or publish it to a package index")
		}

		root = append(root, r)
	}

	return e.resolve(ctx, root, "", p.Tested)
}

// tested returns the releases of a project that the author has.
func (s *search) tested(p *project) (out []*release) {
	for _, version := range s.versions[p.name] {
		for _, r := range p.releases {
			if r.version.String() == version {
				out = append(out, r)
			}
		}
	}

	return out
}
