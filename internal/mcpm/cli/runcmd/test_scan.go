package runcmd

import (
	"context"

	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/securitycmd"
)

// scan returns the security scan of the project, or nil if it could not run. The result does not change the exit code,
// which says whether the server works; mcpm scan has one for findings.
func (o *testOptions) scan(ctx context.Context, started *manifest.Manifest) (*findings.Scored, error) {
	limited, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()

	r, err := securitycmd.ScanProject(limited, o.App, started)

	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case limited.Err() != nil:
		o.IO.Warnf("the security scan did not finish in %s. To run it without a limit: mcpm scan", o.timeout)
	case err != nil:
		o.IO.Warnf("the security scan did not run: %s", progress.Clean(err.Error()))
	default:
		return new(r.Scored(findings.Origin{})), nil
	}

	return nil, nil
}

// showScan prints the verdict of a scan, its worst findings, and what it did not check.
func (o *testOptions) showScan(s *findings.Scored) {
	if s == nil {
		return
	}

	lines := s.Brief()
	o.IO.Fact("security", "%s", scanResult(s)+". "+lines[0])

	for _, line := range lines[1:] {
		o.IO.Fact("", "%s", line)
	}
}

// scanResult says that a scan passed only if it left nothing unchecked.
func scanResult(s *findings.Scored) string {
	switch {
	case s.Fails("") != "":
		return "scan failed"
	case len(s.Score.Gaps) > 0:
		return "scan incomplete"
	}

	return "scan passed"
}
