package findings

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// flawsOfInputs are the kinds of flaws for which the behavior check calls a tool with harmful values.
var flawsOfInputs = []string{
	"command-injection", "option-injection", "path-traversal", "sql-injection", "ssrf", "code-injection", "unsafe-deserialization",
}

// flawsOfServers are the kinds of flaws that a server has once, wherever its code has them.
var flawsOfServers = []string{"all-interfaces", "unauthenticated-http", "any-origin"}

// Kind returns the rule without the name of its check, such as "ssrf".
func (f Finding) Kind() string { return f.Rule[strings.IndexByte(f.Rule, '/')+1:] }

// Callable reports whether the behavior check tries to reproduce this kind of flaw with a harmful value.
func (f Finding) Callable() bool { return slices.Contains(flawsOfInputs, f.Kind()) }

// subject returns what a finding is about: its kind if several checks can see that, and otherwise its rule.
func (f Finding) subject() string {
	check, kind, _ := strings.Cut(f.Rule, "/")

	switch {
	case check == "flow", check == "semgrep", check == "behavior" && f.Capability && len(f.Arguments) > 0:
		return kind
	case check != "behavior":
		return f.Rule
	case f.Callable(), slices.Contains(flawsOfServers, kind), strings.HasPrefix(kind, "secret-in-"):
		return kind
	default:
		return f.Rule
	}
}

// isShared reports whether several checks can see this kind of finding.
func (f Finding) isShared() bool { return f.subject() != f.Rule }

// isOfServer reports whether a flaw is the same wherever a check has placed it.
func (f Finding) isOfServer() bool { return f.isShared() && slices.Contains(flawsOfServers, f.Kind()) }

// Identify returns the ID for a finding that these facts tell from all others.
func Identify(facts ...string) string {
	sum := sha256.Sum256(core.JSON(facts))
	return hex.EncodeToString(sum[:10])
}

// withID gives a finding an ID, unless its check has. The ID depends on no line, no version, and no check.
func (f Finding) withID() Finding {
	switch {
	case f.ID != "":
	case f.Advisory != "":
		f.ID = Identify(f.Advisory, withoutVersion(f.Package))
	case f.isOfServer():
		f.ID = Identify(f.Kind())
	case f.Tool != "" && f.isShared():
		f.ID = Identify(f.Kind(), f.Tool)
	case f.File+f.Tool+f.Host+f.Package+f.Excerpt == "":
		f.ID = Identify(f.subject(), f.Message)
	default:
		f.ID = Identify(f.subject(), f.File, f.Tool, f.Host, withoutVersion(f.Package), f.Excerpt)
	}

	return f
}

// WithArgumentsOf adds the arguments of other findings of the same flaw. The message only names those for which it is as bad.
func (f Finding) WithArgumentsOf(others []Finding) Finding {
	const mostNamed = 4

	var alike []string

	for _, other := range others {
		for _, name := range other.Arguments {
			if slices.Contains(f.Arguments, name) {
				continue
			}

			f.Arguments = append(slices.Clip(f.Arguments), name)

			if Compare(f, other) == 0 {
				alike = append(alike, strconv.Quote(name))
			}
		}
	}

	if len(alike) > 0 {
		f.Message += " That also applies to " + core.Some(alike, mostNamed) + "."
	}

	return f
}

// names returns all that an exception can call a finding.
func (f Finding) names() []string {
	names := slices.Concat(f.Advisories(), f.Evidence, []string{f.Rule, f.withID().ID})
	if f.isShared() {
		names = append(names, "flow/"+f.Kind(), "behavior/"+f.Kind())
	}

	return names
}

// key is equal for findings that say the same about the same place. It leaves out what reports of earlier releases do not have.
func (f Finding) key() string {
	return string(core.JSON([]any{
		f.Rule, f.withList().List, f.Severity, f.Confidence, f.Malicious, f.Message, f.Advice,
		f.Part, f.File, f.Line, f.Tool, f.Host, f.Package, f.Advisory, f.Excerpt, f.Before, f.Call,
	}))
}

// Equal reports whether two findings say the same about the same place.
func (f Finding) Equal(other Finding) bool {
	return f.Rule == other.Rule && f.Line == other.Line && f.key() == other.key()
}
