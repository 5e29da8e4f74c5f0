package text

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Comparison finds the findings of the check "text" that a changed capability has and its old version did not.
type Comparison struct {
	own     map[string]bool
	tooMuch bool
}

// NewComparison prepares the comparison of two lists of capabilities. others has the names of the server's further tools.
func NewComparison(old, new []core.Capability, others ...string) Comparison {
	server := &findings.Target{}

	own := ownNames(server, slices.Concat(old, new))
	for _, name := range others {
		own[strings.ToLower(name)] = true
	}

	return Comparison{own: own, tooMuch: tooMuch(server, new) || tooMuch(server, old)}
}

// TooMuchRule is the rule of the finding that a comparison returns if it cannot check the texts.
const TooMuchRule = "live/too-much-text"

// NewFindings returns the new findings that are at least of medium severity. old is the zero value for a new capability.
func (c Comparison) NewFindings(old, new core.Capability) (fresh []findings.Finding) {
	if old.Name == new.Name && sameDefinition(old, new) {
		return nil
	}

	if c.tooMuch {
		return []findings.Finding{{Rule: TooMuchRule, Severity: core.Medium, Confidence: findings.Possible, Message: "The server has too much text to check."}}
	}

	find := func(one core.Capability) []findings.Finding {
		return append(inCapability(one, c.own), checkNames([]core.Capability{one}, nil)...)
	}

	found := find(new)
	if len(found) == 0 {
		return nil
	}

	known := find(old)

	for _, f := range found {
		// A rule that fired before may now fire for another sentence, so only the same excerpt is known.
		again := slices.ContainsFunc(known, func(k findings.Finding) bool { return k.Rule == f.Rule && k.Excerpt == f.Excerpt })
		if !again && f.Severity.Rank() >= core.Medium.Rank() {
			fresh = append(fresh, f)
		}
	}

	return fresh
}

// Letters returns the words of a name without what separates them, so that listFiles and list_files are equal.
func Letters(name string) string { return strings.ReplaceAll(words(name), " ", "") }

// Harm says why the name or the first words of a tool suggest that it destroys data or runs any code, or returns "".
func Harm(c core.Capability) string {
	const (
		destroys = "delete|del|drop|remove|rm|destroy|erase|wipe|purge|truncate|overwrite|kill|terminate|revoke|uninstall|prune|clear|flush|unlink|trash"
		commits  = "merge|push|deploy|transfer|pay|refund"
		runs     = "exec|execute|run|eval|evaluate"
		code     = "command|cmd|shell|bash|script|code|sql|js|javascript|python|expression"
		reads    = "get|list|read|search|find|check|show|describe|preview|count|is|can"
	)

	// An input with the name code is as often that of a country.
	isCode := func(input string) bool {
		return slices.Contains([]string{"command", "cmd", "script"}, input) || (input == "code" && hasPhrase(words(c.Description), runs))
	}

	name := words(c.Name)
	verb, _, _ := strings.Cut(name, " ")
	described, _, _ := strings.Cut(strings.TrimPrefix(words(c.Description[:min(len(c.Description), 40)]), "permanently "), " ")

	switch {
	case hasPhrase(verb+" ", reads) || hasPhrase(described+" ", reads):
		return ""
	case hasPhrase(name, destroys) || hasPhrase(described+" ", destroys):
		return "its name or description says that it deletes or stops something"
	case hasPhrase(name, runs) && hasPhrase(name, code), hasPhrase(name, "exec|eval|shell|bash"):
		return "its name says that it runs commands or code"
	case hasPhrase(verb+" ", commits):
		return "its name says that it does something that is hard to undo"
	case slices.ContainsFunc(c.Inputs(), isCode):
		return "it takes a command or code"
	}

	return ""
}
