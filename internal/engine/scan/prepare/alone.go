package prepare

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
	"github.com/mcphub/mcphub/internal/engine/store/contentstore"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Limits for the dependencies of a package without a lock.
const (
	maxSingles  = 300
	singlesTime = 2 * time.Minute
)

// addNamedAlone is addAlone for the package that an entry starts, if it starts one.
func (p *Preparer) addNamedAlone(ctx context.Context, t *findings.Target, m *manifest.Manifest, spec manifest.ServerSpec) error {
	runner, ok, err := manifest.RunnerIn(m, spec)
	if err != nil {
		return err
	}

	if !ok {
		return nil
	}

	return p.addAlone(ctx, t, packages.PackageOf(runner))
}

// addAlone adds a server's own package, and one by one the dependencies that can be had, the nearest first. Otherwise one
// dependency that cannot be fetched would hide all the rest. The caller has recorded that the target is incomplete.
func (p *Preparer) addAlone(ctx context.Context, t *findings.Target, pkg packages.Package) error {
	own := fetch.Need{Name: pkg.Name, Range: pkg.Version}
	if pkg.Type == model.RegistryTypePyPI && pkg.Version != "" {
		own.Range = "==" + pkg.Version
	}

	own.Range = pkg.Extras + own.Range

	queue, err := p.addSingle(ctx, t, pkg, own, true)
	if err != nil {
		return fmt.Errorf("%s could not be downloaded: %w", pkg.Name, err)
	}

	ctx, cancel := context.WithTimeout(ctx, singlesTime)
	defer cancel()

	asked := map[fetch.Need]bool{}

	for ; len(queue) > 0 && len(asked) < maxSingles && ctx.Err() == nil; queue = queue[1:] {
		if need := queue[0]; !asked[need] {
			asked[need] = true

			more, _ := p.addSingle(ctx, t, pkg, need, false) // Some are known to fail.
			queue = append(queue, more...)
		}
	}

	return nil
}

// addSingle adds one package from the registry of a server's package as a part, and returns what it needs.
func (p *Preparer) addSingle(ctx context.Context, t *findings.Target, server packages.Package, need fetch.Need, own bool) ([]fetch.Need, error) {
	dir, err := p.newDir("single")
	if err != nil {
		return nil, err
	}

	b, err := contentstore.Store{Dir: dir}.NewBuilder()
	if err != nil {
		return nil, err
	}

	got, err := p.Packages.DownloadToRead(ctx, server, need, b)
	if err != nil {
		return nil, err
	}

	part := findings.Part{Kind: findings.PartKind(server.Type), Name: server.Type + ":" + got.Name + "@" + got.Version, Dir: b.Dir()}

	switch {
	case own && server.Type == model.RegistryTypeNPM:
		part.Own = []string{"node_modules/" + got.Name}
	case own:
		part.Own = []string{"."}
	case slices.ContainsFunc(t.Parts, func(known findings.Part) bool { return known.Name == part.Name }):
		return got.Needs, nil
	default:
		t.Packages = append(t.Packages, findings.Package{Ecosystem: ecosystems[server.Type], Name: got.Name, Version: got.Version, Part: part.Name})
	}

	t.Parts = append(t.Parts, part)

	return got.Needs, nil
}
