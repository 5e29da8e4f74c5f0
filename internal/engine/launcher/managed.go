package launcher

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Managed has the rules of those who manage this machine. It uses no network.
type Managed interface {
	// AdmitStart fails if a server may not start in this way.
	AdmitStart(Start) error
	// AdmitPermission fails if the user may not add a permission to a server.
	AdmitPermission(s proof.Server, permission string) error
	// Sandbox returns the value of the rule sandbox for a server, or "".
	Sandbox(proof.Server) string
	// Values returns the values that are set for a server.
	Values(server string) []ManagedValue
}

// Start describes how a server is about to start.
type Start struct {
	proof.Server
	Target    string // Target selects the server in a command, such as " -g @acme/db".
	Local     bool
	Confined  bool
	Contained bool
	Grants    []string
	Tools     []string // Tools is the user's selection, or nil.
}

// ManagedValue is a value that a managed configuration sets.
type ManagedValue struct {
	Name, Text string
	Servers    string
	Source     string
	Key        string // Key identifies it for the user's consent.
	Accepted   bool
	Warns      bool // It is not used yet.
}

// String says what it sets, and who does.
func (v ManagedValue) String() string {
	return progress.Clean(proof.Violation{
		Source: v.Source,
		Rule:   proof.RuleValues,
		Why:    v.Name + " of " + v.Servers + " is set to " + v.Text,
	}.String())
}

// ManagedServer describes a server for managed rules. locked is nil for a working copy.
func ManagedServer(name core.Name, locked *store.Locked) proof.Server {
	s := proof.Server{Name: locked.Of(name).String(), Linked: locked == nil}
	if locked == nil {
		return s
	}

	s.Version = locked.Version

	for _, a := range locked.Artifacts {
		if a.Identifier != "" {
			s.Also = append(s.Also, a.Type+":"+a.Identifier)
		}
	}

	return s
}

// ManagedValues returns the values that are set for a server with a name in a project, which may be an alias.
func (ln *Launcher) ManagedValues(name core.Name, m *manifest.Manifest) []ManagedValue {
	if ln.Managed == nil {
		return nil
	}

	if own, err := core.ParseTarget(m.Name); err == nil && !strings.ContainsAny(string(name), "/:") {
		name = own
	}

	return ln.Managed.Values(name.String())
}

// applyManagedRules applies the managed rules to a start, and returns the values with those that the rules set.
func (ln *Launcher) applyManagedRules(
	p store.Project, name core.Name, m *manifest.Manifest, spec manifest.ServerSpec, stored map[string]store.Value, o *Options,
) (map[string]store.Value, error) {
	if ln.Managed == nil {
		return stored, nil
	}

	// Commands for authors have no flag for a required sandbox, so it is turned on here.
	if kind := ln.Managed.Sandbox(ManagedServer(name, nil)); kind != "" && o.locked == nil {
		o.Confined = true
		o.Contained = o.Contained || kind == proof.ContainerSandbox
	}

	st := Start{
		Server:    ManagedServer(name, o.locked),
		Target:    p.Flag() + " " + name.String(),
		Local:     !isRemoteSpec(spec) || spec.Command != "" || spec.Package != nil,
		Confined:  o.Confined,
		Contained: o.Contained,
		Grants:    o.Grants,
		Tools:     values.List(stored, values.Tools),
	}
	st.Version = cmp.Or(st.Version, m.Version)
	st.Also = append(st.Also, m.Name)

	if !o.checkOnly {
		if err := ln.Managed.AdmitStart(st); err != nil {
			return nil, err
		}
	}

	set := ln.ManagedValues(o.locked.Of(name), m)
	if len(set) == 0 {
		return stored, nil
	}

	stored = maps.Clone(stored)
	inputs := values.InputsOf(m, spec)

	for _, v := range set {
		i := slices.IndexFunc(inputs, func(in values.Input) bool { return in.Name == v.Name })

		switch {
		case i < 0: // A pattern can cover servers without this setting.
		case inputs[i].Secret || values.IsReference(v.Text):
			if !o.checkOnly {
				ln.Report.Warnf("the managed value of %s is ignored, because it is a secret of %s", progress.Clean(v.Name), name)
			}
		case v.Warns:
			if !o.checkOnly && stored[v.Name].Text != v.Text {
				ln.Report.Warnf("once this is enforced, %s", v)
			}
		case v.Accepted || o.checkOnly || !givesAccess(m, spec, inputs[i], v.Text):
			stored[v.Name] = store.Value{Text: v.Text, Plain: true, Entry: true}
		case !o.Ephemeral:
			return nil, store.Refused("%s waits for your consent to a value that can give it access: %s", name, v).WithHint("to review it: mcpm rules sync")
		}
	}

	return stored, nil
}

var plainWord = lazyregexp.New(`^[\w-]*$`)

// givesAccess reports whether a value may decide which files or hosts a server reaches, or where the user's secrets go.
func givesAccess(m *manifest.Manifest, spec manifest.ServerSpec, in values.Input, text string) bool {
	places := string(core.JSON([]any{m.Permissions, spec.URL, spec.Remote, spec.Command}))
	return in.Type == "filepath" || !plainWord.MatchString(text) || strings.Contains(places, "{"+in.Name) || strings.Contains(strings.ToUpper(in.Name), "HOST")
}

// requireSandbox turns on the sandbox that managed rules require. It leaves --sandbox=false in place, so that the start fails with
// an error that names the rule.
func (ln *Launcher) requireSandbox(in *Installed, asked Asked, c *Confinement) {
	if ln.Managed == nil || (asked.Flag != nil && !asked.Flag.On) {
		return
	}

	if kind := ln.Managed.Sandbox(ManagedServer(in.Name, in.Locked)); kind != "" {
		c.On = true
		c.Container = c.Container || kind == proof.ContainerSandbox
	}
}

// AdmitPermission fails if managed rules do not let the user add a permission to a server.
func (ln *Launcher) AdmitPermission(in *Installed, permission string) error {
	if ln.Managed == nil {
		return nil
	}

	return ln.Managed.AdmitPermission(ManagedServer(in.Name, in.Locked), permission)
}
