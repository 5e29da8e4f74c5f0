package rules

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Preset is a usual set of rules. It decides about the mode, the inventory, approvals, and the sandbox, and binds everyone.
type Preset struct {
	ID, Name, Summary string

	mode      string
	inventory bool
	policy    proof.ManagedPolicy
}

// Presets returns the presets, the weakest first.
func Presets() []Preset {
	approval := proof.Policy{RequireApproval: true}

	return []Preset{
		{ID: "none", Name: "No preset", Summary: "Every server runs, unless you deny it."},
		{
			ID:        "watch",
			Name:      "Watch only",
			Summary:   "Machines report their servers. Nothing is refused, and people see what would be.",
			mode:      proof.Warn,
			inventory: true,
			policy:    proof.ManagedPolicy{Policy: approval},
		},
		{
			ID:        "approved",
			Name:      "Approved servers only",
			Summary:   "Only approved servers are installed and started. People request others.",
			inventory: true,
			policy:    proof.ManagedPolicy{Policy: approval},
		},
		{
			ID:        "locked",
			Name:      "Locked down",
			Summary:   "Also, servers only start in a sandbox, and people can't give them more hosts, files, or programs.",
			inventory: true,
			policy: proof.ManagedPolicy{
				Policy:            approval,
				Sandbox:           proof.AnySandbox,
				DeniedPermissions: []string{"net", "listen", "read", "write", "env", "subprocess", "waive"},
			},
		},
	}
}

var presetRules = []string{proof.RuleApproval, proof.RuleSandbox, proof.RulePermissions}

// apply changes what the preset decides about. Entries for certain servers and all other rules stay.
func (preset Preset) apply(r *proof.Rules) {
	r.Mode = preset.mode
	r.Inventory = preset.inventory

	for _, p := range r.Policies {
		p.Binds = ""

		if len(p.Servers) == 0 {
			hoistExceptions(r, p, presetRules...)
			p.RequireApproval = false
			p.Sandbox = ""
			p.DeniedPermissions = nil
		}
	}

	r.Binds = ""
	r.RequireApproval = preset.policy.RequireApproval
	r.Sandbox = preset.policy.Sandbox
	r.DeniedPermissions = preset.policy.DeniedPermissions
}

// hoistExceptions moves the exceptions from some rules out of an entry, to the rules for all servers.
func hoistExceptions(r *proof.Rules, p *proof.ManagedPolicy, rules ...string) {
	moves := func(e proof.Exception) bool { return slices.Contains(rules, e.Rule) }

	for _, e := range p.Exceptions {
		if moves(e) && !slices.Contains(r.Exceptions, e) {
			r.Exceptions = append(r.Exceptions, e)
		}
	}

	p.Exceptions = slices.DeleteFunc(p.Exceptions, moves)
}

// Form has the rules that most companies need.
type Form struct {
	Preset             string // Preset is "" for rules that fit none.
	Denied             []string
	ReleaseAge         string
	Collector          string
	ForbidSelfApproval bool
	ApproversOf        string
}

// FormOf returns the form that leaves rules as they are.
func FormOf(r *proof.Rules) (Form, error) {
	f := Form{
		Denied:             r.DeniedServers,
		ReleaseAge:         r.MinimumReleaseAge,
		Collector:          r.Collector,
		ForbidSelfApproval: r.ForbidSelfApproval,
		ApproversOf:        r.ApproversOf,
	}

	for _, preset := range Presets() {
		with, err := r.Clone()
		if err != nil {
			return f, err
		}

		preset.apply(with)

		if slices.Equal(core.JSON(with), core.JSON(r)) {
			f.Preset = preset.ID
		}
	}

	return f, nil
}

// Apply returns the rules with the values of the form, as JSON. What the form does not show stays.
func (f Form) Apply(current *proof.Rules) ([]byte, error) {
	r, err := current.Clone()
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(Presets(), func(p Preset) bool { return p.ID == f.Preset })
	if i >= 0 {
		Presets()[i].apply(r)
	} else if f.Preset != "" {
		return nil, core.Errorf(core.Invalid, "there is no preset %.40q", f.Preset)
	}

	r.DeniedServers = f.Denied
	r.MinimumReleaseAge = f.ReleaseAge
	r.Collector = f.Collector
	r.ForbidSelfApproval = f.ForbidSelfApproval
	r.ApproversOf = f.ApproversOf

	// An exception ends with its rule. The preview shows that.
	r.DeleteExceptions(func(p *proof.ManagedPolicy, e proof.Exception) bool { return !slices.Contains(p.RuleNames(), e.Rule) })

	return core.JSON(r), nil
}
