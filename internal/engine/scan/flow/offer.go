package flow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

var (
	writesFile = lazyregexp.New(`(?i)write|append|save|output|^to_?(?:file|csv|excel)|screenshot|unlink|^rm|^remove`)
	// The names of tools say whether files or addresses are their subject, or only a means.
	editsFiles = lazyregexp.New(`(?i)(?:write|edit|create|delete|remove|move|copy|append|save)[_-]?(?:to[_-]?)?(?:text[_-]?)?(?:file|dir)|file[_-]?(?:write|edit|delete)`)
	sendsFiles = lazyregexp.New(`(?i)upload|attach|send|publish`)
	browses    = lazyregexp.New(`(?i)fetch|scrap|crawl|brows|navigat|web|url|http|request|download|page|site|screenshot|feed|link`)
)

func changesFile(c *call) bool {
	return writesFile.MatchString(c.name) || (c.is("open") && strings.ContainsAny(c.arg(1, "mode").text, "wa"))
}

// qualify adds to a flaw what the run has shown about its argument.
func (m *machine) qualify(f *flaw, c *call, t taint) {
	f.doubtful = f.doubtful || t.run.indirect

	if f.kind != pathTraversal && f.kind != ssrf {
		return
	}

	f.bySetting = f.needs&^t.argument().waived == 0

	switch {
	case f.kind == ssrf && f.restricted:
		f.excess = "The code limits the hosts or sends credentials, so it is not meant for every host."
	case f.kind == ssrf && !browses.MatchString(f.tool):
		f.excess = "That includes addresses of the local network."
	case f.kind == ssrf:
	case t.tested&parent != 0:
		f.excess = "The code compares it with a directory, so it is not meant for every path."
	case changesFile(c) && !editsFiles.MatchString(f.tool):
		f.excess = "So the tool can replace any file of the user."
	case sendsFiles.MatchString(f.tool):
		f.excess = "So the tool can send any file of the user away."
	}
}

// excess returns a flaw to review if a capability goes further than the tool offers, whatever its description says. A tool that
// saves a chart does not offer to replace a login script, and one on a port does not offer its machine's files.
func (m *machine) excess(capability findings.Finding, f flaw) []judged {
	if f.excess == "" && m.hasPort {
		f.excess = "Over HTTP, the caller need not be the user of this machine."
	}

	if !capability.Capability || f.bySetting || f.excess == "" || (f.kind != pathTraversal && f.kind != ssrf) {
		return nil
	}

	message := fmt.Sprintf("The argument %q %s. %s", strings.Join(f.argument, "."), f.what, f.excess)

	found, _ := m.judge(flaw{kind: f.kind, severity: core.Low, tool: capability.Tool, what: message}, nil) // Only a secret can be left out.
	found.Arguments = slices.Clone(capability.Arguments)

	return []judged{{found, f}}
}

// unlessLimited returns the capability of a tool whose check a setting turns off.
func unlessLimited(f flaw, tool core.Capability, argument string) findings.Finding {
	power := purpose.Path
	if f.kind == ssrf {
		power = purpose.Fetch
	}

	found := purpose.Finding("flow", power, tool, argument)
	found.Message += " A setting of the server can limit that."

	return found
}
