package managed

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/launcher"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/proof"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/hostconfig"
)

// Status is the state of this machine's enrollments.
type Status struct {
	Enrollments []Summary `json:"enrollments"`
	Problems    []Problem `json:"problems"`
}

// Summary describes an enrollment without its code.
type Summary struct {
	Source     string               `json:"source"`
	Hub        string               `json:"hub,omitempty"`
	File       string               `json:"file"`
	Revision   int64                `json:"revision,omitempty"`
	Mode       string               `json:"mode,omitempty"`
	Person     string               `json:"person,omitempty"` // Person is the account for which servers are approved.
	Collector  string               `json:"collector,omitempty"`
	ReceivedAt time.Time            `json:"receivedAt,omitzero"`
	ValidUntil time.Time            `json:"validUntil,omitzero"`
	Rules      *proof.Configuration `json:"rules,omitempty"`
}

// Problem is something that keeps this machine from following a configuration.
type Problem struct {
	Text    string `json:"text"`
	Hint    string `json:"hint,omitempty"`
	Warning bool   `json:"warning,omitempty"` // Nothing is refused because of it.
}

// String describes an enrollment in one line.
func (s Summary) String() string {
	if s.Rules == nil {
		return progress.Clean("Managed by " + s.Source + ", without valid rules")
	}

	mode := "enforced"
	if s.Mode == proof.Warn {
		mode = "only warns"
	}

	if s.Rules.RequiresApproval() {
		mode += ", with the approvals for " + cmp.Or(s.Person, "everyone")
	}

	until := proof.ShowTime(s.ValidUntil)

	text := fmt.Sprintf("Managed by %s at %s: revision %d, %s, valid offline until %s", s.Source, s.Hub, s.Revision, mode, until)
	if s.Rules.Inventory {
		text += ". It gets a list of your servers; to see it: mcpm rules inventory"
	}

	if s.Collector != "" {
		text += ". " + exported(s.Collector)
	}

	return progress.Clean(text)
}

func exported(collector string) string {
	return "The names, times, and errors of your calls go to " + collector + ", without arguments or results"
}

// OK reports whether there are at most warnings.
func (s *Status) OK() bool {
	return !slices.ContainsFunc(s.Problems, func(p Problem) bool { return !p.Warning })
}

// Status compares the enrollments with the servers for all projects, and with those of a project. It uses no network.
func (m *Manager) Status(project store.Project) (*Status, error) {
	out := &Status{Enrollments: []Summary{}, Problems: []Problem{}}
	add := func(text, hint string, warning bool) {
		if p := (Problem{progress.Clean(text), hint, warning}); !slices.Contains(out.Problems, p) {
			out.Problems = append(out.Problems, p)
		}
	}

	for _, s := range m.States() {
		out.Enrollments = append(out.Enrollments, s.summary())

		if trouble := s.Trouble(m.Now()); trouble != nil {
			add(trouble.Message, trouble.Hint, s.Warns())
		} else if s.Kept.Failure != "" {
			add("the last request for the rules of "+s.Source()+" failed: "+s.Kept.Failure, "mcpm rules sync", true)
		}
	}

	if len(out.Enrollments) == 0 {
		return out, nil
	}

	h, err := m.Home()
	if err != nil {
		return nil, err
	}

	// A damaged lockfile does not hide the other problems: its error is returned with them.
	missing, err := m.Required()
	for _, one := range missing {
		hint := "mcpm rules sync"
		if one.Off {
			hint = "mcpm enable -g " + one.Name.String()
		}

		add(one.Violation.String(), hint, one.Warns)
	}

	for _, p := range []store.Project{project, h.Global()} {
		lock, lockErr := store.ReadLock(p)
		if lockErr != nil {
			err = errors.Join(err, lockErr)
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(lock.Servers)) {
			for _, problem := range m.problemsOf(p, name, lock.Servers[name]) {
				add(problem.Text, problem.Hint, problem.Warning)
			}
		}
	}

	if n := len(m.Unseen("")); n > 0 {
		add("you have not yet seen "+core.Plural(n, "managed value"), "mcpm rules sync", true)
	}

	return out, err
}

// problemsOf returns the rules that an installed server breaks.
func (m *Manager) problemsOf(p store.Project, name core.Name, locked *store.Locked) (found []Problem) {
	server := launcher.ManagedServer(name, locked)
	orUninstall := ", or run mcpm uninstall" + p.Flag() + " " + name.String()

	for _, s := range m.States() {
		if s.Issued == nil {
			continue
		}

		for _, v := range s.Issued.Configuration.Check(server, m.Now()) {
			ended := m.explainSessionEnd(s, server, &v)
			hint := "install a version that the rule allows, if there is one" + orUninstall

			switch {
			case ended:
				hint = s.loginHint()
			case v.Recalled():
				hint = "see what to do with mcpm audit" + p.Flag() + orUninstall
			case v.Rule == proof.RuleApproval:
				hint = "ask for approval with mcpm request, install an approved version" + orUninstall
			}

			found = append(found, Problem{Text: label(server) + " breaks a rule: " + v.String(), Hint: hint, Warning: s.Warns()})
		}
	}

	return found
}

func (s *State) summary() Summary {
	out := Summary{Source: s.Source(), Hub: s.Hub, File: s.File}
	if s.Issued == nil {
		return out
	}

	out.Revision = s.Issued.Revision
	out.Mode = proof.Enforce
	out.ReceivedAt = s.Issued.IssuedAt
	out.ValidUntil = s.Until()
	out.Rules = s.Issued.Configuration
	out.Person = s.Issued.Person
	out.Collector = s.Issued.Collector

	if s.Warns() {
		out.Mode = proof.Warn
	}

	return out
}

// Required returns the required servers that are not ready on this machine.
func (m *Manager) Required() ([]Missing, error) {
	if !slices.ContainsFunc(m.States(), func(s *State) bool { return s.Issued != nil && len(s.Issued.Configuration.RequiredServers) > 0 }) {
		return nil, nil
	}

	h, err := m.Home()
	if err != nil {
		return nil, err
	}

	lock, err := store.ReadLock(h.Global())
	if err != nil {
		return nil, err
	}

	disabled, err := hostconfig.ReadDisabled(h)
	if err != nil {
		return nil, err
	}

	return m.missing(lock, func(name core.Name) bool { return disabled.Has(h.Global(), name) }), nil
}

// WarnMissing mentions the required servers that are not ready. They do not keep others from starting.
func (m *Manager) WarnMissing() {
	missing, _ := m.Required() // The command mcpm rules reports the error.
	for _, one := range missing {
		m.warn("%s; run mcpm rules sync", one.Violation)
	}
}
