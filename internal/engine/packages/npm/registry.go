package npm

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/fetch"
)

// shortForm is the media type of package descriptions without texts and dates, which are a tenth of the size.
const shortForm = "application/vnd.npm.install-v1+json; q=1.0, application/json; q=0.8, */*"

// registry answers questions of the builder. It asks ahead for what the answers need, so that the builder rarely waits.
type registry struct {
	server string // server is the package for which the others are needed.
	fetch  *fetch.Client
	config *Config
	by     preferences

	// chosen is called once for each version that is probably installed; it must not block.
	chosen func(m *Manifest)

	documents *fetch.Queue[*packument]

	mu       sync.Mutex
	ahead    map[string]bool // ahead has the versions whose dependencies were prefetched.
	expected map[string]bool // expected holds the common releases that were asked for even earlier.
	group    sync.WaitGroup
}

// packument returns the description of a package, and requests it once.
func (r *registry) packument(ctx context.Context, name string) (*packument, error) {
	return r.documents.Get(ctx, name, func(ctx context.Context) (*packument, error) { return r.request(ctx, name) })
}

func (r *registry) request(ctx context.Context, name string) (*packument, error) {
	raw, err := r.document(ctx, name, shortForm)
	if err != nil {
		return nil, err
	}

	p, err := parsePackument(raw)
	if err != nil {
		return nil, err
	}

	before := r.by.limit(name)
	if before.IsZero() || (!p.Modified.IsZero() && p.Modified.Before(before)) {
		return p, nil
	}

	if raw, err = r.document(ctx, name, "application/json"); err != nil { // Only the long form has dates.
		return nil, err
	}

	var dates struct {
		Time map[string]json.RawMessage `json:"time"`
	}

	lenient(raw, &dates)
	p.setTimes(dates.Time)

	return p, nil
}

func (r *registry) document(ctx context.Context, name, form string) ([]byte, error) {
	at := r.config.For(name)

	raw, err := r.fetch.Get(ctx, fetch.Request{URL: at.URL + "/" + escaped(name), Accept: form, Header: at.header()})
	if core.KindOf(err) == core.NotFound {
		return nil, core.Errorf(core.NotFound, "there is no npm package %s", name).WithHint("check the name, and the registry settings of npm")
	}

	return raw, err
}

// check returns an error for a version that was published after the allowed time.
func (r *registry) check(ctx context.Context, name, version string) error {
	if r.by.limit(name).IsZero() {
		return nil
	}

	p, err := r.packument(ctx, name)
	if err != nil || p.oldEnough(version, r.by) {
		return err
	}

	return core.Errorf(core.Forbidden, "npm:%s %s was published on %s, which is too new", name, version, p.Time[version].UTC().Format("2006-01-02 15:04")).
		WithHint("your setting minimumReleaseAge does not allow it yet; to except this package, add npm:%s to minimumReleaseAgeExclude", name)
}

// escaped returns the name of a package for a URL: "@scope%2fname".
func escaped(name string) string { return strings.Replace(name, "/", "%2f", 1) }

// pick implements source.
func (r *registry) pick(ctx context.Context, s spec) (*Manifest, error) {
	if s.bad {
		return nil, core.Errorf(core.Invalid, "%s is needed from %.120q, which is not in a registry", s.name, s.text).WithHint("use another version")
	}

	p, err := r.packument(ctx, s.name)
	if err != nil {
		return nil, err
	}

	m, err := p.pick(s, r.by)
	if err == nil && !s.rare {
		r.prepare(ctx, m)
	}

	return m, err
}

// prepare asks for the dependencies of a version, and theirs.
func (r *registry) prepare(ctx context.Context, m *Manifest) {
	r.mu.Lock()
	key := m.Name + "@" + m.Version
	known := r.ahead[key]
	r.ahead[key] = true
	r.mu.Unlock()

	if known || ctx.Err() != nil {
		return
	}

	if r.chosen != nil {
		r.chosen(m)
	}

	if m.HasShrinkwrap {
		return
	}

	inside := m.bundled()

	var needs []spec

	for i, list := range []dependencies{m.Dependencies, m.Optional, m.Peers} {
		for _, d := range list {
			s := parseSpec(d.name, d.spec)
			s.rare = i == 2 // The parent often has another version.

			if s.bad || inside[d.name] || m.PeersMeta[d.name] {
				continue
			}

			r.group.Go(func() { _, _ = r.pick(ctx, s) }) // The builder reports errors, if it needs the package.

			if i == 0 {
				needs = append(needs, s)
			}
		}
	}

	r.expect(ctx, needs)
}

// expect asks for the descriptions of what dependencies probably need in turn, at all levels.
func (r *registry) expect(ctx context.Context, needs []spec) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, s := range needs {
		for _, name := range builtIn().below(s, r.expected) {
			r.group.Go(func() { _, _ = r.packument(ctx, name) })
		}
	}
}

// address returns where the archive of a version is. Registries that copy others often give the address of the
// original, which is replaced by their own.
func (r *registry) address(m *Manifest) (string, http.Header) {
	at := r.config.For(m.Name)

	base := m.Name[strings.LastIndexByte(m.Name, '/')+1:]
	own := at.URL + "/" + m.Name + "/-/" + base + "-" + m.Version + ".tgz"

	given, err := url.Parse(m.Dist.Tarball)
	if err != nil || given.Host == "" || (given.Scheme != "https" && given.Scheme != "http") {
		return own, at.header()
	}

	registry, err := url.Parse(at.URL)
	if err != nil {
		return own, at.header()
	}

	if given.Host == registry.Host {
		return m.Dist.Tarball, at.header()
	}

	if isDefault(given) {
		return own, at.header()
	}

	return m.Dist.Tarball, nil // Another host gets no credentials.
}
