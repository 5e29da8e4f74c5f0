package gateway

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// Absence is a server that is not a member, although a client may still know its tools.
type Absence struct {
	Prefix string
	Reason error // Reason names the server. Its hint says what to do.
}

func (g *Gateway) absences() []Absence {
	if g.Absences == nil {
		return nil
	}

	return g.Absences()
}

func (g *Gateway) isAbsent(prefix string) bool {
	return slices.ContainsFunc(g.absences(), func(a Absence) bool { return a.Prefix == prefix })
}

// missing returns the error for something that no member has. If the prefix is that of an absent server, the error says why it
// is absent. Otherwise, the reasons of all absent servers follow the given text.
func (g *Gateway) missing(code int, prefix, format string, args ...any) *rpcError {
	var reasons []string

	for _, a := range g.absences() {
		reason := a.Reason.Error() + hintOf(a.Reason)
		if a.Prefix == prefix {
			return rpcErrorf(code, "%s", reason)
		}

		reasons = append(reasons, reason)
	}

	text := fmt.Sprintf(format, args...)
	if len(reasons) == 0 {
		return rpcErrorf(code, "%s", text)
	}

	g.mu.Lock()
	empty := len(g.members) == 0
	g.mu.Unlock()

	if empty { // The names of a single server have no prefix.
		return rpcErrorf(code, "%s", core.Some(reasons, 3))
	}

	return rpcErrorf(code, "%s; %s", text, core.Some(reasons, 3))
}

// prefixInName returns the prefix in the name of a tool or prompt, or "".
func prefixInName(name string) string {
	prefix, _, found := strings.Cut(name, separator)
	if !found {
		return ""
	}

	return prefix
}

// prefixInURI returns the prefix in an address that the gateway has renamed, or "".
func prefixInURI(uri string) string {
	if prefix, _ := splitSkillURI(uri); prefix != "" {
		return prefix
	}

	prefix, _ := splitRenamedURI(uri)

	return prefix
}

// findUnlisted returns the destination of a name that is in no list. If the guard knows the tool, it gets the call, and says why
// it holds the tool back. If a server has failed, the error says so.
func (s *session) findUnlisted(method, name string) (destination, error) {
	candidates := s.allBackends()

	named := s.backendWithPrefix(prefixInName(name))
	if named != nil {
		candidates = []*backend{named}
	}

	var (
		found    []destination
		failures []string
	)

	for _, b := range candidates {
		own := b.knownTool(name)
		if method == "tools/list" && own != "" {
			found = append(found, destination{b, own})
		}

		b.mu.Lock()
		if b.failure != nil {
			failures = append(failures, b.member.Name+": "+b.failure.Error())
		}
		b.mu.Unlock()
	}

	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return destination{}, ambiguousName(len(found), found[0].backend, name)
	case len(failures) == 0:
		return destination{}, s.g.missing(jsonrpc.InvalidParams, "", "no server has %q", name)
	case named != nil:
		return destination{}, rpcErrorf(jsonrpc.InternalError, "%s", failures[0])
	}

	return destination{}, s.g.missing(jsonrpc.InvalidParams, "", "no server that started has %q; %s", name, core.Some(failures, 3))
}

// knownTool returns the server's own name of a tool that the guard has seen, or "".
func (b *backend) knownTool(name string) string {
	if b.member.Memory == nil {
		return ""
	}

	for _, own := range b.member.Memory.KnownTools() {
		if name == own || name == exposedName(b.member.Prefix, own) || name == formerName(b.member.Prefix, own) {
			return own
		}
	}

	return ""
}
