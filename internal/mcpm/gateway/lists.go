package gateway

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
)

// kind is a kind of list that servers have.
type kind struct {
	method, field, key, capability string
}

var listKinds = map[string]kind{
	"tools/list":               {"tools/list", "tools", "name", "tools"},
	"prompts/list":             {"prompts/list", "prompts", "name", "prompts"},
	"resources/list":           {"resources/list", "resources", "uri", "resources"},
	"resources/templates/list": {"resources/templates/list", "resourceTemplates", "uriTemplate", "resources"},
	skillsList:                 {skillsList, "skills", "uri", "resources"},
}

// isDeclaredIn reports whether a server with these capabilities has the list.
func (k kind) isDeclaredIn(capabilities object) bool {
	if k.method == skillsList {
		return objectOf(capabilities["extensions"])[skillsExtension] != nil
	}

	return capabilities[k.capability] != nil
}

const (
	maxItems = 5000
	maxPages = 200
)

// list returns the merged list of all servers on one page. Servers that fail are left out.
func (s *session) list(ctx context.Context, m *jsonrpc.Message) (any, error) {
	k := listKinds[m.Method]

	var asked struct {
		Cursor string `json:"cursor"`
	}
	if len(m.Params) > 0 {
		if err := json.Unmarshal(m.Params, &asked); err != nil {
			return nil, rpcErrorf(jsonrpc.InvalidParams, "%v", err)
		}
	}

	if asked.Cursor != "" {
		return nil, rpcErrorf(jsonrpc.InvalidParams, "unknown cursor %q: the list has only one page", asked.Cursor)
	}

	var items []json.RawMessage
	if k.method == skillsList {
		items = s.mergeSkills(ctx)
	} else {
		items = s.mergeLists(ctx, k)
	}

	if err := ctx.Err(); err != nil {
		return nil, err
	}

	return map[string]any{k.field: items}, nil
}

// list returns one list of the server, from the cache if possible.
func (b *backend) list(ctx context.Context, k kind) ([]json.RawMessage, error) {
	b.mu.Lock()
	known, ok := b.lists[k.method]
	b.mu.Unlock()

	if ok {
		return known, nil
	}

	r, err := b.connect(ctx)
	if err != nil {
		return nil, err
	}

	return b.listFrom(ctx, r, k)
}

// listFrom requests a list from the running server, and caches it.
func (b *backend) listFrom(ctx context.Context, r *serverConn, k kind) (_ []json.RawMessage, err error) {
	b.mu.Lock()
	changes := b.changes
	declared := k.isDeclaredIn(b.capabilities)
	b.mu.Unlock()

	items := []json.RawMessage{}

	if declared {
		ctx, cancel := context.WithTimeout(ctx, listTime)
		defer cancel()

		items, err = r.listAllPages(ctx, k)
		if err != nil {
			return nil, err
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.changes != changes {
		return items, nil
	}

	if b.lists == nil {
		b.lists = map[string][]json.RawMessage{}
	}

	b.lists[k.method] = items

	return items, nil
}

// listAllPages requests all pages of a list.
func (r *serverConn) listAllPages(ctx context.Context, k kind) ([]json.RawMessage, error) {
	items := []json.RawMessage{}

	seen := map[string]bool{}
	cursor := json.RawMessage(`{}`)

	for range maxPages {
		m, err := r.call(ctx, k.method, cursor)
		if err != nil {
			return nil, err
		}

		if e := errorOf(m); e != nil {
			if e.Code == jsonrpc.MethodNotFound {
				return items, nil // Templates are optional.
			}

			return nil, fmt.Errorf("%s: %s", k.method, m.Error)
		}

		var (
			page map[string]json.RawMessage
			part []json.RawMessage
		)

		if err := json.Unmarshal(m.Result, &page); err != nil {
			return nil, fmt.Errorf("%s: %w", k.method, err)
		}

		if raw := page[k.field]; len(raw) > 0 {
			if err := json.Unmarshal(raw, &part); err != nil {
				return nil, fmt.Errorf("%s: %w", k.method, err)
			}
		}

		items = append(items, part...)
		if len(items) > maxItems {
			return nil, fmt.Errorf("%s: more than %d", k.method, maxItems)
		}

		var next string
		if raw := page["nextCursor"]; len(raw) == 0 || json.Unmarshal(raw, &next) != nil || next == "" || seen[next] {
			return items, nil
		}

		seen[next] = true
		cursor = jsonrpc.Encode(map[string]string{"cursor": next})
	}

	return nil, fmt.Errorf("%s: more than %d pages", k.method, maxPages)
}
