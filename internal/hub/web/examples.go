package web

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/hub/web/describe"
)

// quickExamples is how many requests the quick start has. The others are shown with their tools.
const quickExamples = 3

// examples returns the publisher's examples, and then those that the hub has added.
func (v *serverView) examples() []manifest.Example {
	return slices.Concat(v.Manifest.Examples, v.Profile.Requests, v.Profile.Examples)
}

// requests returns the examples for the quick start.
func (v *serverView) requests() []manifest.Example {
	list, _ := core.First(slices.DeleteFunc(v.examples(), func(e manifest.Example) bool { return e.Request == "" }), quickExamples)
	return list
}

func (v *serverView) examplesOf(c core.Capability) []manifest.Example {
	return slices.DeleteFunc(v.examples(), func(e manifest.Example) bool { return !e.Uses(c) })
}

// exampleOf returns the publisher's first example for a capability, or one with placeholders.
func (v *serverView) exampleOf(c core.Capability) manifest.Example {
	if i := slices.IndexFunc(v.Manifest.Examples, func(e manifest.Example) bool { return e.Uses(c) }); i >= 0 {
		return v.Manifest.Examples[i]
	}

	return describe.Blank(c)
}

// firstCall returns an example command for a server without examples. It only suggests a tool that is marked read-only.
func (v *serverView) firstCall() string {
	for _, c := range v.Version.Capabilities {
		if c.Type == core.Tool && len(c.Schema) > 0 && c.Annotations != nil && c.Annotations.ReadOnly {
			return describe.Call(v.Server.Name, describe.Blank(c))
		}
	}

	return ""
}

// resultLabel returns the label for an example's result, and says if the result came from the hub's sandbox.
func (v *serverView) resultLabel(e manifest.Example) string {
	kind, _ := e.Target()
	label := map[core.CapabilityType]string{core.Tool: "Result", core.Resource: "Content", core.Prompt: "Template"}[kind]

	if !slices.ContainsFunc(v.Manifest.Examples, func(own manifest.Example) bool { return own.Result == e.Result }) {
		label += ", as the server sent it in this hub's sandbox"
	}

	return label
}
