package browsecmd

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/resolve"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/shortname"
)

// packageJSON is the output about an npm or PyPI package.
type packageJSON struct {
	Name    string     `json:"name"`
	Version string     `json:"version"`
	State   core.State `json:"state"`
	npm.About
	Versions int               `json:"versions"`
	DistTags map[string]string `json:"distTags,omitempty"`
	Servers  []string          `json:"servers,omitempty"` // Servers holds the entries of the hub or the starter catalog that run it.
}

// showPackage prints what the registry of a package says. It installs and starts nothing.
func (o *infoOptions) showPackage(ctx context.Context, ref nameref.Ref) error {
	source := o.Versions(nil)
	registry := o.registryOf(ref.Of)

	describer := o.Trial(store.Project{}, nil)
	describer.Registries = map[core.Name]string{ref.Of: registry}
	source.Unlisted = describer

	offer, err := source.Offer(ctx, ref.Of)

	switch {
	case err != nil:
		return err
	case o.readme:
		return core.Errorf(core.NotFound, "mcpm does not show the readme of a package").WithHint("mcpm info %s", shell.Quote(string(ref.Of)))
	case o.versions:
		return o.printVersions(listOf(offer))
	}

	version, err := source.Find(ctx, ref.Of, ref.Rng)
	if core.KindOf(err) == core.Conflict {
		return core.Errorf(core.NotFound, "%s does not exist", o.arg).WithHint("mcpm info %s --versions", shell.Quote(string(ref.Of)))
	} else if err != nil {
		return err
	}

	p := packageJSON{
		Name:     string(ref.Of),
		Version:  version,
		About:    o.Packages().About(ctx, ref.Of, version, registry),
		Versions: len(offer.Versions),
		DistTags: offer.DistTags,
		Servers:  o.serversOf(ctx, ref.Of),
	}
	if i := slices.IndexFunc(offer.Versions, func(v resolve.Version) bool { return v.Version == version }); i >= 0 {
		p.State = offer.Versions[i].State
	}

	if o.JSON {
		app.PrintJSON(o.IO, p)
		return nil
	}

	kind, _ := ref.Of.Package()
	arg := p.Name

	if ref.Given {
		arg += "@" + progress.Clean(version)
	}

	o.IO.Printf("%s\n", o.IO.Accent(p.Name+" "+progress.Clean(version)))
	o.printDescription("", p.Name, p.Description)
	o.IO.Fact("state", "%s", phrase.State(p.State))
	o.IO.Fact("source", "from %s, not from a hub", shortname.PackageRegistries[kind])
	o.IO.Fact("license", "%s", p.License)
	o.IO.Fact("homepage", "%s", p.Homepage)
	o.IO.Fact("repository", "%s", p.Repository)
	o.IO.Fact("versions", "%d", p.Versions)
	o.IO.Fact("tags", "%s", tagList(p.DistTags))
	o.IO.Fact("listed as", "%s", core.List(p.Servers))
	o.IO.Fact("security", "Not verified: its publisher, and that it is an MCP server. %s. To scan it: mcpm scan %s", core.Unscanned().Title, shell.Quote(arg))
	o.showInstalled(ref.Of)
	o.IO.Notef("\nTo see its tools and permissions: mcpm install --dry-run %s\n", shell.Quote(arg))

	return nil
}

// registryOf returns the registry from which a package is installed, or "" for the user's own.
func (o *infoOptions) registryOf(name core.Name) string {
	scopes, err := o.Machine().Scopes(false)
	if err != nil {
		return ""
	}

	for _, p := range scopes {
		lock, _ := store.ReadLockfile(p.Lock()) // A damaged lockfile names no registry.
		if registry := o.Trial(p.Owner(), lock).Registry(name); registry != "" {
			return registry
		}
	}

	return ""
}

// serversOf returns the servers in the catalog that run a package, or nil if the search fails.
func (o *infoOptions) serversOf(ctx context.Context, name core.Name) (names []string) {
	c, err := o.Catalog()
	if err != nil {
		return nil
	}

	found, err := c.Search(ctx, wire.SearchQuery{Text: "identifier:" + string(name)})
	if err != nil || len(found.Filters) == 0 { // Older hubs ignore the filter and search for its words.
		return nil
	}

	for _, s := range found.Servers {
		names = append(names, s.Name)
	}

	return names
}

// listOf returns the versions of a package as a hub lists them, the highest first.
func listOf(offer *resolve.Offer) *wire.VersionList {
	list := &wire.VersionList{Name: string(offer.Name), DistTags: offer.DistTags}

	for _, v := range slices.SortedStableFunc(slices.Values(offer.Versions), func(a, b resolve.Version) int {
		return core.CompareVersions(b.Version, b.PublishedAt, a.Version, a.PublishedAt)
	}) {
		one := wire.Version{Name: list.Name, Version: v.Version, State: v.State, Latest: v.Version == offer.DistTags["latest"]}
		if !v.PublishedAt.IsZero() {
			one.PublishedAt = &v.PublishedAt
		}

		list.Versions = append(list.Versions, one)
	}

	return list
}
