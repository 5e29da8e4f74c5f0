package publish

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/bundle"
	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/workspaces"
	"github.com/mcphub/mcphub/internal/digest"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/manifest"
	"github.com/mcphub/mcphub/internal/manifest/missing"
	"github.com/mcphub/mcphub/internal/packages/images"
	"github.com/mcphub/mcphub/internal/report"
	"github.com/mcphub/mcphub/internal/wire"
	"github.com/spf13/cobra"
)

type publishOptions struct {
	*app.App
	dryRun       bool
	allowSecrets bool
	noTest       bool
	timeout      time.Duration
	base         string
	fromImage    string
	assemble     bool
	members      workspaces.MemberFlags
	published    []any // the results for --json
}

func NewPublish(a *app.App) *cobra.Command {
	o := &publishOptions{App: a}
	c := &cobra.Command{
		Use:   "publish",
		Short: "Publish a server",
		Long: "Checks mcp.json, starts the server to compare its tools with it, uploads the files, and waits for the\n" +
			"checks of the hub. It skips files in .gitignore and .mcpmignore, and stops if a file looks like a secret.\n" +
			"If the connection fails, run it again.\n\n" +
			"With -w and --filter, it publishes members of a workspace in order of dependency, and replaces\n" +
			"\"workspace:^\" with the published range.\n\n" +
			"With \"runtime\": \"docker\", it publishes a container image: a static Linux program (and NAME-linux-arm64\n" +
			"for arm64), a Node.js or Python server on a --base image, or the result of a Dockerfile. --from-image\n" +
			"publishes an existing image.",
		Example: "  mcpm publish --dry-run\n  mcpm publish\n  mcpm publish -C packages/weather --json\n  mcpm publish --base docker.io/library/node@sha256:0123...\n  mcpm publish --from-image ghcr.io/acme/weather:1.4.0\n  mcpm publish --filter './servers/*'",
		Args:    app.Args(0, 0, "no argument; use -C DIR for another directory"),
		RunE:    func(c *cobra.Command, _ []string) error { return o.run(c.Context()) },
	}
	o.members.Flags(c)
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "show what would be published")
	c.Flags().BoolVar(&o.allowSecrets, "allow-secrets", false, "publish files that look like secrets")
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

// parcel is a version to publish.
type parcel struct {
	project   install.Project
	name      hub.Name
	manifest  *manifest.Manifest
	canonical []byte
	replaced  []byte // the published mcp.json, if it differs from the local one
	files     []bundle.File
	archive   *os.File // the bundle, or nil
	bundle    hub.Bundle
	warnings  []hub.Issue
	there     bool // the hub already has this version

	image      *images.Image // the image to push, or nil
	repository string        // its repository
	reference  string        // the image that is started, by digest, "" when none was put in place of a command
	unbuild    func()        // deletes the built image
}

func (p *parcel) close() {
	if p.unbuild != nil {
		p.unbuild()
	}

	if p.archive != nil {
		p.archive.Close()
		os.Remove(p.archive.Name())
	}
}

// run publishes the server in this directory, or the selected workspace members. It stops at the first error.
func (o *publishOptions) run(ctx context.Context) error {
	if !o.members.Any() {
		err := o.one(ctx)
		if o.JSON && len(o.published) > 0 {
			app.PrintJSON(o.IO, o.published[0])
		}

		return err
	}

	dirs, err := o.members.Choose(o.App)
	if err != nil {
		return err
	}

	for _, dir := range dirs {
		o.Dir = dir
		o.Reload()

		if err = o.one(ctx); err != nil {
			break
		}
	}

	if o.JSON {
		app.PrintJSON(o.IO, map[string]any{"published": append([]any{}, o.published...)})
	}

	return err
}

func (o *publishOptions) one(ctx context.Context) error {
	p, err := o.read()
	if err != nil {
		return err
	}
	defer p.close()

	if o.members.Any() && !o.JSON {
		o.IO.Notef("%s\n", o.IO.Bold(p.name.String()+" "+p.manifest.Version))
	}

	working := p.manifest // starts the local files, even if an image replaces them
	if err := o.image(ctx, p); err != nil {
		return err
	}

	if o.fromImage != "" {
		working = p.manifest
	}

	if err := o.pack(p); err != nil {
		return err
	}

	c, err := o.ClientFor(p.name)
	if err != nil && !o.dryRun {
		return err
	}

	o.step("mcp.json", "valid%s", countWarnings(p.warnings))

	if p.archive != nil {
		o.step("bundle", "%s, %s, %s", hub.Plural(len(p.files), "file"), size(p.bundle.Size), p.bundle.Integrity[:20]+"...")
	}

	if p.image != nil {
		o.step("image", "%s, %s, %s", hub.Plural(len(p.files), "file"), strings.Join(p.image.Platforms, " and "), p.image.Digest[:19]+"...")
	} else if p.reference != "" {
		o.step("image", "%s", p.reference)
	}

	if err := o.tools(ctx, p, working); err != nil {
		return err
	}

	if c != nil {
		o.since(ctx, c, p)
	}

	if o.dryRun {
		return o.preview(p)
	}

	if err := o.pushImage(ctx, p); err != nil {
		return err
	}

	pub, err := o.upload(ctx, c, p)
	if err != nil {
		return err
	}

	return o.follow(ctx, c, p, pub)
}

// step prints a line of progress with a label.
func (o *publishOptions) step(label, format string, args ...any) {
	if !o.JSON {
		o.IO.Notef("  %s%s\n", o.IO.Dim(fmt.Sprintf("%-14s", label)), o.IO.Wrap(report.Clean(fmt.Sprintf(format, args...)), 16))
	}
}

// read parses and checks the manifest.
func (o *publishOptions) read() (*parcel, error) {
	p := &parcel{project: install.FindProject(o.Dir)}

	text, err := install.ReadFile(p.project.Manifest(), 4<<20)
	if err != nil {
		return nil, err
	}

	if text == nil {
		return nil, hub.Errorf(hub.NotFound, "no mcp.json found in %s or its parent directories", o.Dir).WithHint("mcpm init")
	}

	written := text
	if text, err = workspaces.Unlocal(o.App, text); err != nil {
		return nil, err
	}

	if !bytes.Equal(text, written) {
		p.replaced = text
	}

	m, issues, err := manifest.Parse(text)
	if err != nil {
		return nil, err
	}

	if o.fromImage != "" && len(m.Servers) == 0 { // the image defines how it starts
		m.Servers = map[string]manifest.ServerSpec{"default": {Command: "docker", Args: []string{"run", "-i", "--rm", o.fromImage}}}
	}

	issues = append(issues, m.Validate(manifest.ForPublish)...)
	manifest.Locate(text, issues)

	if err := findErrors(issues); err != nil {
		return nil, err
	}

	for _, i := range issues {
		if i.Severity == hub.SeverityWarning {
			p.warnings = append(p.warnings, i)

			line := ""
			if i.Line > 0 {
				line = fmt.Sprintf(" line %d", i.Line)
			}

			o.IO.Warnf("mcp.json%s: %s", line, report.Clean(strings.TrimPrefix(i.Path+": "+i.Message, ": ")))
		}
	}

	if p.name, err = hub.ParseName(m.Name); err != nil {
		return nil, err
	}

	p.manifest, p.canonical = m, m.Canonical()

	return p, nil
}

// pack creates the bundle if the server needs files of the project.
func (o *publishOptions) pack(p *parcel) error {
	root := p.project.Dir
	if !p.manifest.NeedsBundle() {
		if err := missing.Check(p.manifest, missing.NewFiles()); err != nil {
			return err
		}

		o.leftBehind(p)

		return nil
	}

	files, err := o.choose(p)
	if err != nil {
		return err
	}

	p.files = files
	for i := range p.files {
		if p.files[i].Path == install.ManifestFile && p.replaced != nil {
			p.files[i].Content, p.files[i].Size = p.replaced, int64(len(p.replaced))
		}
	}

	if err := o.complete(p); err != nil {
		return err
	}

	if p.archive, err = os.CreateTemp("", "mcpm-bundle-*.tgz"); err != nil {
		return err
	}

	_ = os.Remove(p.archive.Name()) // the open file stays usable, and is gone when mcpm ends
	p.bundle, err = bundle.Write(p.archive, root, p.files, bundle.Options{})

	return err
}

func countWarnings(w []hub.Issue) string {
	if len(w) == 0 {
		return ""
	}

	return ", " + hub.Plural(len(w), "warning")
}

func size(n int64) string {
	switch {
	case n < 1<<10:
		return fmt.Sprintf("%d B", n)
	case n < 1<<20:
		return fmt.Sprintf("%.0f KB", float64(n)/(1<<10))
	}

	return fmt.Sprintf("%.1f MB", float64(n)/(1<<20))
}

// preview prints the result of --dry-run.
func (o *publishOptions) preview(p *parcel) error {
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
		o.IO.Printf("%9s  %s\n", size(f.Size), report.Clean(f.Path))
	}

	o.IO.Notef("Nothing was published (--dry-run).\n")

	return nil
}

// upload sends the version. Its idempotency key depends on the content, so sending it twice publishes it once, even
// from different processes.
func (o *publishOptions) upload(ctx context.Context, c *wire.Client, p *parcel) (*wire.Publication, error) {
	sum := sha256.Sum256([]byte(p.name + "\n" + hub.Name(p.manifest.Version) + "\n" + hub.Name(digest.SHA256(p.canonical)) + "\n" + hub.Name(p.bundle.Digest)))

	u := wire.Upload{Name: string(p.name), Manifest: p.canonical, Key: hex.EncodeToString(sum[:16])}
	if p.archive != nil {
		u.Size = p.bundle.Size
		u.SHA256, _ = hex.DecodeString(strings.TrimPrefix(p.bundle.Digest, "sha256:"))
		u.Bundle = func() (io.ReadCloser, error) {
			return io.NopCloser(io.NewSectionReader(p.archive, 0, p.bundle.Size)), nil
		}

		bar := o.IO.Progress("uploading", p.bundle.Size)
		defer bar.Done()

		u.Progress = bar.Set
	}

	pub, err := c.Publish(ctx, u)
	if hub.KindOf(err) == hub.Unauthenticated {
		return nil, hub.Errorf(hub.Unauthenticated, "sign in to %s to publish", c.Base()).WithHint("mcpm login").WithCause(err)
	}

	return pub, err
}

// stageWords are the labels of the stages.
var stageWords = map[hub.State]string{
	hub.Submitted: "uploading", hub.Validating: "validating", hub.Scanning: "scanning", hub.InReview: "review",
}

// follow prints each stage when it ends, until the version is published or rejected.
func (o *publishOptions) follow(ctx context.Context, c *wire.Client, p *parcel, pub *wire.Publication) error {
	shown := 0
	deadline := time.Now().Add(o.timeout)

	for wait := 100 * time.Millisecond; ; wait = min(wait*3/2, 2*time.Second) {
		for ; shown < len(pub.Stages); shown++ {
			st := pub.Stages[shown]
			if p.there && !pub.State.Pending() {
				continue // already printed
			}

			if word := stageWords[st.State]; word != "" && (shown+1 < len(pub.Stages) || !pub.State.Pending()) {
				o.step(word, "%s", cmp.Or(st.Reason, "done"))
			} else if word != "" {
				break // still running
			}
		}

		if !pub.State.Pending() {
			break
		}

		if time.Now().After(deadline) {
			return hub.Errorf(hub.Unavailable, "%s %s is still %s after %s", p.name, p.manifest.Version, app.StateWord(pub.State), o.timeout).
				WithHint("the hub continues the checks; to follow them, run mcpm publish again")
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}

		next, err := c.Publication(ctx, string(p.name), p.manifest.Version)
		if err != nil {
			return err
		}

		pub = next
	}

	if o.JSON {
		o.published = append(o.published, pub)
	}

	if pub.State == hub.Rejected {
		return app.No(hub.Errorf(hub.Invalid, "%s %s was rejected: %s", p.name, p.manifest.Version, cmp.Or(pub.Message, "no reason given")).
			WithHint("correct the problem and publish a new version; version numbers cannot be reused"))
	}

	if !o.JSON {
		mark := o.IO.Green("+")
		if p.there {
			mark = o.IO.Dim("=")
			o.step("published", "already, with the same content")
		}

		o.IO.Printf("%s %s   %s\n", mark, o.IO.Accent(p.name.String()+" "+p.manifest.Version), c.Base()+"/servers/"+p.name.String())
	}

	return nil
}
