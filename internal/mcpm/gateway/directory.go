package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// directory maps the names in a merged list to their servers. It does not change once it is complete.
type directory struct {
	exposed map[string]destination     // exposed also has the names that earlier releases listed.
	owners  map[string][]*backend      // owners maps each unprefixed name to the servers that have it.
	pages   map[string]*backend        // pages has the URIs to which tools point.
	schemas map[string]json.RawMessage // schemas has the input schemas that put arguments into HTTP headers.
}

// directory returns the directory of a list, which is empty before the list was first merged.
func (s *session) directory(method string) *directory {
	s.mu.Lock()
	defer s.mu.Unlock()

	return cmp.Or(s.names[method], &directory{})
}

// find returns the destination of a name, unless its server was replaced.
func (d *directory) find(s *session, name string) (destination, bool) {
	if t := d.exposed[name]; s.has(t.backend) {
		return t, true
	}

	return destination{}, false
}

// entry is an item in the list of a server.
type entry struct {
	destination
	raw    json.RawMessage
	fields object
}

// mergeLists merges the lists of all servers, and stores the destination of each name.
func (s *session) mergeLists(ctx context.Context, k kind) []json.RawMessage {
	all := s.allBackends()
	d := &directory{
		exposed: map[string]destination{},
		owners:  map[string][]*backend{},
		pages:   map[string]*backend{},
		schemas: map[string]json.RawMessage{},
	}

	var entries []entry

	for i, list := range s.lists(ctx, k, all) {
		for _, raw := range list {
			fields := objectOf(raw)
			if name := fields.text(k.key); name != "" && !slices.Contains(d.owners[name], all[i]) {
				d.owners[name] = append(d.owners[name], all[i])
				entries = append(entries, entry{destination{all[i], name}, raw, fields})
			}
		}
	}

	if k.key == "uri" && len(all) > 1 && slices.ContainsFunc(entries, func(e entry) bool { return strings.HasPrefix(e.name, pageScheme) }) {
		s.mergeLists(ctx, listKinds["tools/list"]) // The tool list decides which server keeps the URI of a page, so it is merged first.
	}

	items := []json.RawMessage{}

	for _, e := range entries {
		key := e.name
		if len(all) > 1 {
			key = s.exposedKey(k, d, e)
		}

		if _, taken := d.exposed[key]; taken {
			continue
		}

		d.exposed[key] = e.destination
		if containsString(e.raw, "x-mcp-header") {
			d.schemas[key] = e.fields["inputSchema"]
		}

		if renamed := k.capability == "tools" && s.claimPages(d, e.backend, e.fields); renamed || key != e.name {
			e.fields[k.key] = jsonrpc.Encode(key)
			e.raw = jsonrpc.Encode(e.fields)
		}

		items = append(items, e.raw)
	}

	if k.key == "name" {
		d.addAliases(entries)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.names[k.method] = d

	return items
}

// exposedKey returns the name or URI of an item in the list of several servers. URIs change only for skills, and if another server
// has the same.
func (s *session) exposedKey(k kind, d *directory, e entry) string {
	if k.key == "name" {
		if len(d.owners[e.name]) == 1 && !strings.Contains(e.name, separator) && isOnlyForPages(e.fields) {
			return e.name
		}

		return exposedName(e.backend.member.Prefix, e.name)
	}

	if strings.HasPrefix(e.name, skillScheme) {
		return e.backend.skillURI(e.name)
	}

	if cmp.Or(s.parseRenamedURI(e.name).backend, s.directory("tools/list").pages[e.name], d.owners[e.name][0]) != e.backend {
		return e.backend.renamedURI(e.name)
	}

	return e.name
}

// addAliases makes the prefixed name of each item callable, in its current and its former length, even if the list shows another
// name.
func (d *directory) addAliases(entries []entry) {
	for _, e := range entries {
		for _, alias := range []string{exposedName(e.backend.member.Prefix, e.name), formerName(e.backend.member.Prefix, e.name)} {
			if _, taken := d.exposed[alias]; !taken {
				d.exposed[alias] = e.destination
			}
		}
	}
}
