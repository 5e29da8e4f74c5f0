package browsecmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// keptJSON is the output about an installed server without its hub.
type keptJSON struct {
	Name         string             `json:"name"`
	Server       string             `json:"server,omitempty"` // Server is the server behind an alias.
	Version      string             `json:"version,omitempty"`
	Registry     string             `json:"registry,omitempty"`
	Linked       string             `json:"linked,omitempty"` // Linked is the directory of the working copy.
	Project      string             `json:"project"`
	Manifest     *manifest.Manifest `json:"manifest"`
	Artifacts    []store.Artifact   `json:"artifacts,omitempty"`
	Capabilities []core.Capability  `json:"capabilities"`
	Asks         []declared.Ask     `json:"asks"`
	Verdict      core.Verdict       `json:"verdict,omitzero"`
}

// showFromLockfile shows an installed server from the lockfile and the store. It fails with NotFound if the server or version is
// not installed.
func (o *infoOptions) showFromLockfile(ctx context.Context) error {
	r, err := app.InstalledRef(o.App, o.arg, false)
	if err != nil {
		return err
	}

	in, err := o.Launcher().Find(r.Name, false)
	if err != nil {
		return err
	}

	if r.Given && !r.Rng.Fits(in.Version(), nil) {
		return core.Errorf(core.NotFound, "%s %s is installed; details of other versions are on the hub", r.Name, in.Version()).
			WithHint("run it again without --offline")
	}

	if o.readme || o.versions {
		return core.Errorf(core.Unavailable, "the readme and the list of versions are on the hub").WithHint("run it again without --offline")
	}

	m := in.Manifest
	label := r.Name.String()

	of := in.Locked.Of(r.Name)
	if of != r.Name {
		label += " -> " + of.String()
	}

	if in.Locked != nil {
		source, err := o.Verdicts()
		if err != nil {
			return err
		}

		o.security = source.Reports(ctx, []verdicts.Version{verdicts.Locked(r.Name, in.Locked)})[0]
	}

	caps := manifest.CapabilitiesOf(m)
	if o.JSON {
		ans := keptJSON{
			Name:         r.Name.String(),
			Project:      in.Project.Dir,
			Manifest:     m,
			Capabilities: append([]core.Capability{}, caps...),
			Asks:         append([]declared.Ask{}, declared.Asks(m)...),
		}
		if in.Locked == nil {
			ans.Linked = in.Bundle
		} else {
			if of != r.Name {
				ans.Server = of.String()
			}

			ans.Verdict = o.security.Scored().Verdict
			ans.Version = in.Locked.Version
			ans.Registry = in.Locked.Registry
			ans.Artifacts = in.Locked.Artifacts
		}

		app.PrintJSON(o.IO, ans)

		return nil
	}

	o.IO.Printf("%s\n", o.IO.Accent(label+" "+progress.Clean(in.Version())))
	o.printDescription(m.Title, r.Name.String(), m.Description)

	if in.Locked == nil {
		o.IO.Fact("linked", "%s", in.Bundle)
	} else {
		o.IO.Fact("installed", "in %s, from %s", in.Project.Dir, cmp.Or(core.OriginName(in.Locked.Registry), of.String()))
	}

	o.IO.Fact("license", "%s", m.License)
	o.IO.Fact("homepage", "%s", m.Homepage)
	o.IO.Fact("keywords", "%s", strings.Join(m.Keywords, ", "))
	facts := manifest.Facts(m, in.Locked != nil && in.Locked.Bundle() != nil)
	o.IO.Fact("runs as", "%s", strings.Join(append(slices.Clone(facts.PackageTypes), facts.Transports...), ", "))

	if in.Locked != nil {
		o.showVerdict(r.Name.String())
	}

	o.printCapabilities(caps)
	o.printDependencies(m)
	o.printPermissions(m)
	o.showInstalled(of)
	o.IO.Notef("\nThis is the installed version. For current details, omit --offline.\n")

	return nil
}

// printDependencies prints the dependencies of a server.
func (o *infoOptions) printDependencies(m *manifest.Manifest) {
	specs, _ := core.ParseSpecs(m.Dependencies) // Invalid ones are reported when the manifest is checked.
	if len(specs) == 0 {
		return
	}

	t := term.Table{Indent: 4, Colors: []func(string) string{o.IO.Accent, nil}}

	for _, id := range slices.Sorted(maps.Keys(specs)) {
		label := id.String()
		if of := specs[id].Name; of != id {
			label += " -> " + of.String()
		}

		t.Row(label, specs[id].Range)
	}

	o.IO.Printf("\n  Depends on %s:\n", core.Plural(t.Len(), "other server"))
	t.Print(o.IO)
}

// printPermissions prints the permissions of a server.
func (o *infoOptions) printPermissions(m *manifest.Manifest) {
	list := declared.Asks(m)
	if len(list) == 0 {
		o.IO.Printf("\n  Permissions: none\n")
		return
	}

	o.IO.Printf("\n  Requires:\n")
	app.PrintAsks(o.IO, o.IO.Out, list)
}

// printDescription prints the name and description of a server.
func (o *infoOptions) printDescription(title, name, description string) {
	if title != "" && title != name {
		o.IO.Printf("%s\n", o.IO.Bold(progress.Clean(title)))
	}

	if description != "" {
		o.IO.Printf("%s\n", o.IO.Wrap(progress.Clean(core.Plain(description)), 0))
	}

	o.IO.Printf("\n")
}
