package securitycmd

import (
	"cmp"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/spf13/cobra"
)

type scanOptions struct {
	*app.App
	global, sarif, strict, yes bool
	level                      string
	only                       []string
	unasked                    bool // unasked means that the scan is a step of another command.
	started                    *manifest.Manifest
}

// NewScan returns the command.
func NewScan(a *app.App) *cobra.Command {
	o := &scanOptions{App: a}
	c := &cobra.Command{
		Use:   "scan [DIR|NAME]",
		Short: "Check a server for security problems",
		Long: "Runs the checks of a hub on a directory, a server, or a package, which need not be installed. It starts the\n" +
			"server in the sandbox, without a network. The report begins with the verdict. The exit code is 1 if a\n" +
			"serious problem is proven, or a check failed. It is 5 if the code could not be read.",
		Example: "  mcpm scan\n  mcpm scan @acme/postgres\n  mcpm scan npm:some-mcp-server --sarif > scan.sarif",
		Args:    app.Args(0, 1, "at most one directory or name"),
		RunE:    func(c *cobra.Command, args []string) error { return o.run(c.Context(), append(args, ".")[0]) },
	}
	c.Flags().BoolVarP(&o.global, "global", "g", false, "use the server installed for all projects")
	c.Flags().BoolVar(&o.strict, "strict", false, "also fail if a check did not run")
	c.Flags().BoolVarP(&o.yes, "yes", "y", false, "download large analyzers without asking")
	c.Flags().BoolVar(&o.sarif, "sarif", false, "print SARIF")
	c.Flags().StringVar(&o.level, "level", "", "fail from this `SEVERITY`, also for findings to review: low, medium, high, or critical")
	c.Flags().StringSliceVar(&o.only, "checks", nil, "run only these `CHECKS`")

	return c
}

func (o *scanOptions) run(ctx context.Context, arg string) error {
	level, err := findings.ParseLevel(o.level)
	if err = cmp.Or(err, checks.Known(o.only)); err != nil {
		return err
	}

	r, err := o.scan(ctx, arg)
	if err != nil {
		return err
	}

	if err := o.show(r, arg); err != nil {
		return err
	}

	if err := o.adviseException(r, level); err != nil {
		return err
	}

	if why := r.Fails(level); why != "" {
		o.IO.Notef("Failed: %s.\n", why)
		return app.Silent(app.ExitNo)
	}

	why := r.Unread()
	if i := slices.IndexFunc(r.Results, func(result findings.Result) bool { return result.Status == findings.NotRun }); o.strict && i >= 0 {
		why = cmp.Or(why, "the check "+r.Results[i].Check+" did not run")
	}

	if why == "" {
		return nil
	}

	o.IO.Notef("Failed: the scan is incomplete: %s.\n", why)

	return app.Silent(app.CodeOf(core.Errorf(core.Unavailable, "incomplete")))
}

// ScanProject scans the project for another command. It asks nothing, so it leaves out large analyzers that are not installed.
// started is the manifest with which that command ran the server; it names the image of a Dockerfile that was built.
func ScanProject(ctx context.Context, a *app.App, started *manifest.Manifest) (*findings.Report, error) {
	return (&scanOptions{App: a, unasked: true, started: started}).scan(ctx, a.FindProject().Dir)
}

// scan runs the checks on what an argument names, and applies the exceptions.
func (o *scanOptions) scan(ctx context.Context, arg string) (*findings.Report, error) {
	s, err := o.Settings()
	if err != nil {
		return nil, err
	}

	p := prepare.Preparer{
		Packages:     o.Packages(),
		Version:      app.Version,
		AllowPrivate: s.PrivateDownloads,
		LocalFiles:   true,
		HTTP: safehttp.NewClient(safehttp.Options{
			AllowPrivate: s.PrivateDownloads,
			UserAgent:    o.UserAgent(),
			Proxy:        http.ProxyFromEnvironment,
		}),
	}
	p.Packages.Builds = nil
	p.Packages.Downloads = nil
	p.Packages.Unbuilt = true // No code of the server may run before the scan observes it.

	subject, err := o.subject(ctx, &p, arg)
	if err != nil {
		return nil, err
	}

	if o.started != nil {
		subject.StartAs(o.started)
	}

	database, err := o.Admission().Database(ctx)
	if err != nil {
		return nil, err
	}

	set, err := o.analyzers(ctx, subject)
	if err != nil {
		return nil, err
	}

	bar := o.IO.Progress("scanning", 0)
	r, err := checks.Scan(ctx, p, subject, checks.Options{
		Only:      o.only,
		Database:  database,
		Analyzers: set,
		Memo:      filepath.Join(set.Dir, "findings"),
	})

	bar.Done()

	if err != nil {
		return nil, err
	}

	return r, o.applyExceptions(r, arg)
}

func (o *scanOptions) show(r *findings.Report, arg string) error {
	scored := r.Scored(findings.Origin{})

	switch {
	case o.sarif:
		o.IO.Printf("%s\n", r.SARIF())
	case o.JSON:
		app.PrintJSON(o.IO, scored)
	default:
		return scored.Print(o.IO.Out, findings.Style{
			Wrap:      o.IO.Wrap,
			Paint:     o.Paint,
			Publisher: o.directory(arg) != "",
			AllChecks: o.IO.Verbosity > 0,
		})
	}

	return nil
}

// directory returns the directory that an argument names, or "".
func (o *scanOptions) directory(arg string) string {
	if !filepath.IsAbs(arg) {
		arg = filepath.Join(o.Dir, arg)
	}

	info, err := os.Stat(arg)
	if err != nil {
		return ""
	}

	if !info.IsDir() {
		return ""
	}

	return arg
}

// subject finds what an argument means: a directory, an installed server as it is locked, or else the newest version.
func (o *scanOptions) subject(ctx context.Context, p *prepare.Preparer, arg string) (*prepare.Subject, error) {
	if dir := o.directory(arg); dir != "" {
		return p.Directory(ctx, dir)
	}

	if filepath.IsAbs(arg) || strings.HasPrefix(arg, ".") {
		return nil, core.Errorf(core.NotFound, "%s is not a directory", arg)
	}

	if !o.Finder().IsInstalled(arg) {
		arg = o.Finder().Full(ctx, arg)
	}

	if core.Name(arg).Unlisted() {
		ref, err := nameref.ParseAsked(arg)
		if err != nil {
			return nil, err
		}

		ref.Name = ref.Of

		return o.download(ctx, ref)
	}

	ref, err := app.InstalledRef(o.App, arg, o.global)
	if err != nil {
		return nil, err
	}

	in, err := o.Launcher().Find(ref.Name, o.global)

	switch {
	case ref.Given || core.KindOf(err) == core.NotFound:
		return o.download(ctx, ref)
	case err != nil:
		return nil, err
	case in.Locked == nil:
		return p.Directory(ctx, in.Bundle)
	}

	return &prepare.Subject{Manifest: in.Published, Locked: in.Locked, Bundle: in.Bundle}, nil
}

// download fetches the manifest and the bundle of a version. It installs nothing.
func (o *scanOptions) download(ctx context.Context, ref nameref.Ref) (*prepare.Subject, error) {
	source := o.Versions(nil)

	version, err := source.Find(ctx, ref.Name, ref.Rng)
	if err != nil {
		return nil, err
	}

	if kind, _ := ref.Name.Package(); slices.Contains([]string{core.NPMPackage, core.PyPIPackage, core.OCIPackage, core.RemotePackage}, kind) {
		m, err := manifest.Draft(ref.Name, version)
		return &prepare.Subject{Manifest: m}, err
	}

	describer := o.Trial(o.FindProject(), nil)
	describer.NoStart = true
	source.Unlisted = describer

	f, err := source.Fetch(ctx, ref.Name, version)
	if err != nil {
		return nil, err
	}

	s := &prepare.Subject{Manifest: f.Manifest, Locked: cmp.Or(f.Locked, f.Entry())}

	b := s.Locked.Bundle()
	if b == nil {
		return s, nil
	}

	h, err := o.Store()
	if err == nil && !h.HasBundle(*b) {
		err = source.FetchBundle(ctx, h, ref.Name, version, *b)
	}

	if err == nil {
		s.Bundle, _, err = h.OpenBundle(*b)
	}

	return s, err
}
