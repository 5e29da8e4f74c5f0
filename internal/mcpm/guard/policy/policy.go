// Package policy reads the section "guard" of .mcpmrc: which tools may be called, how to handle secrets, how large an
// answer may be, and how long a call may take. The file of a project comes with other people's code, so it can only
// make the policy stricter.
package policy

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Action says how to handle a call. Higher values are stricter.
type Action int

const (
	Allow Action = iota
	Ask          // Ask the user each time.
	Deny
)

// Secrets says how to handle arguments with secrets. Higher values are stricter.
type Secrets int

// These constants say how to handle secrets.
const (
	Pass Secrets = iota
	Mask         // The server gets a placeholder.
	Block
)

const (
	DefaultMaxResult = 16 << 20 // DefaultMaxResult is in bytes.
	DefaultTimeout   = 10 * time.Minute
)

// Policy applies to one server.
type Policy struct {
	Off       bool // The guard is disabled.
	Strict    bool // Every change of a definition waits for the user, also a harmless one of locked code.
	Secrets   Secrets
	MaxResult int64 // MaxResult limits the bytes of one message from the server.
	Timeout   time.Duration

	files []rules // files has the rules of the user, then those of the project. The strictest result counts.

	warned []rules           // warned has the managed rules that only cause warnings.
	setBy  map[string]string // setBy maps settings to the managed configurations that set them.
}

// rules are the rules of one file: for this server, and for all servers.
type rules struct {
	named, all map[string]Action
	source     string // source names a managed configuration. It is "" for a file.
}

// Default returns the policy without any settings.
func Default() *Policy {
	return &Policy{Secrets: Block, MaxResult: DefaultMaxResult, Timeout: DefaultTimeout}
}

// Tool returns how to handle a call of a tool, and the rule that says so, or "".
func (p *Policy) Tool(name string) (Action, string) {
	action, by, _ := strictestRule(p.files, name)
	return action, by
}

func strictestRule(files []rules, name string) (action Action, by, source string) {
	for _, r := range files {
		a, pattern, found := bestRule(r.named, name)
		if !found {
			a, pattern, found = bestRule(r.all, name)
		}

		if found && (a > action || by == "") {
			action = a
			by = pattern
			source = r.source
		}
	}

	return action, by, source
}

// ToolRules returns a text that changes when the rules for tools do.
func (p *Policy) ToolRules() string {
	var b strings.Builder

	if p.Strict {
		b.WriteString("strict\n")
	}

	for _, r := range p.files {
		if len(r.named)+len(r.all) > 0 {
			fmt.Fprintln(&b, r.named, r.all) // fmt sorts the keys of maps, so the text is stable.
		}
	}

	return b.String()
}

// bestRule returns the most specific rule: the name itself, or else the longest pattern, and of equally long ones the
// strictest.
func bestRule(list map[string]Action, name string) (action Action, by string, found bool) {
	if a, ok := list[name]; ok {
		return a, name, true
	}

	for pattern, a := range list {
		if !Matches(pattern, name) {
			continue
		}

		// The last comparison keeps the result independent of the order of the map.
		better := cmp.Or(cmp.Compare(len(pattern), len(by)), cmp.Compare(a, action), cmp.Compare(by, pattern)) > 0
		if !found || better {
			action = a
			by = pattern
			found = true
		}
	}

	return action, by, found
}

// Matches reports whether a name matches a pattern, in which * stands for any number of characters.
func Matches(pattern, name string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == name
	}

	first := parts[0]
	last := parts[len(parts)-1]
	if len(name) < len(first)+len(last) || !strings.HasPrefix(name, first) || !strings.HasSuffix(name, last) {
		return false
	}

	name = name[len(first) : len(name)-len(last)]
	for _, part := range parts[1 : len(parts)-1] {
		i := strings.Index(name, part)
		if i < 0 {
			return false
		}

		name = name[i+len(part):]
	}

	return true
}
