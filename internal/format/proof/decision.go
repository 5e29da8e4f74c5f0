package proof

import (
	"slices"
	"time"
)

// Parts are the parts of Rules that apply in one place. A server must pass all.
type Parts []*Configuration

// Question asks whether a person may run a version.
type Question struct {
	Server   Server
	Approved Approvals // Approved has the approvals that count for the person.
	Facts    *Facts    // Without Facts, the rules about the origin and the age of a version are not checked.
	Now      time.Time

	Unconfined bool // The server would run on the machine without a sandbox.
}

// Decision answers a Question.
type Decision struct {
	Refusals []Violation
	Warnings []Violation // Warnings would be refusals if the rules were enforced.
}

// Decide applies the checks that mcpm makes on a machine.
func (parts Parts) Decide(q Question) (d Decision) {
	for _, part := range parts {
		c := part.withApprovals(q.Approved)

		found := slices.Concat(c.checkOrigin(q.Facts), c.Check(q.Server, q.Now))
		if q.Unconfined && c.RequiresSandbox(q.Server, q.Now) {
			found = append(found, c.Violation(RuleSandbox, "it must run in a sandbox"))
		}

		if c.Warns() {
			d.Warnings = append(d.Warnings, found...)
		} else {
			d.Refusals = append(d.Refusals, found...)
		}
	}

	return d
}

// RequiresSandbox reports whether a server may only run in a sandbox.
func (c *Configuration) RequiresSandbox(s Server, now time.Time) bool {
	return slices.ContainsFunc(c.With(RuleSandbox, s, now), func(p *ManagedPolicy) bool { return p.Sandbox != "" })
}

func (c *Configuration) withApprovals(approved Approvals) *Configuration {
	with := *c
	with.Policies = nil

	for _, p := range c.Policies {
		one := *p
		one.Approved = approved
		with.Policies = append(with.Policies, &one)
	}

	return &with
}

func (c *Configuration) checkOrigin(f *Facts) (found []Violation) {
	if f == nil {
		return nil
	}

	for _, p := range c.Policies {
		found = append(found, p.Check(*f)...)
	}

	return slices.DeleteFunc(found, func(v Violation) bool { return v.Exception != nil })
}

// Allowed reports whether the version may run.
func (d Decision) Allowed() bool { return len(d.Refusals) == 0 }

// Unapproved reports whether the version lacks an approval, even if the rules only warn.
func (d Decision) Unapproved() bool {
	return slices.ContainsFunc(slices.Concat(d.Refusals, d.Warnings), Violation.isAboutApproval)
}

// Obstacle returns a refusal that no approval lifts, or nil.
func (d Decision) Obstacle() *Violation {
	for _, v := range d.Refusals {
		if !v.isAboutApproval() {
			return &v
		}
	}

	return nil
}

func (v Violation) isAboutApproval() bool { return v.Rule == RuleApproval }

// RequiresApproval reports whether a part has the rule requireApproval.
func (parts Parts) RequiresApproval() bool {
	return slices.ContainsFunc(parts, (*Configuration).RequiresApproval)
}

// Enforced returns the parts that refuse something.
func (parts Parts) Enforced() Parts {
	return slices.DeleteFunc(slices.Clone(parts), func(c *Configuration) bool { return c.Warns() || c.isEmpty() })
}

// Restrict reports whether a part has a rule about servers.
func (parts Parts) Restrict() bool {
	return slices.ContainsFunc(parts, func(c *Configuration) bool {
		return len(c.Policies)+len(c.AllowedServers)+len(c.DeniedServers)+len(c.RequiredServers) > 0
	})
}

// NeedsFacts reports whether a rule is about the origin or the age of a version.
func (parts Parts) NeedsFacts() bool {
	aboutFacts := func(rule string) bool {
		return rule != RuleApproval && rule != RuleSemver && slices.Contains(ruleNames(), rule)
	}

	return slices.ContainsFunc(parts, func(c *Configuration) bool {
		return slices.ContainsFunc(c.Policies, func(p *ManagedPolicy) bool { return slices.ContainsFunc(p.RuleNames(), aboutFacts) })
	})
}

// RefusalOfName returns why the enforced rules refuse a name, whatever its version and its approvals, or nil.
func (parts Parts) RefusalOfName(s Server) *Violation {
	for _, c := range parts {
		if found := c.checkNames(s); len(found) > 0 && !c.Warns() {
			return &found[0]
		}
	}

	return nil
}

// RefusesAll reports whether the name of a server is enough to tell that no version may run. It spares reading a whole catalog.
func (parts Parts) RefusesAll(name string, approved Approvals) bool {
	if parts.RefusalOfName(Server{Name: name}) != nil {
		return true
	}

	needsApproval := func(p *ManagedPolicy) bool {
		excepted := slices.ContainsFunc(p.Exceptions, func(e Exception) bool { return e.Rule == RuleApproval && matchName(e.Server, name) })
		return p.RequireApproval && p.Applies(name) && !excepted
	}

	for _, c := range parts {
		if !c.Warns() && slices.ContainsFunc(c.Policies, needsApproval) {
			return len(approved[ApprovalKey(name)]) == 0
		}
	}

	return false
}
