package approved

import (
	"cmp"
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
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

	installed  bool // A machine already has it.
	unconfined bool // A machine starts it without a sandbox.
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

// Named is like Find for a name that need not be valid or known.
func (s *Service) Named(ctx context.Context, name, version string) (*Target, error) {
	t, err := s.Find(ctx, name, version)
	if cannotBeShown(err) {
		return &Target{Name: core.Name(strings.TrimPrefix(name, "@")), Number: version}, nil
	}

	return t, err
}

// Reported is like Named for a server in the report of a machine.
func (s *Service) Reported(ctx context.Context, name, version string, withoutSandbox bool) (*Target, error) {
	t, err := s.Named(ctx, name, version)
	if err != nil {
		return nil, err
	}

	t.installed = true
	t.unconfined = withoutSandbox && t.isLocal()

	return t, nil
}

// isLocal reports whether a target is known to run on the machine.
func (t *Target) isLocal() bool {
	for _, spec := range t.manifest().Servers {
		if spec.Command != "" || (spec.Package != nil && spec.Package.RegistryType != "") {
			return true
		}
	}

	return false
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

// policyServer returns the target in the form that rules judge.
func (t *Target) policyServer() proof.Server {
	if t.Version == nil {
		return proof.Server{Name: t.Name.String(), Version: t.Number}
	}

	return notary.ServerOf(t.Version)
}

// checkApprovable fails with Conflict if an approval would not help: it lifts neither a recall nor another rule of the authorities.
// A version that is too new can be approved ahead.
func (s *Service) checkApprovable(ctx context.Context, authorities []notary.Authority, t *Target) error {
	if refusal := t.Withdrawn(); refusal != nil {
		return refusal
	}

	for _, a := range authorities {
		rules, err := s.Notary.RulesOf(ctx, a)
		if err != nil {
			return err
		}

		v := rules.Everywhere().Decide(proof.Question{Server: t.policyServer(), Now: s.Now()}).Obstacle()
		if v != nil {
			return core.Errorf(core.Conflict, "%s is refused: %s", label(t.Name.String(), t.Number), v).WithHint("an approval does not lift that rule")
		}
	}

	return nil
}

// Withdrawn returns why a version is not available, or nil.
func (t *Target) Withdrawn() *core.Error {
	if t.Version == nil || registry.Available(t.Version) {
		return nil
	}

	state := string(t.Version.State)
	if t.Version.State.Fetchable() { //nolint:forbidigo // It says why a version is not available.
		state = "recalled"
	}

	return core.Errorf(core.Conflict, "%s %s is %s", t.Name, t.Number, state).WithHint("choose another version; an approval does not lift that")
}
