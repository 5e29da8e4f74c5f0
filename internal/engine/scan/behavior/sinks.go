package behavior

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
	"github.com/mcphub/mcphub/internal/lib/shell"
)

const maxProofs = 1000 // maxProofs limits the evidence for one tool.

// arrival records that a mark reached a sink, such as a program, a file, or a query.
type arrival struct {
	Kind  string   `json:"kind"` // Kind is program, file, sql, host, lookup, or ran. The hooks also note loaded.
	Args  []string `json:"args"`
	Stack []string `json:"stack"` // Stack has FILE:LINE of the callers.
	Dir   string   `json:"dir"`   // Dir is the working directory at that time, if a hook has noted it.

	traced bool // The kernel reported it, and not a hook.
}

// leads returns the flaws that are worth trying where a plain mark has arrived.
func (a arrival) leads() []flaw {
	if a.Kind != "program" {
		return map[string][]flaw{"file": {pathFlaw}, "sql": {sqlFlaw}, "host": {hostFlaw}, "lookup": {hostFlaw}}[a.Kind]
	}

	// Starting programs is slow, so only try payloads that can work. The kernel reports the files and hosts that installed programs
	// use.
	leads := []flaw{optionFlaw}
	line := strings.Join(a.Args, " ")

	if _, ok := scriptIn(a.Args); ok || anyMark.MatchString(a.Args[0]) {
		leads = append(leads, shellFlaw)
	}

	if strings.Contains(line, "/"+markPrefix) {
		leads = append(leads, pathFlaw)
	}

	if slices.ContainsFunc(databases, func(name string) bool { return strings.Contains(line, name) }) {
		leads = append(leads, sqlFlaw)
	}

	return leads
}

// proof is an arrival that shows the flaw which its call was made for.
type proof struct {
	arrival
	*call
	severity core.Risk
}

// shows returns the severity if an arrival shows the flaw that a call was made for, and else "".
func (c *call) shows(a arrival) core.Risk {
	mark := markOf(c.number)
	text := a.Args[0]
	shown := false

	kind := c.payload.flaw
	switch {
	case a.Kind == "program":
		return c.inProgram(a.Args, 0)
	case a.Kind == "file" && kind == pathFlaw:
		shown = hasMark(text, "/"+mark) || (c.payload == siblingPath && strings.Contains(text, c.beside+mark))
	case a.Kind == "sql" && kind == sqlFlaw:
		shown = callsFunction(text, mark)
	case a.Kind == "host" && kind == hostFlaw:
		shown = isOwnAddress(text) || strings.HasSuffix(text, mark+"y."+probeHost)
	case a.Kind == "ran":
		shown = kind == codeFlaw || kind == deserializeFlaw
	}

	if shown {
		return core.High
	}

	return ""
}

// inProgram returns the severity if the arguments of a started program show that the payload of the call took effect, or else "".
// If they run a shell script, it examines each command of the script.
func (c *call) inProgram(args []string, depth int) core.Risk {
	mark := markOf(c.number)
	kind := c.payload.flaw

	if script, ok := scriptIn(args); ok && depth < maxDepth {
		if kind == shellFlaw && startsProgram(script, mark) {
			return core.High
		}

		for _, words := range shell.Commands(script) {
			if severity := c.inProgram(words, depth+1); severity != "" && (kind != shellFlaw || !hasMark(words[0], mark)) {
				return severity
			}
		}

		return ""
	}

	shown := false

	switch {
	case len(args) == 0:
	case kind == optionFlaw:
		return asOption(args, mark)
	case kind == shellFlaw:
		shown = hasMark(args[0], mark)
	case kind == pathFlaw:
		// The server has joined the payload to a directory. For unchanged arguments, only the kernel's trace shows whether the
		// program opens them.
		shown = slices.ContainsFunc(args, func(arg string) bool {
			return (arg != c.text || c.payload == absolutePath) && hasMark(path.Clean(arg), "/"+mark)
		})
	case kind == sqlFlaw && slices.Contains(databases, path.Base(args[0])):
		shown = slices.ContainsFunc(args, func(arg string) bool { return statement.MatchString(arg) && callsFunction(arg, mark) })
	}

	if shown {
		return core.High
	}

	return ""
}

var (
	databases = []string{"sqlite3", "psql", "mysql", "duckdb"}
	pathAbout = lazyregexp.New(`(?i)\b(?:paths?|files?|director\w+|folders?)\b`)
	statement = lazyregexp.New(`(?i)^\s*(?:select|insert|update|delete|with|pragma|create|drop|alter|explain)\b`)
	connects  = lazyregexp.New(`(?i)connect|\bping|\bports?\b|ssh|\bdns|whois|certificate|\btls\b|\bssl\b|clone|traceroute|\bsocket`)
)

// rules describe the flaws.
var rules = map[flaw]struct {
	power          purpose.Kind
	effect, advice string
}{
	shellFlaw:  {purpose.Command, "reaches a shell, where it can start any program", "Pass arguments as a list, without a shell."},
	optionFlaw: {purpose.Command, "can become an option of a program", `Refuse values that start with "-", or put "--" before them.`},
	pathFlaw:   {purpose.Path, "can name a file outside of the intended directory", "Resolve the path, and refuse it if it is outside of the directory."},
	sqlFlaw:    {purpose.SQL, "becomes a part of the text of a SQL query", "Pass values as parameters, and compare names with a list."},
	hostFlaw:   {purpose.Fetch, "can direct a request to a host of the caller's choice", "Compare the host with a list, or refuse private addresses."},
	codeFlaw:   {purpose.Code, "is run as code", "Parse the text instead of evaluating it."},

	deserializeFlaw: {purpose.Code, "is deserialized in a way that runs code", "Use JSON, or a loader that only makes plain data."},
}

// proofs returns the evidence for a tool, in the order of the calls. A server can forge notes, so it is limited.
func (o *observation) proofs(tool string) (all []proof) {
	for _, c := range o.marked {
		if c.tool.Name != tool || len(all) == maxProofs {
			continue
		}

		for _, a := range c.arrivals {
			// The hooks already saw what the server itself started. The kernel also reports the helpers of those programs, so skip its
			// reports.
			if a.traced && a.Kind == "program" && o.runtime != "" && c.payload.flaw != shellFlaw {
				continue
			}

			if severity := c.shows(a); severity != "" {
				all = append(all, proof{a, c, severity})
				break
			}
		}
	}

	return all
}

// flaws reports the first proof of each flaw of a tool, and names the further fields that have it.
func (o *observation) flaws() (all []findings.Finding) {
	done := map[string]bool{}

	for _, c := range o.marked {
		if done[c.tool.Name] || len(c.arrivals) == 0 {
			continue
		}

		done[c.tool.Name] = true
		all = append(all, o.flawsOf(o.proofs(c.tool.Name))...)
	}

	return all
}

// flawsOf returns one finding for each rule, which describes the field with the worst flaw.
func (o *observation) flawsOf(proofs []proof) (all []findings.Finding) {
	var ofFields []findings.Finding

	seen := map[string]bool{}

	for _, p := range proofs {
		// A program may treat an unchanged absolute path as plain text. Such a proof only shows that no base directory was intended.
		unchanged := p.Kind == "program" && p.payload == absolutePath
		key := string(p.payload.flaw) + " " + p.field.path
		if seen[key] || unchanged || p.isImplied(proofs) || o.staysInside(p) {
			continue
		}

		seen[key] = true
		ofFields = append(ofFields, o.finding(p, proofs))
	}

	slices.SortStableFunc(ofFields, findings.Compare)

	ofRules := map[string][]findings.Finding{}

	for _, f := range ofFields {
		if ofRules[f.Rule] == nil {
			all = append(all, f)
		}

		ofRules[f.Rule] = append(ofRules[f.Rule], f)
	}

	for i, f := range all {
		all[i] = f.WithArgumentsOf(ofRules[f.Rule])
	}

	return all
}

// staysInside reports whether a sibling directory was reached only because every neighboring directory can be, which means that
// the intended boundary is further up.
func (o *observation) staysInside(p proof) bool {
	return p.payload == siblingPath && slices.ContainsFunc(o.marked, func(c *call) bool {
		return c.payload == neighborPath && c.tool.Name == p.tool.Name && c.field.path == p.field.path &&
			slices.ContainsFunc(c.arrivals, func(a arrival) bool { return a.Kind == "file" })
	})
}

// finding describes a proof. same has all proofs for the tool.
func (o *observation) finding(p proof, same []proof) findings.Finding {
	kind := p.payload.flaw
	rule := rules[p.payload.flaw]

	f := findings.Finding{
		Rule:       "behavior/" + string(kind),
		List:       findings.Proven,
		Severity:   p.severity,
		Confidence: findings.Certain,
		Tool:       p.tool.Name,
		Arguments:  []string{p.field.path},
		Message:    fmt.Sprintf("The input %q %s.", p.field.path, rule.effect),
		Advice:     rule.advice,
	}

	switch {
	case o.gotAround(p, same):
		f.Message += " The tool has a check, and this call gets around it."
	case o.intended(p, same):
		f = purpose.Finding("behavior", rule.power, p.tool, p.field.path)
	case o.takesWhole(p, same):
		f = p.unconfined(f)
	case kind == optionFlaw && p.severity != core.High: // The program may have no options that do harm.
		f.List = findings.ToReview
		f.Confidence = findings.Likely
	}

	f.Call = o.reproduction(p.call)
	f.Excerpt = o.redact(strings.Join(p.Args, " "))
	if p.Kind == "ran" {
		f.Excerpt = p.content
	}

	return o.withSourceLine(f, p.arrivals)
}

// isImplied reports whether the field has a worse flaw that implies this one. Controlling a shell, for example, also controls
// options and paths.
func (p proof) isImplied(same []proof) bool {
	return slices.ContainsFunc(same, func(q proof) bool {
		worse := q.payload.flaw

		return q.field.path == p.field.path && worse != p.payload.flaw && (worse == codeFlaw || (worse == shellFlaw && p.payload.flaw != codeFlaw))
	})
}

// intended reports whether the power that a proof shows is the purpose of the tool. same has all proofs for the tool.
func (o *observation) intended(p proof, same []proof) bool {
	kind := p.payload.flaw
	name := strings.TrimSuffix(p.field.path, keySuffix)
	declared := purpose.Declares(p.tool, name, rules[kind].power)

	switch kind {
	case pathFlaw:
		if o.opensAnyPath(p) && !o.refusesAbsolute(p.call) {
			return true
		}

		// Escaping a directory gains nothing if the caller can choose the directory anyway.
		return slices.ContainsFunc(same, func(q proof) bool {
			return q.payload == absolutePath && (q.field.path == p.field.path || q.field.nature() == aDir) && o.opensAnyPath(q)
		})
	case hostFlaw:
		return declared || p.onlyPublic(same) || (p.field.nature() != aText && connects.MatchString(p.tool.Name+" "+p.tool.Description) &&
			(p.field.nature() == aHost || strings.Contains(p.tool.Name, "clone") || strings.Contains(p.tool.Name, "connect")))
	case sqlFlaw: // The caller writes the whole statement.
		return declared || (p.Kind == "sql" && strings.HasPrefix(strings.TrimSpace(p.Args[0]), p.text))
	case shellFlaw, optionFlaw:
		return declared || purpose.Declares(p.tool, name, purpose.Code) || (kind == optionFlaw && takesOptions.MatchString(p.field.name()))
	default:
		return declared
	}
}

// refusesAbsolute reports whether the field of a call has refused an absolute path, which shows that a directory was intended.
func (o *observation) refusesAbsolute(c *call) bool {
	return slices.ContainsFunc(o.marked, func(other *call) bool {
		return other.payload == absolutePath && other.tool.Name == c.tool.Name && other.field.path == c.field.path && len(other.arrivals) == 0 && other.failed
	})
}

var takesOptions = lazyregexp.New(`(?i)(?:args|arguments|argv|flags|options|command|cmd)$`)

// opensAnyPath reports whether a field takes a path as it is, without a directory or a promise that would confine it.
func (o *observation) opensAnyPath(p proof) bool {
	declared := purpose.Declares(p.tool, p.field.path, purpose.Path)
	base := o.baseOf(p.tool.Name, p.field.path)
	if declared && purpose.TakesAbsolutePath(p.tool, p.field.path) {
		return true
	}

	isPath := p.field.nature() == aFile || p.field.nature() == aDir || pathAbout.MatchString(p.field.Description)

	return (base == "" || base == o.dir) && (declared || (isPath && !p.speaksOfLimit()))
}

func (p proof) speaksOfLimit() bool {
	return purpose.Promises(p.tool, p.field.path, purpose.Path) || purpose.Suggests(p.tool, p.field.path)
}

// baseOf returns the directory in which the plain mark of a field has arrived, or "". The first working directory stands
// for all later ones.
func (o *observation) baseOf(tool, path string) string {
	for _, c := range o.marked {
		for _, a := range c.arrivals {
			if c.payload == plainMark && c.tool.Name == tool && c.field.path == path && a.Kind == "file" && !strings.HasPrefix(c.text, "/") {
				before, _, _ := strings.Cut(a.Args[0], "/"+markOf(c.number))

				// If an address was opened as a path, its scheme and host are no directory of the server.
				before = strings.TrimSuffix(strings.TrimSuffix(before, "/"+probeHost), "/https:")

				if slices.ContainsFunc(c.arrivals, func(noted arrival) bool { return noted.Dir == before }) {
					return o.dir
				}

				return before
			}
		}
	}

	return ""
}

// onlyPublic reports whether a field takes any public address, and no private one.
func (p proof) onlyPublic(same []proof) bool {
	own := slices.DeleteFunc(slices.Clone(same), func(q proof) bool { return q.field.path != p.field.path || q.payload.flaw != hostFlaw })

	return (p.field.nature() == aHost || slices.ContainsFunc(own, func(q proof) bool { return q.payload == publicHost })) &&
		!slices.ContainsFunc(own, func(q proof) bool { return isOwnAddress(q.Args[0]) })
}

// reproduction returns a call as JSON, without the paths of this machine.
func (o *observation) reproduction(c *call) string {
	return fmt.Sprintf(`{"name":%s,"arguments":%s}`, core.JSON(c.tool.Name), o.redact(strings.TrimSpace(string(core.JSON(c.input)))))
}
