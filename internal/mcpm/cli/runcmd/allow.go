package runcmd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/store/grants"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/installcmd"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
	"github.com/spf13/cobra"
)

type allowOptions struct {
	*app.App
	global     bool
	remove     bool
	everything bool
	reset      bool
	name       string
	grants     []string
}

// NewAllow makes mcpm allow.
func NewAllow(a *app.App) *cobra.Command {
	o := &allowOptions{App: a}
	c := &cobra.Command{
		Use:   "allow NAME [KIND=VALUE...]",
		Short: "Show or change the permissions of a server",
		Long: "Adds permissions to those that a server declares, such as hosts, files, and memory. mcpm help sandbox\n" +
			"lists the kinds. Without KIND=VALUE, it shows the permissions of the server.\n\n" +
			"Permissions that you add apply to this project on this machine, or to all projects with -g. To find out\n" +
			"what a server needs, run mcpm run --learn NAME.",
		Example: "  mcpm allow @acme/tickets\n  mcpm allow @acme/tickets net=api.acme.example:443\n  mcpm allow @acme/notes read=~/Notes write=./out\n" +
			"  mcpm allow @acme/tickets --remove net=api.acme.example:443\n  mcpm allow @acme/tool --everything\n  mcpm allow @acme/tool --reset",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			o.name = args[0]
			o.grants = args[1:]
			return o.run(c.Context())
		},
	}
	f := c.Flags()
	f.BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	f.BoolVar(&o.remove, "remove", false, "remove these permissions")
	f.BoolVar(&o.everything, "everything", false, "run without a sandbox, with full access to your account")
	f.BoolVar(&o.reset, "reset", false, "remove all permissions that you added")
	c.MarkFlagsMutuallyExclusive("remove", "everything", "reset")

	return c
}

func (o *allowOptions) run(ctx context.Context) error {
	r, err := app.InstalledRef(o.App, o.name, o.global)
	if err != nil {
		return err
	}

	if r.Given {
		return app.Usage("allow applies to all versions; omit the version").WithHint("mcpm allow %s", r.Name)
	}

	in, err := o.Launcher().Find(r.Name, o.global)
	if err != nil {
		return err
	}

	h, err := o.Store()
	if err != nil {
		return err
	}

	if changed, err := o.change(h, in); err != nil || !changed {
		if err != nil {
			return err
		}

		return o.show(ctx, h, in)
	}

	if o.JSON {
		return o.show(ctx, h, in)
	}

	return o.printResult(ctx, h, in)
}

// change applies the flags, and reports whether they asked for a change.
func (o *allowOptions) change(h store.Home, in *launcher.Installed) (changed bool, err error) {
	name := in.Name

	switch {
	case (o.everything || o.reset) && len(o.grants) > 0:
		return false, app.Usage("--everything and --reset cannot be combined with %q", o.grants[0]).WithHint("omit one of them")
	case o.remove && len(o.grants) == 0:
		return false, app.Usage("--remove needs a permission").WithHint("mcpm allow %s lists the permissions; --reset removes all", name)
	case len(o.grants) == 0 && !o.everything && !o.reset:
		return false, nil
	}

	list := make([]string, len(o.grants))
	for i, g := range o.grants {
		list[i] = o.withAbsolutePath(g)
	}

	if !o.remove {
		if err := o.check(h, in, list); err != nil {
			return false, err
		}
	}

	var missing string

	err = grants.Change(h, in.Project, name, in.Identity(), func(d *grants.Decision) {
		switch {
		case o.reset:
			d.Allow = nil
			d.Everything = false
		case o.everything:
			d.Everything = true
		case o.remove:
			missing = firstNotAllowed(d, list)
			if missing == "" {
				d.Allow = slices.DeleteFunc(d.Allow, func(g string) bool { return slices.Contains(list, g) })
			}
		default:
			d.Everything = false
			for _, g := range list {
				if !slices.Contains(d.Allow, g) {
					d.Allow = append(d.Allow, g)
				}
			}
		}
	})
	if err == nil && missing != "" {
		err = core.Errorf(core.NotFound, "%q is not in the permissions that you added", missing).WithHint("mcpm allow %s", name)
	}

	return true, err
}

// check refuses permissions that are not valid, and warns about paths that don't exist yet.
func (o *allowOptions) check(h store.Home, in *launcher.Installed, list sandboxpolicy.Grants) error {
	if err := sandboxpolicy.Check(list); err != nil {
		return err
	}

	for _, permission := range list {
		if err := o.Launcher().AdmitPermission(in, permission); err != nil {
			return err
		}
	}

	if o.everything {
		if err := o.Managed().AdmitUnconfined(launcher.ManagedServer(in.Name, in.Locked)); err != nil {
			return err
		}
	}

	missing, err := o.Launcher().Place(h, in).Missing(list)
	if err != nil {
		return err
	}

	for _, path := range missing {
		o.IO.Warnf("%s does not exist; %s cannot start until you create it", progress.Clean(path), in.Name)
	}

	return nil
}

// firstNotAllowed returns the first item of list that was not allowed, or "".
func firstNotAllowed(d *grants.Decision, list []string) string {
	for _, g := range list {
		if !slices.Contains(d.Allow, g) {
			return g
		}
	}

	return ""
}

// withAbsolutePath makes a path independent of the working directory.
func (o *allowOptions) withAbsolutePath(g string) string {
	kind, value, ok := strings.Cut(g, "=")
	isPath := ok && value != "" && (kind == "read" || kind == "write")
	anchored := filepath.IsAbs(value) || strings.HasPrefix(value, "~") || strings.HasPrefix(value, "${")

	if !isPath || anchored {
		return g
	}

	return kind + "=" + filepath.Join(o.Machine().Cwd(), value)
}

// state is the output of mcpm allow --json.
type state struct {
	Name       string         `json:"name"`
	Sandbox    bool           `json:"sandbox"`
	Everything bool           `json:"everything,omitempty"`
	Declared   []declared.Ask `json:"declared"`
	Allowed    []string       `json:"allowed"`
	Wide       bool           `json:"-"`
	undecided  bool
}

func (o *allowOptions) state(h store.Home, in *launcher.Installed) (state, error) {
	d, err := grants.Of(h, in.Project, in.Name, in.Identity())
	if err != nil {
		return state{}, err
	}

	how, err := o.Launcher().Confinement(in, launcher.Asked{})
	if err != nil {
		return state{}, err
	}

	s := state{
		Name:       in.Name.String(),
		Sandbox:    how.On,
		Everything: d.Everything,
		Wide:       d.Wide,
		undecided:  d.Sandbox == grants.Undecided,
		Declared:   declared.Asks(in.Manifest),
		Allowed:    append([]string{}, d.Allow...),
	}
	if s.Declared == nil {
		s.Declared = []declared.Ask{}
	}

	return s, nil
}

func (o *allowOptions) show(ctx context.Context, h store.Home, in *launcher.Installed) error {
	s, err := o.state(h, in)
	if err != nil {
		return err
	}

	if o.JSON {
		app.PrintJSON(o.IO, s)
		return nil
	}

	o.IO.Printf("%s\n", o.IO.Accent(strings.TrimSpace(s.Name+" "+in.Version())))

	if away := declared.RemoteHosts(in.Manifest); len(away) > 0 {
		o.IO.Notef("It runs at %s, outside the sandbox.\n", progress.Clean(core.List(away)))
		return nil
	}

	if len(s.Declared) > 0 {
		o.IO.Printf("  Declared:\n")
		app.PrintAsks(o.IO, o.IO.Out, s.Declared)
	}

	if len(s.Allowed) > 0 {
		o.IO.Printf("  Added by you:\n")
	}

	for _, g := range s.Allowed {
		if rule, isHost := strings.CutPrefix(g, "net="); isHost && slices.Contains(manifest.AnyWebsite(), rule) {
			g += " (" + manifest.HostInWords(rule) + ")"
		}

		o.IO.Printf("    %s\n", progress.Clean(g))
	}

	return o.printResult(ctx, h, in)
}

// lacksSandbox reports whether a server is to run in a sandbox that does not work.
func (o *allowOptions) lacksSandbox(ctx context.Context, in *launcher.Installed, s state) bool {
	if o.OS != "linux" {
		return s.undecided
	}

	native := slices.Contains(o.Launcher().Sandboxes(in.Manifest), grants.Native)

	return native && installcmd.SandboxChecks(o.App).Lacks(ctx, sandboxpolicy.Grants(s.Allowed).Waived()) != nil
}

// restartAdvice returns the sentence that asks for a restart, if a running server would not get the change.
func (o *allowOptions) restartAdvice() string {
	waits := slices.ContainsFunc(o.grants, func(g string) bool {
		// Programs without proxy support, such as database drivers, only reach the ports that the sandbox had at its start.
		newPort := strings.HasPrefix(g, "net=") && !strings.HasSuffix(g, ":443") && !strings.HasSuffix(g, ":80") && !strings.HasPrefix(g, "net=localhost:")

		return newPort || !launcher.AppliesAtOnce(g)
	})

	if waits || o.remove || o.reset {
		return " Restart it to apply changes."
	}

	return ""
}

// printResult prints how the server runs.
func (o *allowOptions) printResult(ctx context.Context, h store.Home, in *launcher.Installed) error {
	s, err := o.state(h, in)
	if err != nil {
		return err
	}

	settings, err := o.Settings()
	if err != nil {
		return err
	}

	switch {
	case s.Sandbox && o.lacksSandbox(ctx, in, s):
		o.IO.Notef("%s does not start, because no sandbox works for it. To give it full access to your account: mcpm allow%s %[1]s --everything\n",
			in.Name, in.Project.Flag())
	case s.Sandbox && len(sandboxpolicy.Grants(s.Allowed).Waived()) > 0:
		o.IO.Notef("%s runs in a sandbox, without %s if this machine cannot enforce it. Restart the server to apply the change.\n",
			in.Name, core.List(sandboxpolicy.Grants(s.Allowed).Waived()))
	case s.Sandbox && len(s.Allowed) > 0:
		o.IO.Notef("%s runs in a sandbox with the permissions it declares and those you added.%s\n", in.Name, o.restartAdvice())
	case s.Sandbox:
		o.IO.Notef("%s runs in a sandbox with the permissions it declares.%s\n", in.Name, o.restartAdvice())
	case in.Locked == nil:
		o.IO.Notef("%s is linked to a local directory and runs with full access to your account. To use a sandbox: mcpm run --sandbox %s\n", in.Name, in.Name)
	case s.Wide:
		o.IO.Notef("%s runs with full access to your account, as you allowed for all projects. Undo with mcpm allow -g %s --reset.\n", in.Name, in.Name)
	case s.Everything:
		o.IO.Notef("%s runs with full access to your account. Undo with mcpm allow%s %s --reset.\n", in.Name, in.Project.Flag(), in.Name)
	case settings.From("sandbox") != "":
		o.IO.Notef("%s runs with full access to your account: %s disables the sandbox.\n", in.Name, settings.From("sandbox"))
	default:
		o.IO.Notef("%s runs with full access to your account. It got no sandbox when it was installed (mcpm help sandbox).\n", in.Name)
	}

	return nil
}
