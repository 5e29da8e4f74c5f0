package approved

import (
	"cmp"
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// Target is the version that a request or an approval is about.
type Target struct {
	Name    core.Name
	Number  string        // Number is "" for an address, an image, or a repository that the hub does not have.
	Server  *core.Server  // Server is nil if the hub does not have the target.
	Version *core.Version // Version is nil if Server is nil.
}

var packageVersion = lazyregexp.New(`^[0-9]+(\.[0-9]+)*([.!+-]?[0-9A-Za-z]+)*$`).Bytes(1, maxNumber)

// Find returns a version of a server that the viewer can see, or of a package. For a server, the default is the latest.
func (s *Service) Find(ctx context.Context, server, version string) (*Target, error) {
	name, err := core.ParseTarget(server)
	if err != nil {
		return nil, err
	}

	t := &Target{Name: name}

	kind, identifier := name.Package()
	switch {
	case kind == core.MCPBPackage && strings.HasPrefix(identifier, "file:"):
		return nil, core.Errorf(core.Invalid, "a local file cannot be approved, since it differs between machines").WithHint("publish it to the hub")
	case kind != "" && !proof.Versioned(name):
		return t, nil
	case kind != "" && (!packageVersion.MatchString(version) || (kind == core.NPMPackage && !isSemVer(version))):
		return nil, core.Errorf(core.Invalid, "%s needs an exact version, since the hub does not have it", name).WithHint("name one, such as 1.2.0")
	case kind != "":
		t.Number = version
		return t, nil
	}

	if t.Server, err = s.Registry.Server(ctx, string(name)); err != nil {
		return nil, err
	}

	if t.Version, err = s.Registry.VersionOf(ctx, t.Server, cmp.Or(version, "latest")); err != nil {
		return nil, err
	}

	t.Name = t.Server.Name
	t.Number = t.Version.Version

	return t, nil
}

// cannotBeShown reports whether Find failed because of what it was asked for.
func cannotBeShown(err error) bool {
	kind := core.KindOf(err)
	return kind == core.NotFound || kind == core.Gone || kind == core.Invalid
}

// verdictOf returns the verdict of a target, or the zero value if the hub does not have it.
func (s *Service) verdictOf(ctx context.Context, t *Target) (core.Verdict, error) {
	if t.Version == nil {
		return core.Verdict{}, nil
	}

	rating, err := s.Rating(ctx, t.Version)
	if err != nil {
		return core.Verdict{}, err
	}

	return rating.Shown(), nil
}

func isSemVer(version string) bool {
	_, ok := core.ParseSemVer(version)
	return ok
}

func (t *Target) serverID() string {
	if t.Server == nil {
		return ""
	}

	return t.Server.ID
}

// policyServer returns the target in the form that mcpm checks against a managed configuration.
func (t *Target) policyServer() proof.Server {
	out := proof.Server{Name: t.Name.String(), Version: t.Number}
	if t.Version == nil {
		return out
	}

	if m, _, err := manifest.Parse(t.Version.Manifest); err == nil {
		for _, spec := range m.Servers {
			if spec.Package != nil {
				out.Also = append(out.Also, spec.Package.RegistryType+":"+spec.Package.Identifier)
			}
		}
	}

	return out
}

// obstacle returns why an approval would not help: it lifts neither a recall nor another rule.
func (s *Service) obstacle(rules *proof.Configuration, t *Target) *core.Error {
	if refusal := t.withdrawn(); refusal != nil {
		return refusal
	}

	for _, v := range rules.Check(t.policyServer(), s.Now()) {
		if v.Rule != proof.RuleApproval && !rules.Warns() {
			return core.Errorf(core.Conflict, "%s is refused: %s", label(t.Name.String(), t.Number), v).WithHint("an approval does not lift that rule")
		}
	}

	return nil
}

func (t *Target) withdrawn() *core.Error {
	if t.Version == nil || registry.Available(t.Version) {
		return nil
	}

	state := string(t.Version.State)
	if t.Version.State.Fetchable() { //nolint:forbidigo // It says why a version is not available.
		state = "recalled"
	}

	return core.Errorf(core.Conflict, "%s %s is %s", t.Name, t.Number, state).WithHint("choose another version; an approval does not lift that")
}

// Refusing returns the authorities that require approval of a version and have not approved it for the actor.
func (s *Service) Refusing(ctx context.Context, actor core.Actor, t *Target) (refusing []notary.Authority, err error) {
	all, err := s.Notary.AuthoritiesOver(ctx, actor)
	if err != nil {
		return nil, err
	}

	for _, a := range all {
		rules, err := s.Notary.RulesOf(ctx, a)
		if err != nil {
			return nil, err
		}

		if !rules.RequiresApproval() {
			continue
		}

		approved, err := s.For(ctx, actor, a.Key, t.Name)
		if err != nil {
			return nil, err
		}

		for _, p := range rules.Policies {
			p.Approved = approved
			if !p.Approves(t.Name.String(), t.Number, s.Now()) {
				refusing = append(refusing, a)
				break
			}
		}
	}

	return refusing, nil
}
