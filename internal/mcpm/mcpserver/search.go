package mcpserver

import (
	"cmp"
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/human"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

const (
	defaultLimit   = 10
	maxFound       = 20
	maxDescription = 160 // maxDescription is in bytes, in a summary.
)

type searchIn struct {
	Query string `json:"query" jsonschema:"the task, or keywords"`
	Limit int    `json:"limit,omitempty" jsonschema:"number of results, 1 to 20 (default 10)"`
}

// summary has the fields of a search result that a model needs to choose a server.
type summary struct {
	Query     string `json:"query"`
	Corrected string `json:"corrected,omitempty"`
	Notice    string `json:"notice,omitempty"`
	Total     int64  `json:"total"`
	Servers   []struct {
		Name        string       `json:"name"`
		Title       string       `json:"title,omitempty"`
		Description string       `json:"description"`
		Version     string       `json:"version"`
		State       core.State   `json:"state"`
		Packages    []string     `json:"packageTypes,omitempty"`
		Tools       int          `json:"tools"`
		Installs    int64        `json:"installs"`
		Origin      string       `json:"origin,omitempty"`
		Verdict     core.Verdict `json:"verdict,omitzero"`
	} `json:"servers"`
}

// search returns a summary as text, which costs tokens, and all fields as structured content for programs.
func (t *Tools) search(ctx context.Context, _ *mcp.CallToolRequest, in searchIn) (*mcp.CallToolResult, any, error) {
	limit := cmp.Or(in.Limit, defaultLimit)
	if limit < 1 || limit > maxFound {
		return nil, nil, core.Errorf(core.Invalid, "limit is %d; it must be 1 to %d", limit, maxFound)
	}

	all, err := t.runJSON(ctx, "search", "--limit", strconv.Itoa(limit), "--", in.Query)
	if err != nil {
		return nil, nil, err
	}

	var short summary
	if err := json.Unmarshal(all, &short); err != nil {
		return nil, nil, err
	}

	for i, s := range short.Servers {
		short.Servers[i].Description = human.Shorten(strings.Join(strings.Fields(s.Description), " "), maxDescription)
	}

	text, err := json.Marshal(short)

	return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: string(text)}}}, all, err
}
