// Package dependencies compares the packages of a server with the advisories of OSV, and finds out which of the vulnerable
// ones the server uses. It also lists the packages that are installed in a directory.
package dependencies

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/osv"
)

// Options configure the checks.
type Options struct {
	Database string           // Database is the path of an advisory database. It is "" if there is none.
	MaxAge   time.Duration    // MaxAge is the age at which the database is outdated. The default is osv.MaxAge.
	Now      func() time.Time // The default is time.Now.
}

// Checks returns the checks for malicious and for vulnerable packages. With an outdated database, they report what it
// knows, but do not complete.
func Checks(o Options) []findings.Check {
	o.MaxAge = cmp.Or(o.MaxAge, osv.MaxAge)
	if o.Now == nil {
		o.Now = time.Now
	}

	return []findings.Check{
		{Name: "malicious-packages", Group: findings.Malware, Run: o.malicious},
		{Name: "vulnerabilities", Group: findings.Dependencies, Run: o.vulnerable},
	}
}

// match is an advisory that affects a package.
type match struct {
	findings.Package
	record osv.Record
	remedy osv.Remedy
}

func (m *match) label() string { return osv.Label(m.Ecosystem, m.Name, m.Version) }

// names returns the advisory's ID and its first aliases, for a message. VEX statements often name an alias, and are matched
// against that message.
func (m *match) names() string {
	names := m.record.Names()
	return strings.Join(names[:min(len(names), 4)], ", ")
}

func (m *match) finding(rule string) findings.Finding {
	return findings.Finding{
		Rule:     rule,
		Severity: m.record.Risk(),
		Part:     m.Part,
		File:     m.Path,
		Package:  m.label(),
		Advisory: m.record.ID,
	}
}

func (o Options) malicious(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	// OSV lists no malware for operating systems.
	matches, err := o.matches(ctx, t, slices.DeleteFunc(slices.Clone(t.Packages), isSystemPackage))

	var out []findings.Finding

	for _, m := range matches {
		if m.record.Suspect {
			f := m.finding("malicious-packages/other-versions")
			f.Confidence = findings.Possible
			f.Message = fmt.Sprintf("%s (%s): %s.", m.label(), m.names(), m.record.Title())
			f.Advice = "Read the advisory, and check that this version comes from the real maintainers."
			out = append(out, f)
		}

		if !m.record.Malicious {
			continue
		}

		f := m.finding("malicious-packages/known")
		f.Confidence = findings.Certain
		f.Malicious = true
		f.Message = fmt.Sprintf("%s is known malware (%s): %s", m.label(), m.record.ID, m.record.Title())
		f.Advice = "Remove the package. Treat every machine that installed it as compromised, and replace the secrets on it."
		out = append(out, f)
	}

	return out, err
}

func (o Options) vulnerable(ctx context.Context, t *findings.Target) ([]findings.Finding, error) {
	all := withReleases(t.Packages)

	matches, err := o.matches(ctx, t, all) // The matches so far are reported together with the error.
	matches = slices.DeleteFunc(matches, func(m match) bool { return m.record.Malicious || m.record.Suspect })
	judge := newJudge(t, all, matches)

	// The same package can be in several places. The one that is most likely used counts.
	var (
		out  []findings.Finding
		uses []usage
	)

	places := map[[2]string]int{}

	for _, m := range matches {
		u := judge.use(ctx, &m)
		key := [2]string{m.label(), m.record.ID}

		if i, ok := places[key]; !ok {
			places[key] = len(out)
			out = append(out, m.vulnerability(u))
			uses = append(uses, u.usage)
		} else if u.usage > uses[i] {
			out[i] = m.vulnerability(u)
			uses[i] = u.usage
		}
	}

	return out, err
}

func (m *match) vulnerability(u use) findings.Finding {
	f := m.finding("vulnerabilities/known")
	f.Confidence = findings.Likely

	switch u.usage {
	case used:
		f.Rule = "vulnerabilities/reachable"
		f.Confidence = findings.Certain
	case unused:
		f.Rule = "vulnerabilities/unreachable"
		f.Confidence = findings.Possible
		f.Severity = core.Low
		u.why += " The advisory's severity is " + string(m.record.Risk()) + "."
	}

	if u.file != "" {
		f.Part = u.part
		f.File = u.file
		f.Line = u.line
	}

	f.Message = strings.TrimSpace(fmt.Sprintf("%s (%s): %s. %s", m.label(), m.names(), strings.TrimSuffix(m.record.Title(), "."), u.why))

	f.Advice = "No fixed version is known. Replace " + m.Name + ", or check that the server does not use the affected code."
	if m.remedy.Version != "" {
		f.Advice = "Update " + m.Name + " to " + m.remedy.Version + " or later."
	} else if m.remedy.Other != "" {
		f.Advice = "The fixed version has " + m.remedy.Other + ". Replace " + m.Name + ", or check that the server does not use the affected code."
	}

	return f
}

// matches returns the advisories that affect packages. With an error, there may be more.
func (o Options) matches(ctx context.Context, t *findings.Target, all []findings.Package) ([]match, error) {
	if len(all) == 0 {
		return nil, cmp.Or(missingPartError(t), findings.NothingToCheck("the server has no such packages"))
	}

	if o.Database == "" {
		return nil, findings.Skip("there is no advisory database")
	}

	db, err := osv.Open(o.Database)
	if core.KindOf(err) == core.NotFound {
		return nil, findings.Skip("there is no advisory database")
	}

	if err != nil {
		return nil, err
	}

	defer db.Close()

	var (
		out []match
		gap error
	)

	for _, p := range all {
		records, err := db.Lookup(p.Ecosystem, p.Name)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return out, err
		}

		if affecting := osv.Affecting(records, p.Version); len(affecting) > 0 {
			upgrades := osv.UpgradesFrom(p.Version, records)

			for _, r := range affecting {
				out = append(out, match{p, r, upgrades.For(&r)})
			}
		}

		if gap == nil {
			gap = o.coverageGap(db, p, len(records) > 0)
		}
	}

	return out, cmp.Or(gap, missingPartError(t))
}

// coverageGap returns why a database cannot clear a package, or nil.
func (o Options) coverageGap(db *osv.Database, p findings.Package, hasAdvisories bool) error {
	date := db.DateOf(p.Ecosystem)

	switch {
	case isSystemPackage(p) && p.Ecosystem == osv.Family(p.Ecosystem) && p.Ecosystem != osv.Wolfi && p.Ecosystem != rpm:
		return findings.Skip("the release of %s in the image is unknown", p.Ecosystem)
	case date.IsZero():
		return findings.Skip("the advisory database has no data for %s", p.Ecosystem)
	case o.Now().Sub(date) > o.MaxAge:
		return findings.Skip("the advisory database is outdated: its data for %s is from %s", p.Ecosystem, date.UTC().Format(time.DateOnly))
	}

	if _, valid := osv.Compare(p.Ecosystem, p.Version, p.Version); hasAdvisories && !valid {
		return findings.Skip("%s has advisories, but its version cannot be compared with them", osv.Label(p.Ecosystem, p.Name, p.Version))
	}

	return nil
}

// missingPartError returns an error if a part could not be fetched, since its packages are then unknown.
func missingPartError(t *findings.Target) error {
	for _, gap := range t.Missing {
		if gap.Kind != findings.Repository {
			return findings.Skip("%s", gap.Reason)
		}
	}

	return nil
}

// isSystemPackage reports whether a package belongs to an operating system.
func isSystemPackage(p findings.Package) bool {
	return p.Ecosystem != osv.NPM && p.Ecosystem != osv.PyPI && p.Ecosystem != osv.Go
}

// withReleases gives the packages of a layer without os-release the system of the layers below it.
func withReleases(all []findings.Package) []findings.Package {
	all = slices.Clone(all)
	systems := map[string]string{}

	for i, p := range all {
		family := osv.Family(p.Ecosystem)
		switch {
		case p.Ecosystem == osv.Debian || p.Ecosystem == osv.Alpine:
			all[i].Ecosystem = cmp.Or(systems[p.Ecosystem], p.Ecosystem)
		case family == osv.Debian || family == osv.Ubuntu:
			systems[osv.Debian] = p.Ecosystem
		case family == osv.Alpine || family == osv.Wolfi:
			systems[osv.Alpine] = p.Ecosystem
		}
	}

	return all
}
