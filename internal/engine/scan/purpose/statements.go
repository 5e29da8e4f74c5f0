package purpose

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// statements returns the name and the description of a tool, and the description of its argument, in lower case.
func statements(tool core.Capability, argument string) []string {
	general, own := descriptions(tool, argument)
	return []string{words(tool.Name), strings.ToLower(general), strings.ToLower(own)}
}

// descriptions returns what a tool says about itself and about an argument, each on one line.
func descriptions(tool core.Capability, argument string) (general, own string) {
	const longest = 2000

	oneLine := func(text string) string { return strings.Join(strings.Fields(text[:min(len(text), longest)]), " ") }

	name := argument[strings.LastIndexByte(argument, '.')+1:]
	general, own = splitDocstring(tool.Description[:min(len(tool.Description), 4*longest)], name)

	return oneLine(general), oneLine(cmp.Or(propertyDescription(tool.Schema, name), own))
}

var (
	argumentsHeading = lazyregexp.New(`(?i)^[#* ]*(?:args|arguments|param(?:eter)?s|参数)\W*$`)
	argumentEntry    = lazyregexp.New("^(?:[-*] |:param )?[`*]*(\\w+)[`*]* ?(?:\\([^)]*\\))? ?[:：] ?(.*)")
)

// splitDocstring separates what a description says about the tool from its entry for one argument, and drops the entries for
// the others. Python's SDK leaves them all in the description.
func splitDocstring(text, argument string) (general, own string) {
	var parts [2]strings.Builder

	listed := false
	entry := ""

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)

		m := argumentEntry.FindStringSubmatch(line)
		switch {
		case argumentsHeading.MatchString(line):
			listed = true
			entry = ""
			continue
		case line == "":
			listed = listed && entry == ""
			entry = ""
		case m != nil && (listed || strings.HasPrefix(line, ":param ")):
			entry = m[1]
			line = m[2]
		}

		switch entry {
		case "":
			parts[0].WriteString(line + " ")
		case argument:
			parts[1].WriteString(line + " ")
		}
	}

	return parts[0].String(), parts[1].String()
}

// propertyDescription returns the description of the first property with a name.
func propertyDescription(schema json.RawMessage, name string) string {
	type node struct {
		Description string
		Properties  map[string]*node
		Items       *node
		AnyOf       []*node
		Defs        map[string]*node `json:"$defs"`
	}

	root := &node{}
	_ = json.Unmarshal(schema, root) // The fields that could be decoded are enough.

	for queue := []*node{root}; len(queue) > 0; queue = queue[1:] {
		if n := queue[0]; n != nil {
			if p := n.Properties[name]; p != nil {
				return p.Description
			}

			for _, children := range []map[string]*node{n.Properties, n.Defs} {
				for _, key := range slices.Sorted(maps.Keys(children)) {
					queue = append(queue, children[key])
				}
			}

			queue = append(append(queue, n.Items), n.AnyOf...)
		}
	}

	return ""
}

// withoutChoices removes what a description says about a missing argument, and about places that the caller chooses. Neither is a
// limit.
func withoutChoices(text string) string { return choices.ReplaceAllString(text, "") }

var choices = lazyregexp.New(`\b(?:defaults?(?::| to\b| is\b)|if (?:omitted|not (?:provided|given|set|specified)))[^.;)]*|` +
	`\b(?:in|inside|within|under|from) (?:an?|any|the (?:given|specified|provided|chosen)) \w+|` +
	`\bpath (?:to|of) (?:the |an? |your )?(?:\S+ )?(?:workspace|vault)\b|\brelative to (?:the )?(?:current|working|cwd)`)
