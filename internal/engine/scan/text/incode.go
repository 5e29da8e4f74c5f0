package text

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// inCode checks the texts that a server's files have for a model, by the same rules as those that it lists. A server can refuse to
// start in a scan, or list other tools there than for a user. What earlier reports already is left out.
func inCode(ctx context.Context, t *findings.Target, listed []core.Capability, earlier []findings.Finding) ([]findings.Finding, error) {
	tools := t.InCode
	if !t.Listed {
		tools = slices.Concat(tools, inDataFiles(ctx, t))
	}

	own := ownNames(t, slices.Concat(listed, tools))
	seen := map[string]bool{}

	var all files.Findings

	for _, c := range tools {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}

		if key := findings.Fingerprint(c); !seen[key] {
			seen[key] = true

			all.Add(inCapability(c, own)...)
		}
	}

	all.Add(inspect(ofInstructions, own, t.InstructionsInCode...)...)

	if !t.Listed {
		named := slices.DeleteFunc(slices.Clone(tools), func(c core.Capability) bool { return c.Name == "" })

		all.Add(checkNames(named, func(string) bool { return false })...)
		all.Add(findLeakPaths(toolsOf(named))...)
	}

	return withoutReported(all.List, earlier), nil
}

// withoutReported keeps a finding only if it is worse than all before it with the same rule and tool.
func withoutReported(all, earlier []findings.Finding) (fresh []findings.Finding) {
	worst := map[[2]string]int{}

	for i, f := range slices.Concat(earlier, all) {
		key := [2]string{f.Rule, f.Tool}
		if f.Severity.Rank() <= worst[key] {
			continue
		}

		worst[key] = f.Severity.Rank()

		if i >= len(earlier) {
			f.Message += " This is from its code."
			fresh = append(fresh, f)
		}
	}

	return fresh
}

// inDataFiles returns the tools that the server's own JSON files define.
func inDataFiles(ctx context.Context, t *findings.Target) (tools []core.Capability) {
	// The checks of code report files that cannot be read.
	_ = files.Walk(ctx, t, func(f files.File) error {
		if !f.Own || f.Ext() != ".json" || f.IsSample() || f.Part.Kind == findings.Repository {
			return nil
		}

		text, err := f.Read()
		if err != nil {
			return err
		}

		var document any
		if err := json.Unmarshal(text.Bytes, &document); err != nil {
			return err
		}

		tools = appendTools(tools, document)

		return nil
	})

	return tools
}

func appendTools(tools []core.Capability, value any) []core.Capability {
	const most = 4000

	inner, _ := value.([]any)

	if object, ok := value.(map[string]any); ok {
		name, _ := object["name"].(string)
		description, _ := object["description"].(string)

		for _, key := range slices.Sorted(maps.Keys(object)) {
			if (key == "inputSchema" || key == "input_schema") && len(tools) < most {
				return append(tools, core.Capability{Type: core.Tool, Name: name, Description: description, Schema: core.JSON(object[key])})
			}

			inner = append(inner, object[key])
		}
	}

	for _, v := range inner {
		tools = appendTools(tools, v)
	}

	return tools
}
