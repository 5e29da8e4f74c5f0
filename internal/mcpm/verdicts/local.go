package verdicts

import (
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// Local is what this machine knows about a locked server from its own copy of advisories and recalls.
type Local struct {
	Server   core.Name
	Findings []recalls.Finding // Findings may also have those of other servers.
	Accepted []recalls.Finding // Accepted has those with an exception in force.

	// ComparedAt is when all its packages were compared with current advisories, if no hub does that. Otherwise it is zero.
	ComparedAt time.Time
}

// Of returns the verdict of a report, which may be nil, unless this machine knows more: its packages may be older than those that
// a hub scanned, and the scans of the starter catalog know no advisories.
func Of(report *wire.Security, local Local) core.Verdict {
	scored := report.Scored()

	r := *scored.Report
	r.Results = slices.Clone(r.Results)
	local.addTo(&r)

	own := r.Verdict()
	worse := own.Level.Warns() && own.Level.Compare(scored.Verdict.Level) < 0
	added := len(r.Findings()) > len(scored.Findings())

	if (added && worse) || !local.ComparedAt.IsZero() {
		return own
	}

	return scored.Verdict
}

var packageChecks = []string{"malicious-packages", "vulnerabilities"}

func (l Local) addTo(r *findings.Report) {
	if !l.ComparedAt.IsZero() {
		r.ScannedAt = l.ComparedAt
		r.Results = slices.DeleteFunc(r.Results, func(result findings.Result) bool { return slices.Contains(packageChecks, result.Check) })
		r.Results = append(r.Results, findings.NewResult("vulnerabilities", findings.Dependencies, nil))
	}

	known := map[[2]string]bool{}
	for _, f := range r.Findings() {
		known[[2]string{f.Advisory, f.Package}] = true
	}

	byCheck := map[string][]findings.Finding{}

	for _, f := range l.own() {
		if f.Advisory == "" || !known[[2]string{f.Advisory, f.Package}] {
			byCheck[f.Check()] = append(byCheck[f.Check()], f)
		}
	}

	for _, check := range []string{findings.RecallCheck, findings.AdvisoryCheck, "packages"} {
		if found := byCheck[check]; len(found) > 0 {
			r.Results = append(r.Results, findings.NewResult(check, findings.Dependencies, found))
		}
	}
}

// own returns the findings of the server.
func (l Local) own() (all []findings.Finding) {
	for i := range l.Findings {
		if l.Findings[i].Server == l.Server {
			all = append(all, findingOf(&l.Findings[i]))
		}
	}

	for i := range l.Accepted {
		if l.Accepted[i].Server == l.Server {
			f := findingOf(&l.Accepted[i])
			f.Exception = l.Accepted[i].Exception
			all = append(all, f)
		}
	}

	return all
}

func findingOf(known *recalls.Finding) findings.Finding {
	f := findings.Finding{
		Rule:       findings.AdvisoryCheck + "/published",
		Severity:   known.Risk(),
		Confidence: findings.Certain,
		Message:    known.Title(),
		Advisory:   known.ID,
		SeenAt:     known.Modified,
	}

	if known.Recalls() {
		f.Rule = findings.RecallCheck + "/version"
		f.Severity = core.Critical
		f.Malicious = true
	}

	if p := known.Package; p != nil {
		f.Rule = "packages/known"
		f.Package = osv.Label(p.Ecosystem, p.Name, p.Version)
	}

	return f
}

// Server is the verdict of one server in the output of a command.
type Server struct {
	Of      core.Name    `json:"-"` // Of is the server behind the name in the lockfile.
	Name    string       `json:"name"`
	Version string       `json:"version"`
	Verdict core.Verdict `json:"verdict"`
	Kept    bool         `json:"kept,omitempty"` // Kept means that its hub did not confirm the verdict now.
}
