// Package versions provides the versions of servers and their dependencies: from their hub or the public catalogs, from
// the lockfile, or offline from other projects on this machine.
package versions

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
	"github.com/mcphub/mcphub/internal/mcpm/verify"
)

// Source provides versions for the resolver. For locked versions, it uses the dependencies in the lockfile instead of a
// request. It is safe for concurrent use.
type Source struct {
	store.Machine
	Client        func(core.Name) (*wire.Client, error) // Client returns the client for the hub of a server.
	Report        progress.Reporter
	TrustStore    *verify.TrustStore // If TrustStore is nil, the source creates one.
	Lock          *store.Lockfile
	Command       string // Command is sent to the hub with each request for a version. "install" counts as an installation.
	UseLocalCache bool   // With --offline, UseLocalCache allows versions that other projects on this machine have locked.

	Unlisted Unlisted // Unlisted describes the packages that no hub has.

	WithoutHub func() bool // WithoutHub reports whether Public takes the place of the default hub. It may be nil.
	Public     func() *catalog.Public

	Excludes func(name core.Name, version string) string // Excludes returns why managed rules forbid a version, or "". It may be nil.

	mu      sync.Mutex
	offers  map[core.Name]*resolve.Offer
	fetched map[core.Name]map[string]*Fetched
}

// Unlisted provides packages that no hub describes.
type Unlisted interface {
	Offer(ctx context.Context, name core.Name) (*resolve.Offer, error)

	// Describe returns the manifest of a version, and its locked packages if it has some.
	Describe(ctx context.Context, name core.Name, version string) (*manifest.Manifest, *store.Locked, error)
}

// Fetched is a version from the hub, verified with its digest.
type Fetched struct {
	Detail    *wire.VersionDetail
	Canonical []byte
	Manifest  *manifest.Manifest
	Registry  string
	LocalCopy *Entry // LocalCopy is the project that has it locked, if no hub was used.
	Locked    *store.Locked
	Trust     verify.Result
	Security  *wire.Security    // Security is the hub's scan, once a command has asked for it.
	Verdict   core.Verdict      // Verdict is set with Security, and also uses the advisories on this machine.
	Report    *transport.Report // Report is what a package said in the trial start for an update, or nil.
}

// fromLocalCache returns the versions of a server in other projects, in offline mode.
func (p *Source) fromLocalCache(name core.Name) ([]Entry, error) {
	if !p.UseLocalCache || !p.Offline {
		return nil, nil
	}

	h, err := p.Home()
	if err != nil {
		return nil, err
	}

	s, err := p.Settings()
	if err != nil {
		return nil, err
	}

	registries := []string{s.RegistryFor(name)}
	if p.IsPublic(name, p.anyLocked(name, "")) {
		registries = append(registries, store.Starter, store.Official)
	}

	return Find(h, name, registries, store.Platform)
}

// Offer implements resolve.Provider. It marks the versions that managed rules forbid, so that another is chosen. A locked version
// is not marked, since it must not block changes of other servers. If all are forbidden, none is marked, so that the installation
// fails with the rule's name.
func (p *Source) Offer(ctx context.Context, name core.Name) (*resolve.Offer, error) {
	o, err := p.offer(ctx, name)
	if err != nil {
		return o, err
	}

	if p.Excludes == nil {
		return o, nil
	}

	allowed := *o
	allowed.Versions = slices.Clone(o.Versions)

	for i, v := range allowed.Versions {
		if why := p.Excludes(name, v.Version); why != "" && v.State.Resolvable() && p.locked(name, v.Version) == nil {
			allowed.Versions[i].State = "not allowed"
			allowed.Versions[i].Message = why
		}
	}

	if !slices.ContainsFunc(allowed.Versions, func(v resolve.Version) bool { return v.State.Resolvable() }) {
		return o, nil
	}

	return &allowed, nil
}

func (p *Source) offer(ctx context.Context, name core.Name) (*resolve.Offer, error) {
	p.mu.Lock()
	known := p.offers[name]
	p.mu.Unlock()

	if known != nil {
		return known, nil
	}

	cached, err := p.fromLocalCache(name)
	if err != nil {
		return nil, err
	}

	if len(cached) > 0 {
		return Offer(name, cached), nil
	}

	if name.Unlisted() {
		return p.offerUnlisted(ctx, name)
	}

	list, err := p.list(ctx, name)
	if err != nil {
		return nil, err
	}

	o, err := p.offerOf(name, list)
	if err != nil {
		return nil, err
	}

	return p.keepOffer(o), nil
}

func (p *Source) hubList(ctx context.Context, name core.Name) (*wire.VersionList, error) {
	c, err := p.Client(name)
	if err != nil {
		return nil, err
	}

	list, err := c.Versions(ctx, string(name))
	if err != nil {
		if s, serr := p.Settings(); serr == nil && s.Scopes[name.Scope()] != "" {
			err = &resolve.ElsewhereError{Registry: s.RegistryFor(name), Err: err}
		}

		return nil, p.NotFound(err, name)
	}

	return list, nil
}

// offerOf marks the versions of a list that are too new for the settings and policies.
func (p *Source) offerOf(name core.Name, list *wire.VersionList) (*resolve.Offer, error) {
	s, err := p.Settings()
	if err != nil {
		return nil, err
	}

	if now, err := core.ParseName(list.Name); err == nil && now.Claim() != name.Claim() {
		p.Report.Notef("%s was renamed to %s. The old name keeps working.\n", name, now)
	}

	policies, err := agePolicies(s, list)
	if err != nil {
		return nil, err
	}

	o := &resolve.Offer{Name: name, DistTags: list.DistTags}
	for _, v := range list.Versions {
		rv := resolve.Version{Version: v.Version, State: v.State, Message: v.Message}
		if v.PublishedAt != nil {
			rv.PublishedAt = *v.PublishedAt
		}

		if newest := s.NewestRelease("", string(name)); v.State.Resolvable() && !newest.IsZero() && !rv.PublishedAt.Before(newest) {
			rv.State = resolve.TooNew
			rv.Message = "published on " + rv.PublishedAt.UTC().Format(time.DateOnly) + ", see your minimumReleaseAge"
		}

		if policy := tooNewFor(policies, name, v.Version, rv.PublishedAt, p.Verifier().Now()); policy != nil && rv.State.Resolvable() {
			rv.State = resolve.TooNew
			rv.Message = "published on " + rv.PublishedAt.UTC().Format(time.DateOnly) +
				", see the rule minimumReleaseAge of " + policy.Source
		}

		o.Versions = append(o.Versions, rv)
	}

	p.avoidUnapproved(o, policies)

	return o, nil
}

// keepOffer remembers the versions of a server for the next request.
func (p *Source) keepOffer(o *resolve.Offer) *resolve.Offer {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.offers == nil {
		p.offers = map[core.Name]*resolve.Offer{}
	}

	p.offers[o.Name] = o

	return o
}

// Needs implements resolve.Provider. Locked versions were already accepted on this machine, so their required runtimes
// and applications are not checked again.
func (p *Source) Needs(ctx context.Context, name core.Name, version string) (resolve.Needs, error) {
	if e := p.locked(name, version); e != nil {
		return resolve.Needs{Dependencies: e.Dependencies}, nil
	}

	if kind, _ := name.Package(); kind != "" && kind != core.GitPackage {
		return resolve.Needs{}, nil
	}

	f, err := p.Fetch(ctx, name, version)
	if err != nil {
		return resolve.Needs{}, err
	}

	m := f.Manifest

	return resolve.Needs{Dependencies: m.Dependencies, Requires: resolve.Requires{
		Engines:   m.Engines,
		Hosts:     m.Hosts,
		Platforms: m.Platforms,
	}}, nil
}

func (p *Source) locked(name core.Name, version string) *store.Locked {
	if p.Lock == nil {
		return nil
	}
	for id, e := range p.Lock.Servers { // Another version may be installed under an alias.
		if e.Version == version && e.Of(id) == name {
			return e
		}
	}

	return nil
}

// Fetch returns a version. Each is requested once.
func (p *Source) Fetch(ctx context.Context, name core.Name, version string) (*Fetched, error) {
	return p.FetchLocked(ctx, name, version, p.anyLocked(name, version))
}

// FetchLocked is like Fetch. It compares the hub's log with the one in a lockfile entry of the server, which may be nil.
func (p *Source) FetchLocked(ctx context.Context, name core.Name, version string, locked *store.Locked) (*Fetched, error) {
	p.mu.Lock()
	known := p.fetched[name][version]
	p.mu.Unlock()

	if known != nil {
		return known, nil
	}

	list, err := p.fromLocalCache(name)
	if err != nil {
		return nil, err
	}

	for _, e := range list {
		if e.Version != version {
			continue
		}

		proven, err := p.Verifier().Locked(name, e.Locked)
		if err != nil {
			return nil, err
		}

		return &Fetched{
			Detail:    e.Detail(name),
			Canonical: e.Described,
			Manifest:  e.Manifest,
			Registry:  e.Registry,
			LocalCopy: &e,
			Trust:     *proven,
		}, nil
	}

	if name.Unlisted() {
		return p.fetchUnlisted(ctx, name, version)
	}

	f, err := p.fetch(ctx, name, version, locked)
	if err != nil {
		return nil, err
	}

	return p.keep(name, version, f), nil
}

// fromHub returns a version that is verified with the log of its hub.
func (p *Source) fromHub(ctx context.Context, name core.Name, version string, locked *store.Locked) (*Fetched, error) {
	c, err := p.Client(name)
	if err != nil {
		return nil, err
	}

	d, proven, err := p.Verifier().Version(ctx, c, verify.Request{
		Name:    name,
		Version: version,
		Command: p.Command,
		Locked:  locked,
	})
	if err != nil {
		return nil, err
	}

	f := &Fetched{Detail: d, Registry: c.Base(), Trust: *proven}
	if f.Manifest, f.Canonical, err = checkManifest(d.Manifest, d.ManifestDigest); err != nil {
		return nil, core.Errorf(core.KindOf(err), "%s %s: %s", name, version, err.Error()).
			WithHint("try again; if the problem persists, contact the operator of %s", c.Base())
	}

	if d.Version.Version != version {
		return nil, core.Errorf(core.Integrity, "the hub returned the wrong version: expected %s %s, got %s", name, version, progress.Clean(d.Version.Version)).
			WithHint("contact the operator of %s", c.Base())
	}

	if err := f.checkLoggedName(); err != nil {
		return nil, err
	}

	return f, nil
}

// keep remembers a version for the next request.
func (p *Source) keep(name core.Name, version string, f *Fetched) *Fetched {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.fetched == nil {
		p.fetched = map[core.Name]map[string]*Fetched{}
	}

	if p.fetched[name] == nil {
		p.fetched[name] = map[string]*Fetched{}
	}

	p.fetched[name][version] = f

	return f
}

// FromLock returns a package that no hub describes from its lockfile entry. Describing it again could yield other tools and
// permissions than the project accepted.
func FromLock(e *store.Locked) (*Fetched, error) {
	m, _, err := manifest.Parse(e.Described)
	if err != nil {
		return nil, err
	}

	return Described(m, e), nil
}

// Described returns a version whose manifest was written on this machine.
func Described(m *manifest.Manifest, e *store.Locked) *Fetched {
	canonical := m.Canonical()
	d := &wire.VersionDetail{Manifest: canonical}
	d.Name = m.Name
	d.Version.Version = m.Version
	d.State = core.Published
	d.ManifestDigest = digest.SHA256(canonical)

	for _, c := range manifest.CapabilitiesOf(m) {
		switch c.Type {
		case core.Tool:
			d.Tools++
		case core.Resource:
			d.Resources++
		case core.Prompt:
			d.Prompts++
		case core.Skill:
			d.Skills++
		}
	}

	if e != nil && e.Bundle() != nil {
		d.Bundle = &wire.Bundle{Integrity: e.Bundle().Integrity, Size: e.Bundle().Size}
	}

	return &Fetched{Detail: d, Canonical: canonical, Manifest: m, Locked: e}
}

// checkManifest verifies a manifest with its digest. JSON responses may escape its bytes ("<" as \u003c), in which case
// it compares the canonical form.
func checkManifest(raw json.RawMessage, want string) (*manifest.Manifest, []byte, error) {
	m, _, err := manifest.Parse(raw)
	if err != nil {
		return nil, nil, err
	}

	if digest.SHA256(raw) == want {
		return m, raw, nil
	}

	if canonical := m.Canonical(); digest.SHA256(canonical) == want {
		return m, canonical, nil
	}

	return nil, nil, core.Errorf(core.Integrity, "its manifest does not match the digest %s", progress.Clean(want))
}

// Find returns the version of a server for a range. Exact versions are found in any state.
func (p *Source) Find(ctx context.Context, name core.Name, r semver.Range) (string, error) {
	o, err := p.Offer(ctx, name)
	if err != nil {
		return "", err
	}

	for _, v := range o.Versions { // Exact versions are shown in any state.
		if v.Version == r.String() {
			return v.Version, nil
		}
	}
	// Only this server matters, so ignore dependencies.
	s, err := resolve.Solver{Provider: withoutDependencies{p}}.Resolve(ctx, []resolve.Root{{Name: name, Range: r.String()}}, nil)
	if err != nil {
		return "", err
	}

	return s[0].Version, nil
}

// withoutDependencies is a provider without dependencies.
type withoutDependencies struct{ *Source }

func (withoutDependencies) Needs(context.Context, core.Name, string) (resolve.Needs, error) {
	return resolve.Needs{}, nil
}

// NotFound adds a hint to an error about a server that its registry does not have.
func (p *Source) NotFound(err error, name core.Name) error {
	if core.KindOf(err) != core.NotFound || p.IsPublic(name, nil) || strings.Contains(err.Error(), wire.HiddenByRule) {
		return err
	}

	if s, serr := p.Settings(); serr == nil && s.Scopes[name.Scope()] != "" {
		at := s.RegistryFor(name)

		return core.Errorf(core.NotFound, "%s is not on %s, the hub of its scope", name, at).About(name.String()).
			WithHint("mcpm search %s --registry %s", name.Base(), at).WithCause(err)
	}

	return core.Errorf(core.NotFound, "%s is not on this hub", name).About(name.String()).
		WithHint("mcpm search %s; for a private server, first run mcpm login", name.Base()).WithCause(err)
}
