package flow

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/files"
	"github.com/mcphub/mcphub/internal/engine/scan/flow/syntax"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
)

const (
	commandInjection  = "command-injection"
	optionInjection   = "option-injection"
	pathTraversal     = "path-traversal"
	sqlInjection      = "sql-injection"
	ssrf              = "ssrf"
	codeInjection     = "code-injection"
	deserialization   = "unsafe-deserialization"
	secretInLog       = "secret-in-log"
	secretInResult    = "secret-in-result"
	unauthenticated   = "unauthenticated-http"
	allAddresses      = "all-interfaces"
	anyOrigin         = "any-origin"
	linkEscape        = "link-escape"
	urlTraversal      = "url-traversal"
	uncheckedRedirect = "unchecked-redirect"
)

// AlsoOthers starts the last sentence of a finding that stands for several tools.
const AlsoOthers = " The same holds for "

var advice = map[string]string{
	commandInjection:  "Start a fixed program with a list of arguments, without a shell.",
	optionInjection:   `Put "--" before the value, or refuse values that start with a dash.`,
	pathTraversal:     "Resolve the path, and check that it starts with the directory and a separator.",
	sqlInjection:      "Pass values as parameters, and choose names from a fixed list.",
	ssrf:              "Compare the host with a fixed list, or say in the description that the tool fetches any URL.",
	codeInjection:     "Parse the value instead of running it.",
	deserialization:   "Use a format that only has data, such as JSON.",
	secretInLog:       "Log only whether the secret is set.",
	secretInResult:    "Leave the secret out of results and errors.",
	unauthenticated:   "Require a token in each request.",
	allAddresses:      "Listen on 127.0.0.1 unless the user asks for another address.",
	anyOrigin:         "Refuse requests whose Host or Origin is not on a fixed list, or require a token.",
	linkEscape:        "Follow the links in the path before comparing it with the directory.",
	urlTraversal:      "Encode the value as one segment of the path.",
	uncheckedRedirect: "Turn redirects off, or check the address of each.",
}

type place struct {
	file *syntax.File
	node *syntax.Node
}

type flaw struct {
	place

	kind, what, tool string
	secret           string // secret is the name of the secret that is logged or shown.
	severity         core.Risk
	power            purpose.Kind // power is what the tool has to declare for this to be no flaw.
	anyPath          bool
	restricted       bool // A request is not meant for any host: the code looks at the host, or sends a secret.
	unrooted         bool // The code joins the path to no directory.

	argument  []string
	needs     hazard
	validates bool
	guarded   bool // The code has checked the argument, but not well enough.
}

// report has the results of the analysis.
type report struct {
	found      []flaw
	noted      map[string]bool
	examined   map[place]bool
	listeners  []listening
	secrets    map[string]*source
	contents   map[string]value // contents has the arguments that chose a file or an address, by the ref of what was read from there.
	opened     map[string]bool  // opened has the names of secrets that the code opens, so that they are only paths.
	leak       flaw
	statements int // statements counts the SQL statements that have arrived at a driver.
	withstood  map[findings.Attempt]bool
	rewords    bool // The server makes its own messages from the responses in errors.
	redacts    bool // A logger of the server removes secrets.
}

func (m *machine) note(f flaw) {
	key := fmt.Sprintf("%p %s %s %q %s", f.node, f.kind, f.tool, f.argument, f.what)
	if m.run != nil && m.run.tool == "" {
		key += " for any tool"
	}

	if !m.noted[key] && len(m.found) < 20*maxItems {
		m.noted[key] = true
		m.found = append(m.found, f)
	}
}

// add records that an argument reaches a sink, if it can have what the sink needs.
func (m *machine) add(c *call, t taint, needs hazard, f flaw) {
	f.needs = t.hazards & needs
	if f.needs != 0 {
		f.place = place{m.scope.file, c.node}
		f.tool = m.toolOf(t.run)
		f.argument = append([]string{}, t.path()...)
		f.validates = t.run.validates
		f.guarded = m.known.of(t.source)&needs != 0 || (f.kind == commandInjection && f.needs != needs)

		// The analysis can have misread a check, or taken a way that no value takes. Only running the code may then call it a
		// severe flaw.
		switch {
		case f.severity != core.Low && t.isScreened(f.needs):
			f.severity = core.Low
			f.what = f.what + ", unless the check that only some branches have always applies"
		case f.severity != core.Low && f.kind != ssrf && m.known.of(t.source)&unlisted != 0:
			f.severity = core.Low
			f.what = f.what + ", if the server has stored something under such a value"
		case f.guarded && f.severity == core.High:
			f.severity = core.Medium
			f.what = f.what + ", and the check before that lets some harmful values pass"
		}

		m.note(f)
	}
}

// judged is a finding before it gets its place.
type judged struct {
	findings.Finding
	flaw
}

// judge compares a flaw with what the tool says about itself. It returns false if the flaw should not be reported.
func (m *machine) judge(f flaw, listed map[string]core.Capability) (findings.Finding, bool) {
	found := findings.Finding{
		Rule:       "flow/" + f.kind,
		Severity:   f.severity,
		Confidence: findings.Likely,
		Message:    f.what,
		Advice:     advice[f.kind],
	}
	found.Tool = strings.ReplaceAll(f.tool, hole, "*")

	if f.argument == nil {
		return found, !m.opened[f.secret]
	}

	d := cmp.Or(m.definitions[f.tool], &definition{})
	argument := strings.Join(f.argument, ".")

	declared := d.schema
	for _, name := range f.argument {
		declared = declared.field(name)
	}

	// Code that serves several tools can read arguments that this one does not have.
	if len(f.argument) > 0 && d.schema != nil && len(d.schema.fields) > 0 && d.schema.fields[f.argument[0]] == nil {
		return found, false
	}

	tool := listed[f.tool]
	if tool.Name == "" && len(f.argument) > 0 {
		about := map[string]any{f.argument[len(f.argument)-1]: map[string]string{"description": cmp.Or(declared, &schema{}).about}}
		tool = core.Capability{Name: f.tool, Description: d.description}
		tool.Schema, _ = json.Marshal(map[string]any{"properties": about}) // Maps of texts always encode.
	}

	found.Message = fmt.Sprintf("The argument %q %s.", argument, f.what)
	if argument == "" {
		found.Message = "An argument " + f.what + "."
	}

	// A check of a path without a directory only keeps out some places, and is no sign that the others were meant to be closed.
	confines := f.anyPath && f.guarded && !f.unrooted

	limited := f.needs&^declared.excluded() == 0
	switch {
	case limited && (f.validates || f.severity != core.High),
		f.tool == "" && slices.ContainsFunc(m.found, func(named flaw) bool { return named.node == f.node && named.tool != "" }):
		return found, false
	case limited:
		found.Severity = core.Low
		found.Confidence = findings.Possible
		found.Message += " Its schema allows no harmful value, but this SDK does not enforce schemas."
	case f.power != "" && purpose.Declares(tool, argument, f.power) && !confines:
		return purpose.Finding("flow", f.power, f.tool, argument), true
	case f.kind == pathTraversal && !f.guarded && purpose.TakesAbsolutePath(tool, argument):
		return purpose.Finding("flow", purpose.Path, f.tool, argument), true
	case f.anyPath && !confines && !purpose.Promises(tool, argument, f.power):
		found.Severity = core.Low
	case f.power == purpose.Fetch && !f.guarded && !f.restricted && purpose.TakesAddress(tool, argument) && !purpose.CallsBack(tool, argument):
		found.Severity = core.Low
	case f.file.Minified:
		found.Severity = core.Low
		found.Confidence = findings.Possible
		found.Message += " The code is minified, so a check may have been missed."
	case m.withstood[findings.Attempt{Tool: f.tool, Input: argument, Kind: f.kind, File: f.file.Path}]:
		found.Severity = core.Low
		found.Confidence = findings.Possible
		found.Message += " In the running server, no harmful value got there."
	}

	return found, true
}

// withoutUnrelatedTools returns the flaws, except those of tools that do not declare the argument and only seem to share the code
// of a tool that does.
func (m *machine) withoutUnrelatedTools() []flaw {
	type use struct {
		node     *syntax.Node
		argument string
	}

	declares := func(f flaw) bool {
		d := m.definitions[f.tool]
		return d != nil && d.schema != nil && d.schema.fields[f.argument[0]] != nil
	}

	owned := map[use]bool{}

	for _, f := range m.found {
		if len(f.argument) > 0 && declares(f) {
			owned[use{f.node, f.argument[0]}] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(m.found), func(f flaw) bool {
		return len(f.argument) > 0 && owned[use{f.node, f.argument[0]}] && !declares(f) && m.definitions[f.tool] != nil && m.definitions[f.tool].schema != nil
	})
}

// results returns one finding for each tool and kind, and one for all tools that share a line.
func (m *machine) results(listed map[string]core.Capability) (all []findings.Finding) {
	var kept []judged

	mighty := map[string]bool{}
	open := map[string]bool{}

	for _, f := range m.withoutUnrelatedTools() {
		if found, ok := m.judge(f, listed); ok {
			kept = append(kept, judged{found, f})
			open[f.tool] = open[f.tool] || (f.unrooted && found.Severity == core.Low && found.Confidence != findings.Possible)
			mighty[f.tool] = mighty[f.tool] || (found.Capability && (f.kind == commandInjection || f.kind == codeInjection))
		}
	}

	for i, j := range kept {
		if j.kind == pathTraversal && j.tool != "" && open[j.tool] { // It adds nothing to a tool that also takes any path as it is.
			kept[i].Severity = core.Low
		}
	}

	slices.SortStableFunc(kept, func(a, b judged) int { return b.Severity.Rank() - a.Severity.Rank() })

	seen := map[string]bool{}
	at := map[string]int{}
	others := map[int]int{}

	for _, j := range kept {
		// A tool that runs anything gains nothing from a further way in.
		if mighty[j.tool] && !j.Capability && j.argument != nil {
			continue
		}

		ofTool := j.Rule + " " + cmp.Or(j.tool, j.Message)
		ofLine := fmt.Sprintf("%s %p", j.Rule, j.node)
		if j.kind == secretInResult { // It usually comes from one helper, and only the handlers differ.
			ofLine = j.Rule + " " + j.secret
		}

		if seen[ofTool] {
			continue
		}

		seen[ofTool] = true

		if i, shared := at[ofLine]; shared {
			others[i]++
		} else {
			at[ofLine] = len(all)
			all = append(all, files.Text{File: j.file.File, Bytes: []byte(j.file.Text)}.At(j.Finding, j.node.At))
		}
	}

	for i, n := range others {
		if all[i].Tool != "" {
			all[i].Message += AlsoOthers + core.Plural(n, "other tool") + "."
		}
	}

	return all
}
