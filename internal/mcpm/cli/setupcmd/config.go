package setupcmd

import (
	"cmp"
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/spf13/cobra"
)

type configOptions struct {
	*app.App
	members app.MemberFlags
	global  bool
	entry   string
	set     []string
	unset   []string
	inArgs  []string
	get     string
	reveal  bool
	args    []string
	noArgs  bool
	tools   string
	dryRun  bool
	name    string

	profiles profileFlags
}

// NewConfig makes mcpm config.
func NewConfig(a *app.App) *cobra.Command {
	o := &configOptions{App: a}
	c := &cobra.Command{
		Use:   "config NAME",
		Short: "Set the values that a server needs",
		Long: "Stores values for an installed server, such as paths, addresses, and tokens. Without a flag, it asks for\n" +
			"them; without a terminal, it lists them. Values for a project take precedence over those for all projects\n" +
			"(-g). Environment variables take precedence over both, except for remote servers and for values that\n" +
			"came with a pasted or migrated entry.\n\n" +
			"A profile is a named set of values that replace the default ones, such as those for a staging system.\n" +
			"Switch to it with --use-profile, or use it once with mcpm run --profile. A running gateway applies changes.\n\n" +
			"Secrets go to the system keychain or, without one, to an encrypted file under MCPM_HOME. Other values go\n" +
			"to config.json there. mcpm never writes them to mcp.json, the lockfile, or the files of AI applications. See mcpm\n" +
			"help secrets.",
		Example: "  mcpm config @acme/postgres\n  mcpm config @acme/postgres --set MODE=read --set DATABASE_URL\n" +
			"  pass show shop | mcpm config @acme/postgres --set DATABASE_URL\n  mcpm config @acme/postgres --get DATABASE_URL\n" +
			"  mcpm config -g @acme/postgres --unset DATABASE_URL\n  mcpm config @acme/postgres --tools query,list_*\n" +
			"  mcpm config @acme/postgres --arg --read-only --arg --schema=shop\n  mcpm config @acme/postgres --profile staging --set DATABASE_URL\n" +
			"  mcpm config @acme/postgres --use-profile staging",
		Args: app.Args(1, 1, "the name of an installed server"),
		RunE: func(c *cobra.Command, args []string) error { o.name = args[0]; return o.run(c.Context()) },
	}
	f := c.Flags()
	o.members.OneFlag(c)
	o.profiles.declare(f)
	f.BoolVarP(&o.global, "global", "g", false, "for all projects, not just this one")
	f.StringArrayVar(&o.set, "set", nil, "store a value, `KEY=VALUE`; KEY alone asks or reads stdin; repeatable")
	f.StringArrayVar(&o.unset, "unset", nil, "delete the value of `KEY`, or \"all\" with profiles; repeatable")
	f.StringVar(&o.get, "get", "", "print the stored value of `KEY`")
	f.BoolVar(&o.reveal, "reveal", false, "let --get print a secret to a pipe or file")
	f.StringArrayVar(&o.inArgs, "in-args", nil, "pass the secret `KEY` as an argument, visible to other users")
	f.StringArrayVar(&o.args, "arg", nil, "always start the server with the additional argument `ARG`; repeatable")
	f.BoolVar(&o.noArgs, "no-args", false, "remove the additional arguments")
	f.StringVar(&o.tools, "tools", "", "only offer these `TOOLS`, separated by commas, with * for any text; \"all\" offers all")
	f.StringVar(&o.entry, "entry", "", "the `KEY` in \"servers\" of its mcp.json, if there are several")
	f.BoolVar(&o.dryRun, "dry-run", false, "check the values without storing them")

	return c
}

// server is the server to configure.
type server struct {
	name    core.Name
	project store.Project
	inputs  []values.Input
	stored  map[string]store.Value
	remote  bool
	tools   []string
	flag    string

	profile  string                 // profile is the one that is shown and changed.
	defaults map[string]store.Value // defaults has the stored values before a profile is applied.
	managed  map[string]launcher.ManagedValue
}

func (s *server) input(name string) (values.Input, bool) {
	for _, in := range s.inputs {
		if in.Name == name {
			return in, true
		}
	}

	return values.Input{}, false
}

func (o *configOptions) run(ctx context.Context) error {
	if o.global && o.members.Any() {
		return app.Usage("-g cannot be combined with -w or --filter").WithHint("omit one of them")
	}

	if err := cmp.Or(o.checkProfiles(), o.members.Enter(o.App)); err != nil {
		return err
	}

	r, err := app.InstalledRef(o.App, o.name, o.global)
	if name, parseErr := core.ParseLocalName(o.name); core.KindOf(err) == core.NotFound && len(o.unset) > 0 && parseErr == nil {
		r.Name = name // The values of an uninstalled server can still be deleted.
		err = nil
	}

	if err != nil {
		return err
	}

	if r.Given {
		return app.Usage("config applies to all versions; omit the version").WithHint("mcpm config %s", r.Name)
	}

	if o.reveal && o.get == "" {
		return app.Usage("--reveal requires --get").WithHint("mcpm config %s --get KEY --reveal", r.Name)
	}

	if o.get != "" && len(o.set)+len(o.unset)+len(o.inArgs) > 0 {
		return app.Usage("--get cannot be combined with --set, --unset, or --in-args")
	}

	s, err := o.open(r.Name)
	if err != nil {
		return err
	}

	return o.configure(ctx, s)
}

// configure shows or changes the values of a server, depending on the flags.
func (o *configOptions) configure(ctx context.Context, s *server) error {
	if !o.dryRun && len(s.inputs) > 0 {
		if err := o.Values().MoveSecrets(ctx, s.project, s.name, s.inputs); err != nil {
			return err
		}

		if err := o.loadValues(s); err != nil {
			return err
		}
	}

	if len(o.args) > 0 || o.noArgs || o.tools != "" {
		if o.get != "" || len(o.set)+len(o.unset)+len(o.inArgs) > 0 {
			return app.Usage("--arg, --no-args, and --tools cannot be combined with --get, --set, --unset, or --in-args").WithHint("run mcpm config twice")
		}

		return o.storeLists(ctx, s)
	}

	switch {
	case o.profiles.countActions() > 0:
		return o.runProfiles(ctx, s)
	case o.get != "":
		if err := s.knownProfile(s.profile); err != nil {
			return err
		}

		return o.printOne(ctx, s)
	case len(o.set) > 0 || len(o.unset) > 0 || len(o.inArgs) > 0:
		return o.store(ctx, s)
	case o.IO.Interactive() && o.IO.OutTTY && !o.JSON && !o.dryRun && len(s.inputs) > 0:
		if o.formFits() {
			return o.wizard(ctx, s)
		}

		o.IO.Notef("The terminal is too small. To set one value: mcpm config%s %s --set KEY\n", s.flag, s.name)
	}

	if err := s.knownProfile(s.profile); err != nil {
		return err
	}

	return o.list(s)
}

// open finds an installed server and its stored values. Values of a server that is no longer installed can still be
// removed.
func (o *configOptions) open(name core.Name) (*server, error) {
	p, m, err := o.findManifest(name)
	if err != nil && !(core.KindOf(err) == core.NotFound && len(o.unset) > 0 && len(o.set)+len(o.inArgs) == 0) {
		return nil, err
	}

	s := &server{name: name, project: p}

	if o.global {
		h, err := o.Store()
		if err != nil {
			return nil, err
		}

		s.project = h.Global()
	}

	if s.project.Global {
		s.flag = " -g"
	}

	notInstalled := err
	if err := o.loadValues(s); err != nil {
		return nil, err
	}

	if notInstalled != nil {
		if len(s.stored) == 0 {
			return nil, notInstalled
		}

		return s, nil
	}

	spec, inputs, err := o.Launcher().Inputs(p, m, o.entry)
	if err != nil {
		return nil, err
	}

	s.inputs = inputs
	s.remote = spec.URL != "" || spec.Remote != nil

	s.managed = map[string]launcher.ManagedValue{}

	for _, v := range o.Launcher().ManagedValues(name, m) {
		if in, known := s.input(v.Name); known && !in.Secret && !v.Warns {
			s.managed[v.Name] = v
		}
	}

	for _, c := range manifest.CapabilitiesOf(m) {
		if c.Type == core.Tool {
			s.tools = append(s.tools, c.Name)
		}
	}

	return s, nil
}

func (o *configOptions) loadValues(s *server) error {
	h, err := o.Store()
	if err == nil {
		s.defaults, err = h.DefaultValues(s.project, s.name)
	}

	s.profile = cmp.Or(o.profiles.edit, s.selected())
	s.stored = store.WithProfile(s.defaults, s.profile)

	if lock, e := store.ReadLock(s.project); err == nil && e == nil && lock.Servers[s.name] != nil { // Locating the server reports lockfile errors.
		at := store.Places{Workspace: s.project.Dir, Home: o.Env.UserHome}
		s.stored = at.WithOptions(s.stored, lock.Servers[s.name].Options)
	}

	return err
}

// findManifest finds the project that has a server, and its manifest. With -g, it looks at global servers first, otherwise
// at the project.
func (o *configOptions) findManifest(name core.Name) (store.Project, *manifest.Manifest, error) {
	h, err := o.Store()
	if err != nil {
		return store.Project{}, nil, err
	}

	places, err := o.Machine().Scopes(false)
	if err != nil {
		return store.Project{}, nil, err
	}

	here := places[0]

	if o.global {
		slices.Reverse(places)
	}

	near := ""

	for _, p := range places {
		if in, err := o.Launcher().Linked(h, p, name); in != nil || err != nil {
			return p, in.Own(), err
		}

		lock, err := store.ReadLock(p)
		if err != nil {
			return p, nil, err
		}

		if e := lock.Servers[name]; e != nil {
			m, err := h.Manifest(e.Manifest)
			if err == nil {
				m, err = o.Packages().Ready(m, e)
			}

			return p, m, err
		}

		if near == "" {
			near = lock.Closest(name)
		}
	}

	if m, _, err := store.ReadManifest(here); err == nil && m != nil && m.Name == name.String() && len(m.Servers) > 0 {
		return here, m, nil
	}

	e := core.Errorf(core.NotFound, "%s is not installed", name)
	if near != "" {
		return here, nil, e.WithHint("did you mean %s?", near)
	}

	return here, nil, e.WithHint("mcpm install %s", name)
}
