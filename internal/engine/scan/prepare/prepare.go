// Package prepare fetches everything that checks look at: a server's packages with their locked trees, the layers of its
// images, its repository, and the tools of a remote server. It runs nothing. What it cannot fetch is a gap in the target.
package prepare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"syscall"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Preparer makes targets.
type Preparer struct {
	Packages *packages.Manager
	HTTP     *http.Client // HTTP connects to remote servers, whose addresses are hostile.
	Temp     string       // Temp is an empty directory, which the caller removes after the scan.
	Version  string

	AllowPrivate bool // Repositories may be in private networks.
	LocalFiles   bool // A manifest may name archives on this machine.

	// Layers has the files of images that need no download, by the reference in the manifest: the configuration, then the layers.
	Layers map[string][]string

	// Inventory lists the packages in a directory without a lock.
	Inventory func(findings.Part) ([]findings.Package, error)
}

// Subject is a version to scan.
type Subject struct {
	Manifest *manifest.Manifest
	Locked   *store.Locked // Locked has the artifacts that are locked already, such as the bundle. Preparing adds the others.
	Bundle   string        // Bundle is the directory with the files of its bundle, or "".
	Source   string        // Source is the directory with its repository, or "" to fetch it.
	Gaps     []findings.Gap

	images map[string]*Image
	built  *built
}

// HasCode reports whether a scan can get files of the server, which a remote server without a repository does not have.
func (s *Subject) HasCode() bool {
	for _, spec := range s.Manifest.Servers {
		if spec.Command != "" || spec.Package != nil {
			return true
		}
	}

	return s.Bundle != "" || s.Source != "" || s.Manifest.Repository != nil
}

// Describe returns the target that a manifest alone gives.
func Describe(m *manifest.Manifest) *findings.Target {
	t := &findings.Target{Name: core.Name(m.Name), Version: m.Version, Manifest: m, Capabilities: manifest.CapabilitiesOf(m)}
	if name, err := core.ParseMirrorName(m.Name); err == nil {
		t.Name = name
	}

	t.History.Version = m.Version
	if m.Repository != nil {
		t.History.Repository = m.Repository.URL
	}

	return t
}

// Target fetches the parts of all entries of a server.
func (p *Preparer) Target(ctx context.Context, s *Subject) *findings.Target {
	t := Describe(s.Manifest)
	t.Missing = slices.Clone(s.Gaps)

	if s.Locked == nil {
		s.Locked = &store.Locked{Version: s.Manifest.Version}
	}

	if s.Bundle != "" {
		p.addUnlocked(t, findings.Part{Kind: findings.Bundle, Name: "bundle", Dir: s.Bundle, Own: []string{"."}})
	}

	for _, key := range slices.Sorted(maps.Keys(s.Manifest.Servers)) {
		if kind, err := p.addEntry(ctx, t, s, key); err != nil {
			addGap(t, kind, err)
		}
	}

	for i := range s.Locked.Artifacts {
		if art := &s.Locked.Artifacts[i]; art.Tree != nil {
			if err := p.addTree(ctx, t, art); err != nil {
				addGap(t, findings.PartKind(art.Type), err)
			}
		}
	}

	if err := p.addRepository(ctx, t, s.Source); err != nil {
		addGap(t, findings.Repository, fmt.Errorf("the repository could not be read: %w", err))
	}

	return t
}

func addGap(t *findings.Target, kind findings.PartKind, err error) {
	t.Missing = append(t.Missing, findings.Gap{
		Kind:   kind,
		Reason: err.Error(),
		NoRoom: errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT),
	})
}

// addEntry locks or fetches what one way of starting the server needs. All count, since users may choose any.
func (p *Preparer) addEntry(ctx context.Context, t *findings.Target, s *Subject, key string) (findings.PartKind, error) {
	m := Only(s.Manifest, key)
	spec := s.Manifest.Servers[key]

	if spec.Remote != nil || (spec.URL != "" && spec.Command == "") {
		if err := p.listRemote(ctx, t, m, spec); err != nil {
			t.Unlisted = err.Error()
		}

		return "", nil
	}

	if ref, ok, err := packages.ImageIn(m, spec); ok || err != nil {
		if err == nil {
			err = p.addImage(ctx, t, ref, s)
		}

		return findings.Image, err
	}

	kind := findings.Bundle

	if pkg, ok := m.PackageOf(spec); ok {
		kind = findings.PartKind(pkg.RegistryType)

		if _, local := core.FilePath(pkg.Identifier); local && pkg.RegistryType == model.RegistryTypeMCPB && !p.LocalFiles {
			return kind, errors.New("its archive is a file on the publisher's machine")
		}
	} else if s.Bundle == "" {
		return kind, fmt.Errorf("it starts %q, which is not a part of it", spec.Command)
	}

	if err := packages.Startable(spec, nil); err != nil {
		return kind, err
	}

	before := *s.Locked
	before.Artifacts = slices.Clone(before.Artifacts)

	if err := p.Packages.Lock(ctx, m, s.Locked, &before); err != nil {
		t.Packages = append(t.Packages, Named(m)...)
		addGap(t, kind, fmt.Errorf("its packages could not be locked: %w", err))

		return kind, p.addNamedAlone(ctx, t, m, spec)
	}

	return kind, nil
}

// Only returns a manifest with one of its entries.
func Only(m *manifest.Manifest, key string) *manifest.Manifest {
	one := *m
	one.Servers = map[string]manifest.ServerSpec{key: m.Servers[key]}

	return &one
}

// Named returns the npm and PyPI packages that a manifest names, without their dependencies.
func Named(m *manifest.Manifest) (all []findings.Package) {
	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		if pkg, ok := m.PackageOf(m.Servers[key]); ok && ecosystems[pkg.RegistryType] != "" {
			all = append(all, findings.Package{
				Ecosystem: ecosystems[pkg.RegistryType],
				Name:      pkg.Identifier,
				Version:   pkg.Version,
				Own:       true,
			})
		}
	}

	return all
}

// addUnlocked adds a part, and the packages that it brings along.
func (p *Preparer) addUnlocked(t *findings.Target, part findings.Part) {
	t.Parts = append(t.Parts, part)

	if p.Inventory == nil {
		return
	}

	found, err := p.Inventory(part)
	t.Packages = append(t.Packages, found...)

	if err != nil {
		addGap(t, part.Kind, fmt.Errorf("the packages in %s could not be listed: %w", part.Name, err))
	}
}

func (p *Preparer) newDir(name string) (string, error) {
	return os.MkdirTemp(cmp.Or(p.Temp, os.TempDir()), name+"-")
}
