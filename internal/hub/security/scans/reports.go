package scans

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/findings/imported"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// storedReport is the last report of a version.
type storedReport struct {
	findings.Report
	Full     bool `json:"full"`
	Outdated bool `json:"outdated,omitempty"` // Outdated reports whether the scan used a stale advisory database.
	Count    int  `json:"count"`              // Count is the number of scanned packages, including dependencies.

	Rules checks.Rules `json:"rules,omitempty"`
	Cost  Cost         `json:"cost,omitzero"`

	Tree []string `json:"tree,omitempty"` // Tree lists all packages as "ECOSYSTEM NAME VERSION", to compare them with later advisories.

	Carried bool `json:"carried,omitempty"` // Carried marks the report of another hub, which came with its version in a file.

	Declared []findings.Exception `json:"declared,omitempty"` // Declared has the exceptions in the publisher's bundle.
}

// reportTable has the ID of a version as key. A report is deleted with its version.
func reportTable(s *Service) core.Table[storedReport] {
	return core.Table[storedReport]{Store: s.Store, Kind: "scan report", Name: "scan_reports"}
}

func historyTable(s *Service) core.Table[[]wire.Vulnerability] {
	return core.Table[[]wire.Vulnerability]{Store: s.Store, Kind: "vulnerability history"}
}

const keptVulnerabilities = 200

// saveReport stores a report, and returns the findings that the one before did not have.
func (s *Service) saveReport(ctx context.Context, v *core.Version, r *storedReport) (newFindings []findings.Finding, err error) {
	old, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	r.Tree = treeOf(r.Packages)
	r.Count = len(r.Packages)
	r.Packages = slices.DeleteFunc(r.Packages, func(p findings.Package) bool { return !p.Own })
	r.inherit(&old.Value)

	if r.Declared, err = s.declaredExceptions(ctx, v, r); err != nil {
		return nil, err
	}

	before := old.Value.Findings()
	newFindings = slices.DeleteFunc(r.Findings(), func(f findings.Finding) bool { return slices.ContainsFunc(before, f.Equal) })

	old.Value = *r

	return newFindings, reportTable(s).Save(ctx, old, core.Event{})
}

// inherit keeps the findings of checks that could not run this time, so that a server cannot get rid of them by breaking its scan.
func (r *storedReport) inherit(old *storedReport) {
	for i := range r.Results {
		now := &r.Results[i]

		j := slices.IndexFunc(old.Results, func(result findings.Result) bool { return result.Check == now.Check })
		if j >= 0 && (now.Status == findings.NotRun || now.Status == findings.Failed) {
			merged := findings.NewResult(now.Check, now.Group, slices.Concat(now.Findings, old.Results[j].Findings))
			now.Findings = merged.Findings
			now.Omitted = max(merged.Omitted, now.Omitted)
		}
	}
}

// Status is all that is known about the security of a version.
type Status struct {
	findings.Scored // Its report includes all evidence, and the exceptions for its findings.

	Advice  findings.Advice // Advice is only for those whom it names.
	Full    bool
	Waiting bool // Waiting reports whether a scan is requested.
	Count   int  // Count is the number of packages.
	Cleared []imported.Cleared
	Origin  *notary.Evidence
}

// Status returns the status of a version, which the caller may see. One that was never scanned gets the quick checks now.
func (s *Service) Status(ctx context.Context, v *core.Version) (*Status, error) {
	known, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	r := &known.Value

	if known.Revision == 0 {
		if r, err = s.runChecks(ctx, v, false); err != nil {
			return nil, err
		}

		r.ScannedAt = time.Time{}
	}

	if _, err := s.refresh(ctx, r); err != nil {
		return nil, err
	}

	waiting, err := jobs.IsQueued(ctx, s.Store, scanKind, v.ID)
	if err != nil {
		return nil, err
	}

	st := &Status{Scored: findings.Scored{Report: &r.Report}, Full: r.Full, Count: r.Count, Waiting: waiting}
	st.Report.Name = v.Name.String()
	st.Advice = st.Report.TakeAdvice()

	if st.Cleared, err = s.addImported(ctx, v, st.Report); err != nil {
		return nil, err
	}

	if err := s.noteProbedText(ctx, v, st.Report); err != nil {
		return nil, err
	}

	if err := s.addLive(ctx, v, st.Report); err != nil {
		return nil, err
	}

	if err := s.addAdvisories(ctx, v, st.Report); err != nil {
		return nil, err
	}

	if err := s.applyExceptions(ctx, v, st.Report, r.Declared); err != nil {
		return nil, err
	}

	if err := s.addDecisions(ctx, v, st.Report); err != nil {
		return nil, err
	}

	if st.Origin, err = s.Notary.Evidence(ctx, v); err != nil {
		return nil, err
	}

	st.Scored = st.Report.Scored(originOf(st.Origin))

	return st, nil
}

// Findings returns the findings of a version with their exceptions. A nil Service has none.
func (s *Service) Findings(ctx context.Context, v *core.Version) ([]findings.Finding, error) {
	if s == nil {
		return nil, nil
	}

	st, err := s.Status(ctx, v)
	if err != nil {
		return nil, err
	}

	return st.Report.Findings(), nil
}

func originOf(e *notary.Evidence) findings.Origin {
	o := findings.Origin{Signed: e.Publisher != "" || e.Attested, Strong: e.Builder != "" || e.Credential == "passkey" || e.Attested}

	if r := e.Rebuild; r != nil && r.Status != wire.RebuildFailed {
		o.Reproduced = new(r.Status == wire.RebuildMatches)
	}

	return o
}

// Vulnerabilities returns the advisories that scans found in the latest versions of a server, the newest first.
func (s *Service) Vulnerabilities(ctx context.Context, serverID string) ([]wire.Vulnerability, error) {
	r, err := historyTable(s).GetOrNew(ctx, serverID)
	if err != nil {
		return nil, err
	}

	slices.Reverse(r.Value)

	return r.Value, nil
}

// updateVulnerabilities adds the vulnerabilities of the latest version to the history of its server, and closes those that are gone.
func (s *Service) updateVulnerabilities(ctx context.Context, v *core.Version, r *storedReport) error {
	history, err := historyTable(s).GetOrNew(ctx, v.ServerID)
	if err != nil {
		return err
	}

	if !v.Latest {
		return nil
	}

	before := string(core.JSON(history.Value))
	found := map[string]bool{}

	for _, f := range r.Findings() {
		open := func(known wire.Vulnerability) bool { return known.Advisory == f.Advisory && known.GoneIn == "" }

		found[f.Advisory] = true

		if f.Advisory != "" && !slices.ContainsFunc(history.Value, open) {
			history.Value = append(history.Value, wire.Vulnerability{
				Advisory: f.Advisory,
				Package:  f.Package,
				Severity: f.Severity,
				FoundAt:  r.ScannedAt,
				FoundIn:  v.Version,
			})
		}
	}

	complete := !slices.ContainsFunc(r.Results, func(result findings.Result) bool {
		incomplete := result.Status == findings.NotRun || result.Status == findings.Failed || result.Omitted > 0

		return result.Group == findings.Dependencies && incomplete
	})

	for i := range history.Value {
		if known := &history.Value[i]; complete && !found[known.Advisory] {
			known.GoneIn = cmp.Or(known.GoneIn, v.Version)
		}
	}

	history.Value = history.Value[max(0, len(history.Value)-keptVulnerabilities):]
	if string(core.JSON(history.Value)) == before {
		return nil
	}

	return historyTable(s).Save(ctx, history, core.Event{})
}

// notifyMaintainers sends severe new findings to the maintainers of a server.
func (s *Service) notifyMaintainers(ctx context.Context, v *core.Version, newFindings []findings.Finding) {
	r := findings.Report{Results: []findings.Result{{Findings: newFindings}}}
	_ = s.applyExceptions(ctx, v, &r, nil) // If exceptions cannot be read, the notice also has the accepted findings, which is harmless.

	newFindings = slices.DeleteFunc(r.Findings(), func(f findings.Finding) bool {
		return f.Exception != nil || (f.Severity.Rank() < core.High.Rank() && !r.IsAgainst(f))
	})

	// Strong evidence leads to a quarantine, which sends its own notice.
	installableFromHere := !v.Mirrored && v.State.Resolvable()
	if len(newFindings) == 0 || !installableFromHere || slices.ContainsFunc(newFindings, findings.Finding.Strong) {
		return
	}

	var b strings.Builder

	named, more := core.First(newFindings, 10)
	for _, f := range named {
		fmt.Fprintf(&b, "%s: %s\n", f.Severity, f.Message)
	}

	if more > 0 {
		fmt.Fprintf(&b, "and %d more\n", more)
	}

	s.Registry.Notify(ctx, core.MayMaintain, string(v.Name),
		core.Notice{Subject: fmt.Sprintf("%s %s has %s", v.Name, v.Version, core.Plural(len(newFindings), "new security finding")),
			Text: fmt.Sprintf("%s\n%s/servers/%s/security", b.String(), s.BaseURL, v.Name)})
}

// Tree returns the packages that the last scan of a version installed, as "NAME VERSION". A nil Service knows none.
func (s *Service) Tree(ctx context.Context, v *core.Version) (packages []string, err error) {
	if s == nil {
		return nil, nil
	}

	known, err := reportTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	for _, line := range known.Value.Tree {
		_, rest, _ := strings.Cut(line, " ")
		packages = append(packages, rest)
	}

	return packages, nil
}
