package packages

import (
	"context"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/packages/archives"
	"github.com/mcphub/mcphub/internal/engine/packages/build"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/packages/pypi"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Manager installs packages of servers from npm, PyPI, container registries and MCPB archives. It locks each package
// with all its dependencies, downloads it without running its scripts, and verifies it before it starts.
type Manager struct {
	store.Machine
	Report    progress.Reporter
	HTTP      http.RoundTripper
	UserAgent string
	Engines   *Engines
	// NamedRegistries lets an offline manager still use the registries that the settings of npm, uv, and pip name.
	NamedRegistries bool

	// Builds decides which packages may be built. If it is nil, none are.
	Builds *build.Consent
	// Unbuilt installs npm packages that need a build without building them, for scans. Other managers never see those trees.
	Unbuilt bool
	// Downloads decides whether Node.js and Python may be downloaded. If it is nil, only those in lockfiles are.
	Downloads DownloadConsent
	// ProxyOnly says that servers in the sandbox reach other machines only through a proxy, as on macOS.
	ProxyOnly bool
	// UserAges applies the waiting times that the user has set for npm, uv, and other package managers.
	UserAges bool
	// Trace is called for each request to a package registry. It may be nil.
	Trace func(method, url, answer string, took time.Duration)
	// Token returns the user's token for a hub, or "".
	Token func(ctx context.Context, registry string) (string, error)
	// Hub returns the URL of the user's hub, or "". If the hub is isolated, all packages come from it. Hub may be nil. If it is set,
	// HTTP and Token must be set too.
	Hub func() string
	// Avoid reports whether a version should only be chosen if no other fits. It may be nil, and is set before the first lock.
	Avoid func(kind, name, version string) bool

	forLinux bool // forLinux is set by ForLinux.

	background sync.WaitGroup // background tracks goroutines that query and cache runtime versions.

	mu      sync.Mutex
	npm     map[string]*npm.Engine  // npm is indexed by registry.
	pypi    map[string]*pypi.Engine // pypi is indexed by index and interpreter.
	pythons map[string]foundPython  // pythons is indexed by requested version, or by path.

	ages   sync.Map // ages has the result of releaseAges by the type of package.
	offers offers
	locked sync.Map // locked has the versions that Accept saw, by the name of the server.
	noted  sync.Map
	typed  sync.Map // typed has the registries that Trust was called with.
	line   line

	isolation isolation

	onlyPython sync.Map // onlyPython has the version of Python that LimitToPython set, by the name of the server.
}

// Close waits for background work and cancels prefetches.
func (pm *Manager) Close() {
	pm.background.Wait()

	pm.mu.Lock()
	defer pm.mu.Unlock()

	for _, e := range pm.npm {
		e.Close()
	}

	for _, e := range pm.pypi {
		e.Close()
	}
}

func (pm *Manager) tools() Tools {
	var env []string

	for _, kv := range pm.Environ() {
		if !strings.HasPrefix(kv, "MCPM_") {
			env = append(env, kv)
		}
	}

	t := Tools{LookPath: pm.LookPath, Environ: env, Offline: pm.Offline, Fresh: pm.Avoid != nil}
	if h, err := pm.Home(); err == nil {
		t.Recent = Resolved(h)
	}

	return t
}

// Resolved returns the directory with the results of the last hour's package resolutions.
func Resolved(h store.Home) string { return filepath.Join(h.Dir, "resolved") }

// PackageOf returns the package that a command such as npx starts.
func PackageOf(r manifest.Runner) Package {
	return Package{
		Type:     r.Type,
		Name:     r.Name,
		Version:  r.Version,
		Extras:   r.Extras,
		With:     r.With,
		Python:   r.Python,
		Registry: r.Registry,
	}
}

// Lock locks the npm, PyPI, container and archive packages of a server's entries in e. If old has the same version, it
// uses its packages. It fails with NotFound if a required program is not installed, with Invalid if a package cannot be
// locked, and with store.RefusedKind if no entry can start here.
func (pm *Manager) Lock(ctx context.Context, m *manifest.Manifest, e, old *store.Locked) error {
	keeper, err := pm.Archives(ctx)
	if err != nil {
		return err
	}

	if err := pm.lockBundled(m, e, old); err != nil {
		return err
	}

	var refused error

	for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
		spec := m.Servers[key]
		if Startable(spec, nil) != nil {
			continue
		}

		if p := spec.Package; p != nil && p.RegistryType == model.RegistryTypeMCPB {
			err := store.AsRefused(keeper.Pin(ctx, p, e, old))
			if k := core.KindOf(err); k == store.RefusedKind || k == core.Invalid || k == core.Malformed {
				refused = err
				err = nil // Another entry may work.
			}

			if err != nil {
				return err
			}

			continue
		}

		ref, contained, err := ImageIn(m, m.Servers[key])
		if err != nil {
			return err
		}

		if contained {
			if err := pm.pinImage(ctx, ref, e, old); err != nil {
				return err
			}

			continue
		}

		r, ok, err := manifest.RunnerIn(m, m.Servers[key])
		if err == nil && ok {
			err = pm.lockPackage(ctx, PackageOf(r), e, old)
		}

		if err != nil {
			return err
		}
	}

	if err := pm.checkAnyStartable(m, e, refused); err != nil {
		return err
	}

	return pm.lockRuntimes(ctx, m, e, old)
}

// lockPackage adds an npm or PyPI package to an entry, unless the entry already has it.
func (pm *Manager) lockPackage(ctx context.Context, p Package, e, old *store.Locked) error {
	if doc, _ := findLockedPackage(e, p); doc != nil {
		return nil
	}

	if old != nil && old.Version == e.Version {
		if doc, art := findLockedPackage(old, p); doc != nil {
			putArtifact(e, *art)
			return nil
		}
	}

	p.offer = true

	art, err := pm.pin(ctx, p)
	if err == nil {
		putArtifact(e, art)
	}

	return err
}

// checkAnyStartable returns nil if an entry of a server can start here. Otherwise it returns the reason, which is refused if an
// archive could not be locked.
func (pm *Manager) checkAnyStartable(m *manifest.Manifest, e *store.Locked, refused error) error {
	if len(m.Servers) == 0 {
		return store.AsRefused(archives.Empty(m))
	}

	ready, err := pm.Ready(m, e)
	if err != nil {
		return err
	}

	_, spec, err := pm.Entry(ready, "")
	if err != nil {
		return err
	}

	if err := Startable(spec, e); err != nil && (refused == nil || core.KindOf(err) != core.NotFound) {
		return err
	} else if err != nil {
		return refused
	}

	if refused != nil {
		pm.Report.Warnf("skipped an archive: %v", refused)
	}

	return nil
}

func (pm *Manager) pin(ctx context.Context, p Package) (store.Artifact, error) {
	defer pm.progress("resolving the dependencies of " + p.Name)()

	ages, err := pm.releaseAges(p.Type)
	if err != nil {
		return store.Artifact{}, err
	}

	t := pm.tools()

	t.Limits = ages.String() + pm.isolatedHub()
	t.NPM = func() (*npm.Engine, error) { return pm.npmEngine(ctx, p.Registry) }
	t.PyPI = func() (*pypi.Engine, error) {
		e, _, err := pm.engineFor(ctx, p)
		return e, err
	}

	doc, err := t.Resolve(ctx, p)
	if err != nil {
		return store.Artifact{}, pm.explainNotExported(err, core.Conflict, "ask them to add your platform and version of Python")
	}

	raw, err := doc.Canonical()
	if err != nil {
		return store.Artifact{}, err
	}

	return store.Artifact{Type: doc.Type, Identifier: doc.Name, Version: doc.Version, Tree: &store.Tree{
		Integrity: digest.SRI512(raw), Files: map[string]string{}, Document: raw,
	}}, nil
}

// putArtifact adds a locked package, or replaces the entry of the same one.
func putArtifact(e *store.Locked, art store.Artifact) {
	e.Artifacts = slices.DeleteFunc(e.Artifacts, func(x store.Artifact) bool {
		return x.Tree == nil && x.Type == art.Type &&
			(x.Identifier == art.Identifier || (x.Type == model.RegistryTypePyPI && SameProject(x.Identifier, art.Identifier)))
	})
	e.Artifacts = append(e.Artifacts, art)
}

// findLockedPackage returns the locked package for a request, or nil. It ignores packages whose document does not match its
// digest.
func findLockedPackage(e *store.Locked, p Package) (*Document, *store.Artifact) {
	for i := range e.Artifacts {
		art := &e.Artifacts[i]
		if art.Tree == nil {
			continue
		}

		if doc, err := DocumentOf(art); err == nil && doc.Is(p) {
			return doc, art
		}
	}

	return nil, nil
}

// DocumentOf parses the document of a locked package. It fails with Integrity if it was changed.
func DocumentOf(art *store.Artifact) (*Document, error) {
	doc, err := ParseDocument(art.Tree.Document)
	if err != nil {
		return nil, archives.Damaged(art, err)
	}

	got := digest.SRI512(art.Tree.Document)
	if got != art.Tree.Integrity { // Lockfiles store the document in non-canonical form.
		if got, err = doc.Integrity(); err != nil {
			return nil, archives.Damaged(art, err)
		}
	}

	return doc, archives.Same(art, got, doc.Type == art.Type && doc.Name == art.Identifier && doc.Version == art.Version)
}

// checkDocument parses the document of a locked package of any type. It fails with Integrity if it was changed.
func checkDocument(art *store.Artifact) (err error) {
	if art.Type == model.RegistryTypeMCPB {
		_, err = archives.Of(art)
	} else {
		_, err = DocumentOf(art)
	}

	return err
}

// Fetch installs the locked packages into the store and records the digests of their files in e. It fails with
// Integrity if they differ from the locked ones.
func (pm *Manager) Fetch(ctx context.Context, e *store.Locked) error {
	h, err := pm.Home()
	if err != nil {
		return err
	}

	for _, r := range e.RuntimesHere() {
		if _, err := pm.fetchRuntime(ctx, r); err != nil {
			return err
		}
	}

	for i := range e.Artifacts {
		art := &e.Artifacts[i]
		if art.Type == model.RegistryTypeOCI && art.Integrity != "" {
			if err := pm.fetchImage(ctx, e, *art); err != nil {
				return err
			}
		}

		if art.Tree == nil {
			continue
		}

		if art.Type == model.RegistryTypeMCPB {
			if err := pm.fetchArchive(ctx, art); err != nil {
				return err
			}

			continue
		}

		doc, err := DocumentOf(art)
		if err != nil {
			return err
		}

		if err := pm.fetchTree(ctx, h, art, doc, e.RuntimeOf(art.Tree)); err != nil {
			return pm.explainNotExported(err, core.NotFound, exportLockfile)
		}
	}

	return nil
}

// Verify reads all files of a server's packages and compares them with the lockfile.
func (pm *Manager) Verify(e *store.Locked) error { return pm.verifyTrees(e, true) }

// Check verifies a server's packages like mcpm run: it only reads files whose size or modification time changed.
func (pm *Manager) Check(e *store.Locked) error { return pm.verifyTrees(e, false) }

func (pm *Manager) verifyTrees(e *store.Locked, whole bool) error {
	for _, r := range e.RuntimesHere() {
		if _, err := pm.OpenRuntime(r, whole); err != nil {
			return err
		}
	}

	for i := range e.Artifacts {
		art := &e.Artifacts[i]
		if art.Tree == nil {
			continue
		}

		if err := checkDocument(art); err != nil {
			return err
		}

		if !art.Here(store.Platform) {
			continue
		}

		t, err := pm.OpenArtifact(art, whole)
		if err != nil {
			return err
		}

		if err := pm.checkRuntime(context.Background(), art, t); err != nil {
			return err
		}
	}

	return nil
}

// Interpreter returns the real program of a command such as python, see Tools.Interpreter.
func (pm *Manager) Interpreter(ctx context.Context, command string) (string, error) {
	return pm.tools().Interpreter(ctx, command)
}
