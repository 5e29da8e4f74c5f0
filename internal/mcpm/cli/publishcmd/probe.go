package publishcmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/mcphub/mcphub/internal/mcpm/phrase"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
)

// addCapabilities starts the server, and adds its capabilities to the manifest.
func (o *initOptions) addCapabilities(ctx context.Context, p store.Project, m *manifest.Manifest) error {
	name, err := core.ParseName(m.Name)
	if err != nil {
		return err
	}

	key, r, err := o.inspect(ctx, p, name, m)
	if err != nil {
		return err
	}

	spec := m.Servers[key]
	spec.Capabilities = manifest.Declare(r.Capabilities)

	m.Servers[key] = spec
	if m.Description == "" && r.Instructions != "" {
		m.Description = phrase.Short(r.Instructions)
	}

	return nil
}

// inspect starts the server, and returns the entry that was started and its capabilities.
func (o *initOptions) inspect(ctx context.Context, p store.Project, name core.Name, m *manifest.Manifest) (key string, r *transport.Report, err error) {
	options, err := o.prepare(ctx, p, m)
	if err != nil {
		return "", nil, err
	}

	if !o.noBuild {
		inImage, err := o.Packer(p.Dir).TryImage(ctx, m)
		if err != nil {
			return "", nil, err
		}

		m = cmp.Or(inImage, m)
	}

	l, err := o.Launcher().Launch(ctx, launcher.OwnDirectory(p, name, m), options)
	if err != nil {
		return "", nil, err
	}

	if len(l.Missing) > 0 {
		var names, set []string
		for _, x := range l.Missing {
			names = append(names, x.Name)
			set = append(set, x.Name+"=...")
		}

		e := app.Usage("the server needs %s to start", core.List(names))
		if !fromEnvironment(names, values.InputsOf(m, l.Spec)) {
			return "", nil, e.WithHint("%s", launcher.HowToGive(p, name, m, l.Spec, names))
		}

		return "", nil, e.WithHint("set the values, for example %s mcpm init --probe, or omit --probe", strings.Join(set, " "))
	}

	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()

	o.IO.Notef("Starting the server to list its tools, resources, and prompts.\n")
	r, err = transport.Inspect(ctx, l.Server, o.HTTP, "mcpm", app.Version)

	return l.Key, r, (&launcher.Installed{Bundle: p.Dir, Packed: options.Packed}).StartError(l.Server, err)
}

// prepare builds the server. Packages, and Python servers, which need their dependencies, are also installed.
func (o *initOptions) prepare(ctx context.Context, p store.Project, m *manifest.Manifest) (launcher.Options, error) {
	packer := o.Packer(p.Dir)
	options := launcher.Options{Bundle: p.Dir}

	if !o.noBuild {
		if _, err := packer.Build(ctx, project.Here(m)); err != nil {
			return options, err
		}
	}

	_, spec, err := m.Entry("")
	if err != nil {
		return options, err
	}

	if !project.Installable(m) || (spec.Package == nil && !strings.HasPrefix(spec.Command, "python")) {
		return options, nil
	}

	if o.installed, err = packer.Try(ctx, m); err != nil {
		return options, err
	}

	return launcher.Options{Bundle: o.installed.Bundle, Packed: o.installed.Locked}, nil
}

// proposePermissions adds the permissions that the code of a new server seems to need. Without them, it would start in the
// sandbox of its users, and fail at the first call.
func (o *initOptions) proposePermissions(m *manifest.Manifest) error {
	if m.Servers["default"].Package != nil && o.installed != nil {
		return o.Trial(store.Project{Dir: o.Dir}, nil).ProposeForPackage(m, o.installed.Locked)
	}

	if m.NeedsBundle() {
		files, _ := o.Packer(o.Dir).Files(m) // mcpm publish reports errors.
		trial.ProposeForSource(m, o.Dir, files)
	}

	return nil
}

// fromEnvironment reports whether all values with these names are environment variables. Values of arguments are not.
func fromEnvironment(names []string, inputs []values.Input) bool {
	return !slices.ContainsFunc(inputs, func(in values.Input) bool { return !in.FromEnv && slices.Contains(names, in.Name) })
}

// printCreated prints the path, what the file declares, and which values users will have to set.
func (o *initOptions) printCreated(p store.Project, m *manifest.Manifest) {
	o.IO.Printf("%s %s\n", o.IO.Green("+"), p.Manifest())

	if list := manifest.CapabilitiesOf(m); len(list) > 0 {
		o.IO.Notef("Added %s.\n", core.List(phrase.Counts(list)))
	}

	var values []string

	for _, a := range declared.Asks(m) {
		switch {
		case a.Name == "":
		case a.Secret:
			values = append(values, a.Name+" (secret)")
		default:
			values = append(values, a.Name)
		}
	}

	if len(values) > 0 {
		where := `"configuration"`
		if p := m.Servers["default"].Package; p != nil && len(p.EnvironmentVariables) > 0 {
			where += ` and "environmentVariables"`
		}

		o.IO.Notef("Users must set %s. To add descriptions, or change which values are required or secret, edit %s in the file.\n", core.List(values), where)
	}

	if m.Permissions != nil && o.Described == nil {
		o.IO.Notef("Its code seems to need the \"permissions\" in the file. Check them: users get no others.\n")
	}

	o.IO.Notef("To test the server, run mcpm test. To preview the release, run mcpm publish --dry-run.\n")
}
