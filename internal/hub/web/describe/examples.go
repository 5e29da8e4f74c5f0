package describe

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

// topFields returns the inputs that are not part of another one.
func topFields(c core.Capability) (fields []capability.Field) {
	for _, f := range capability.Fields(c.Schema) {
		if !strings.ContainsAny(f.Name, ".[") {
			fields = append(fields, f)
		}
	}

	return fields
}

// Signature returns a text such as "query(sql: string, limit?: integer)", or the URI of a resource.
func Signature(c core.Capability) string {
	if c.Type == core.Resource || c.Type == core.Skill {
		return cmp.Or(c.URI, c.Name)
	}

	var required, optional []string

	for _, f := range topFields(c) {
		if kind := cmp.Or(f.Type, "string"); f.Required {
			required = append(required, f.Name+": "+kind)
		} else {
			optional = append(optional, f.Name+"?: "+kind)
		}
	}

	if len(c.Schema) == 0 && c.Type == core.Tool { // Its inputs are unknown.
		return c.Name
	}

	return c.Name + "(" + strings.Join(append(required, optional...), ", ") + ")"
}

// Blank returns an example with a placeholder for each required input.
func Blank(c core.Capability) manifest.Example {
	values := map[string]any{}

	for _, f := range topFields(c) {
		if f.Required {
			values[f.Name] = placeholder(f)
		}
	}

	var arguments json.RawMessage
	if len(values) > 0 {
		arguments = core.JSON(values)
	}

	switch c.Type {
	case core.Resource, core.Skill:
		return manifest.Example{Resource: cmp.Or(c.URI, c.Name)}
	case core.Prompt:
		return manifest.Example{Prompt: c.Name, Arguments: arguments}
	default:
		return manifest.Example{Tool: c.Name, Arguments: arguments}
	}
}

func placeholder(f capability.Field) any {
	kind, _, _ := strings.Cut(f.Type, " ")
	switch kind {
	case "number", "integer":
		return 1
	case "boolean":
		return false
	case "array":
		return []any{}
	case "object":
		return map[string]any{}
	}

	if len(f.Choices) > 0 {
		return strings.Trim(f.Choices[0], `"`)
	}

	return strings.ToUpper(f.Name)
}

// Request returns the JSON-RPC request for an example.
func Request(e manifest.Example) string {
	type params struct {
		Name      string          `json:"name,omitempty"`
		URI       string          `json:"uri,omitempty"`
		Arguments json.RawMessage `json:"arguments,omitempty"`
	}

	kind, _ := e.Target()
	method := map[core.CapabilityType]string{core.Tool: "tools/call", core.Resource: "resources/read", core.Prompt: "prompts/get"}[kind]

	m := jsonrpc.Message{
		ID:     []byte("1"),
		Method: method,
		Params: jsonrpc.Encode(params{e.Tool + e.Prompt, e.Resource, e.Arguments}),
	}

	return capability.Pretty(m.Line())
}

// Call returns the mcpm command for an example of a tool, or "". People paste it into a shell, so there is no command for a tool
// name that needs quoting or looks like a flag.
func Call(server core.Name, e manifest.Example) string {
	if e.Tool == "" || e.Tool[0] == '-' || shell.Quote(e.Tool) != e.Tool {
		return ""
	}

	command := "mcpm call " + server.String() + " " + e.Tool
	if len(e.Arguments) > 0 {
		command += " " + shell.QuotePOSIX(progress.Clean(strings.TrimSpace(string(core.JSON(e.Arguments)))))
	}

	return command
}
