package approved

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

const (
	exportedVersions = 10 // The most versions that are exported for each approval.
	maxPrograms      = 10
)

// Export selects the managed settings of an application.
type Export struct {
	Application string
	Teams       []string // The approvals for these teams are exported along with the approvals for everyone.
	Programs    []string // Programs has the paths of mcpm on the machines.
}

// allowed has the commands, URLs, and images that one approval allows.
type allowed struct {
	name     core.Name
	commands [][]string
	urls     []string
	images   []string
}

// Settings returns the servers that have an approval or an exception from it, as the managed settings of an application. It leaves
// out what has expired, is recalled, or is refused by another rule, including those of the hub.
func (s *Service) Settings(ctx context.Context, actor core.Actor, namespace string, x Export) (*wire.ApplicationSettings, error) {
	a, err := s.Notary.Reader(ctx, actor, namespace)
	if err != nil {
		return nil, err
	}

	app, err := x.application()
	if err != nil {
		return nil, err
	}

	teams, err := s.teamIDs(ctx, actor, a, x.Teams)
	if err != nil {
		return nil, err
	}

	judges, err := s.judgesOfTeams(ctx, a.WithOperator(), teams, "")
	if err != nil {
		return nil, err
	}

	candidates, err := s.candidatesOf(ctx, judges, teams)
	if err != nil {
		return nil, err
	}

	var (
		all     []allowed
		refused []string
		until   string
	)

	for _, c := range candidates.list {
		one, err := s.allowedBy(ctx, judges, c)
		if err != nil {
			return nil, err
		}

		if one.name == "" {
			if c.own {
				refused = append(refused, c.server)
			}

			continue
		}

		all = append(all, one)
		if c.until != "" && (until == "" || c.until < until) {
			until = c.until
		}
	}

	out := app.render(all, x.Programs)
	out.ValidUntil = until
	if until != "" {
		out.Notes = append(out.Notes, "The file has no ranges and no expiry. Export it again after each approval, revocation, or recall, and on "+until+".")
	}

	out.Notes = appendNote(out.Notes, "The file has no teams. Export one for each team to include these approvals:", candidates.forTeams)
	out.Notes = appendNote(out.Notes, "The file has no patterns and no working copies, so it lacks the exceptions for:", candidates.patterns)
	out.Notes = appendNote(out.Notes, "Left out, because they are recalled, refused by another rule, or hidden from you:", refused)

	return out, nil
}

func appendNote(notes []string, text string, names []string) []string {
	if len(names) == 0 {
		return notes
	}

	return append(notes, fmt.Sprintf("%s %s.", text, strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", ")))
}

func (x Export) application() (*Application, error) {
	invalid := func(program string) bool {
		return program == "" || len(program) > 500 || core.Plain(program) != program
	}
	if len(x.Programs) > maxPrograms || slices.ContainsFunc(x.Programs, invalid) {
		return nil, core.Errorf(core.Invalid, "give at most %d paths of mcpm, each with 1 to 500 printable characters", maxPrograms)
	}

	for _, app := range Applications() {
		if app.ID == x.Application {
			return &app, nil
		}
	}

	return nil, core.Errorf(core.Invalid, "there are no settings for the application %.40q", x.Application).
		WithHint("use claude-code, copilot, vscode, or docker-desktop")
}

// allowedBy returns the ways to start the versions of a candidate. The result has no name if no version may run.
func (s *Service) allowedBy(ctx context.Context, judges Judges, c candidate) (out allowed, _ error) {
	for _, number := range c.versions {
		t, err := s.Named(ctx, c.server, number)
		if err != nil {
			return out, err
		}

		hidden := t.Version == nil && !t.Name.Unlisted()
		if hidden || t.Withdrawn() != nil {
			continue
		}

		decision, err := judges.Decide(ctx, t)
		if err != nil {
			return out, err
		}

		if !decision.Allowed() {
			continue
		}

		out.name = t.Name
		m := t.manifest()

		for _, key := range slices.Sorted(maps.Keys(m.Servers)) {
			out.add(m, m.Servers[key])
		}
	}

	return out, nil
}

// manifest returns the target's manifest. For a package that the hub does not have, it builds a minimal manifest.
func (t *Target) manifest() *manifest.Manifest {
	if t.Version != nil {
		if m, _, err := manifest.Parse(t.Version.Manifest); err == nil {
			return m
		}

		return &manifest.Manifest{}
	}

	kind, identifier := t.Name.Package()

	spec := manifest.ServerSpec{Package: &model.Package{RegistryType: kind, Identifier: identifier, Version: t.Number}}
	if kind == core.RemotePackage {
		spec = manifest.ServerSpec{URL: identifier}
	}

	return &manifest.Manifest{Servers: map[string]manifest.ServerSpec{"default": spec}}
}

// add adds the command or the URL of an entry, if it is the same for all users and runs exactly this version.
func (a *allowed) add(m *manifest.Manifest, spec manifest.ServerSpec) {
	p := spec.Package
	if spec.Command != "" || (p != nil && !isPinned(p)) {
		return
	}

	// Fill each missing value with a marker. A command that contains the marker differs between users, so literal rejects it.
	const mark = "${value}"

	l, missing, err := manifest.Launch(m, spec, nil)
	if len(missing) > 0 {
		values := map[string]string{}
		for _, one := range missing {
			values[one.Name] = mark
		}

		l, _, err = manifest.Launch(m, spec, values)
	}

	line := append([]string{l.Command}, l.Args...)

	if p != nil && p.RegistryType == core.OCIPackage && isLiteral(imageOf(p)) {
		a.images = append(a.images, imageOf(p))
	}

	switch {
	case err != nil:
	case p == nil && isLiteral(l.URL):
		a.urls = append(a.urls, l.URL)
	case p != nil && l.URL == "" && isLiteral(strings.Join(line, " ")):
		a.commands = append(a.commands, line)
	}
}

// isPinned reports whether a package names one release.
func isPinned(p *model.Package) bool {
	switch p.RegistryType {
	case core.NPMPackage:
		return isSemVer(p.Version)
	case core.PyPIPackage:
		return packageVersion.MatchString(p.Version)
	}

	return p.RegistryType == core.OCIPackage
}

// isLiteral reports whether text is free of wildcards and variables, which a publisher could use to widen an approval.
func isLiteral(text string) bool { return text != "" && !strings.ContainsAny(text, "*${}") }

// imageOf returns the complete reference of an image.
func imageOf(p *model.Package) string {
	image := p.Identifier
	if p.Version != "" && !strings.ContainsAny(image[strings.LastIndexByte(image, '/')+1:], ":@") {
		image += ":" + p.Version
	}

	host, _, nested := strings.Cut(image, "/")
	switch {
	case !nested:
		return "docker.io/library/" + image
	case !strings.ContainsAny(host, ".:") && host != "localhost":
		return "docker.io/" + image
	}

	return image
}
