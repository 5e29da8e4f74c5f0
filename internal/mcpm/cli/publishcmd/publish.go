package publishcmd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/engine/packages/images"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/bundle"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/atomicfile"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/draft"
	"github.com/mcphub/mcphub/internal/mcpm/workspaces"
	"github.com/spf13/cobra"
)

type publishOptions struct {
	*app.App
	dryRun       bool
	allowSecrets bool
	allowSecret  []string
	noTest       bool
	noBuild      bool
	tag          string
	stage        bool
	access       string
	timeout      time.Duration
	base         string
	fromImage    string
	assemble     bool
	members      app.MemberFlags
	published    []any // published holds the results for --json.
}

func NewPublish(a *app.App) *cobra.Command {
	o := &publishOptions{App: a}
	c := &cobra.Command{
		Use:   "publish",
		Short: "Publish a server",
		Long: "Checks mcp.json, builds the server, locks its dependencies, tests the result in the sandbox, uploads it, and\n" +
			"waits for the checks of the hub. It skips files in .gitignore and .mcpmignore, and stops if a file looks like\n" +
			"a secret. If the connection fails, run it again.\n\n" +
			"In GitHub Actions and GitLab CI, it uses trusted publishing if it has no other credential.\n\n" +
			"With -w and --filter, it publishes members of a workspace in order of dependency, and replaces\n" +
			"\"workspace:^\" with the published range.\n\n" +
			"With \"runtime\": \"docker\", it publishes a container image: a static Linux program (and NAME-linux-arm64\n" +
			"for arm64), a Node.js or Python server on a --base image, or the result of a Dockerfile. --from-image\n" +
			"publishes an existing image.",
		Example: "  mcpm publish --dry-run\n  mcpm publish\n  mcpm publish -C packages/weather --json\n  mcpm publish --base " +
			"docker.io/library/node@sha256:0123...\n  mcpm publish --from-image ghcr.io/acme/weather:1.4.0\n  mcpm publish --filter './servers/*'",
		Args: app.Args(0, 0, "no argument; use -C DIR for another directory"),
		RunE: func(c *cobra.Command, _ []string) error { return o.run(c.Context()) },
	}
	o.members.Flags(c)
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "show what would be published")
	c.Flags().BoolVar(&o.allowSecrets, "allow-secrets", false, "publish all files that look like secrets")
	c.Flags().StringArrayVar(&o.allowSecret, "allow-secret", nil, "publish a `FILE` that looks like a secret; repeatable")
	c.Flags().BoolVar(&o.noBuild, "no-build", false, "do not run npm run build or go build")
	c.Flags().StringVar(&o.tag, "tag", "", "give the version a `TAG`, such as next")
	c.Flags().BoolVar(&o.stage, "stage", false, "upload the version for approval by a maintainer")
	c.Flags().StringVar(&o.access, "access", "", "the `VISIBILITY` of a new server: public, internal or private")
	c.Flags().BoolVar(&o.noTest, "no-test", false, "do not start the server to check its tools")
	c.Flags().StringVar(&o.base, "base", "", "the base `IMAGE`, with its digest, for \"runtime\": \"docker\"")
	c.Flags().BoolVar(&o.assemble, "assemble", false, "build the image without a container engine or Dockerfile")
	c.Flags().StringVar(&o.fromImage, "from-image", "", "publish an existing `IMAGE`")
	c.MarkFlagsMutuallyExclusive("from-image", "base")
	c.MarkFlagsMutuallyExclusive("from-image", "assemble")
	c.Flags().BoolP("yes", "y", false, "accepted for scripts; publish asks no questions")
	c.Flags().DurationVar(&o.timeout, "timeout", 10*time.Minute, "time limit for the checks of the hub")

	return c
}

// release is a version to publish.
type release struct {
	project   store.Project
	name      core.Name
	manifest  *manifest.Manifest
	tested    *manifest.Manifest // tested starts the server on this machine, before its image is on the hub.
	canonical []byte
	replaced  []byte // replaced is the published mcp.json, if it differs from the local one.
	files     []bundle.File
	archive   *os.File // archive is the bundle, or nil.
	bundle    core.Bundle
	packer    *project.Packer
	packages  int // packages counts locked dependencies.
	installed *project.Installed
	warnings  []core.Issue
	job       *wire.JobToken
	there     bool // there means that the hub already has this version.

	image      *images.Image // image is the image to push, or nil.
	repository string
	reference  string // reference is the digest of the image that replaces the command, or "".
	unbuild    func()
}

func (p *release) close() {
	if p.unbuild != nil {
		p.unbuild()
	}

	if p.archive != nil {
		_ = atomicfile.Discard(p.archive) // The system removes leftovers.
	}
}

// run publishes the server in this directory, or the selected workspace members. It stops at the first error.
func (o *publishOptions) run(ctx context.Context) error {
	if o.access != "" && !slices.Contains(core.Visibilities, core.Visibility(o.access)) {
		return app.Usage("%q is not a visibility", o.access).WithHint("use --access public, internal or private")
	}

	if !o.members.Any() {
		err := o.publishOne(ctx)
		if o.JSON && len(o.published) > 0 {
			app.PrintJSON(o.IO, o.published[0])
		}

		return err
	}

	dirs, err := o.members.Choose(o.Machine())
	if err != nil {
		return err
	}

	for _, dir := range dirs {
		o.Dir = dir
		o.Reload()

		if err = o.publishOne(ctx); err != nil {
			break
		}
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"published": append([]any{}, o.published...)})
	}

	return err
}

func (o *publishOptions) publishOne(ctx context.Context) error {
	p, err := o.read()
	if err != nil {
		return err
	}
	defer p.close()

	if o.members.Any() && !o.JSON {
		o.IO.Notef("%s\n", o.IO.Bold(p.name.String()+" "+p.manifest.Version))
	}

	if err := o.prepare(ctx, p); err != nil {
		return err
	}

	c, err := o.ClientFor(p.name)
	if err != nil && !o.dryRun {
		return err
	}

	if !o.dryRun {
		if err := o.checkSupport(ctx, c); err != nil {
			return err
		}

		if c, err = o.trustedPublishingClient(ctx, c, p); err != nil {
			return err
		}
	}

	if c != nil {
		if err := o.checkWithHub(ctx, c, p); err != nil {
			return err
		}
	}

	if o.dryRun {
		return o.preview(p)
	}

	if err := o.pushImage(ctx, c, p); err != nil {
		return err
	}

	pub, err := o.upload(ctx, c, p)
	if err != nil {
		return err
	}

	if pub, err = o.waitForChecks(ctx, c, p, pub); err != nil {
		return err
	}

	if err := o.printOutcome(ctx, c, p, pub); err != nil {
		return err
	}

	if pub.State == core.InReview || p.job != nil {
		return nil // The hub sets the tag that was sent with the upload.
	}

	return o.setTag(ctx, c, p)
}

// prepare builds, packs, and tests a version.
func (o *publishOptions) prepare(ctx context.Context, p *release) (err error) {
	built := ""
	if !o.noBuild && o.fromImage == "" {
		if built, err = p.packer.Build(ctx, p.manifest); err != nil {
			return err
		}
	}

	if err := p.declareSkills(); err != nil {
		return err
	}

	p.tested = p.manifest
	if err := o.prepareImage(ctx, p); err != nil {
		return err
	}

	if o.fromImage != "" {
		p.tested = p.manifest
	}

	if err := o.pack(ctx, p); err != nil {
		return err
	}

	o.warnUnbuilt(p)
	o.step("mcp.json", "valid%s", countWarnings(p.warnings))

	if built != "" {
		o.step("build", "%s", built)
	}

	if p.packages > 0 {
		o.step("dependencies", "%s, locked", core.Plural(p.packages, "package"))
	}

	if p.archive != nil {
		o.step("bundle", "%s, %s, %s", core.Plural(len(p.files), "file"), human.Bytes(p.bundle.Size), human.Shorten(p.bundle.Integrity, 20))
	}

	if p.image != nil {
		o.step("image", "%s, %s, %s", core.Plural(len(p.files), "file"), strings.Join(p.image.Platforms, " and "), human.Shorten(p.image.Digest, 19))
	} else if p.reference != "" {
		o.step("image", "%s", p.reference)
	}

	if err := o.checkTools(ctx, p, p.tested); err != nil {
		return err
	}

	if err := o.packPage(p); err != nil {
		return err
	}

	if p.archive == nil {
		return project.CheckIcons(p.manifest, nil)
	}

	if !p.manifest.HasCommand() {
		o.step("page", "%s, %s", core.Plural(len(p.files), "file"), human.Bytes(p.bundle.Size))
	}

	return project.CheckIcons(p.manifest, p.files)
}

// step prints a line of progress with a label.
func (o *publishOptions) step(label, format string, args ...any) {
	if !o.JSON {
		o.IO.Notef("  %s%s\n", o.IO.Dim(fmt.Sprintf("%-13s ", label)), o.IO.Wrap(progress.Clean(fmt.Sprintf(format, args...)), 16))
	}
}

// read parses and checks the manifest.
func (o *publishOptions) read() (*release, error) {
	p := &release{project: o.FindProject()}
	p.packer = o.Packer(p.project.Dir)

	text, err := store.ReadFile(p.project.Manifest(), 4<<20)
	if err != nil {
		return nil, err
	}

	if text == nil {
		return nil, core.Errorf(core.NotFound, "no mcp.json found in %s or its parent directories", o.Dir).WithHint("mcpm init")
	}

	written := text
	if text, err = workspaces.Unlocal(o.Machine(), text); err != nil {
		return nil, err
	}

	if !bytes.Equal(text, written) {
		p.replaced = text
	}

	m, issues, err := manifest.Parse(text)
	if err != nil {
		return nil, err
	}

	if err := refusePlugin(m); err != nil {
		return nil, err
	}

	if o.fromImage != "" && len(m.Servers) == 0 { // The image defines how it starts.
		m.Servers = map[string]manifest.ServerSpec{"default": {Command: "docker", Args: []string{"run", "-i", "--rm", o.fromImage}}}
	}

	issues = append(issues, m.Validate(manifest.ForPublish)...)
	manifest.Locate(text, issues)

	if err := draft.Errors(issues); err != nil {
		return nil, err
	}

	for _, i := range issues {
		if i.Severity == core.SeverityWarning {
			p.warnings = append(p.warnings, i)

			line := ""
			if i.Line > 0 {
				line = fmt.Sprintf(" line %d", i.Line)
			}

			o.IO.Warnf("mcp.json%s: %s", line, progress.Clean(strings.TrimPrefix(i.Path+": "+i.Message, ": ")))
		}
	}

	if p.name, err = core.ParseName(m.Name); err != nil {
		return nil, err
	}

	p.manifest = m
	p.canonical = m.Canonical()
	o.compareVersions(p)

	return p, o.checkTag(p)
}

func countWarnings(w []core.Issue) string {
	if len(w) == 0 {
		return ""
	}

	return ", " + core.Plural(len(w), "warning")
}

// preview prints the result of --dry-run.
func (o *publishOptions) preview(p *release) error {
	if o.JSON {
		files := []string{}
		for _, f := range p.files {
			files = append(files, f.Path)
		}

		answer := map[string]any{
			"name": p.name.String(), "version": p.manifest.Version, "dryRun": true, "files": files,
			"size": p.bundle.Size, "integrity": p.bundle.Integrity, "manifestDigest": digest.SHA256(p.canonical),
		}
		if p.reference != "" {
			answer["image"] = p.reference
		}

		o.published = append(o.published, answer)

		return nil
	}

	for _, f := range p.files {
		o.IO.Printf("%10s  %s\n", human.Bytes(f.Size), progress.Clean(f.Path))
	}

	o.IO.Notef("Nothing was published (--dry-run).\n")

	return nil
}
