package pypi

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi/wheel"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/pep508"
	"github.com/mcphub/mcphub/internal/lib/archive"
)

const maxSourceFiles = 50_000

// Alone puts the files of a package into a tree, without its dependencies. The files are only for reading: they may be those of a
// wheel for another system, or of a source distribution that is not built.
func (e *Engine) Alone(ctx context.Context, want fetch.Need, b *contentstore.Builder) (fetch.Single, error) {
	need, err := pep508.ParseRequirement(want.Name + want.Range)
	if err != nil {
		return fetch.Single{}, err
	}

	t, err := newTarget(e.Python)
	if err != nil {
		return fetch.Single{}, err
	}

	x := e.begin().indexes

	p, err := x.project(ctx, need.Name)
	if err != nil {
		return fetch.Single{}, err
	}

	in := p.in(need.Range)
	_, exact := need.Range.Exact()

	i := slices.IndexFunc(p.releases, func(r *release) bool { return in[r.place] && r.preferredFile() != nil && (exact || !r.yanked) })
	if i < 0 || need.URL != "" {
		return fetch.Single{}, core.Errorf(core.NotFound, "the package index does not have %.120s", want.Name+want.Range)
	}

	r := p.releases[i]
	f := t.likelyFile(p, r, r.preferredFile())
	got := fetch.Single{Name: want.Name, Version: r.version.String()}

	pack, err := e.get(ctx, f)
	if err != nil {
		return got, err
	}

	if f.source != nil {
		return got, placeSource(f, pack, b)
	}

	if m, err := x.needs(ctx, p, r, f); err == nil { // Broken metadata must not keep the files from being read.
		got.Needs = t.needsAmong(m.Requires, need.Extras)
	}

	return got, wheel.Place(pack, b, true)
}

// needsAmong returns the requirements from an index that apply to the target.
func (t *target) needsAmong(all []pep508.Requirement, extras []string) (needs []fetch.Need) {
	for _, r := range all {
		applies := func(extra string) bool { return r.Marker.True(t.python.Markers, extra) }
		if r.URL == "" && (applies("") || slices.ContainsFunc(extras, applies)) {
			needs = append(needs, fetch.Need{Name: r.Name, Range: "[" + strings.Join(r.Extras, ",") + "]" + r.Range.String()})
		}
	}

	return needs
}

// placeSource adds the regular files of a source distribution to a tree, without their first directory.
func placeSource(f *file, pack *contentstore.Pack, b *contentstore.Builder) error {
	raw, err := pack.Read(sourceArchiveName)
	if err != nil {
		return err
	}

	files, err := openSourceTar(f.name, raw)
	if err != nil {
		return err
	}

	count := 0

	for entry, err := range files.All() {
		if err != nil {
			return err
		}

		_, name, _ := strings.Cut(path.Clean("/" + entry.Name)[1:], "/")
		if entry.Type != archive.File || name == "" {
			continue
		}

		count++
		if count > maxSourceFiles {
			return core.Errorf(core.TooLarge, "%s has more than %d files", f.name, maxSourceFiles)
		}

		if err := b.File(name, false, files); err != nil {
			return err
		}
	}

	return nil
}
