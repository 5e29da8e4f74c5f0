package publishcmd

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/project"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/declared"
)

// checkTools starts the server as its users will, and refuses to publish it if it only works without the sandbox, or if its
// tools differ from mcp.json, because the guard of all users would block them. If the server cannot start on this machine
// at all, it is published with a warning. It skips remote servers that declare no tools, because there is nothing to start
// or compare.
func (o *publishOptions) checkTools(ctx context.Context, p *release, m *manifest.Manifest) error {
	facts := manifest.Facts(m, false)
	compared := comparedKinds(facts)

	if o.noTest || (compared == "" && len(declared.RemoteHosts(m)) > 0) {
		return nil
	}

	r, err := o.test(ctx, p, m)

	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case r.refused != nil:
		return app.No(core.Errorf(core.Invalid, "the server starts with your rights, but not in the sandbox of its users").
			WithIssues([]core.Issue{{Message: progress.Clean(errorLine(r.refused))}}).
			WithHint("add what it needs to \"permissions\" in mcp.json; to find out what: mcpm link . && mcpm run --learn %s", p.name))
	case err != nil && compared != "":
		o.IO.Warnf("the %s were not compared with mcp.json, because the server did not start: %s", compared, errorLine(err))
	case err != nil:
		o.IO.Warnf("the server did not start on this machine: %s", errorLine(err))
	case compared == "":
		o.step("server", "starts%s", r.where)
		o.IO.Notef("mcp.json lists no tools, so users cannot see how they change. To list them: mcpm init --probe\n")
	case len(r.wrong) == 0:
		o.step(compared, "match mcp.json%s", r.where)
	default:
		effect := "the guard would block them"
		if facts.Skills > 0 {
			effect = "users would not get what it declares"
		}

		in := ""
		if o.DirFlag != "" || o.members.Any() || p.project.Dir != o.Dir {
			in = " -C " + shell.Quote(p.project.Dir)
		}

		return app.No(core.Errorf(core.Invalid, "the %s of the server do not match mcp.json; %s", compared, effect).
			WithIssues(r.wrong).WithHint("to update mcp.json: mcpm init --probe%s; to skip this check: mcpm publish --no-test", in))
	}

	return nil
}

// comparedKinds names the declared capabilities that must match the server, or returns "".
func comparedKinds(f core.LatestFacts) string {
	switch {
	case f.Tools > 0 && f.Skills > 0:
		return "capabilities"
	case f.Tools > 0:
		return "tools"
	case f.Skills > 0:
		return "skills"
	}

	return ""
}

// testResult is the result of a start.
type testResult struct {
	wrong   []core.Issue // wrong holds the differences between its tools and mcp.json.
	where   string       // where is " in the sandbox", or "".
	refused error        // refused is the error of the start in the sandbox, if only that start failed.
}

// test installs the packed server and starts it.
func (o *publishOptions) test(ctx context.Context, p *release, m *manifest.Manifest) (r testResult, err error) {
	s, err := o.Settings()
	if err != nil {
		return r, err
	}

	options := launcher.Options{Bundle: p.project.Dir, Confined: s.Sandbox, Contained: s.Contained}

	if p.reference == "" && project.Installable(m) {
		var archive io.ReaderAt
		if p.archive != nil {
			archive = p.archive
		}

		if p.installed, err = p.packer.Install(ctx, m, archive, p.bundle); err != nil {
			return r, err
		}

		options.Bundle = p.installed.Bundle
		options.Packed = p.installed.Locked
	}

	if p.installed != nil || (p.image != nil && p.image.Local != "") {
		if options.Confined, err = o.Launcher().SandboxedByDefault(); err != nil {
			return r, err
		}
	}

	if r.wrong, err = o.compare(ctx, p, m, options); err == nil && options.Confined && len(declared.RemoteHosts(m)) == 0 {
		r.where = " in the sandbox"
	}

	if err == nil || !options.Confined || s.Sandbox { // If the author's settings require the sandbox, there is no retry without it.
		return r, err
	}

	confined := err
	options.Confined = false

	if r.wrong, err = o.compare(ctx, p, m, options); err != nil {
		return r, err
	}

	if core.KindOf(confined) == core.Unavailable {
		r.refused = confined
	} else {
		o.IO.Warnf("the server was tested without the sandbox: %s", errorLine(confined))
	}

	return r, nil
}

// errorLine returns an error on one line, with the first line of the server's output if it exited.
func errorLine(err error) string {
	text := err.Error()
	if e := (*core.Error)(nil); errors.As(err, &e) && len(e.Issues) > 0 {
		first := e.Issues[0].Message
		if cause := e.Err; (cause == nil || cause.Error() != first) && !strings.Contains(text, first) {
			text += " (" + first + ")"
		}
	}

	return text
}

// compare starts the server and returns the differences between its tools and mcp.json.
func (o *publishOptions) compare(ctx context.Context, p *release, m *manifest.Manifest, options launcher.Options) ([]core.Issue, error) {
	ctx, cancel := context.WithTimeout(ctx, launcher.StartTime)
	defer cancel()

	options.Ephemeral = true

	l, err := o.Launcher().Launch(ctx, launcher.OwnDirectory(p.project, p.name, m), options)
	if err != nil {
		return nil, err
	}

	if len(l.Missing) > 0 {
		var names []string
		for _, x := range l.Missing {
			names = append(names, x.Name)
		}

		return nil, app.Usage("it needs %s", core.List(names))
	}

	r, err := transport.Inspect(ctx, l.Server, o.HTTP, "mcpm", app.Version)
	if err != nil {
		return nil, (&launcher.Installed{Bundle: p.project.Dir, Packed: options.Packed}).StartError(l.Server, err)
	}

	var wrong []core.Issue

	for _, d := range declared.Mismatches(manifest.CapabilitiesOf(&manifest.Manifest{Servers: map[string]manifest.ServerSpec{l.Key: l.Spec}}), r.Capabilities) {
		if d.Type == core.Tool || d.Type == core.Skill {
			wrong = append(wrong, core.Issue{Severity: core.SeverityError, Message: d.Name + ": " + d.Text})
		}
	}

	return wrong, nil
}
