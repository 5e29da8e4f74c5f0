package approved

import (
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/proof"
)

// Issued returns the rules in the form in which machines get them, for the parts that only apply to a running server.
func (all Judges) Issued() (issued []proof.Issued) {
	for _, j := range all {
		rules := j.rules.ForMachines()
		rules.RequiredServers = nil // They are installed on a person's own machine.

		issued = append(issued, proof.Issued{Source: j.Authority.Source(), Rules: core.JSON(rules), Approved: j.approved})
	}

	return issued
}
