//go:build !linux

package sandboxcheck

import (
	"context"
	"strings"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/store"
)

// means finds the sandbox features of the system, and describes what it cannot enforce.
func (o *Checks) means(ctx context.Context) []Finding {
	lacks := sandbox.Unenforced(o.OS)
	cannot := Finding{Name: "not enforced", Status: Notice, Text: strings.Join(lacks, ", "),
		Hint: "servers only start in the sandbox if you accept this: mcpm allow NAME waive=" + strings.Join(lacks, " waive=")}

	switch o.OS {
	case "darwin":
		return []Finding{o.Version(ctx, "Seatbelt", "sandbox-exec"), cannot}
	case "windows":
		return []Finding{
			{Name: "job object", Status: OK, Text: "limits, and stops all processes of a server"}, {Name: "restricted token", Status: OK, Text: "no privileges"}, cannot,
		}
	}

	return []Finding{{Name: "native", Status: Absent, Text: "mcpm has no sandbox for " + store.Platform}}
}

// left finds nothing, because these systems don't tell which files a process has open.
func left() []Finding { return nil }
