package behavior

import (
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// canDeclare reports whether a server has a place for permissions. A package without an mcp.json has none.
func (o *observation) canDeclare() bool {
	for _, spec := range o.declared.Servers {
		if spec.Package == nil {
			return true
		}
	}

	return o.declared.Permissions != nil || o.declared.NeedsBundle()
}

// uses collects the hosts, programs, and files of a server. Each is a capability, and also a finding if the server could have
// declared it and has not.
type uses struct {
	canDeclare bool
	found      []findings.Finding
}

func (o *observation) newUses() *uses { return &uses{canDeclare: o.canDeclare()} }

// add records a capability once.
func (u *uses) add(f findings.Finding) {
	const most = 1000

	known := slices.ContainsFunc(u.found, func(old findings.Finding) bool {
		return old.Rule == f.Rule && old.Host == f.Host && old.File == f.File && old.Excerpt == f.Excerpt
	})
	if known || len(u.found) >= most {
		return
	}

	f.Capability = true
	f.Severity = core.Low
	f.Confidence = findings.Certain
	u.found = append(u.found, f)
}

// undeclared records an attempt that the sandbox would stop.
func (u *uses) undeclared(f findings.Finding) {
	if u.canDeclare {
		u.found = append(u.found, f)
	}
}
