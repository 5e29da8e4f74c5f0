package behavior

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/purpose"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// takesWhole reports whether a field is the whole path, address, or command. There is then nothing that a value could escape
// from. same has all proofs for the tool.
func (o *observation) takesWhole(p proof, same []proof) bool {
	proved := func(with ...*payload) bool {
		return slices.ContainsFunc(same, func(q proof) bool { return q.field.path == p.field.path && slices.Contains(with, q.payload) })
	}

	switch p.payload.flaw {
	case pathFlaw:
		return o.hasNoDirectory(p, same)
	case hostFlaw: // An address without a scheme only works if the server resolves it against one of its own.
		return proved(bareHost) || (proved(httpAddress, httpsAddress, publicHost) && !proved(schemelessAddress))
	case shellFlaw:
		return proved(bareCommand) && purpose.Names(p.field.path, purpose.Command)
	default:
		return false
	}
}

// hasNoDirectory reports whether the server puts no directory in front of a value.
func (o *observation) hasNoDirectory(p proof, same []proof) bool {
	base := o.baseOf(p.tool.Name, p.field.path)
	if base != "" && base != o.dir {
		return false
	}

	return p.field.nature() == aURL || slices.ContainsFunc(same, func(q proof) bool {
		return q.field.path == p.field.path && q.payload == absolutePath && q.hasAtStart()
	})
}

// hasAtStart reports whether an absolute path has arrived with nothing in front of it.
func (p proof) hasAtStart() bool {
	return slices.ContainsFunc(p.Args, func(arg string) bool { return strings.HasPrefix(arg, "/"+markOf(p.number)) })
}

// unconfined turns a finding into one to review, for a field that the server takes whole. What the tool says only sets the severity.
func (p proof) unconfined(f findings.Finding) findings.Finding {
	f.List = findings.ToReview

	switch p.payload.flaw {
	case pathFlaw:
		f.Severity = core.Low
		f.Message = fmt.Sprintf("The input %q is opened as a path, wherever it leads.", p.field.path)

		if p.speaksOfLimit() {
			f.Severity = core.Medium
			f.Message += " The tool speaks of a directory, but does not keep to one."
		}
	case hostFlaw:
		f.Severity = core.Medium

		if purpose.TakesAddress(p.tool, p.field.path) && !purpose.CallsBack(p.tool, p.field.path) {
			f.Severity = core.Low // The tool only lacks a guard against private addresses.
		}
	default:
		f.Message = fmt.Sprintf("The input %q is run as a command, whatever it is.", p.field.path)
	}

	return f
}
