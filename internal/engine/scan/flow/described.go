package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/format/findings"
)

const (
	maxDescribed   = 8 * maxItems
	maxSchemaDepth = 6
)

// describedTool is one description of a tool. Code can have several for a name, and choose one when it runs.
type describedTool struct {
	name string
	definition
}

// placeholders removes what stands for the unknown parts of a text.
var placeholders = strings.NewReplacer(hole, " ", chosen, " ", current, " ")

// addDescribed adds the texts that the code has for a model to the target: those that the analysis came across, and those that
// are spelled out in places that it did not reach.
func (m *machine) addDescribed(t *findings.Target, sources []*syntax.File) {
	written := readLiterals(sources)

	for _, tool := range slices.Concat(m.described, written.tools) {
		if len(t.InCode) == maxDescribed {
			break
		}

		s := tool.schema
		if known := m.definitions[tool.name]; known != nil { // The signature of a function is only known after it was called.
			s = s.and(known.schema)
		}

		budget := maxItems

		t.InCode = append(t.InCode, core.Capability{
			Type:        core.Tool,
			Name:        strings.TrimSpace(placeholders.Replace(tool.name)),
			Description: written.complete(tool.description),
			Schema:      core.JSON(written.describeSchema(s, 0, &budget)),
		})
	}

	t.InstructionsInCode = append(t.InstructionsInCode, written.instructions...)
}

// literals are the texts that source files spell out.
type literals struct {
	variables    map[string]*syntax.Node // variables has the first value that the current file assigns to each name.
	long         []string
	tools        []describedTool
	instructions []string
}

func readLiterals(sources []*syntax.File) *literals {
	l := &literals{}

	for _, f := range sources {
		if f.Root == nil {
			continue
		}

		l.variables = map[string]*syntax.Node{}

		walkNodes(f.Root, l.noteVariable)
		walkNodes(f.Root, l.noteTexts)
	}

	return l
}

func walkNodes(n *syntax.Node, visit func(*syntax.Node)) {
	visit(n)

	for _, kid := range slices.Concat(n.Decorators, n.Kids) {
		walkNodes(kid, visit)
	}
}

func (l *literals) noteVariable(n *syntax.Node) {
	assigns := n.Op == syntax.Assign || n.Op == syntax.Declare || n.Op == syntax.Local
	if assigns && len(n.Kids) == 2 && n.Kids[0].Op == syntax.Name && l.variables[n.Kids[0].Text] == nil {
		l.variables[n.Kids[0].Text] = n.Kids[1]
	}
}

// noteTexts records an object that describes a tool, a prompt, or a resource, the instructions of a server, and long texts.
func (l *literals) noteTexts(n *syntax.Node) {
	if len(l.tools)+len(l.instructions) >= maxDescribed {
		return
	}

	fields := map[string]*syntax.Node{}

	for _, kid := range n.Kids {
		if kid.Op == syntax.Pair && len(kid.Kids) == 2 {
			fields[strings.ToLower(strings.ReplaceAll(kid.Kids[0].Text, "_", ""))] = kid.Kids[1]
		}

		if !isText(n) && isText(kid) && len(kid.Source) > maxText/4 && len(l.long) < maxItems {
			l.long = append(l.long, l.textOf(kid))
		}
	}

	shape := cmp.Or(fields["inputschema"], fields["parameters"], fields["argsschema"], fields["mimetype"], fields["uritemplate"])
	if fields["description"] != nil && shape != nil {
		l.tools = append(l.tools, describedTool{l.textOf(fields["name"]), definition{description: l.textOf(fields["description"])}})
	}

	if n.Op == syntax.Call && len(n.Kids) > 0 && makesServer(n.Kids[0]) {
		l.noteInstructions(n)
	}
}

func makesServer(callee *syntax.Node) bool {
	return strings.HasSuffix(callee.Text, "Server") || strings.HasSuffix(callee.Text, "MCP")
}

// noteInstructions reads an option of the call that makes a server. Other libraries have options with this name for other models.
func (l *literals) noteInstructions(call *syntax.Node) {
	for _, arg := range call.Kids[1:] {
		if arg.Op == syntax.Call && len(arg.Kids) == 2 && arg.Kids[0].Text == "WithInstructions" {
			l.instructions = append(l.instructions, l.textOf(arg.Kids[1]))
		}

		for _, option := range append([]*syntax.Node{arg}, arg.Kids...) {
			if option.Op == syntax.Pair && len(option.Kids) == 2 && strings.EqualFold(option.Kids[0].Text, "instructions") {
				l.instructions = append(l.instructions, l.textOf(option.Kids[1]))
			}
		}
	}
}

func isText(n *syntax.Node) bool {
	return n.Op == syntax.String || n.Op == syntax.Concat || n.Op == syntax.List || (n.Op == syntax.Binary && n.Text == "+")
}

// textOf returns the texts that an expression joins, also those of its variables and of both branches of a condition.
func (l *literals) textOf(n *syntax.Node) string { return l.join(n, map[*syntax.Node]bool{}) }

func (l *literals) join(n *syntax.Node, seen map[*syntax.Node]bool) string {
	if n == nil || seen[n] || len(seen) > 4*maxItems {
		return ""
	}

	seen[n] = true

	var parts []*syntax.Node

	separator := " "

	switch {
	case n.Op == syntax.String:
		return n.Text
	case n.Op == syntax.Name:
		return l.join(l.variables[n.Text], seen)
	case n.Op == syntax.List:
		parts = n.Kids
	case isText(n):
		parts = n.Kids
		separator = ""
	case n.Op == syntax.If && len(n.Kids) > 0:
		parts = n.Kids[1:]
	case n.Op == syntax.Call && len(n.Kids) > 0 && slices.Contains(textFunctions, n.Kids[0].Text):
		parts = slices.Concat(n.Kids[0].Kids, n.Kids[1:])
	}

	var texts []string

	for _, part := range parts {
		if text := l.join(part, seen); text != "" {
			texts = append(texts, text)
		}
	}

	return strings.Join(texts, separator)
}

// textFunctions return about the text that they get.
var textFunctions = []string{"join", "trim", "strip", "dedent", "cleandoc", "format"}

// complete adds the rest to a text that the analysis has shortened, so that padding hides nothing.
func (l *literals) complete(text string) string {
	const enough = 40 // enough bytes identify a text.

	whole := placeholders.Replace(text)
	if len(text) < maxText/2 {
		return whole
	}

	kept := strings.Join(strings.Fields(whole), "")

	for _, long := range l.long {
		start := strings.Join(strings.Fields(long[:min(len(long), maxText/8)]), "")
		if start != "" && strings.Contains(kept, start[:min(len(start), enough)]) {
			whole += "\n" + long
		}
	}

	return strings.ToValidUTF8(whole, "")
}

// describeSchema returns the names and descriptions in a schema as JSON Schema. A schema can contain itself.
func (l *literals) describeSchema(s *schema, depth int, budget *int) map[string]any {
	described := map[string]any{}
	if s == nil || depth > maxSchemaDepth || *budget == 0 {
		return described
	}

	*budget--

	properties := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(s.fields)) {
		properties[placeholders.Replace(name)] = l.describeSchema(s.fields[name], depth+1, budget)
	}

	described["description"] = l.complete(s.about)
	described["properties"] = properties

	return described
}
