package proof

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// MaxRules is the maximum size of Rules in bytes. It fits the largest policy and the largest configuration together.
const MaxRules = 3 * MaxPolicy

// Values of binds. They keep the reach that rules had as a managed configuration, or as a policy on the hub.
const (
	BindsMachines = "machines"
	BindsMembers  = "members"
)

// Rules are all that an organization or the operator of a hub demands. They bind enrolled machines, and members who are signed in.
// Clients get parts of them, in the forms that all releases of mcpm know: ForMachines and ForMembers.
type Rules struct {
	ManagedPolicy // These rules apply to all servers. Its Binds is for the whole document.
	Configuration

	Collector          string `json:"collector,omitempty"`
	ForbidSelfApproval bool   `json:"forbidSelfApproval,omitempty"`
	ApproversOf        string `json:"approversOf,omitempty"` // The approvers of this organization also decide for the whole hub.
}

// ParseRules parses rules in JSON with comments. It fails with Invalid for anything that it does not understand.
func ParseRules(data []byte, source string) (*Rules, error) {
	r := &Rules{}
	r.Configuration.Source = source

	err := decodeObject(data, MaxRules, r)
	if err == nil {
		err = r.complete()
	}

	if err != nil {
		return nil, core.Errorf(core.Invalid, "the rules of %s are invalid: %.300s", source, strings.TrimPrefix(err.Error(), "json: ")).
			WithHint("all keys are listed at /docs/rules-format on the hub")
	}

	return r, nil
}

func (r *Rules) complete() error {
	if r.Servers != nil {
		return errors.New("servers only limits an entry of policies; to allow only some servers, use requireApproval or allowedServers")
	}

	if r.Binds != "" && r.Binds != BindsMachines {
		return fmt.Errorf("binds is %.40q, but can only be machines at the top level", r.Binds)
	}

	if err := r.ManagedPolicy.complete(); err != nil {
		return err
	}

	r.Policy.Source = r.Source

	if err := r.Configuration.complete(); err != nil {
		return err
	}

	for _, p := range r.Policies {
		if err := p.checkBinds(); err != nil {
			return err
		}
	}

	r.Policies = slices.DeleteFunc(r.Policies, (*ManagedPolicy).isEmpty)

	return checkCollector(r.Collector)
}

func (p *ManagedPolicy) checkBinds() error {
	if p.Binds == "" {
		return nil
	}

	if p.Binds != BindsMembers {
		return fmt.Errorf("binds is %.40q, but can only be members in an entry of policies", p.Binds)
	}

	for _, rule := range p.RuleNames() {
		if !slices.Contains(ruleNames(), rule) {
			return fmt.Errorf("%s needs an enrolled machine, so its entry cannot bind only members", rule)
		}
	}

	return nil
}

// checkCollector refuses credentials, because every enrolled machine can read the address.
func checkCollector(address string) error {
	if address == "" {
		return nil
	}

	invalid := errors.New("collector must be an address such as https://otel.example.com:4318, without a password or a query")

	u, err := url.Parse(address)
	if err != nil {
		return invalid
	}

	web := u.Scheme == "https" || u.Scheme == "http"
	bare := u.User == nil && u.RawQuery == "" && u.Fragment == ""

	if !web || !bare || u.Hostname() == "" || core.Plain(address) != address {
		return invalid
	}

	return nil
}

// Clone returns a copy that shares nothing with the rules.
func (r *Rules) Clone() (*Rules, error) { return ParseRules(core.JSON(r), r.Source) }

// All returns the rules for all servers, followed by the entries of policies. Changing them changes the rules.
func (r *Rules) All() []*ManagedPolicy {
	return append([]*ManagedPolicy{&r.ManagedPolicy}, r.Policies...)
}

// policiesWhere returns copies of the policies that do or do not bind only members, without that mark.
func (r *Rules) policiesWhere(onlyMembers bool) (list []*ManagedPolicy) {
	for _, p := range r.All() {
		if (p.Binds == BindsMembers) != onlyMembers || p.isEmpty() {
			continue
		}

		one := *p
		one.Binds = ""
		one.Servers = slices.Clip(one.Servers) // Callers append to these.
		one.Publishers = slices.Clip(one.Publishers)
		one.Exceptions = slices.Clone(one.Exceptions)
		list = append(list, &one)
	}

	return list
}

// general returns all but the policies that bind only members.
func (r *Rules) general() *Configuration {
	c := r.Configuration
	c.Policies = r.policiesWhere(false)

	return &c
}

// onlyMembers returns the policies that bind only members. They are enforced in each mode.
func (r *Rules) onlyMembers() *Configuration {
	return &Configuration{Source: r.Source, Policies: r.policiesWhere(true)}
}

// ForMachines returns what enrolled machines get.
func (r *Rules) ForMachines() *Configuration {
	c := r.general()

	onlyForUploads := func(p *ManagedPolicy) bool { return slices.Equal(p.RuleNames(), []string{RuleSemver}) }
	c.Policies = slices.DeleteFunc(c.Policies, onlyForUploads)

	for _, p := range c.Policies {
		p.RequireSemver = false
	}

	return c
}

// ForMembers returns what applies to the uploads and installs of members, on any machine.
func (r *Rules) ForMembers() Parts {
	if r.Binds == BindsMachines {
		return Parts{r.onlyMembers()}
	}

	return r.Everywhere()
}

// Everywhere returns what applies to a member on an enrolled machine.
func (r *Rules) Everywhere() Parts { return Parts{r.general(), r.onlyMembers()} }

// Narrowed reports whether some rules bind only machines, or only members.
func (r *Rules) Narrowed() bool {
	return slices.ContainsFunc(r.All(), func(p *ManagedPolicy) bool { return p.Binds != "" })
}

// AsPolicy returns the part that the routes and commands for a policy on the hub show.
func (r *Rules) AsPolicy() []*Policy {
	list := []*Policy{}
	for _, p := range r.policiesWhere(true) {
		list = append(list, &p.Policy)
	}

	return list
}

// ForEarlierHubs returns the enforced rules for members as far as a policy can express them. A denied server needs an approval.
func (r *Rules) ForEarlierHubs() []*Policy {
	list := []*Policy{}

	for _, part := range r.ForMembers().Enforced() {
		if len(part.DeniedServers) > 0 {
			list = append(list, &Policy{Servers: part.DeniedServers, RequireApproval: true})
		}

		for _, p := range part.Policies {
			known := slices.DeleteFunc(p.RuleNames(), func(rule string) bool { return !slices.Contains(ruleNames(), rule) })
			if len(known) == 0 {
				continue
			}

			p.Exceptions = slices.DeleteFunc(p.Exceptions, func(e Exception) bool { return !slices.Contains(known, e.Rule) })
			list = append(list, &p.Policy)
		}
	}

	return list
}

// WithPolicy returns the rules with another policy on the hub.
func (r *Rules) WithPolicy(policies []*Policy) (*Rules, error) {
	next := *r
	next.Policies = slices.DeleteFunc(slices.Clone(r.Policies), bindsMembers)

	for _, p := range policies {
		next.Policies = append(next.Policies, &ManagedPolicy{Policy: *p, Binds: BindsMembers})
	}

	return next.Clone()
}

func bindsMembers(p *ManagedPolicy) bool { return p.Binds == BindsMembers }

// WithoutPolicy returns all but what AsPolicy returns.
func (r *Rules) WithoutPolicy() *Rules {
	next := *r
	next.Policies = slices.DeleteFunc(slices.Clone(r.Policies), bindsMembers)

	return &next
}

// WithConfiguration returns the rules with another managed configuration. It binds only machines, unless it replaces rules that
// bound everyone. What a configuration cannot say stays as it is.
func (r *Rules) WithConfiguration(c *Configuration) (*Rules, error) {
	next := *r
	next.Configuration = *c
	next.Configuration.Source = r.Source
	next.ManagedPolicy = ManagedPolicy{}
	next.Policies = slices.Clone(c.Policies)

	if !c.isEmpty() && (r.Binds == BindsMachines || r.general().isEmpty()) {
		next.Binds = BindsMachines
	}

	for _, p := range r.All() {
		switch {
		case bindsMembers(p):
			next.Policies = append(next.Policies, p)
		case p.RequireSemver:
			next.Policies = append(next.Policies, p.onlySemver())
		}
	}

	return next.Clone()
}

func (p *ManagedPolicy) onlySemver() *ManagedPolicy {
	exceptions := slices.DeleteFunc(slices.Clone(p.Exceptions), func(e Exception) bool { return e.Rule != RuleSemver })

	return &ManagedPolicy{Policy: Policy{Servers: p.Servers, RequireSemver: true, Exceptions: exceptions}}
}

func (c *Configuration) isEmpty() bool { return string(core.JSON(c)) == "{}" }

func (p *ManagedPolicy) isEmpty() bool {
	return len(p.RuleNames())+len(p.Servers)+len(p.Exceptions) == 0
}

// Lines returns one line for each key of the rules, such as `sandbox: "required"`. Two sets of rules differ where their lines do.
func (r *Rules) Lines() []string {
	top := *r
	top.Policies = nil
	top.Exceptions = nil
	lines := append(linesOf("", &top), r.exceptionLines("")...)

	for _, p := range r.Policies {
		one := *p
		one.Servers = nil
		one.Binds = ""
		one.Exceptions = nil

		whom := cmp.Or(strings.Join(p.Servers, ", "), "all servers")
		if bindsMembers(p) {
			whom += ", only for members"
		}

		prefix := "for " + whom + ": "
		lines = append(lines, linesOf(prefix, &one)...)
		lines = append(lines, p.exceptionLines(prefix)...)
	}

	return lines
}

// RequiresApproval reports whether the rule requireApproval is set anywhere.
func (r *Rules) RequiresApproval() bool { return r.Everywhere().RequiresApproval() }
