package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// These prefixes mark a URI that was renamed because two servers have it. They are followed by the server's prefix and the
// original URI. The page of an MCP App must keep its scheme, so it gets pagePrefix.
const (
	uriScheme  = "mcpm:"
	pageScheme = "ui://"
	pagePrefix = pageScheme + "mcpm/"
)

// maxLinks limits the URIs from results whose server is remembered.
const maxLinks = 10_000

// renamedURI returns the URI of a resource that another server has, too.
func (b *backend) renamedURI(uri string) string {
	if rest, ok := strings.CutPrefix(uri, pageScheme); ok {
		return pagePrefix + b.member.Prefix + "/" + rest
	}

	return uriScheme + b.member.Prefix + ":" + uri
}

// splitRenamedURI reverses renamedURI. The prefix is "" for other URIs.
func splitRenamedURI(uri string) (prefix, own string) {
	if rest, ok := strings.CutPrefix(uri, pagePrefix); ok {
		prefix, rest, _ = strings.Cut(rest, "/")
		return prefix, pageScheme + rest
	}

	if rest, ok := strings.CutPrefix(uri, uriScheme); ok {
		prefix, own, _ = strings.Cut(rest, ":")
	}

	return prefix, own
}

// parseRenamedURI returns the destination of a renamed URI. The server is nil for other URIs.
func (s *session) parseRenamedURI(uri string) destination {
	prefix, own := splitRenamedURI(uri)
	if prefix == "" {
		return destination{}
	}

	return destination{s.backendWithPrefix(prefix), own}
}

// exposedURI returns the URI of a server's resource in the merged lists, or that with which the client has subscribed.
func (s *session) exposedURI(b *backend, uri string) string {
	if strings.HasPrefix(uri, skillScheme) && s.onlyBackend() == nil {
		if s.isWatched(uri) {
			return b.ownSkillURI(uri)
		}

		return b.skillURI(uri)
	}

	if owner := s.ownerOf(uri); owner != nil && owner != b {
		return b.renamedURI(uri)
	}

	return uri
}

// ownerOf returns the server to which a URI leads as far as the lists are known, or nil.
func (s *session) ownerOf(uri string) *backend {
	if t := s.parseRenamedURI(uri); t.backend != nil {
		return t.backend
	}

	if b := s.directory("tools/list").pages[uri]; s.has(b) {
		return b
	}

	t, _ := s.directory("resources/list").find(s, uri)

	return t.backend
}

// routeByURI returns the server of the resource in params, and changes the URI to that of the server.
func (s *session) routeByURI(ctx context.Context, params object) (destination, error) {
	t, err := s.resolveResource(ctx, params.text("uri"))
	if err != nil {
		return t, err
	}

	params["uri"] = jsonrpc.Encode(t.name)

	return t, nil
}

// resolveResource returns the server of a URI: the one that lists it, linked to it, or has the longest matching template.
func (s *session) resolveResource(ctx context.Context, uri string) (destination, error) {
	if t := s.parseRenamedURI(uri); t.backend != nil {
		return t, nil
	}

	if strings.HasPrefix(uri, skillScheme) {
		return s.resolveSkill(ctx, uri)
	}

	if s.g.isAbsent(prefixInURI(uri)) {
		return destination{}, s.missingResource(uri)
	}

	b := cmp.Or(s.onlyBackend(), s.ownerOf(uri))
	if b == nil {
		if strings.HasPrefix(uri, pageScheme) {
			s.mergeLists(ctx, listKinds["tools/list"])
		}

		s.mergeLists(ctx, listKinds["resources/list"])
		b = cmp.Or(s.ownerOf(uri), s.linkOwner(uri))
	}

	if b == nil {
		b = s.templateOwner(ctx, uri)
	}

	if b == nil {
		return destination{}, s.missingResource(uri)
	}

	return destination{b, uri}, nil
}

func (s *session) missingResource(uri string) error {
	e := s.g.missing(jsonrpc.ResourceMissing, prefixInURI(uri), "no server has the resource %q", uri)
	e.Data = jsonrpc.Encode(map[string]string{"uri": uri})

	return e
}

func (s *session) templateOwner(ctx context.Context, uri string) (best *backend) {
	all := s.allBackends()
	most := 0
	for i, templates := range s.lists(ctx, listKinds["resources/templates/list"], all) {
		for _, raw := range templates {
			template := objectOf(raw).text("uriTemplate")
			if fixed, _, _ := strings.Cut(template, "{"); (len(fixed) > most && strings.HasPrefix(uri, fixed)) || template == uri {
				best = all[i]
				most = max(len(fixed), 1)
			}
		}
	}

	return best
}

func (s *session) linkOwner(uri string) *backend {
	s.mu.Lock()
	b := s.links[uri]
	s.mu.Unlock()

	if !s.has(b) {
		return nil
	}

	return b
}

// rememberLinks notes the resources to which the result of a tool links. Servers need not list them.
func (s *session) rememberLinks(b *backend, result json.RawMessage) {
	var r struct {
		Content []struct {
			URI string `json:"uri"`
		} `json:"content"`
	}
	if !containsString(result, "resource_link") || json.Unmarshal(result, &r) != nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, c := range r.Content {
		if len(s.links) >= maxLinks {
			clear(s.links)
		}

		if c.URI != "" && len(c.URI) <= maxURI {
			s.links[c.URI] = b
		}
	}
}

const maxURI = 4096

// withExposedURI returns the result of resources/read with the URI that the client asked for.
func withExposedURI(result json.RawMessage, own, asked string) json.RawMessage {
	if own == asked {
		return result
	}

	return edited(result, func(r object) {
		var contents []object
		if json.Unmarshal(r["contents"], &contents) != nil {
			return
		}

		for _, c := range contents {
			if c.text("uri") == own {
				c["uri"] = jsonrpc.Encode(asked)
			}
		}

		r["contents"] = jsonrpc.Encode(contents)
	})
}
