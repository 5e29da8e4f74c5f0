package publishcmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// publishedJSON is the output of --json for one version.
type publishedJSON struct {
	*wire.Publication
	Security *wire.Security `json:"security,omitempty"`
}

// printScan prints what the hub's scan found in a published version, and returns the report, or nil.
func (o *publishOptions) printScan(ctx context.Context, c *wire.Client, p *release, pub *wire.Publication) *wire.Security {
	if !pub.State.Visible() {
		return nil
	}

	s, err := c.Security(ctx, string(p.name), p.manifest.Version)
	if err != nil {
		if core.KindOf(err) != core.NotFound { // Older hubs do not scan.
			o.IO.Warnf("could not get the result of the scan: %v; to see it, run mcpm info %s", err, p.name)
		}

		return nil
	}

	if s.Verdict.Level.Warns() {
		o.IO.Warnf("users will see %q before they install %s %s. Details: %s/servers/%[2]s/security", s.Verdict.Title, p.name, p.manifest.Version, c.Base())
	}

	label := "security"
	for _, line := range s.Scored().Brief() {
		o.step(label, "%s", line)
		label = ""
	}

	if s.ScannedAt == nil {
		o.step("", "Only the quick checks have run. The hub emails severe findings of later scans; mcpm info %s shows all.", p.name)
	}

	return s
}

// holdReason returns why the hub's scan keeps a version from being published, or "".
func holdReason(pub *wire.Publication) string {
	if pub.Review == nil {
		return ""
	}

	return pub.Review.Security
}
