package proof

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/semver"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// Modes of a Configuration.
const (
	Enforce = "enforce"
	Warn    = "warn"
)

// Values of the rule sandbox.
const (
	AnySandbox       = "required"
	ContainerSandbox = "container"
)

// Names of the rules that only a Configuration has.
const (
	RuleGrace       = "gracePeriod"
	RuleRequired    = "requiredServers"
	RuleAllowed     = "allowedServers"
	RuleDenied      = "deniedServers"
	RuleVersions    = "versions"
	RuleSandbox     = "sandbox"
	RulePermissions = "deniedPermissions"
	RuleTools       = "requiredTools"
	RuleGuard       = "guard"
	RuleValues      = "values"
)

const (
	defaultGrace = "7d"
	leastGrace   = time.Hour // Machines need several chances to ask before the period ends.
)

// Configuration is a part of Rules, such as the one that enrolled machines get. Released versions of mcpm refuse keys that they do
// not know, so new keys belong in Rules and Issued.
type Configuration struct {
	Mode        string `json:"mode,omitempty"`
	GracePeriod string `json:"gracePeriod,omitempty"`
	Inventory   bool   `json:"inventory,omitempty"` // Inventory makes machines report their servers.

	RequiredServers map[string]string `json:"requiredServers,omitempty"` // RequiredServers maps names to ranges.
	AllowedServers  []string          `json:"allowedServers,omitempty"`
	DeniedServers   []string          `json:"deniedServers,omitempty"`

	Policies []*ManagedPolicy `json:"policies,omitempty"`

	Source string `json:"-"` // Source says who set it, for messages.
}

// ManagedPolicy is a Policy that also says how servers run.
type ManagedPolicy struct {
	Policy

	Versions          string            `json:"versions,omitempty"`
	Sandbox           string            `json:"sandbox,omitempty"`
	DeniedPermissions []string          `json:"deniedPermissions,omitempty"`
	RequiredTools     []string          `json:"requiredTools,omitempty"`
	Guard             *GuardRules       `json:"guard,omitempty"`
	Values            map[string]string `json:"values,omitempty"`

	Binds string `json:"binds,omitempty"` // Only Rules have Binds.
}

// ParseConfiguration parses a configuration in JSON with comments. Like ParsePolicies, it fails with Invalid for anything that it
// does not understand.
func ParseConfiguration(data []byte, source string) (*Configuration, error) {
	c := &Configuration{Source: source}

	err := decodeObject(data, MaxPolicy, c)
	if err == nil {
		err = c.complete()
	}

	if err == nil {
		err = c.checkForMachines()
	}

	if err != nil {
		return nil, core.Errorf(core.Invalid, "the configuration of %s is invalid: %.300s", source, strings.TrimPrefix(err.Error(), "json: ")).
			WithHint("it can have mode, gracePeriod, inventory, requiredServers, allowedServers, deniedServers, and policies; see /docs/rules-format on the hub")
	}

	return c, nil
}

func (c *Configuration) checkForMachines() error {
	for _, p := range c.Policies {
		if p.RequireSemver {
			return errors.New("requireSemver is about uploads, so it belongs in the rules on the hub")
		}

		if p.Binds != "" {
			return errors.New(`unknown field "binds"`)
		}
	}

	return nil
}

func decodeObject(data []byte, limit int, into any) error {
	text, err := plainJSON(data, limit)
	if err != nil {
		return err
	}

	if !bytes.HasPrefix(text, []byte("{")) {
		return errors.New("it must be an object")
	}

	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()

	return decoder.Decode(into)
}

// plainJSON returns a document without its comments and surrounding space.
func plainJSON(data []byte, limit int) ([]byte, error) {
	if len(data) > limit {
		return nil, fmt.Errorf("it has more than %d bytes", limit)
	}

	text, err := input.Text(data)
	if err == nil {
		err = input.Nested(text)
	}

	if err != nil {
		return nil, fmt.Errorf("it %w", err)
	}

	text, err = input.PlainJSON(text)

	return bytes.TrimSpace(text), err
}

func (c *Configuration) complete() error {
	if !slices.Contains([]string{"", Enforce, Warn}, c.Mode) {
		return fmt.Errorf("mode is %.40q, but must be enforce or warn", c.Mode)
	}

	if grace, ok := ParseAge(c.GraceText()); !ok || grace < leastGrace {
		return fmt.Errorf("gracePeriod is %.40q, but must be a duration from 1h to 1825d", c.GracePeriod)
	}

	if err := cmp.Or(checkList(RuleAllowed, c.AllowedServers), checkList(RuleDenied, c.DeniedServers)); err != nil {
		return err
	}

	for _, p := range c.Policies {
		if err := p.complete(); err != nil {
			return err
		}

		p.Source = c.Source
	}

	for _, name := range slices.Sorted(maps.Keys(c.RequiredServers)) {
		if _, err := core.ParseTarget(name); err != nil {
			return fmt.Errorf("%s: %w", RuleRequired, err)
		}

		if err := checkRange(RuleRequired, c.RequiredServers[name]); err != nil {
			return err
		}

		if refused := c.checkNames(Server{Name: name}); len(refused) > 0 {
			return fmt.Errorf("%s is required, but %s refuses it", name, refused[0].Rule)
		}
	}

	return nil
}

func checkList(rule string, list []string) error {
	if list != nil && (len(list) == 0 || slices.Contains(list, "")) {
		return fmt.Errorf("%s is empty, or has an empty item", rule)
	}

	return nil
}

// checkRange refuses tags, since machines cannot look them up when a server starts.
func checkRange(rule, text string) error {
	if r, err := semver.ParseRange(text); text != "*" && (err != nil || r.Tag() != "") {
		return fmt.Errorf("%s has %.40q, which is not a range of versions such as ^2.1 or *", rule, text)
	}

	return nil
}

func (p *ManagedPolicy) complete() error {
	if p == nil {
		return errors.New("each policy must be an object")
	}

	p.managed = true
	if err := cmp.Or(p.Policy.complete(), checkList(RulePermissions, p.DeniedPermissions), checkList(RuleTools, p.RequiredTools)); err != nil {
		return err
	}

	if err := checkRange(RuleVersions, cmp.Or(p.Versions, "*")); err != nil {
		return err
	}

	if !slices.Contains([]string{"", AnySandbox, ContainerSandbox}, p.Sandbox) {
		return fmt.Errorf("sandbox is %.40q, but must be required or container", p.Sandbox)
	}

	if len(p.DeniedPermissions) > 0 && p.Sandbox == "" {
		return errors.New("deniedPermissions needs the rule sandbox, since a server without one has all permissions")
	}

	kinds := []string{"net", "listen", "read", "write", "env", "memory", "login", "browser", "subprocess", "waive"}
	for _, kind := range p.DeniedPermissions {
		if !slices.Contains(kinds, kind) {
			return fmt.Errorf("deniedPermissions has %.40q, which is none of %s", kind, strings.Join(kinds, ", "))
		}
	}

	if len(p.Servers) == 0 && len(p.Values)+len(p.RequiredTools) > 0 {
		return errors.New("a policy with values or requiredTools must name its servers")
	}

	for name, value := range p.Values {
		if name == "" || strings.Contains(name, ":") || strings.ContainsRune(value, 0) {
			return fmt.Errorf("values: %.40q is not the name of a setting, or its value has a null character", name)
		}
	}

	if p.Guard != nil {
		if _, _, err := p.Guard.Limits(); err != nil {
			return fmt.Errorf("guard: %w", err)
		}
	}

	return nil
}

// managedRules are the rules of a ManagedPolicy from which there can be exceptions.
func managedRules() []string { return []string{RuleVersions, RuleSandbox, RulePermissions, RuleGuard} }

// Warns reports whether the rules are only reported, and change nothing.
func (c *Configuration) Warns() bool { return c.Mode == Warn }

// GraceText returns the grace period as people write it.
func (c *Configuration) GraceText() string { return cmp.Or(c.GracePeriod, defaultGrace) }

// Grace returns how long a machine may use the configuration without hearing from the hub.
func (c *Configuration) Grace() time.Duration {
	grace, _ := ParseAge(c.GraceText())
	return grace
}

// Server is a server that a configuration judges.
type Server struct {
	Name    string
	Version string
	Linked  bool     // Linked marks a working copy, which can claim any name and version.
	Also    []string // Also holds the server's other names and those of its packages, so that renaming cannot evade deniedServers.
}

// Check returns the rules about names and versions that a server violates. A missing approval comes last, because asking for one
// is pointless while another rule refuses the server.
func (c *Configuration) Check(s Server, now time.Time) []Violation {
	found := c.checkNames(s)
	if s.Linked {
		return append(found, c.checkApproval(s, now)...)
	}

	if wanted, ok := c.Requires(s.Name); ok && !InRange(wanted, s.Version) {
		found = append(found, c.Violation(RuleRequired, "its version must be "+wanted))
	}

	for _, p := range c.With(RuleVersions, s, now) {
		if p.Versions != "" && !InRange(p.Versions, s.Version) {
			found = append(found, c.Violation(RuleVersions, "its version must be "+p.Versions))
		}
	}

	return append(found, c.checkApproval(s, now)...)
}

func (c *Configuration) checkNames(s Server) (found []Violation) {
	for _, name := range append([]string{s.Name}, s.Also...) {
		if i := slices.IndexFunc(c.DeniedServers, func(pattern string) bool { return matchName(pattern, name) }); i >= 0 {
			found = append(found, c.Violation(RuleDenied, fmt.Sprintf("%s matches %q", name, c.DeniedServers[i])))
			break
		}
	}

	name := s.Name
	if s.Linked {
		name = "link:" + name
	}

	if c.AllowedServers != nil && !slices.ContainsFunc(c.AllowedServers, func(pattern string) bool { return matchName(pattern, name) }) {
		found = append(found, c.Violation(RuleAllowed, name+" is not among the allowed servers"))
	}

	return found
}

// Requires returns the range in which a server must be installed.
func (c *Configuration) Requires(name string) (versions string, ok bool) {
	for required, versions := range c.RequiredServers {
		if matchName(required, name) {
			return versions, true
		}
	}

	return "", false
}

// With returns the policies that apply to a server and have no exception from the rule for it.
func (c *Configuration) With(rule string, s Server, now time.Time) (list []*ManagedPolicy) {
	for _, p := range c.Policies {
		if p.Applies(s.Name) && (s.Linked || p.exception(rule, &Facts{Name: s.Name, Version: s.Version, Now: now}) == nil) {
			list = append(list, p)
		}
	}

	return list
}

// Violation returns a violation of one of its rules.
func (c *Configuration) Violation(rule, why string) Violation {
	return Violation{Source: c.Source, Rule: rule, Why: why}
}

// Denies reports whether users may not add a permission such as "net=example.com:443". waive=resources is never denied, because
// mcpm adds it itself for the sandbox of macOS.
func (p *ManagedPolicy) Denies(permission string) bool {
	kind, _, _ := strings.Cut(permission, "=")
	return slices.Contains(p.DeniedPermissions, kind) && permission != "waive=resources"
}

// InRange reports whether a version is in a range of a configuration. "*" also has prereleases, and versions that are not SemVer.
func InRange(versions, version string) bool {
	r, err := semver.ParseRange(versions)
	return versions == "*" || (err == nil && r.Fits(version, nil))
}
