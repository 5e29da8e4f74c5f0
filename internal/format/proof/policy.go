package proof

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// MaxPolicy is the maximum size of a policy document, in bytes.
const MaxPolicy = 64 << 10

// maxAge is the longest minimum age. Longer ones are mistakes.
const maxAge = 5 * 365 * 24 * time.Hour

// Policy says which versions may be installed. A version must pass every rule that is set.
type Policy struct {
	Servers []string `json:"servers,omitempty"` // Servers holds the patterns of the names to which it applies; all if there are none.

	RequireLog          bool     `json:"requireLog,omitempty"`
	RequireSignature    bool     `json:"requireSignature,omitempty"`
	RequireReproducible bool     `json:"requireReproducible,omitempty"`
	RequireSemver       bool     `json:"requireSemver,omitempty"` // Only a hub checks RequireSemver, when a version is uploaded.
	RequireApproval     bool     `json:"requireApproval,omitempty"`
	Credentials         []string `json:"credentials,omitempty"`
	Publishers          []string `json:"publishers,omitempty"`
	Builders            []string `json:"builders,omitempty"`
	MinimumReleaseAge   string   `json:"minimumReleaseAge,omitempty"`
	Hubs                []string `json:"hubs,omitempty"`
	Witnesses           []string `json:"witnesses,omitempty"`
	WitnessQuorum       int      `json:"witnessQuorum,omitempty"` // If WitnessQuorum is 0, all witnesses are needed.

	Exceptions []Exception `json:"exceptions,omitempty"`

	Source string `json:"-"` // Source says who set it, for messages: a file, or "the operator of the hub".

	Approved Approvals `json:"-"` // Approved comes from the hub next to the policy, so that no policy can approve a server by itself.

	// Refusal is a hub's answer for one server, from rules that a policy cannot express.
	Refusal *Violation `json:"-"`

	age       time.Duration
	witnesses []NoteKey
	managed   bool // It is part of a ManagedPolicy.
}

// Exception lets versions pass one rule.
type Exception struct {
	Server  string `json:"server"`            // Server is a pattern.
	Version string `json:"version,omitempty"` // Version is "" for all versions.
	Rule    string `json:"rule"`
	Reason  string `json:"reason"`
	Until   string `json:"until,omitempty"`
}

// ParseAge parses the minimum age of a release: "7d", "36h", or "0".
func ParseAge(text string) (age time.Duration, ok bool) {
	text = strings.TrimSpace(text)

	age, err := time.ParseDuration(text)
	if days, isDays := strings.CutSuffix(text, "d"); isDays {
		var n int

		n, err = strconv.Atoi(days)
		age = time.Duration(min(max(n, -1), 10_000)) * 24 * time.Hour
	}

	return age, err == nil && age >= 0 && age <= maxAge
}

// ParsePolicies parses a policy or a list of them, in JSON with comments. It fails with Invalid for anything that it does
// not understand, since ignoring a rule would let versions pass.
func ParsePolicies(data []byte, source string) ([]*Policy, error) {
	list, err := parsePolicies(data)
	if err != nil {
		return nil, core.Errorf(core.Invalid, "the policy of %s is invalid: %.300s", source, strings.TrimPrefix(err.Error(), "json: ")).
			WithHint("a policy can have servers, exceptions, witnessQuorum, and these rules: %s", strings.Join(ruleNames(), ", "))
	}

	for _, p := range list {
		p.Source = source
	}

	return list, nil
}

func parsePolicies(data []byte) ([]*Policy, error) {
	text, err := plainJSON(data, MaxPolicy)
	if err != nil {
		return nil, err
	}

	if !bytes.HasPrefix(text, []byte("[")) {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}

	var list []*Policy

	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()

	if err := decoder.Decode(&list); err != nil {
		return nil, err
	}

	for _, p := range list {
		if err := p.complete(); err != nil {
			return nil, err
		}
	}

	return list, nil
}

// complete validates a policy, and parses its values.
func (p *Policy) complete() error {
	if p == nil {
		return fmt.Errorf("it must be an object, or a list of objects")
	}

	lists := [][]string{p.Servers, p.Credentials, p.Publishers, p.Builders, p.Hubs, p.Witnesses}
	for i, name := range []string{"servers", "credentials", "publishers", "builders", "hubs", "witnesses"} {
		if lists[i] != nil && (len(lists[i]) == 0 || slices.Contains(lists[i], "")) {
			return fmt.Errorf("%s is empty, or has an empty item", name)
		}
	}

	for _, c := range p.Credentials {
		if !slices.Contains([]string{Passkey, MFA, Session, APIKey, CI}, c) {
			return fmt.Errorf("the credential %.40q is none of passkey, mfa, session, key, and ci", c)
		}
	}

	for _, origin := range p.Hubs {
		if !IsOrigin(origin) {
			return fmt.Errorf("%.80q is not the identity of a hub, which mcpm trust shows", origin)
		}
	}

	var ok bool
	p.age, ok = ParseAge(p.MinimumReleaseAge)
	if !ok && p.MinimumReleaseAge != "" {
		return fmt.Errorf("minimumReleaseAge is %.40q, but must be a duration such as 7d or 36h, up to 1825d", p.MinimumReleaseAge)
	}

	for _, text := range p.Witnesses {
		key, err := ParseWitnessKey(text)
		if err != nil {
			return err
		}

		if slices.ContainsFunc(p.witnesses, key.Same) {
			return fmt.Errorf("the key of the witness %s is listed twice", key.Name)
		}

		p.witnesses = append(p.witnesses, key)
	}

	if p.WitnessQuorum < 0 || p.WitnessQuorum > len(p.witnesses) {
		return fmt.Errorf("witnessQuorum is %d, but there are %d witnesses", p.WitnessQuorum, len(p.witnesses))
	}

	return p.checkExceptions()
}

func (p *Policy) checkExceptions() error {
	for _, e := range p.Exceptions {
		if e.Server == "" || strings.TrimSpace(e.Reason) == "" {
			return fmt.Errorf("each exception needs a server, a rule, and a reason")
		}

		if !slices.Contains(ruleNames(), e.Rule) && !(p.managed && slices.Contains(managedRules(), e.Rule)) {
			return fmt.Errorf("the exception for %.80q has the unknown rule %.40q", e.Server, e.Rule)
		}

		if _, err := time.Parse(time.DateOnly, e.Until); err != nil && e.Until != "" {
			return fmt.Errorf("until is %.40q, but must be a date such as 2027-01-31", e.Until)
		}
	}

	return nil
}

// Applies reports whether the policy is for a server, such as "@acme/db" or "npm:zod".
func (p *Policy) Applies(name string) bool {
	return len(p.Servers) == 0 || slices.ContainsFunc(p.Servers, func(pattern string) bool { return matchName(pattern, name) })
}

// For returns a copy of the policy for one server. It omits the patterns and exceptions that name other servers, which may be
// private.
func (p *Policy) For(name string) *Policy {
	one := *p
	one.Servers = nil
	one.Exceptions = nil
	one.RequireSemver = false // It is not for installs, and older releases of mcpm refuse rules that they do not know.

	for _, e := range p.Exceptions {
		if matchName(e.Server, name) && e.Rule != RuleSemver && slices.Contains(ruleNames(), e.Rule) {
			e.Server = "*"
			one.Exceptions = append(one.Exceptions, e)
		}
	}

	return &one
}

// matchName matches a server's name against a pattern. Like a hub's lookup, it ignores case, the leading @, and "-", "_", and "."
// after the scope, so that another spelling cannot evade a policy.
func matchName(pattern, name string) bool {
	plain := func(text string) string {
		text = strings.TrimPrefix(text, "@")
		if scope, base, ok := strings.Cut(text, "/"); ok && !strings.Contains(name, ":") {
			return scope + "/" + strings.NewReplacer("-", "", "_", "", ".", "").Replace(base)
		}

		return text
	}

	return match(plain(pattern), plain(name))
}

// match reports whether a text fits a pattern in which "*" stands for any characters. It ignores case.
func match(pattern, text string) bool {
	parts := strings.Split(strings.ToLower(pattern), "*")

	text, ok := strings.CutPrefix(strings.ToLower(text), parts[0])
	if !ok || len(parts) == 1 {
		return ok && text == ""
	}

	for _, part := range parts[1 : len(parts)-1] {
		_, text, ok = strings.Cut(text, part)
		if !ok {
			return false
		}
	}

	return strings.HasSuffix(text, parts[len(parts)-1])
}

func matchAny(patterns []string, text string) bool {
	return text != "" && slices.ContainsFunc(patterns, func(pattern string) bool { return match(pattern, text) })
}
