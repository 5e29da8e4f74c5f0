package proof

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// CheckChange fails with Invalid if the rules have a rule or an exception that would do nothing. Those that the rules had before are
// not refused, so that an exception which has expired since does not block other changes.
func (r *Rules) CheckChange(before *Rules, now time.Time) error {
	return refuseNew(slices.Concat(r.idle(now), r.exceptionsForRefusedNames(before)), before.idle(now))
}

// CheckSwitches is like CheckChange for the keys that only change how other rules work. A managed configuration could always have
// those alone, so its routes do not call it.
func (r *Rules) CheckSwitches(before *Rules) error {
	return refuseNew(r.idleSwitches(), before.idleSwitches())
}

func refuseNew(found, before []idle) error {
	known := map[idle]bool{}
	for _, one := range before {
		known[one] = true
	}

	for _, one := range found {
		if !known[one] {
			return core.Errorf(core.Invalid, "%.200s would do nothing: %.300s", one.what, one.why).WithHint("%.300s", one.hint)
		}
	}

	return nil
}

// idle is a rule or an exception without an effect.
type idle struct{ what, why, hint string }

func (r *Rules) idle(now time.Time) []idle {
	found := slices.Concat(idlePatterns(RuleAllowed, r.AllowedServers), idlePatterns(RuleDenied, r.DeniedServers))

	for _, pattern := range r.AllowedServers {
		if slices.ContainsFunc(r.DeniedServers, func(denied string) bool { return matchName(denied, pattern) }) {
			found = append(found, idle{fmt.Sprintf("%q in %s", pattern, RuleAllowed), RuleDenied + " has it, too", "remove it from one of them"})
		}
	}

	for _, p := range r.All() {
		found = append(found, p.idleRules()...)

		if p.RequireSemver && r.Binds == BindsMachines && !bindsMembers(p) {
			found = append(found, idle{RuleSemver, "it is about uploads, and these rules bind only machines", "remove binds"})
		}

		for _, e := range p.Exceptions {
			found = append(found, p.idleException(e, now)...)
		}
	}

	return found
}

func (r *Rules) idleSwitches() (found []idle) {
	if r.Warns() && !(Parts{r.general()}).Restrict() {
		found = append(found, idle{"mode", "there is no rule to warn about", "add one, such as requireApproval, or remove it"})
	}

	if r.ForbidSelfApproval && !r.RequiresApproval() {
		found = append(found, idle{"forbidSelfApproval", "no server needs an approval", "add requireApproval or choose a preset, or remove it"})
	}

	return found
}

// exceptionsForRefusedNames skips the exceptions that the rules had before, because those must not keep anyone from denying a server.
func (r *Rules) exceptionsForRefusedNames(before *Rules) (found []idle) {
	known := map[Exception]bool{}
	for _, e := range before.AllExceptions() {
		known[e] = true
	}

	for _, e := range r.AllExceptions() {
		if known[e] || e.Rule == RuleSemver || strings.Contains(e.Server, "*") {
			continue
		}

		name, linked := strings.CutPrefix(e.Server, "link:")
		if refused := r.checkNames(Server{Name: name, Linked: linked}); len(refused) > 0 {
			found = append(found, idle{e.label(), refused[0].Rule + " refuses the server, and has no exceptions", "change that rule first"})
		}
	}

	return found
}

func (e Exception) label() string {
	return fmt.Sprintf("the exception from %s for %s", e.Rule, e.Server)
}

func (p *ManagedPolicy) idleRules() []idle {
	found := idlePatterns("servers", p.Servers)

	if len(p.RuleNames()) == 0 && len(p.Servers) > 0 {
		found = append(found, idle{"the entry for " + core.Some(p.Servers, 3), "it has no rule",
			"servers only says where rules apply; to allow only some servers, use requireApproval or allowedServers"})
	}

	if p.Guard != nil && len(keysOf(p.Guard)) == 0 {
		found = append(found, idle{RuleGuard, "it is empty", "add tools, secrets, or a limit, or remove it"})
	}

	if p.Versions == "*" {
		found = append(found, idle{RuleVersions, "every version is in the range *", "remove it"})
	}

	if p.MinimumReleaseAge != "" && p.age == 0 {
		found = append(found, idle{RuleAge, "every version is that old", "remove it"})
	}

	return found
}

func (p *ManagedPolicy) idleException(e Exception, now time.Time) []idle {
	what := e.label()

	switch {
	case !slices.Contains(p.RuleNames(), e.Rule):
		return []idle{{what, "that rule is not set next to it", "put it into the object that has the rule"}}
	case e.Expired(now):
		return []idle{{what, "it ended on " + e.Until, "give it a later day, or remove it"}}
	case !p.reaches(e.Server):
		return []idle{{what, "the rule only applies to " + core.Some(p.Servers, 3), "remove it"}}
	}

	return idlePatterns("exceptions", []string{e.Server})
}

// reaches reports whether a policy may apply to a server that a pattern names.
func (p *Policy) reaches(pattern string) bool {
	return strings.Contains(pattern, "*") || p.Applies(strings.TrimPrefix(pattern, "link:"))
}

func idlePatterns(key string, patterns []string) (found []idle) {
	for _, pattern := range patterns {
		what := fmt.Sprintf("%q in %s", pattern, key)

		switch {
		case strings.ContainsAny(pattern, " \t\n"):
			found = append(found, idle{what, "no name has a space", "give each name its own item"})
		case !strings.ContainsAny(pattern, "/:*"):
			found = append(found, idle{what, "no server has such a name", "write it like @acme/db, @acme/*, or npm:NAME"})
		case hasVersion(pattern):
			found = append(found, idle{what, "names have no version", "remove the version; the rule versions limits those"})
		}
	}

	return found
}

func hasVersion(pattern string) bool {
	name, _ := SplitVersion(pattern)
	return name != pattern
}

// SplitVersion splits NAME@VERSION. In the name of an address, an image, or a repository, "@" is part of the name.
func SplitVersion(text string) (name, version string) {
	kind, _, isPackage := strings.Cut(text, ":")
	if isPackage && kind != core.NPMPackage && kind != core.PyPIPackage {
		return text, ""
	}

	i := strings.LastIndexByte(text, '@')
	if i <= 0 || text[i-1] == ':' || strings.Contains(text[i:], "/") {
		return text, ""
	}

	return text[:i], text[i+1:]
}
