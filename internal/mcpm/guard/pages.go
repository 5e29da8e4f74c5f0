package guard

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

const methodNotFound = -32601

// ownParams returns the params that every request of the guard has.
func (g *Guard) ownParams() map[string]any {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.clientMeta == nil {
		return map[string]any{}
	}

	return map[string]any{"_meta": g.clientMeta}
}

// listAll requests every page of a list from the server, and returns all items.
func (g *Guard) listAll(ctx context.Context, list pins.List) ([]json.RawMessage, error) {
	var all []json.RawMessage

	params := g.ownParams()
	seen := map[string]bool{}

	for range maxPages {
		e, err := g.call(ctx, &g.server, g.serverPrefix, list.Method, params)
		if err != nil {
			return nil, err
		}

		var failed struct {
			Error *struct {
				Code    int    `json:"code"`
				Message string `json:"message"`
			} `json:"error"`
		}
		if json.Unmarshal(e.line, &failed) == nil && failed.Error != nil {
			if failed.Error.Code == methodNotFound {
				return all, nil // The server has none.
			}

			return nil, fmt.Errorf("%s failed: %.200s", list.Method, escapeInvisible(failed.Error.Message))
		}

		_, _, items, next, err := parseList(e.line, list.Field)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", list.Method, err)
		}

		all = append(all, items...)
		if len(all) > maxTools {
			return nil, fmt.Errorf("it lists more than %d %ss", maxTools, list.Kind.Noun())
		}

		if next == "" || seen[next] { // Some servers repeat a cursor for ever.
			return all, nil
		}

		seen[next] = true
		params["cursor"] = next
	}

	return nil, fmt.Errorf("its list of %ss has more than %d pages", list.Kind.Noun(), maxPages)
}

// page is a page of the list of tools that a client requested.
type page struct {
	before string // before is the cursor of the previous page. It is "" for the first page.
	tools  []string
}

// repeatsPage records a page, and reports whether its next cursor points back to this page or an earlier one. A client would
// follow such a cycle forever.
func (g *Guard) repeatsPage(cursor, next string, tools []json.RawMessage) bool {
	names := make([]string, len(tools))
	for i, t := range tools {
		names[i] = pins.Tools.NameOf(t)
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if g.pageOf == nil || len(g.pageOf) >= maxPages {
		g.pageOf = map[string]*page{}
	}

	if g.pageOf[cursor] == nil {
		g.pageOf[cursor] = &page{}
	}

	g.pageOf[cursor].tools = names

	for at := cursor; at != ""; at = g.pageOf[at].before {
		if at == next {
			return true
		}
	}

	if g.pageOf[next] == nil {
		g.pageOf[next] = &page{before: cursor}
	}

	return false
}

// withoutRepeatedTools removes the tools that earlier pages had. Models reject a list that has a tool twice.
func (g *Guard) withoutRepeatedTools(cursor string, tools []json.RawMessage) []json.RawMessage {
	g.mu.Lock()
	defer g.mu.Unlock()

	known := map[string]bool{}

	for at := cursor; at != ""; {
		at = g.pageOf[at].before
		for _, name := range g.pageOf[at].tools {
			known[name] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(tools), func(t json.RawMessage) bool { return known[pins.Tools.NameOf(t)] })
}
