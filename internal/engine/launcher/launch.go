package launcher

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher/sandboxpolicy"
	"github.com/mcphub/mcphub/internal/engine/packages"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/modelcontextprotocol/registry/pkg/model"
)

// Launcher starts installed servers.
type Launcher struct {
	store.Machine
	OS       string // OS is a value of GOOS.
	Packages *packages.Manager
	Secrets  Secrets // Secrets is nil on a hub, which stores no secrets for servers.
	Recalls  Recalls // Recalls uses no network. It is nil on a hub, which only starts servers AmongDecoys.
	Managed  Managed // Managed is nil on a hub.
	Report   progress.Reporter
	Browse   func(url string) error // Browse opens a page in the user's browser. It is nil on a hub.
}

// Secrets is the place of a user's secrets.
type Secrets interface {
	// Reveal returns the text of stored values, including secrets.
	Reveal(ctx context.Context, p store.Project, name core.Name, stored map[string]store.Value) (map[string]string, error)
	// MoveSecrets moves secrets that are still stored as plain text to a safe place.
	MoveSecrets(ctx context.Context, p store.Project, name core.Name, inputs []values.Input) error
}

// Options are the options for starting a server.
type Options struct {
	Bundle    string        // Bundle is the directory of its unpacked bundle.
	Packed    *store.Locked // Packed replaces the locked files with the files of a project, as its users would get them.
	Entry     string        // Entry is a key of the manifest's servers, or "" for the preferred one.
	Args      []string
	workspace string
	AllowHTTP bool
	Confined  bool // Confined starts the server in a sandbox with the permissions of its manifest and Grants.
	Contained bool // With Confined, Contained uses a container for Node.js and Python.
	Ephemeral bool // With Confined, Ephemeral keeps no files of the server, because it is not installed yet.
	Grants    sandboxpolicy.Grants
	Image     *sandboxpolicy.Unpacked // With Confined, Image runs instead of the container.
	Tenant    *sandboxpolicy.Tenant   // With Confined, Tenant keeps the server away from the machine and its other users.

	Values map[string]string // Values replace the stored values.
	InArgs []string          // InArgs lists more secrets that may be in arguments.
	Chosen *manifest.Options // Chosen replaces the locked options while a server is being installed.

	locked    *store.Locked // locked is the entry in the lockfile. It is nil if the server is not installed.
	checkOnly bool          // Only find missing values: read no secrets and return no Server.

	secretsOnly bool // Only read the secrets.
	ownProgram  bool // The manifest names a file that the server may have brought or written.
}

// files returns the locked files that the server starts from, or nil.
func (o Options) files() *store.Locked { return cmp.Or(o.locked, o.Packed) }

// Launched is a server that is ready to start, or the values that it lacks.
type Launched struct {
	Server  *transport.Server
	Missing []manifest.Missing
	Key     string // Key is the key of the chosen entry in the manifest.
	Spec    manifest.ServerSpec
	Secrets map[string]string // Secrets holds the secrets among its values, by name.
	Setup   string            // Setup changes with the user's values, arguments, and permissions for the server.

	cleared Cleared
	options Options
	vars    map[string]string
}

// Launch prepares the start of a server. Values come from the server's entry, else from the environment (not for remote
// servers), else from mcpm config, else from the defaults in the manifest.
// They are passed in environment variables or headers. A secret in an
// argument is refused, unless mcpm config allowed it.
func (ln *Launcher) Launch(ctx context.Context, c Cleared, o Options) (*Launched, error) {
	in := c.server
	o.locked = in.Locked

	l, err := ln.launch(ctx, in.Project, in.Name, in.Manifest, o)
	if err != nil {
		return nil, err
	}

	l.cleared = c

	return l, nil
}

// MissingValues returns the values that a server lacks with the chosen options, and the entry of its manifest that needs them.
// It reads no secrets and starts nothing.
func (ln *Launcher) MissingValues(
	ctx context.Context, p store.Project, name core.Name, m *manifest.Manifest, chosen *manifest.Options,
) ([]manifest.Missing, manifest.ServerSpec, error) {
	l, err := ln.launch(ctx, p, name, m, Options{Bundle: ".", Chosen: chosen, checkOnly: true})
	if err != nil {
		return nil, manifest.ServerSpec{}, err
	}

	return l.Missing, l.Spec, nil
}

// launch prepares the start of a server. It chooses the entry, collects its values, and fills in the command. If values are
// missing, it returns only their names. Otherwise it points the command at the locked packages and the runtime, and adds the
// sandbox.
func (ln *Launcher) launch(ctx context.Context, p store.Project, name core.Name, m *manifest.Manifest, o Options) (*Launched, error) {
	s, err := ln.Settings()
	if err != nil {
		return nil, err
	}

	key, spec, err := ln.Packages.Entry(m, o.Entry)
	if err != nil {
		return nil, err
	}

	if err := packages.Startable(spec, o.files()); err != nil {
		if e := (*core.Error)(nil); errors.As(err, &e) && e.Kind == store.RefusedKind {
			return nil, store.Refused("%s: %s", name, e.Message).WithHint("%s", e.Hint)
		}

		return nil, err
	}

	inputs := values.InputsOf(m, spec)

	stored, err := ln.stored(ctx, p, name, inputs, o)
	if err != nil {
		return nil, err
	}

	stored, chosen, err := ln.withOptions(p, name, m, inputs, stored, o)
	if err != nil {
		return nil, err
	}

	if stored, err = ln.applyManagedRules(p, name, m, spec, o.mergeValues(stored), &o); err != nil {
		return nil, err
	}

	vars, err := ln.valuesOf(ctx, p, name, inputs, stored, o)
	if err != nil {
		return nil, &valuesError{err}
	}

	if o.secretsOnly {
		return &Launched{Secrets: secretsOf(inputs, vars)}, nil
	}

	ln, tree, err := ln.openPackages(ctx, &o)
	if err != nil {
		return nil, err
	}

	browser := ln.chooseBrowser(inputs, vars, o.Confined)
	workspace := ln.workspaceOf(p, o)
	ln.placeDefaults(inputs, vars, p, name, m, o)
	ln.fillDefaults(inputs, vars, m, workspace)
	ln.addPlaces(vars, spec, workspace, o.Bundle)

	l, missing, err := manifest.Launch(m, spec, vars)
	if err != nil {
		return nil, err
	}

	out := &Launched{options: o, vars: vars, Missing: missing, Key: key, Spec: spec, Secrets: secretsOf(inputs, vars)}
	if len(missing) > 0 || o.checkOnly {
		return out, nil
	}

	if err := o.Tenant.CheckProgram(l.Command); err != nil {
		return nil, err
	}

	if in := secretInArgs(inputs, vars, stored, m, spec); in != "" {
		return nil, secretInArgsError(p, name, in)
	}

	chosen = slices.Concat(chosen, values.List(stored, values.Arguments), o.Args)
	out.Setup = setupDigest(inputs, vars, chosen, o)

	out.Server = &transport.Server{
		Command:   l.Command,
		Args:      slices.Concat(l.Args, chosen),
		Dir:       l.Dir,
		Env:       ln.serverEnv(l.Env, o.Bundle != ""),
		Transport: l.Transport,
		URL:       l.URL,
		Headers:   l.Headers,
		AllowHTTP: o.AllowHTTP,
	}
	if err := useSkillServer(out.Server, o.Bundle); err != nil {
		return nil, err
	}

	if err := ln.useLocked(ctx, spec, out.Server, o); err != nil {
		return nil, err
	}

	if err := ln.useDependencies(ctx, tree, out.Server, o); err != nil {
		return nil, err
	}

	if err := ln.useRuntime(ctx, name, m, out.Server, o); err != nil {
		return nil, err
	}

	if s.DockerRuntime != "" && (l.Command == "docker" || l.Command == "podman") {
		out.Server.Command = s.DockerRuntime
	}

	o.ownProgram = !ln.isOnPath(l.Command)

	startsProcess := !isRemoteSpec(spec) || out.Server.Command != ""
	if sandboxpolicy.IsContainer(out.Server) || (o.Confined && startsProcess) {
		at := sandboxpolicy.Machine{
			Home:      ln.UserHome,
			Getenv:    ln.Getenv,
			Runtime:   s.DockerRuntime,
			Workspace: workspace,
			NoProject: p.Global && ln.Wide(workspace),
			Bundle:    o.Bundle,
			LookPath:  exec.LookPath,
			Values:    vars,
			Tenant:    o.Tenant,
			Config:    "mcpm config" + p.Flag() + " " + name.String(),
			Allow:     "mcpm allow" + p.Flag() + " " + name.String(),
		}

		if err := ln.confine(ctx, ln.withData(at, p, name, m, o), m, out.Server, l.Env, o); err != nil {
			return nil, err
		}
	}

	if err := ln.provideBrowser(out.Server, browser); err != nil {
		return out, err
	}

	return out, ln.provideAuthor(ctx, out.Server)
}

// addPlaces adds the variables that mcpm sets. Remote servers get none.
func (ln *Launcher) addPlaces(vars map[string]string, spec manifest.ServerSpec, workspace, bundle string) {
	if !isRemoteSpec(spec) {
		maps.Copy(vars, map[string]string{"workspace": workspace, "HOME": ln.UserHome, "bundle": bundle})

		for _, k := range []string{"USER", "TMPDIR", "PATH"} {
			vars[k] = ln.Getenv(k)
		}
	}

	if bundle == "" {
		delete(vars, "bundle")
	}
}

// mergeValues adds the values of the options to stored ones.
func (o Options) mergeValues(stored map[string]store.Value) map[string]store.Value {
	all := map[string]store.Value{}
	maps.Copy(all, stored)

	for name, text := range o.Values {
		all[name] = store.Value{Text: text, Plain: true, Entry: true, InArgs: all[name].InArgs || slices.Contains(o.InArgs, name)}
	}

	return all
}

// useLocked makes an installed server start from its locked files.
func (ln *Launcher) useLocked(ctx context.Context, spec manifest.ServerSpec, s *transport.Server, o Options) error {
	if o.files() == nil {
		return nil
	}

	if p := spec.Package; p != nil && p.RegistryType == model.RegistryTypeMCPB {
		return ln.startArchive(o.files(), p, s, o.Confined)
	}

	return ln.startPinned(ctx, o.files(), s, o.Confined)
}

// confine adds the sandbox or container.
func (ln *Launcher) confine(ctx context.Context, at sandboxpolicy.Machine, m *manifest.Manifest, s *transport.Server, set map[string]string, o Options) error {
	h, err := ln.Home()
	if err != nil {
		return err
	}

	at.Store = h.Dir

	if o.Image != nil {
		return at.ConfineUnpacked(m, s, o.Image)
	}

	if sandboxpolicy.IsContainer(s) && o.Tenant != nil {
		return sandboxpolicy.ErrHostedImage
	}

	if sandboxpolicy.IsContainer(s) {
		return at.Contain(m, s, o.Grants, o.Confined, func(ref string) error { return ln.Packages.Pull(ctx, ref) })
	}

	if o.Contained {
		with, err := ln.runtimes(ctx, o)
		if err != nil {
			return err
		}

		if done, err := at.OnRuntime(m, s, set, o.Grants, with); done {
			return err
		}

		ln.Report.Debugf("mcpm: it is a standalone program and runs in the native sandbox\n")
	}

	if !o.ownProgram { // Interpreter runs the shim of a version manager outside of the sandbox.
		s.Command, err = ln.Packages.Interpreter(ctx, s.Command)
		if err != nil {
			return err
		}
	}

	return at.Confine(m, s, set, o.Grants)
}

// isOnPath reports whether a command names a program that the user has installed.
func (ln *Launcher) isOnPath(command string) bool {
	if filepath.IsAbs(command) {
		return slices.Contains(filepath.SplitList(ln.Getenv("PATH")), filepath.Dir(command))
	}

	return filepath.Base(command) == command
}

// stored returns the values from mcpm config, after it moved plain-text secrets to the keychain. A server that is not
// installed gets no global values, because any mcp.json can claim its name.
func (ln *Launcher) stored(ctx context.Context, p store.Project, name core.Name, inputs []values.Input, o Options) (map[string]store.Value, error) {
	h, err := ln.Home()
	if err != nil {
		return nil, err
	}

	if o.locked == nil && !o.checkOnly {
		return h.OwnValues(p, name)
	}

	kept, err := h.Values(p, name)
	if err != nil {
		return kept, err
	}

	if o.checkOnly || ln.Secrets == nil || !slices.ContainsFunc(inputs, func(in values.Input) bool { return in.Secret && kept[in.Name].Plain }) {
		return kept, nil
	}

	if err := ln.Secrets.MoveSecrets(ctx, p, name, inputs); err != nil {
		ln.Report.Warnf("%v", err) // The server can still start.
	}

	return h.Values(p, name)
}

// valuesOf returns the values of a server's inputs. Those in the environment take precedence, except over values
// that came with the server's entry. It only reads secrets that are needed.
func (ln *Launcher) valuesOf(
	ctx context.Context, p store.Project, name core.Name, inputs []values.Input, stored map[string]store.Value, o Options,
) (map[string]string, error) {
	given := map[string]string{}
	needed := map[string]store.Value{}

	for k, v := range stored {
		if v.Kept == "" {
			needed[k] = v // Plain values cost nothing to read, so all of them are included.
		}
	}

	for _, in := range inputs {
		if in.FromEnv && !o.checkOnly && unfilledReferenceRE.MatchString(ln.Getenv(in.Name)) {
			ln.Report.Warnf("%s is ignored for %s: it contains a reference that your AI application did not fill in", progress.Clean(in.Name), name)
		}

		v := ln.Given(in.Name)
		setByEntry := stored[in.Name].Entry && stored[in.Name].Set()
		switch {
		case v != "" && in.FromEnv && !setByEntry:
			given[in.Name] = v
			delete(needed, in.Name)
		case stored[in.Name].Kept != "" && o.checkOnly:
			given[in.Name] = placeholderFor(in)
		case stored[in.Name].Kept != "":
			needed[in.Name] = stored[in.Name]
		}
	}

	vars, err := ln.reveal(ctx, p, name, needed)
	if err != nil {
		return nil, err
	}

	maps.Copy(vars, given)

	return vars, ln.dereference(ctx, inputs, vars, o)
}

// dereference replaces references to password managers with their values, and marks those inputs as secret. A check or a server
// that is not installed yet gets placeholders instead.
func (ln *Launcher) dereference(ctx context.Context, inputs []values.Input, vars map[string]string, o Options) (err error) {
	for i, in := range inputs {
		if !values.IsReference(vars[in.Name]) {
			continue
		}

		inputs[i].Secret = true

		if o.checkOnly || o.Ephemeral {
			vars[in.Name] = placeholderFor(in)
		} else if vars[in.Name], err = values.Dereference(ctx, ln.Machine, in.Name, vars[in.Name]); err != nil {
			return err
		}
	}

	return nil
}

// valuesError marks an error about a server's values, so that Installed.Wrap does not report it as changed or missing files.
type valuesError struct{ error }

// Unwrap returns the error.
func (e *valuesError) Unwrap() error { return e.error }

// placeholderFor returns a valid value for an input, as a placeholder.
func placeholderFor(in values.Input) string {
	switch {
	case len(in.Choices) > 0:
		return in.Choices[0]
	case in.Type == "number":
		return "0"
	case in.Type == "boolean":
		return "true"
	}

	return "kept"
}

// secretsOf returns the values of secret inputs.
func secretsOf(inputs []values.Input, vars map[string]string) map[string]string {
	out := map[string]string{}

	for _, in := range inputs {
		if v := vars[in.Name]; in.Secret && v != "" {
			out[in.Name] = v
		}
	}

	return out
}

// secretInArgs returns a secret input that is in the command line without permission, or "".
func secretInArgs(inputs []values.Input, vars map[string]string, stored map[string]store.Value, m *manifest.Manifest, spec manifest.ServerSpec) string {
	commandLine := func(vars map[string]string) []string {
		l, _, _ := manifest.Launch(m, spec, vars) // If Launch refuses a value, the command line differs, which is all that is compared.
		return append(slices.Clone(l.Args), l.Command)
	}

	for _, in := range inputs {
		v := vars[in.Name]
		if !in.Secret || v == "" || stored[in.Name].InArgs {
			continue
		}

		words := commandLine(vars)
		if !slices.ContainsFunc(words, func(arg string) bool { return strings.Contains(arg, v) }) {
			continue
		}

		// A short secret may occur in the command line by chance, as in the package's name. To tell, change the secret and see whether the
		// command line changes too.
		other := maps.Clone(vars)
		other[in.Name] = v + "0"

		if !slices.Equal(words, commandLine(other)) {
			return in.Name
		}
	}

	return ""
}

// isRemoteSpec reports whether the server runs on another machine.
func isRemoteSpec(spec manifest.ServerSpec) bool { return spec.URL != "" || spec.Remote != nil }

// Given returns the value of an input in the environment, or "". It ignores variables of mcpm, because a manifest could
// ask for MCPM_TOKEN and send it anywhere, and references that an AI application did not fill in.
func (ln *Launcher) Given(input string) string {
	if strings.HasPrefix(input, "MCPM_") || unfilledReferenceRE.MatchString(ln.Getenv(input)) {
		return ""
	}

	return ln.Getenv(input)
}

// serverEnv returns the environment of a server: that of mcpm without its own variables, and those that the entry sets.
func (ln *Launcher) serverEnv(set map[string]string, bundled bool) []string {
	var env []string

	for _, kv := range ln.Environ() {
		k, _, _ := strings.Cut(kv, "=")
		if _, ours := set[k]; !ours && !strings.HasPrefix(k, "MCPM_") {
			env = append(env, kv)
		}
	}

	if _, ok := set["PYTHONDONTWRITEBYTECODE"]; bundled && !ok {
		env = append(env, "PYTHONDONTWRITEBYTECODE=1") // Don't add files to the bundle.
	}

	for _, k := range slices.Sorted(maps.Keys(set)) {
		env = append(env, k+"="+set[k])
	}

	return env
}
