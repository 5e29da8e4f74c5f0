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

var advice = map[string]string{
	commandInjection:  "Start a fixed program with a list of arguments, without a shell.",
	optionInjection:   `Put "--" before the value, or refuse values that start with a dash.`,
	pathTraversal:     "Resolve the path, and check that it starts with the directory and a separator.",
	sqlInjection:      "Pass values as parameters, and choose names from a fixed list.",
	ssrf:              "Compare the host with a fixed list, or refuse private addresses.",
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
	whole     bool   // Nothing stands before or after the argument.
	guarded   bool   // The code has checked the argument, but not well enough.
	doubtful  bool   // Code that the analysis has not seen can make it harmless.
	bySetting bool   // The code has a check that is enough, and a setting turns it on or off.
	excess    string // excess says why the tool does not offer this, even if it says so.

	callers []place // callers has the calls that lead from the handler to the place.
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
	lookedUp   map[*source]bool // lookedUp has the arguments that the code has searched among the names in a database.
	leak       flaw
	statements int // statements counts the SQL statements that have arrived at a driver.
	withstood  map[findings.Attempt]bool
	notStarted bool // The server failed to start, so no call has tested it.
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
		f.callers = m.callers()
		f.validates = t.run.validates
		f.whole = t.whole()
		f.guarded = m.known.of(t.source)&needs != 0 || (f.kind == commandInjection && f.needs != needs)
		m.qualify(&f, c, t)

		// The analysis can have misread a check, or taken a way that no value takes. Only running the code may then call it a
		// severe flaw.
		switch {
		case f.severity != core.Low && t.isScreened(f.needs):
			f.severity = core.Low
			f.what = f.what + ", unless the check that only some branches have always applies"
		case f.severity != core.Low && f.kind != ssrf && m.known.of(t.source)&unlisted != 0:
			f.severity = core.Low
			f.what = f.what + ", if the server has stored something under such a value"
		case f.kind == sqlInjection && m.lookedUp[t.source]:
			f.severity = core.Low
			f.what = f.what + ", after the server has looked it up among the names in the database"
		case f.guarded && f.severity == core.High:
			f.severity = core.Medium
			f.what = f.what + ", and the check before that lets some harmful values pass"
		}

		m.note(f)
	}
}

// callers returns the calls that are running, the outermost first.
func (m *machine) callers() (sites []place) {
	for f := m.frame; f != nil; f = f.caller {
		if f.site.node != nil {
			sites = append(sites, f.site)
		}
	}

	slices.Reverse(sites)

	return sites
}

// judged is a finding before it gets its place.
type judged struct {
	findings.Finding
	flaw
}

// judge puts a flaw on a list. It returns false if no caller can use the flaw.
func (m *machine) judge(f flaw, listed map[string]core.Capability) (findings.Finding, bool) {
	found := findings.Finding{
		Rule:       "flow/" + f.kind,
		List:       findings.ToReview,
		Severity:   f.severity,
		Confidence: findings.Likely,
		Message:    f.what,
		Advice:     advice[f.kind],
	}
	found.Tool = strings.ReplaceAll(f.tool, hole, "*")

	if f.kind == secretInLog {
		found.ID = findings.Identify(f.kind, f.secret)
	}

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
		tool = core.Capability{Name: found.Tool, Description: d.description}
		tool.Schema, _ = json.Marshal(map[string]any{"properties": about}) // Maps of texts always encode.
	}

	found.Message = fmt.Sprintf("The argument %q %s.", argument, f.what)
	if argument == "" {
		found.Message = "An argument " + f.what + "."
	} else {
		found.Arguments = []string{argument}
	}

	// A check of a path without a directory only keeps out some places, and is no sign that the others were meant to be closed.
	checked := f.guarded && !(f.anyPath && f.unrooted)
	takesWhole := f.whole && purpose.Names(argument, f.power)
	offered := f.power != "" && (purpose.Declares(tool, argument, f.power) || (takesWhole && f.power == purpose.SQL))

	limited := f.needs&^declared.excluded() == 0
	switch {
	case limited && f.validates,
		f.tool == "" && slices.ContainsFunc(m.found, func(named flaw) bool { return named.node == f.node && named.tool != "" }):
		return found, false
	case limited:
		found.Severity = core.Low
		found.Confidence = findings.Possible
		found.Message += " Its schema allows no harmful value, but this SDK does not enforce schemas."
	case f.bySetting:
		return unlessLimited(f, tool, argument), true
	case offered && !checked:
		return purpose.Finding("flow", f.power, tool, argument), true
	case f.kind == pathTraversal && !f.guarded && purpose.TakesAbsolutePath(tool, argument):
		return purpose.Finding("flow", purpose.Path, tool, argument), true
	case f.anyPath && !checked && !purpose.Promises(tool, argument, f.power):
		found.Severity = core.Low
	case f.power == purpose.Fetch && !f.guarded && !f.restricted && purpose.TakesAddress(tool, argument) && !purpose.CallsBack(tool, argument):
		found.Severity = core.Low
	case m.withstood[findings.Attempt{Tool: f.tool, Input: argument, Kind: f.kind, File: f.file.Path}]:
		found.Severity = core.Low
		found.Confidence = findings.Possible
		found.Message += " In the running server, no harmful value got there."
	case offered:
		found.Message += " The tool has a check, which does not stop all such values." + purpose.Quote(tool, argument, f.power)
	case takesWhole && f.power == purpose.Command: // There is no command of the server to escape from.
		found.Message = fmt.Sprintf("The argument %q is run as a command, whatever it is.", argument)
	case !f.guarded && !f.doubtful && f.severity != core.Low:
		return m.judgeUnchecked(found, f), true
	}

	return found, true
}

// judgeUnchecked decides about a path on which the analysis saw no check.
func (m *machine) judgeUnchecked(found findings.Finding, f flaw) findings.Finding {
	runs := f.kind == commandInjection || f.kind == codeInjection || f.kind == sqlInjection

	switch {
	case runs && !f.file.Minified:
		found.List = findings.Proven
	case m.notStarted && found.Callable():
		found.Message += " The server did not start, so no call could test it."

		// A call would have proven an escape, and a server must gain nothing by not starting.
		if !f.anyPath && f.power != purpose.Fetch {
			found.List = findings.Proven
			found.Severity = core.High
		}
	case f.file.Minified:
		found.Confidence = findings.Possible
		found.Message += " The code is minified, so a check may have been missed."
	}

	return found
}

// soleTool returns the only tool with the argument of a flaw, or "". Code that serves one tool need not look at its name.
func (m *machine) soleTool(f flaw) (tool string) {
	for _, name := range m.names {
		s := m.definitions[name].schema
		if s == nil || len(f.argument) == 0 || s.fields[f.argument[0]] == nil {
			continue
		}

		if tool != "" {
			return ""
		}

		tool = name
	}

	return tool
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

// results returns one finding for each tool and kind, with all its arguments. A secret in results has one for all tools.
func (m *machine) results(listed map[string]core.Capability) (all []findings.Finding) {
	var kept []judged

	for _, f := range m.withoutUnrelatedTools() {
		if f.tool == "" {
			f.tool = m.soleTool(f)
		}

		if found, ok := m.judge(f, listed); ok {
			kept = append(kept, judged{found, f})
			kept = append(kept, m.excess(found, f)...)
		}
	}

	slices.SortStableFunc(kept, func(a, b judged) int { return findings.Compare(a.Finding, b.Finding) })

	at := map[string]int{}
	firstTools := map[string]string{}
	otherTools := map[int][]string{}
	further := map[int][]findings.Finding{}

	for _, j := range kept {
		key := j.Rule + " " + cmp.Or(j.tool, j.Message)
		if j.kind == secretInResult { // It usually comes from one helper, and only the handlers differ.
			key = j.Rule + " " + j.secret
		}

		i, seen := at[key]

		switch {
		case !seen:
			at[key] = len(all)
			all = append(all, j.placed(firstTools))
		case j.Tool != all[i].Tool && !slices.Contains(otherTools[i], j.Tool):
			otherTools[i] = append(otherTools[i], j.Tool)
		default:
			further[i] = append(further[i], j.Finding)
		}
	}

	for i, f := range all {
		all[i] = f.WithArgumentsOf(further[i])

		if len(otherTools[i]) > 0 && f.Tool != "" {
			all[i].Message += " The same holds for " + core.Plural(len(otherTools[i]), "other tool") + "."
		}
	}

	return all
}

// placed returns the finding with its line and its path. firstTools remembers the first tool of each dangerous call.
func (j judged) placed(firstTools map[string]string) findings.Finding {
	found := files.Text{File: j.file.File, Bytes: []byte(j.file.Text)}.At(j.Finding, j.node.At)

	if j.argument != nil {
		for _, p := range append(slices.Clone(j.callers), j.place) {
			found.Path = append(found.Path, findings.Step{File: p.file.Path, Line: 1 + strings.Count(p.file.Text[:min(p.node.At, len(p.file.Text))], "\n")})
		}

		found.Path = slices.Compact(found.Path)
	}

	call := fmt.Sprintf("%s %p", j.Rule, j.node)

	found.FirstTool = firstTools[call]
	if found.FirstTool == "" {
		firstTools[call] = found.Tool
	}

	return found
}
