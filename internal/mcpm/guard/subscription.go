package guard

import (
	"encoding/json"
	"slices"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/mcpm/guard/pins"
)

// subscribesToToolChanges returns whether a request subscribes to changes of the tools.
func subscribesToToolChanges(line []byte) bool {
	var p struct {
		Params struct {
			Notifications struct {
				Tools bool `json:"toolsListChanged"`
			} `json:"notifications"`
		} `json:"params"`
	}

	return json.Unmarshal(line, &p) == nil && p.Params.Notifications.Tools
}

// listsChanged tells the client to list the tools again, and the other kinds that are given. A client of the newest protocol gets one notification for each of its
// subscriptions, with the ID of the subscribing request.
func (g *Guard) listsChanged(kinds []pins.Kind) error {
	const method = "notifications/tools/list_changed"

	var lines [][]byte

	g.mu.Lock()
	if g.clientMeta == nil {
		lines = append(lines, (&jsonrpc.Message{Method: method}).Line())
	}

	if g.clientMeta == nil && slices.Contains(kinds, pins.Prompts) {
		lines = append(lines, (&jsonrpc.Message{Method: "notifications/prompts/list_changed"}).Line())
	}

	if g.clientMeta == nil && (slices.Contains(kinds, pins.Templates) || slices.Contains(kinds, pins.Skills)) {
		lines = append(lines, (&jsonrpc.Message{Method: "notifications/resources/list_changed"}).Line())
	}

	for _, r := range g.pending {
		if g.clientMeta != nil && r.listens {
			params := jsonrpc.Encode(map[string]any{"_meta": map[string]any{jsonrpc.MetaSubscription: r.id}})
			lines = append(lines, (&jsonrpc.Message{Method: method, Params: params}).Line())
		}
	}
	g.mu.Unlock()

	for _, line := range lines {
		if err := g.client.line(line); err != nil {
			return err
		}
	}

	return nil
}
