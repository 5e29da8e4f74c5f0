package manifest

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest/jsonc"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// Example shows how a server is used. It has at most one of Tool, Resource, and Prompt.
type Example struct {
	Request   string          `json:"request,omitempty"` // Request is what a user asks their assistant.
	Tool      string          `json:"tool,omitempty"`
	Resource  string          `json:"resource,omitempty"` // Resource is a URI.
	Prompt    string          `json:"prompt,omitempty"`
	Arguments json.RawMessage `json:"arguments,omitempty"`
	Result    string          `json:"result,omitempty"` // Result is a text that the result contains.
	Skip      bool            `json:"skip,omitempty"`   // Skip keeps mcpm test from running it.
}

// Limits for examples. The texts are counted in characters.
const (
	MaxExamples    = 100
	MaxRequest     = 500
	MaxExampleText = 4000
)

// Target returns the type and the name or URI of what an example uses. The name is "" for a request alone.
func (e Example) Target() (core.CapabilityType, string) {
	switch {
	case e.Resource != "":
		return core.Resource, e.Resource
	case e.Prompt != "":
		return core.Prompt, e.Prompt
	}

	return core.Tool, e.Tool
}

// Uses reports whether an example is about a capability. A template stands for all URIs that start like it.
func (e Example) Uses(c core.Capability) bool {
	kind, name := e.Target()
	if start, _, isTemplate := strings.Cut(c.URI, "{"); kind == core.Resource && isTemplate {
		return c.Type == kind && strings.HasPrefix(name, start)
	}

	return c.Type == kind && name == cmp.Or(c.URI, c.Name)
}

func (v *validator) examples() {
	if n := len(v.m.Examples); n > MaxExamples {
		v.fail(CodeTooMany, "examples", "%d examples; at most %d are allowed", n, MaxExamples)
		return
	}

	var declared []core.Capability
	if len(v.m.Examples) > 0 {
		declared = CapabilitiesOf(v.m)
	}

	for i, e := range v.m.Examples {
		at := jsonc.Index("examples", i)
		kind, name := e.Target()

		v.length(at+".request", e.Request, MaxRequest)
		v.length(at+"."+string(kind), name, MaxRequest)
		v.length(at+".arguments", string(e.Arguments), MaxExampleText)
		v.length(at+".result", e.Result, MaxExampleText)

		switch {
		case len(e.Tool)+len(e.Resource)+len(e.Prompt) > len(name):
			v.fail(CodeValue, at, "use only one of tool, resource, and prompt")
		case name == "" && (strings.TrimSpace(e.Request) == "" || len(e.Arguments) > 0):
			v.fail(CodeRequired, at, "an example needs a request, or a tool, resource, or prompt for its arguments")
		case len(e.Arguments) > 0 && (kind == core.Resource || json.Unmarshal(e.Arguments, new(map[string]any)) != nil):
			v.fail(CodeValue, at+".arguments", "must be an object, and only tools and prompts have one")
		case name != "" && kind != core.Resource && len(declared) > 0 && !slices.ContainsFunc(declared, e.Uses):
			v.warn(CodeName, at+"."+string(kind), "the server declares no %s %s", kind, human.Quote(name))
		}
	}
}
