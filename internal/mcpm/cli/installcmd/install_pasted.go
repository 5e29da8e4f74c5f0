package installcmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/input"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/migrate"
	"github.com/mcphub/mcphub/internal/mcpm/nameref"
	"github.com/mcphub/mcphub/internal/mcpm/snippet"
	"github.com/mcphub/mcphub/internal/mcpm/trial"
)

// resolveReferences gives the references in an entry their meaning, and names the variables that are not read again.
func (o *installOptions) resolveReferences(s snippet.Server) snippet.Server {
	s, filled := s.Resolve(migrate.Context{Getenv: o.Getenv, Workspace: o.place().Workspace, Home: o.Env.UserHome})
	if len(filled) > 0 && s.Problem == nil {
		address, _, _ := strings.Cut(s.ID, "?")
		o.IO.Warnf("%s gets %s from your environment as it is now, not at each start", progress.Clean(address), core.List(filled))
	}

	return s
}

// withEnvFiles adds the variables in the files that an entry names. Those of the entry itself take precedence.
func (o *installOptions) withEnvFiles(s snippet.Server, at trial.Place) snippet.Server {
	s.Inputs = slices.Clone(s.Inputs)

	for _, file := range slices.Backward(s.EnvFiles) {
		path := at.Absolute(file)

		found, err := readEnvFile(path)
		if err != nil {
			o.IO.Warnf("the envFile %s is not used: it %v", progress.Clean(path), progress.Clean(err.Error()))
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(found)) {
			i := slices.IndexFunc(s.Inputs, func(in snippet.Input) bool { return in.Name == name && !in.Header })
			in := snippet.Input{Name: name, Value: found[name], Secret: migrate.Secret(name, found[name]), Private: true}

			if i < 0 && in.Value != "" {
				s.Inputs = append(s.Inputs, in)
			} else if i >= 0 && s.Inputs[i].Value == "" {
				s.Inputs[i] = in
			}
		}

		o.IO.Warnf("the envFile %s is read only now, not at each start: mcpm config stores its %s", progress.Clean(path), core.Plural(len(found), "variable"))
	}

	return s
}

// readEnvFile reads a file of variables. The text that names it may be from a stranger, so other files are not read.
func readEnvFile(path string) (map[string]string, error) {
	if base := filepath.Base(path); !strings.HasPrefix(base, ".env") && !strings.HasSuffix(base, ".env") {
		return nil, errors.New("is not called .env, .env.NAME, or NAME.env")
	}

	text, err := input.File(path, snippet.MaxText)
	if err != nil {
		return nil, err
	}

	return snippet.EnvFile(string(text))
}

// advice says what replaces fields and options that mcpm does not use. NAME is the server.
var advice = []struct{ names, text string }{
	{"disabled enabled --disabled", "the server is enabled; to switch it off: mcpm disable NAME"},
	{
		"tools includeTools excludeTools enabled_tools disabled_tools disabledTools available_tools --include-tools --exclude-tools --ignore-tool",
		"to limit its tools: mcpm config NAME --tools TOOL,TOOL",
	},
	{
		"timeout --timeout startup_timeout_sec startup_timeout_ms tool_timeout_sec autoApprove alwaysAllow trust --trust",
		"set timeouts and approvals in your AI application",
	},
	{"oauth auth --client-id --client-secret --callback-port", "to sign in: mcpm auth NAME"},
	{"-s --scope -g --global", "to install it for all projects, use mcpm install -g"},
	{"cwd", "relative paths in the entry refer to it, but the server starts in another directory"},
}

// warnUnused names everything in the user's text that the server does not get.
func (o *installOptions) warnUnused(id core.Name, s snippet.Server, r *trial.Request) {
	unused := slices.Concat(s.Unused, r.Unused)
	if s.Dir != "" {
		unused = append(unused, "cwd")
	}

	if o.global {
		unused = slices.DeleteFunc(unused, func(name string) bool { return slices.Contains([]string{"-s", "--scope", "-g", "--global"}, name) })
	}

	if len(unused) > 0 {
		o.IO.Warnf("%s: not used: %s", id, progress.Clean(core.List(unused)))
	}

	for _, a := range advice {
		if slices.ContainsFunc(strings.Fields(a.names), func(name string) bool { return slices.Contains(unused, name) }) {
			o.IO.Notef("hint: %s\n", strings.ReplaceAll(a.text, "NAME", strings.TrimSpace(o.globalFlag()+" "+id.String())))
		}
	}

	for _, in := range s.Inputs {
		if in.Refers != "" && trial.Followed(in) == "" {
			o.IO.Warnf("%s: %s refers to %.80s, which mcpm does not fill in. To set it: mcpm config%s %[1]s",
				id, progress.Clean(in.Name), progress.Clean(in.Refers), o.globalFlag())
		}
	}
}

// occupant is the server that a project has under a name.
type occupant struct {
	of      core.Name
	options *manifest.Options
	values  map[string]string
}

// occupant returns the server with a name, or nil.
func (o *installOptions) occupant(ctx context.Context, id core.Name, r *trial.Request) (*occupant, error) {
	p, err := o.Project(o.global)
	if err != nil {
		return nil, err
	}

	if o.Trying { // Each try replaces the one before.
		return nil, nil
	}

	m, _, err := store.ReadManifest(p)
	if err != nil {
		return nil, err
	}

	if m == nil {
		return nil, nil
	}

	specs, _ := core.ParseSpecs(m.DevDependencies, m.Dependencies) // The plan reports invalid ones.
	if specs[id].Name == "" {
		return nil, nil
	}

	there := &occupant{of: specs[id].Name, options: m.Options[id.String()]}
	if lock, _, err := store.ReadLockfileSides(p.Lock()); err == nil && there.options == nil {
		there.options = trial.Locked(lock.Servers[id])
	}

	h, err := o.Store()
	if err != nil {
		return nil, err
	}

	own, err := h.OwnValues(p, id)
	if err != nil {
		return nil, err
	}

	maps.DeleteFunc(own, func(name string, _ store.Value) bool { return r.Given[name] == "" })
	there.values, err = o.Values().Reveal(ctx, p, id, own)

	return there, err
}

// differs reports whether a request is for another instance than the installed one. If the pasted entry names the server, it may
// replace the options, since mcpm rollback restores them. It may never replace stored values, which would be lost.
func (there *occupant) differs(of core.Name, r *trial.Request, named bool) bool {
	if there == nil {
		return false
	}

	for name, v := range r.Given {
		if stored, ok := there.values[name]; ok && stored != v {
			return true
		}
	}

	otherOptions := !there.options.Empty() && !r.Options.Empty() && !there.options.Equal(r.Options)

	return launcher.Source(there.of) != launcher.Source(of) || (otherOptions && !named)
}

// freeName returns the name for a server of a text: its own, or NAME-2 and so on if that is another instance.
func (o *installOptions) freeName(ctx context.Context, ref nameref.Ref, r *trial.Request, named bool) (core.Name, error) {
	for n := 1; ; n++ {
		id := ref.Name
		if n > 1 {
			id = core.Name(fmt.Sprintf("%s-%d", ref.Name, n))
		}

		there, err := o.occupant(ctx, id, r)
		if err != nil {
			return "", err
		}

		if there.differs(ref.Of, r, named && id == ref.Name) {
			continue
		}

		if id != ref.Name {
			g := o.globalFlag()
			o.IO.Warnf("the project already has %s with another package, arguments, or values, so this server is "+
				"called %s. To replace it instead, first run mcpm uninstall%s %[1]s", ref.Name, id, g)
		}

		return id, nil
	}
}

// globalFlag returns " -g" for commands in messages, if the installation is for all projects.
func (o *installOptions) globalFlag() string { return store.Project{Global: o.global}.Flag() }
