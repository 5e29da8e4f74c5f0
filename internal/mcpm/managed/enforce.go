package managed

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/mcpm/guard/policy"
)

// breach is a violation with what the user can do about it.
type breach struct {
	proof.Violation
	hint string
}

// refusal returns the error for a breach by a server. what names the server, or the option that is refused.
func (b breach) refusal(what string, s proof.Server) error {
	e := store.Refused("%s is refused: %s", what, b.Violation)
	if b.Rule == proof.RuleApproval && !s.Linked {
		return (&proof.UnapprovedError{Name: s.Name, Version: s.Version, Recalled: b.Recalled()}).Explain(e)
	}

	return e.WithHint("%s", b.hint)
}

// enforceRules fails if a configuration cannot be used, or if the server breaks an enforced rule. Rules that are not enforced only
// cause warnings.
func (m *Manager) enforceRules(what string, server proof.Server, find func(*proof.Configuration) []breach) error {
	for _, s := range m.States() {
		if trouble := s.Trouble(m.Now()); trouble != nil {
			if !s.Warns() {
				return trouble
			}

			m.warn("%v", trouble)
		}

		for _, b := range find(s.Issued.Configuration) {
			ended := m.explainSessionEnd(s, server, &b.Violation)

			switch {
			case s.Warns():
				m.warn("%s would be refused: %s", what, b.Violation)
			case ended:
				cause := errors.Join(ErrSessionEnded, &proof.UnapprovedError{Name: server.Name, Version: server.Version})
				return store.Refused("%s is refused: %s", what, b.Violation).WithCause(cause).WithHint("%s", s.loginHint())
			default:
				return b.refusal(what, server)
			}
		}
	}

	return nil
}

const seeRulesHint = "to see the rules and who sets them: mcpm rules"

func label(s proof.Server) string { return strings.TrimSpace(s.Name + " " + s.Version) }

// Admit fails if a server may not be on this machine. locked is nil for a working copy.
func (m *Manager) Admit(name core.Name, locked *store.Locked) error {
	if len(m.States()) == 0 {
		return nil
	}

	s := launcher.ManagedServer(name, locked)

	return m.enforceRules(label(s), s, func(c *proof.Configuration) []breach { return m.breachesBy(c, s) })
}

// Forbids reports whether a rule that is enforced keeps a server from starting. Unlike Admit, it prints no warnings.
func (m *Manager) Forbids(name core.Name, locked *store.Locked) bool {
	return slices.ContainsFunc(m.Configurations(false), func(c *proof.Configuration) bool {
		return len(m.breachesBy(c, launcher.ManagedServer(name, locked))) > 0
	})
}

// AdmitAll is Admit for the servers of a lockfile.
func (m *Manager) AdmitAll(servers map[core.Name]*store.Locked) error {
	for _, name := range slices.Sorted(maps.Keys(servers)) {
		if err := m.Admit(name, servers[name]); err != nil {
			return err
		}
	}

	return nil
}

func (m *Manager) breachesBy(c *proof.Configuration, s proof.Server) (found []breach) {
	for _, v := range c.Check(s, m.Now()) {
		hint := seeRulesHint
		if v.Rule == proof.RuleVersions || v.Rule == proof.RuleRequired {
			hint = "install such a version; " + seeRulesHint
		}

		found = append(found, breach{v, hint})
	}

	return found
}

// Excludes returns a reference to the rule that excludes a version, or "", so that an installation can choose another version. A
// version that only lacks approval is not excluded.
func (m *Manager) Excludes(name core.Name, version string) string {
	for _, c := range m.Configurations(false) {
		if found := c.Check(proof.Server{Name: name.String(), Version: version}, m.Now()); len(found) > 0 && found[0].Rule != proof.RuleApproval {
			return fmt.Sprintf("see the rule %s of %s", found[0].Rule, c.Source)
		}
	}

	return ""
}

// AdmitRemoval fails if a server that is installed for all projects must stay.
func (m *Manager) AdmitRemoval(name core.Name) error {
	for _, s := range m.States() {
		if s.Issued == nil {
			continue
		}

		c := s.Issued.Configuration
		if _, required := c.Requires(name.String()); !required {
			continue
		}

		v := c.Violation(proof.RuleRequired, name.String()+" must stay installed and switched on")
		if !c.Warns() {
			return store.Refused("%s", v).WithHint(seeRulesHint)
		}

		m.warn("%s", v)
	}

	return nil
}

// AdmitStart implements launcher.Managed.
func (m *Manager) AdmitStart(st launcher.Start) error {
	return m.enforceRules(label(st.Server), st.Server, func(c *proof.Configuration) []breach {
		found := m.breachesBy(c, st.Server)

		for _, p := range c.With(proof.RuleSandbox, st.Server, m.Now()) {
			required := p.Sandbox != "" && st.Local
			satisfied := st.Confined && (st.Contained || p.Sandbox != proof.ContainerSandbox)

			if required && !satisfied {
				why := "it must run in a sandbox"
				if p.Sandbox == proof.ContainerSandbox {
					why = "it must run in a container"
				}

				found = append(found, breach{c.Violation(proof.RuleSandbox, why), "start it without --sandbox; " + seeRulesHint})
			}
		}

		for _, p := range c.With(proof.RulePermissions, st.Server, m.Now()) {
			if i := slices.IndexFunc(st.Grants, p.Denies); i >= 0 && st.Local {
				found = append(found, breach{c.Violation(proof.RulePermissions, "the permission "+st.Grants[i]+" may not be added"),
					"remove it: mcpm allow" + st.Target + " --reset"})
			}
		}

		for _, p := range c.With(proof.RuleTools, st.Server, m.Now()) {
			for _, tool := range p.RequiredTools {
				if len(st.Tools) > 0 && !slices.ContainsFunc(st.Tools, func(pattern string) bool { return policy.Matches(pattern, tool) }) {
					found = append(found, breach{c.Violation(proof.RuleTools, "your selection of its tools lacks "+tool), "mcpm config" + st.Target + " --tools all"})
				}
			}
		}

		return found
	})
}

// Sandbox implements launcher.Managed.
func (m *Manager) Sandbox(s proof.Server) (kind string) {
	for _, c := range m.Configurations(false) {
		for _, p := range c.With(proof.RuleSandbox, s, m.Now()) {
			if p.Sandbox != "" && kind != proof.ContainerSandbox {
				kind = p.Sandbox
			}
		}
	}

	return kind
}

// AdmitUnconfined fails if the user may not take a server out of its sandbox.
func (m *Manager) AdmitUnconfined(s proof.Server) error {
	return m.enforceRules("--everything", s, func(c *proof.Configuration) (found []breach) {
		if c.RequiresSandbox(s, m.Now()) {
			found = append(found, breach{c.Violation(proof.RuleSandbox, s.Name+" must run in a sandbox"), seeRulesHint})
		}

		return found
	})
}

// AdmitPermission implements launcher.Managed.
func (m *Manager) AdmitPermission(s proof.Server, permission string) error {
	for _, c := range m.Configurations(false) {
		for _, p := range c.With(proof.RulePermissions, s, m.Now()) {
			if p.Denies(permission) {
				return store.Refused("%s", c.Violation(proof.RulePermissions, "the permission "+permission+" may not be added to "+s.Name)).WithHint(seeRulesHint)
			}
		}
	}

	return nil
}

// Guard adds the rules for the guard of a server to those of the user.
func (m *Manager) Guard(s proof.Server, own *policy.Policy) {
	for _, c := range slices.Concat(m.Configurations(false), m.Configurations(true)) {
		for _, p := range c.With(proof.RuleGuard, s, m.Now()) {
			if p.Guard != nil {
				own.Manage(p.Guard, c.Source, c.Warns())
			}
		}
	}
}

// Missing is a required server that is not ready.
type Missing struct {
	Name     core.Name
	Versions string
	Hub      string
	Off      bool // It is installed, but switched off.
	Warns    bool
	proof.Violation
}

// missing returns the required servers that the lockfile for all projects lacks, or that are switched off.
func (m *Manager) missing(global *store.Lockfile, off func(core.Name) bool) (list []Missing) {
	for _, s := range m.States() {
		if s.Issued == nil {
			continue
		}

		c := s.Issued.Configuration

		for _, text := range slices.Sorted(maps.Keys(c.RequiredServers)) {
			name, _ := core.ParseTarget(text) // The names were validated when the configuration was read.
			one := Missing{Name: name, Versions: c.RequiredServers[text], Hub: s.Hub, Warns: c.Warns()}
			why := "is not installed for all projects"

			for id, e := range global.Servers {
				switch {
				case e.Of(id).Claim() != name.Claim() || why == "":
				case !proof.InRange(one.Versions, e.Version):
					why = "has the version " + e.Version + " instead of " + one.Versions
				case off(id):
					why = "is switched off"
					one.Off = true
				default:
					why = ""
				}
			}

			if why != "" {
				one.Violation = c.Violation(proof.RuleRequired, name.String()+" "+why)
				list = append(list, one)
			}
		}
	}

	return list
}
