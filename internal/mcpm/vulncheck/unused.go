package vulncheck

import (
	"slices"

	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
)

// UnusedException is an exception that no longer does anything.
type UnusedException struct {
	findings.Exception
	In      string `json:"in"`      // In is the file that has it.
	Expired bool   `json:"expired"` // If it has not expired, it matches no finding.
}

// AddUnusedExceptions lists the exceptions in the file of the audited scope that have expired or match nothing. The second needs an
// audit that has compared everything, and is never said of an exception for a rule of the scan.
func (a *Audit) AddUnusedExceptions(out *Result) error {
	file := recalls.ExceptionsFileOf(a.Auditor.Home, a.Project)
	now := a.Checker.Now()

	all, err := recalls.ReadExceptionsFile(file, findings.ByUser, now)
	if err != nil {
		return err
	}

	if len(all) == 0 {
		return nil
	}

	found := slices.Concat(out.Findings, out.Excepted)
	complete := !out.partial

	if complete && a.Project.Global {
		var more []recalls.Finding

		more, complete = a.findingsOfProjects()
		found = append(found, more...)
	}

	for _, e := range all {
		matches := slices.ContainsFunc(found, func(f recalls.Finding) bool { return f.CoveredBy(&e) })
		needless := complete && osv.IsID(e.ID) && !matches

		if needless || e.Expired(now) {
			out.UnusedExceptions = append(out.UnusedExceptions, UnusedException{Exception: e, In: file, Expired: e.Expired(now)})
		}
	}

	return nil
}

// findingsOfProjects returns the findings in the projects on this machine, to which the user's own exceptions apply, too.
func (a *Audit) findingsOfProjects() (found []recalls.Finding, complete bool) {
	projects, err := a.Auditor.Home.Projects()
	if err != nil {
		return nil, false
	}

	for _, p := range projects {
		lock, err := recalls.ReadLockfile(p.Lock())
		if err != nil {
			return nil, false
		}

		for id, e := range lock.Servers {
			r, err := a.Auditor.Check(id, e)
			if err != nil {
				return nil, false
			}

			if r.Partial() {
				return nil, false
			}

			found = append(append(found, r.Findings...), r.Accepted...)
		}
	}

	return found, true
}
