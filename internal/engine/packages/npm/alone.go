package npm

import (
	"cmp"
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
)

// Alone puts the files of a package into a tree, without its dependencies. It runs nothing.
func (e *Engine) Alone(ctx context.Context, want fetch.Need, b *contentstore.Builder) (fetch.Single, error) {
	s := parseSpec(want.Name, cmp.Or(want.Range, "latest"))
	if s.bad || s.url != "" {
		return fetch.Single{}, core.Errorf(core.Invalid, "%.80q at %.80q is not in a registry", want.Name, want.Range)
	}

	r := e.registry(s.name)

	p, err := r.packument(ctx, s.name)
	if err != nil {
		return fetch.Single{}, err
	}

	m, err := p.pick(s, r.by)
	if err != nil {
		return fetch.Single{}, err
	}

	got := fetch.Single{Name: s.name, Version: m.Version}
	for _, d := range slices.Concat(m.Dependencies, m.Optional) {
		got.Needs = append(got.Needs, fetch.Need{Name: d.name, Range: d.spec})
	}

	return got, e.put(ctx, b, "node_modules/"+s.name, r.tarball(m))
}
