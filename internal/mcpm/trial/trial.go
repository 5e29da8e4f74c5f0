// Package trial describes packages that no hub describes. It starts a package once in the sandbox without permissions,
// lists its tools, and records what it tries to access. The result is a manifest like those on a hub, with these tools
// and the permissions that it needs, which the user can accept or refuse.
package trial

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/learn"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/sandboxcheck"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Trial describes packages. It implements versions.Unlisted.
type Trial struct {
	BeforeStart func(context.Context) // BeforeStart gets the recalls before a package is started. It may be nil.

	Launcher *launcher.Launcher
	Project  store.Project
	Version  string
	Report   progress.Reporter

	// Known returns the manifest of an earlier version, with its arguments, settings, and permissions. It may be nil.
	Known func(name core.Name) *manifest.Manifest

	Registries map[core.Name]string // Registries has the registries in the options of packages. They replace those of Known.

	Request *Request // Request is what the user asks for now, or nil.
	Update  *Update  // Update is the installed server whose new version is described, or nil.
	NoStart bool     // Only read the code.
}

// Offer returns the versions of a package.
func (t *Trial) Offer(ctx context.Context, name core.Name) (*resolve.Offer, error) {
	return t.Launcher.Packages.Offer(ctx, name, t.Registry(name))
}

// Registry returns the registry of a package, or "" for the user's own.
func (t *Trial) Registry(name core.Name) string {
	registry, chosen := t.Registries[name]
	if !chosen && t.Known != nil {
		if m := t.Known(name); m != nil && m.Servers["default"].Package != nil {
			registry = m.Servers["default"].Package.RegistryBaseURL
		}
	}

	return registry
}

// Describe downloads and starts a version of a package, and returns its manifest and its locked packages.
func (t *Trial) Describe(ctx context.Context, name core.Name, version string) (*manifest.Manifest, *store.Locked, error) {
	kind, identifier := name.Package()
	if kind == core.GitPackage {
		return t.fromRepository(ctx, name, version)
	}

	m, err := t.draft(name, version)
	if err != nil {
		return nil, nil, err
	}

	if kind == core.RemotePackage {
		return m, nil, nil // The server may need a sign-in first.
	}

	if p := m.Servers["default"].Package; kind == core.MCPBPackage && p != nil {
		if p.FileSHA256, err = t.Launcher.Packages.ArchiveDigest(ctx, identifier); err != nil {
			return nil, nil, err
		}
	}

	e := &store.Locked{Version: version}
	if err := t.download(ctx, m, e); err != nil {
		return nil, nil, t.Launcher.Packages.LimitToPython(ctx, name, m, err)
	}

	ev, err := t.readCode(name, m, e)
	if err != nil {
		return nil, nil, err
	}

	return m, e, t.propose(ctx, name, ev, m, e)
}

// canConfine reports whether a package can be started in a sandbox before the user has agreed to anything.
func (t *Trial) canConfine(ctx context.Context) (bool, error) {
	on, err := t.Launcher.SandboxedByDefault()
	if err != nil {
		return false, err
	}

	if !on {
		return false, nil
	}

	checks := sandboxcheck.Checks{Machine: t.Launcher.Machine, OS: t.Launcher.OS}
	_, whyNot := checks.Choose(ctx, []grants.Sandbox{grants.Native})

	return whyNot == nil, nil
}

func (t *Trial) download(ctx context.Context, m *manifest.Manifest, e *store.Locked) error {
	var testing sync.WaitGroup
	defer testing.Wait()

	if !t.NoStart { // The first test of the sandbox takes a moment. Its result is stored, and is needed after the download.
		testing.Go(func() { _, _ = t.canConfine(ctx) })
	}

	if err := t.Launcher.Packages.Lock(ctx, m, e, nil); err != nil {
		return err
	}

	return t.Launcher.Packages.Fetch(ctx, e)
}

// readCode returns what the code of a package shows. A server that starts a browser gets its setting at once.
func (t *Trial) readCode(name core.Name, m *manifest.Manifest, e *store.Locked) (*evidence, error) {
	workspace := t.Launcher.Workspace(t.Project)
	ev := &evidence{uses: uses{server: string(name)}, at: Place{Dir: workspace, Workspace: workspace, Home: t.Launcher.UserHome}}

	if !t.Project.Global && t.Launcher.Wide(workspace) {
		ev.at.Workspace = ""
	}

	if i := slices.IndexFunc(e.Artifacts, func(a store.Artifact) bool { return a.Here(store.Platform) }); i >= 0 {
		tree, err := t.Launcher.Packages.OpenArtifact(&e.Artifacts[i], false)
		if err != nil {
			return nil, err
		}

		ev.uses = usesIn(tree.Dir, name, hostSettings(m.Permissions))
	}

	ev.addBrowser(m)
	ev.named = m.Permissions

	return ev, nil
}

// propose adds permissions to the manifest of a downloaded package. It starts the package if that is allowed and safe.
func (t *Trial) propose(ctx context.Context, name core.Name, ev *evidence, m *manifest.Manifest, e *store.Locked) error {
	on, err := t.canConfine(ctx)
	if err != nil {
		return err
	}

	if on && !t.NoStart { // The server must not start without a sandbox before the user agrees.
		if err := t.start(ctx, name, ev, m, e); err != nil {
			return err
		}
	}

	ev.addTo(m)

	if ev.seen.report != nil {
		t.keepAnswer(m, e, &ev.seen)
	}

	return nil
}

// draft returns the manifest of a version, without the tools and permissions that only a trial start shows.
func (t *Trial) draft(name core.Name, version string) (*manifest.Manifest, error) {
	if r := t.Request; r != nil {
		return withVersion(r.Draft, version), nil
	}

	if t.Known != nil {
		if m := t.Known(name); m != nil {
			return withVersion(m, version), nil
		}
	}

	return manifest.Draft(name, version)
}

// withVersion returns the manifest of another version of a package.
func withVersion(old *manifest.Manifest, version string) *manifest.Manifest {
	m := *old
	m.Version = version
	m.Servers = maps.Clone(old.Servers)

	for key, spec := range m.Servers {
		if p := spec.Package; p != nil && (p.RegistryType == model.RegistryTypeNPM || p.RegistryType == model.RegistryTypePyPI) {
			changed := *p
			changed.Version = version
			spec.Package = &changed
		}

		spec.Capabilities = nil
		m.Servers[key] = spec
	}

	return &m
}

// start starts a server, and adds what it shows to the evidence. The manifest gets its tools and settings.
func (t *Trial) start(ctx context.Context, name core.Name, ev *evidence, m *manifest.Manifest, e *store.Locked) error {
	if t.BeforeStart != nil {
		t.BeforeStart(ctx)
	}

	in := &launcher.Installed{Name: name, Project: t.Project, Locked: e}
	if t.Update != nil {
		aliased := *e
		aliased.Name = name.String()
		in.Locked = &aliased
		in.Name = t.Update.ID
		in.Project = t.Update.Project
	}

	cleared, err := launcher.Clear(t.Launcher.Recalls, in)
	if err != nil {
		return nil // The installation refuses a recalled package, and explains why.
	}

	defer t.Report.Progress("starting "+name.String()+" in the sandbox", 0).Done()

	ctx, cancel := context.WithTimeout(ctx, launcher.StartTime)
	defer cancel()

	ready, err := t.Launcher.Packages.Ready(m, e)
	if err != nil {
		return err
	}

	tried := *ready
	tried.Permissions = t.withoutNewDirs(t.trialPermissions(m))
	in.Manifest = &tried

	if ev.programs && t.requestedByUser() {
		tried.Permissions = unionPermissions(tried.Permissions, manifest.Permissions{Subprocess: true})
	}

	first, err := t.startOnce(ctx, cleared)
	if err == nil && first.report == nil && first.needs.Subprocess && len(first.missing) == 0 {
		tried.Permissions = unionPermissions(t.withoutNewDirs(t.trialPermissions(m)), manifest.Permissions{Subprocess: true})
		first, err = t.startOnce(ctx, cleared)
		ev.needsPrograms = err == nil && first.report != nil
	}

	if err != nil {
		return err
	}

	if len(first.missing) > 0 { // The user is asked for these values.
		return nil
	}

	ev.seen = *first

	for _, what := range first.refused {
		t.Report.Warnf("%s also tried to use %s", name, progress.Clean(what))
	}

	if first.report == nil {
		asked, line := settingsIn(first.failure, t.getenv(m))
		if len(asked) > 0 && t.requestedByUser() && first.needs.Network == nil {
			t.reportMissing(name, line, asked)
			addSettings(m, first.key, asked, len(first.needs.Filesystem)+len(first.ownDirs) == 0) // If the server also lacked files, they may be the real cause, so the value is optional.
		}

		return nil // The server may have failed for lack of permissions, so the start after the user's consent decides.
	}

	ev.tools = first.report.Capabilities

	spec := m.Servers[first.key]
	spec.Capabilities = manifest.Declare(withoutSecrets(first.report.Capabilities, first.secrets))
	m.Servers[first.key] = spec

	if t.Update != nil {
		t.Update.Report = first.report
	}

	return nil
}

// requestedByUser reports whether the description of a package comes from the user, and not from the files of a project, which
// may be untrusted.
func (t *Trial) requestedByUser() bool { return t.Request != nil && !t.Request.written }

// trialPermissions returns the permissions for the trial start, before the user has agreed: only reading the files that the user
// named.
func (t *Trial) trialPermissions(m *manifest.Manifest) *manifest.Permissions {
	if t.Update != nil { // The user has allowed the installed version to read these files.
		return readOnly(t.Update.Permissions)
	}

	if !t.requestedByUser() {
		return nil
	}

	p := readOnly(m.Permissions)
	if p != nil { // Paths that only mcpm proposed are removed.
		named := cmp.Or(t.Request.Draft.Permissions, &manifest.Permissions{}).Filesystem
		p.Filesystem = slices.DeleteFunc(p.Filesystem, func(f manifest.PathPermission) bool {
			return !slices.ContainsFunc(named, func(n manifest.PathPermission) bool { return n.Path == f.Path })
		})
	}

	return p
}

// withoutNewDirs removes the permissions for new directories, which are only created after the user agrees.
func (t *Trial) withoutNewDirs(p *manifest.Permissions) *manifest.Permissions {
	if p != nil && t.Request != nil {
		p.Filesystem = slices.DeleteFunc(p.Filesystem, func(f manifest.PathPermission) bool {
			_, err := os.Stat(t.Request.at.absolute(f.Path))
			return err != nil && !manifest.Personal(f.Path)
		})
	}

	return p
}

// getenv returns the variables for a server. Settings from a project's files are untrusted, so they get nothing from the
// environment.
func (t *Trial) getenv(m *manifest.Manifest) func(string) string {
	settings := map[string]bool{}

	for _, spec := range m.Servers {
		for _, in := range values.InputsOf(m, spec) {
			settings[in.Name] = true
		}
	}

	return func(key string) string {
		if r := t.Request; r != nil && r.Given[key] != "" {
			return r.Given[key]
		}

		if settings[key] && !t.requestedByUser() && t.Update == nil {
			return ""
		}

		return t.Launcher.Getenv(key)
	}
}

// outcome is what one start shows.
type outcome struct {
	key         string
	missing     []manifest.Missing
	secrets     map[string]string
	report      *transport.Report // report is nil if it did not answer.
	failure     error             // failure says why it did not answer.
	needs       manifest.Permissions
	ownDirs     []manifest.PathPermission
	programs    []string // programs has the paths of the programs that it tried to start.
	looksAround bool     // The server searched its working directory.
	savesInDir  bool     // The server wrote to its working directory, so it would not start in one that is read-only.
	refused     []string // refused has warnings about the hosts and files that the server tried to use, and that mcpm does not propose.
}

// startOnce starts a server with the permissions in its manifest.
func (t *Trial) startOnce(ctx context.Context, cleared launcher.Cleared) (*outcome, error) {
	in := cleared.Server()

	ln := *t.Launcher
	ln.Getenv = t.getenv(in.Manifest)

	options := launcher.Options{Confined: true, Ephemeral: true}
	if r := t.Request; r != nil {
		options.Values = r.Given
		options.InArgs = r.InArgs
	}

	if t.Update != nil {
		options.Chosen = t.Update.Options
	}

	l, err := ln.Launch(ctx, cleared, options)
	if core.KindOf(err) == core.Forbidden {
		return &outcome{failure: err}, nil
	}

	if err != nil {
		return nil, err
	}

	o := &outcome{key: l.Key, missing: l.Missing, secrets: l.Secrets}
	if len(l.Missing) > 0 {
		return o, nil
	}

	sandboxpolicy.RestorePath(l.Server, ln.Getenv("PATH"))

	h, err := ln.Home()
	if err != nil {
		return nil, err
	}

	dir, err := emptyWorkDir(h, l.Server)
	defer os.RemoveAll(dir) // The directory can exist after an error, too.

	if err != nil {
		return nil, err
	}

	var seen learn.Recorder

	seen.Into(l.Server.Sandbox, l.Server.Reads, l.Server.Sandbox.Container == nil)

	l.Server.Disposable = true

	stopCompiling := ln.Precompile(ctx, l.Server)
	defer stopCompiling()

	o.report, o.failure = transport.Inspect(ctx, l.Server, nil, "mcpm", t.Version)
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}

	place, err := ln.StartPlace(in, l.Server)
	if err != nil {
		return nil, err
	}

	name := in.Locked.Of(in.Name)
	place.Server = string(name)
	learned := seen.Learned(place, nil)

	if o.report != nil { // It started without its update checks and usage reports.
		learned.Doubtful = slices.DeleteFunc(learned.Doubtful, func(d learn.SuspiciousHost) bool {
			host, _, _ := strings.Cut(d.Rule, ":")

			return learn.PhonesHome(host, place.Server)
		})
	}

	o.needs = withoutProbes(learned.Permissions)
	o.refused = notProposed(name, place.Home, learned)
	o.looksAround = looksAround(&seen, dir)
	o.savesInDir = savesIn(&seen, dir)
	o.ownDirs = ownDirs(name, place, seen.Written())
	o.programs = learned.Programs

	return o, nil
}

// addSettings adds settings to an entry.
func addSettings(m *manifest.Manifest, key string, names []string, required bool) {
	spec := m.Servers[key]
	if spec.Package == nil {
		return
	}

	p := *spec.Package

	for i, name := range names {
		kv := model.KeyValueInput{Name: name}
		kv.IsRequired = required && i == 0
		kv.IsSecret = manifest.LooksSecret(name) // Only the first name is required, since the others are often alternatives.
		p.EnvironmentVariables = append(slices.Clone(p.EnvironmentVariables), kv)
	}

	spec.Package = &p
	m.Servers[key] = spec
}
