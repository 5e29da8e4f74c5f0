package gateway

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// destination is the server, and the name that it uses, for an exposed name.
type destination struct {
	backend *backend
	name    string
}

// route returns the server for a request, and the params with the names that this server uses.
func (s *session) route(ctx context.Context, m *jsonrpc.Message) (t destination, _ json.RawMessage, err error) {
	p := objectOf(m.Params)

	switch m.Method {
	case "tools/call":
		t, err = s.routeByName(ctx, "tools/list", p)
	case "prompts/get":
		t, err = s.routeByName(ctx, "prompts/list", p)
	case "resources/read":
		t, err = s.routeByURI(ctx, p)
	case skillsGet, directoryRead:
		t, err = s.resolveSkill(ctx, p.text("uri"))
		p["uri"] = jsonrpc.Encode(t.name)
	case "completion/complete":
		if p["ref"] == nil {
			return t, nil, rpcErrorf(jsonrpc.InvalidParams, "completion/complete needs a ref")
		}

		p.edit("ref", func(ref object) {
			if ref.text("type") == "ref/prompt" {
				t, err = s.routeByName(ctx, "prompts/list", ref)
			} else {
				t, err = s.routeByURI(ctx, ref)
			}
		})
	case "tasks/get", "tasks/result", "tasks/update", "tasks/cancel":
		t, err = s.resolveTask(p.text("taskId"))
		p["taskId"] = jsonrpc.Encode(t.name)
	default: // The gateway cannot tell which server knows an extension's method, so this needs a single server.
		t.backend = s.onlyBackend()
		if t.backend == nil {
			err = rpcErrorf(jsonrpc.MethodNotFound, "the gateway has no method %q", m.Method)
		}

		return t, m.Params, err
	}

	return t, jsonrpc.Encode(p), err
}

// routeByName returns the server of the tool or prompt in params, and changes the name to that of the server.
func (s *session) routeByName(ctx context.Context, method string, params object) (destination, error) {
	name := params.text("name")

	t, ok := s.directory(method).find(s, name)
	if !ok && s.g.isAbsent(prefixInName(name)) {
		return t, s.g.missing(jsonrpc.InvalidParams, prefixInName(name), "no server has %q", name)
	}

	if !ok {
		t, ok = s.parseExposedName(name)
	}

	if !ok {
		s.mergeLists(ctx, listKinds[method])

		t, ok = s.directory(method).find(s, name)
		if !ok {
			var err error
			if t, err = s.searchName(ctx, method, name); err != nil {
				return t, err
			}
		}
	}

	params["name"] = jsonrpc.Encode(t.name)

	return t, nil
}

// parseExposedName finds the server of a name without waiting for lists.
func (s *session) parseExposedName(name string) (destination, bool) {
	if b := s.onlyBackend(); b != nil {
		// The prefix may be ours or part of the tool's own name, so the tool list decides.
		return destination{b, name}, !strings.HasPrefix(name, b.member.Prefix+separator)
	}

	prefix, rest, ok := strings.Cut(name, separator)
	if !ok || len(name) >= maxName {
		return destination{}, false
	}

	b := s.backendWithPrefix(prefix)

	return destination{b, rest}, b != nil
}

// searchName finds a name that the merged list does not have yet. It may belong to a server that is not ready, or it may lack a
// prefix, as in calls from the pages of MCP Apps.
func (s *session) searchName(ctx context.Context, method, name string) (destination, error) {
	prefix, rest, _ := strings.Cut(name, separator)
	if b := s.backendWithPrefix(prefix); b != nil && rest != "" {
		if len(name) < maxName {
			return destination{b, rest}, nil
		}

		b.waitForList(ctx, listKinds[method])
	} else if len(s.directory(method).owners[name]) == 0 {
		for _, b := range s.allBackends() {
			b.waitForList(ctx, listKinds[method])
		}
	}

	s.mergeLists(ctx, listKinds[method])

	d := s.directory(method)
	if t, ok := d.find(s, name); ok {
		return t, nil
	}

	owners := d.owners[name]
	if s.backendWithPrefix(prefix) != nil && rest != "" { // The name has one server's prefix, so no other server may get the call.
		owners = nil
	}

	if len(owners) == 0 {
		return s.findUnlisted(method, name)
	}

	if len(owners) == 1 {
		return destination{owners[0], name}, nil
	}

	if open := slices.DeleteFunc(slices.Clone(owners), func(b *backend) bool { return !b.hasShownPage() }); len(open) == 1 {
		return destination{open[0], name}, nil
	}

	return destination{}, ambiguousName(len(owners), owners[0], name)
}

func ambiguousName(owners int, first *backend, name string) error {
	return rpcErrorf(jsonrpc.InvalidParams, "%d servers have %q; use its name with a prefix, such as %q",
		owners, name, exposedName(first.member.Prefix, name))
}

func (s *session) backendWithPrefix(prefix string) *backend {
	for _, b := range s.allBackends() {
		if b.member.Prefix == prefix {
			return b
		}
	}

	return nil
}

// onlyBackend returns the server of a gateway that has only one, or nil.
func (s *session) onlyBackend() *backend {
	if all := s.allBackends(); len(all) == 1 {
		return all[0]
	}

	return nil
}

// has reports whether a server is still part of the session.
func (s *session) has(b *backend) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	return b != nil && s.backends[b.member.Name] == b
}
