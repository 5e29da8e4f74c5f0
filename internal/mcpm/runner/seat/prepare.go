package seat

import (
	"context"
	"errors"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/core/safehttp"
	"github.com/mcphub/mcphub/internal/engine/hosted"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/remoteauth"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// Prepared is the output of a process that prepares a revision.
type Prepared struct {
	Revision hosted.Revision `json:"revision"`
	Problem  *wire.Problem   `json:"problem,omitempty"`
}

const (
	probeTime = 10 * time.Second
	// placeholder stands for a member's value.
	placeholder = "member.invalid"
)

// Prepare installs the servers of a project, checks that they can be hosted, and finds out what they need from each member. It starts none.
func (s *Seat) Prepare(ctx context.Context, project wire.EndpointProject) (hosted.Revision, error) {
	revision := hosted.Revision{Project: project}

	lock, err := store.ParseLockfile([]byte(project.Lockfile))
	if err != nil {
		return revision, err
	}

	names := slices.DeleteFunc(lock.Names(), func(name core.Name) bool { return lock.Servers[name].Dev })
	if len(names) == 0 {
		return revision, core.Errorf(core.Invalid, "the project has no servers").WithHint("mcpm install NAME")
	}

	if limit := s.Settings.Limits.Servers; len(names) > limit {
		return revision, core.Errorf(core.Invalid, "the project has %d servers; the limit is %d", len(names), limit).WithHint("split it into several endpoints")
	}

	if err := s.UpdateRecalls(ctx); err != nil {
		return revision, err
	}

	for _, name := range names {
		locked := lock.Servers[name]
		sv := s.newServer(hosted.Server{Name: name, Of: locked.Of(name), Version: locked.Version}, locked, &hosted.Plan{Revision: revision})

		if err := sv.describe(ctx); err != nil {
			return revision, notHostable(name, err)
		}

		revision.Servers = append(revision.Servers, sv.Server)
	}

	return revision, nil
}

func notHostable(name core.Name, cause error) error {
	refusal := core.Errorf(core.Invalid, "%s cannot be hosted: %v", name, cause)
	if e, ok := errors.AsType[*core.Error](cause); ok {
		refusal.Hint = e.Hint
		refusal.Issues = e.Issues
	}

	return refusal
}

// describe fills in the rest of sv.Server.
func (sv *server) describe(ctx context.Context) error {
	if err := checkArtifacts(sv.locked); err != nil {
		return err
	}

	in, err := sv.install(ctx)
	if err != nil {
		return err
	}

	spec, inputs, err := sv.seat.Launcher.Inputs(in.Project, in.Manifest, "")
	if err != nil {
		return err
	}

	if err := sv.chooseInputs(in, inputs); err != nil {
		return err
	}

	for _, c := range manifest.CapabilitiesOf(&manifest.Manifest{Servers: map[string]manifest.ServerSpec{"": spec}}) {
		if c.Type == core.Tool {
			sv.Tools = append(sv.Tools, toolOf(c))
		}
	}

	address := spec.URL
	if spec.Remote != nil {
		address = spec.Remote.URL
	}

	sv.Identity = digest.SHA256(core.JSON([]any{sv.Of, address, sv.locked.Options.Settings()}))

	return sv.rehearse(ctx, in)
}

func checkArtifacts(locked *store.Locked) error {
	for _, a := range locked.Artifacts {
		if a.Type == "oci" {
			return sandboxpolicy.ErrHostedImage
		}

		if strings.Contains(a.Identifier, "file:") || filepath.IsAbs(a.Identifier) {
			return core.Errorf(core.Invalid, "%s is a file of your machine", a.Identifier).WithHint("publish it to the hub")
		}
	}

	return nil
}

// chooseInputs finds the settings that mcp.json leaves to each member. All secrets must be among them.
func (sv *server) chooseInputs(in *launcher.Installed, inputs []values.Input) error {
	folders, err := sv.folders(in)
	if err != nil {
		return err
	}

	for _, input := range inputs {
		text := sv.locked.Options.Settings()[input.Name]
		hasDefault := strings.Contains(text, ":-") && !strings.HasSuffix(text, ":-}")

		if (input.Secret && text != "" && (sv.isFixed(input.Name) || hasDefault)) || values.IsReference(text) {
			return core.Errorf(core.Invalid, "mcp.json has a value for the secret %s, which all members would share", input.Name).
				WithHint("write ${%s} instead; each member then enters their own", input.Name)
		}

		if sv.isFixed(input.Name) || folders[input.Name] != "" {
			continue
		}

		expected := text != "" && !strings.Contains(text, ":-")
		input.Required = (input.Required && input.Default == "" && !hasDefault) || expected
		sv.Inputs = append(sv.Inputs, input)
	}

	return nil
}

// rehearse prepares a start with placeholders, so that the owner learns of a refusal before a member does.
func (sv *server) rehearse(ctx context.Context, in *launcher.Installed) error {
	sv.checkHost = func(string) error { return nil }
	sv.setup.Values = map[string]string{}

	for _, input := range sv.Inputs {
		if input.Required {
			sv.setup.Values[input.Name] = placeholderFor(input)
		}
	}

	l, err := sv.launch(ctx, in)
	if core.KindOf(err) == core.Invalid && len(sv.setup.Values) > 0 {
		return nil // A placeholder does not fit. Each start has the same checks.
	}

	if err != nil {
		return err
	}

	if l.Server.Command != "" {
		return nil
	}

	return sv.describeRemote(ctx, l.Server)
}

func placeholderFor(input values.Input) string {
	name := strings.ToUpper(input.Name)

	switch {
	case len(input.Choices) > 0:
		return input.Choices[0]
	case input.Type == "boolean":
		return "true"
	case input.Type == "number", strings.HasSuffix(name, "PORT"):
		return "443"
	case strings.HasSuffix(name, "URL"), strings.HasSuffix(name, "URI"):
		return "https://" + placeholder
	}

	return placeholder
}

func (sv *server) describeRemote(ctx context.Context, remote *transport.Server) error {
	u, err := url.Parse(remote.URL)
	if err != nil {
		return err
	}

	if !strings.Contains(u.Host, placeholder) {
		sv.Host = u.Host
	}

	usesKey := slices.ContainsFunc(sv.Inputs, func(in values.Input) bool { return in.Secret && in.Required })
	if usesKey || strings.Contains(remote.URL, placeholder) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()

	// A server that is down now can still ask for a sign-in later.
	challenge, err := remoteauth.Probe(ctx, sv.seat.remote, remote.URL, remote.Headers)
	if errors.Is(err, safehttp.ErrPrivateAddress) {
		return core.Errorf(core.Forbidden, "%s has a private address", u.Host).WithHint("the operator of the hub can list it in the setting hosting-networks")
	}

	sv.URL = remote.URL
	sv.SignIn = challenge != nil && !slices.ContainsFunc(sv.Inputs, func(in values.Input) bool { return in.Secret })

	return nil
}
