package browsecmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/versions"
	"github.com/spf13/cobra"
)

type infoOptions struct {
	*app.App
	arg      string
	versions bool
	readme   bool
	security *wire.Security
	release  *catalog.Release // release is the version that was asked for, without a hub.
}

func NewInfo(a *app.App) *cobra.Command {
	o := &infoOptions{App: a}
	c := &cobra.Command{
		Use:     "info NAME[@VERSION]|PACKAGE",
		Aliases: []string{"view", "show"},
		Short:   "Show details of a server",
		Long: "Shows the description, links, tools, permissions, and values of a server, and why it is installed. With\n" +
			"--offline, it shows what is stored on this machine about an installed server. For npm:NAME or\n" +
			"pypi:NAME, it shows what the package registry says.",
		Example: "  mcpm info memory\n  mcpm info @acme/postgres@2.3.1\n" +
			"  mcpm info io.github.acme/postgres --versions",
		Args: app.Args(1, 1, "the name of a server"),
		RunE: func(c *cobra.Command, args []string) error {
			o.arg = args[0]
			err := o.run(c.Context())
			return o.Finder().Suggest(c.Context(), "info", args, err)
		},
	}
	c.Flags().BoolVar(&o.versions, "versions", false, "list all versions")
	c.Flags().BoolVar(&o.readme, "readme", false, "show the readme")

	return c
}

// run shows a package, the list of versions of a server, or one version of it: the latest, or the one that fits the given range.
// With --offline, it first tries what this machine has stored.
func (o *infoOptions) run(ctx context.Context) error {
	if o.Offline {
		if err := o.showFromLockfile(ctx); core.KindOf(err) != core.NotFound || !o.WithoutHub() {
			return err
		}
	}

	if ref, ok := o.Finder().Package(o.arg); ok {
		return o.showPackage(ctx, ref)
	}

	r, err := o.Finder().Server(o.arg)
	if err != nil {
		return err
	}

	c, err := o.CatalogFor(r.Name)
	if err != nil {
		return err
	}

	if o.versions {
		return o.listVersions(ctx, c, r.Name)
	}

	s, err := c.Server(ctx, string(r.Name))
	if core.KindOf(err) == core.Unavailable {
		if in, e := o.Launcher().Find(r.Name, false); e == nil {
			return core.Errorf(core.Unavailable, "%s", err.Error()).WithHint("for details of the installed version: mcpm info --offline %s", in.Name).WithCause(err)
		}
	}

	if err != nil {
		return o.Versions(nil).NotFound(err, r.Name)
	}

	if r.Given {
		v, err := o.Versions(nil).Find(ctx, r.Name, r.Rng)
		if core.KindOf(err) == core.Conflict { // Without dependencies, a conflict means that the version is missing.
			return core.Errorf(core.NotFound, "%s does not exist", o.arg).WithHint("mcpm info %s --versions", r.Name)
		}

		if err != nil {
			return err
		}

		if s.LatestVersion == nil || s.LatestVersion.Version.Version != v {
			if s.LatestVersion, err = c.Version(ctx, string(r.Name), v, ""); err != nil {
				return err
			}

			describeVersion(s)
		}

		if public, ok := c.(*catalog.Public); ok {
			if o.release, err = public.Release(ctx, r.Name, v); err != nil {
				return err
			}

			s.Origin = o.release.Registry
		}
	}

	if _, ok := c.(*catalog.Public); ok && s.LatestVersion != nil {
		o.security = catalog.Scan(s.LatestVersion.ManifestDigest)
	}

	if hub, ok := c.(*wire.Client); ok && s.LatestVersion != nil && !o.readme {
		o.security, _ = hub.Security(ctx, string(r.Name), s.LatestVersion.Version.Version) // Older hubs have none.
	}

	if o.security != nil { // The server's own field is about the latest version.
		s.Verdict = o.security.Verdict
	}

	switch {
	case o.JSON:
		app.PrintJSON(o.IO, struct {
			*wire.ServerDetail
			Security *wire.Security `json:"security,omitempty"`
		}{s, o.security})
	case o.readme:
		if s.LatestVersion == nil || s.LatestVersion.Readme == "" {
			return core.Errorf(core.NotFound, "%s has no readme", r.Name)
		}

		for line := range strings.Lines(s.LatestVersion.Readme) {
			o.IO.Printf("%s\n", strings.TrimRight(progress.Clean(strings.ReplaceAll(line, "\t", "    ")), " "))
		}
	default:
		o.show(s, c.Base())
	}

	return nil
}

// describeVersion replaces the facts of the latest version with those of the one in s.LatestVersion.
func describeVersion(s *wire.ServerDetail) {
	m, _, err := manifest.Parse(s.LatestVersion.Manifest)
	if err != nil {
		return
	}

	f := manifest.ServerFacts(m)
	s.Title = f.Title
	s.Description = f.Description
	s.License = f.License
	s.Homepage = f.Homepage
	s.Repository = f.Repository
	s.Keywords = f.Keywords
	s.Categories = f.Categories
	s.Icon = f.Icon
}

func (o *infoOptions) listVersions(ctx context.Context, c catalog.Source, name core.Name) error {
	list, err := c.Versions(ctx, string(name))
	if err != nil {
		return o.Versions(nil).NotFound(err, name)
	}

	return o.printVersions(list)
}

func (o *infoOptions) printVersions(list *wire.VersionList) error {
	if o.JSON {
		app.PrintJSON(o.IO, list)
		return nil
	}

	tags := map[string][]string{}
	for tag, v := range list.DistTags {
		tags[v] = append(tags[v], tag)
	}

	t := term.Table{Flex: []int{3}, Colors: []func(string) string{o.IO.Accent, nil, o.IO.Dim, nil}}

	for _, v := range list.Versions {
		when := ""
		if v.PublishedAt != nil {
			when = v.PublishedAt.Format("2006-01-02")
		}

		slices.Sort(tags[v.Version])
		t.Row(v.Version, phrase.State(v.State), when, strings.TrimSpace(strings.Join(tags[v.Version], ", ")+"  "+v.Message))
	}

	t.Print(o.IO)

	return nil
}

// dateLabel returns the label for the date of a version: mirrored versions without a release date have the date of their
// import.
func dateLabel(v *wire.VersionDetail) string {
	if v.Mirrored && v.CreatedAt.Sub(*v.PublishedAt).Abs() < time.Minute {
		return "imported"
	}

	return "published"
}

func (o *infoOptions) show(s *wire.ServerDetail, registry string) {
	name := progress.Clean(s.Name)
	version := progress.Clean(s.Version)
	again := ""

	kinds := s.Packages
	transports := s.Transports
	if v := s.LatestVersion; v != nil {
		version = progress.Clean(v.Version.Version)
		if version != progress.Clean(s.Version) {
			again = "@" + version
			kinds = v.PackageTypes
			transports = v.Transports
		}
	}

	o.IO.Printf("%s\n", o.IO.Accent(name+" "+version))
	o.printDescription(s.Title, name, s.Description)

	if v := s.LatestVersion; v != nil {
		if v.State != core.Published {
			o.IO.Fact("state", "%s", phrase.State(v.State)+phrase.Prefixed(": ", v.Message)+phrase.Prefixed("; use ", v.Replacement))
		}

		if v.PublishedAt != nil && (store.IsHub(registry) || s.Origin != store.Starter) { // The starter catalog has no release dates, only the date of the catalog.
			o.IO.Fact(dateLabel(v), "%s", v.PublishedAt.Format("2006-01-02"))
		}
	}

	publisher := ""

	switch {
	case s.Mirrored:
		publisher = store.Copied
	case s.LatestVersion != nil:
		publisher = versions.Publisher(s.LatestVersion)
	}

	page := pageOf(registry, s.Name)
	if !store.IsHub(registry) {
		registry = s.Origin
		page = ""
	}

	o.IO.Fact("source", "%s", app.SourceOf(registry, publisher, s.Origin))
	o.IO.Fact("page", "%s", page)
	o.IO.Fact("license", "%s", s.License)
	o.IO.Fact("homepage", "%s", s.Homepage)
	o.IO.Fact("repository", "%s", s.Repository)
	o.IO.Fact("keywords", "%s", strings.Join(s.Keywords, ", "))
	o.IO.Fact("runs as", "%s", strings.Join(append(slices.Clone(kinds), transports...), ", "))

	var about *manifest.Manifest
	if s.LatestVersion != nil {
		about, _, _ = manifest.Parse(s.LatestVersion.Manifest)
	}

	o.IO.Fact("package", "%s", strings.Join(packagesOf(about), ", "))

	if about != nil {
		o.IO.Fact("runs on", "%s", strings.Join(manifest.Systems(about), ", "))
	}

	o.showChecks(s, registry)

	if len(s.DistTags) > 0 {
		o.IO.Fact("tags", "%s", tagList(s.DistTags))
	}

	if s.LatestVersion != nil {
		o.printCapabilities(s.LatestVersion.Capabilities)

		if seen := s.LatestVersion.Seen; !seen.At.IsZero() {
			o.IO.Printf("\n  Seen by a %s of the hub on %s.\n", progress.Clean(seen.By), seen.At.Format(time.DateOnly))
		}
	}

	if about != nil {
		o.printDependencies(about)
		o.printPermissions(about)
	}

	o.showInstalled(core.Name(strings.TrimPrefix(s.Name, "@")))

	if about != nil {
		if err := packages.StartableIn(about); err != nil {
			o.IO.Printf("\n  %s\n", o.IO.Yellow(o.IO.Wrap("mcpm cannot install it: "+err.Error(), 2)))

			if he := (*core.Error)(nil); errors.As(err, &he) && he.Hint != "" {
				o.IO.Notef("\n%s\n", he.Hint)
			}

			return
		}
	}

	o.IO.Notef("\nmcpm install %s%s\n", name, again)
}

func tagList(tags map[string]string) string {
	var out []string
	for tag, v := range tags {
		out = append(out, tag+" "+v)
	}

	slices.Sort(out)

	return strings.Join(out, ", ")
}

func (o *infoOptions) printCapabilities(list []core.Capability) {
	for _, kind := range []core.CapabilityType{core.Tool, core.Skill, core.Resource, core.Prompt} {
		t := term.Table{Flex: []int{1}, Indent: 4, Colors: []func(string) string{o.IO.Accent, nil}}

		for _, c := range list {
			if c.Type == kind {
				text := progress.Clean(c.Description)
				if o.IO.Width > 0 {
					text = term.Cut(text, 120)
				}

				t.Row(c.Name, text)
			}
		}

		if t.Len() > 0 {
			o.IO.Printf("\n  %s\n", core.Plural(t.Len(), string(kind)))
			t.Print(o.IO)
		}
	}
}

// packagesOf returns the packages of a server as mcpm install takes them. m may be nil.
func packagesOf(m *manifest.Manifest) (names []string) {
	if m == nil {
		return nil
	}

	for _, spec := range m.Servers {
		if p, ok := m.PackageOf(spec); ok {
			names = append(names, p.RegistryType+":"+p.Identifier)
		}
	}

	slices.Sort(names)

	return slices.Compact(names)
}

// pageOf returns the address of a server's page on a hub.
func pageOf(hub, name string) string { return hub + "/servers/" + name }
