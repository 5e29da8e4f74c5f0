package osv

import (
	"slices"
)

// maxUpgrades limits the work for packages with thousands of advisories, such as the Linux kernel.
const maxUpgrades = 100

// Remedy says which version ends an advisory.
type Remedy struct {
	Version string // Version is "" if there is no fix, or if each fix brings a problem that the affected version does not have.
	Other   string // Other names an advisory that Version still has, or else the problem that the fix brings. It is "" for a clean fix.
}

// String returns the remedy as a part of a sentence.
func (r Remedy) String() string {
	switch {
	case r.Version != "" && r.Other != "":
		return "fixed in " + r.Version + ", which still has " + r.Other
	case r.Version != "":
		return "fixed in " + r.Version
	case r.Other != "":
		return "no safe version is known: the fix has " + r.Other
	}

	return "no fixed version is known"
}

// Upgrades are the versions to which an affected version can move.
type Upgrades struct {
	from    string
	records []Record
	choices []upgrade // choices has the best first: the fewest advisories, and then the lowest version.
}

type upgrade struct {
	version   string
	remaining []*Record
}

// UpgradesFrom finds the later versions that fix something and bring no new problem. records are all those about one package.
func UpgradesFrom(version string, records []Record) *Upgrades {
	u := &Upgrades{from: version, records: records}

	for _, fixed := range laterFixes(version, records) {
		remaining := u.problemsOf(fixed)
		if !slices.ContainsFunc(remaining, u.rulesOut) {
			u.choices = append(u.choices, upgrade{fixed, remaining})
		}
	}

	slices.SortStableFunc(u.choices, func(a, b upgrade) int { return len(a.remaining) - len(b.remaining) })

	return u
}

// laterFixes returns the fixed versions after a version, the lowest first.
func laterFixes(version string, records []Record) (fixes []string) {
	if len(records) == 0 {
		return nil
	}

	compare := func(a, b string) int {
		c, _ := Compare(records[0].Ecosystem, a, b) // Versions that cannot be compared count as equal, and are left out.
		return c
	}

	for i := range records {
		for _, in := range records[i].Ranges {
			if in.Fixed != "" && compare(in.Fixed, version) > 0 {
				fixes = append(fixes, in.Fixed)
			}
		}
	}

	slices.SortFunc(fixes, compare)
	fixes = slices.Compact(fixes)

	return fixes[max(len(fixes)-maxUpgrades, 0):]
}

// problemsOf leaves out suspect records, which cover all other versions of a hijacked package.
func (u *Upgrades) problemsOf(version string) (problems []*Record) {
	for i := range u.records {
		if r := &u.records[i]; !r.Suspect && r.Affects(version) {
			problems = append(problems, r)
		}
	}

	return problems
}

func (u *Upgrades) rulesOut(r *Record) bool { return r.Recalls() || !r.Affects(u.from) }

// For returns the remedy for one of the records.
func (u *Upgrades) For(r *Record) Remedy {
	first := r.Fix(u.from)
	if first == "" {
		return Remedy{}
	}

	for _, choice := range u.choices {
		switch {
		case r.Affects(choice.version):
		case len(choice.remaining) > 0:
			return Remedy{Version: choice.version, Other: problemName(choice.remaining[0])}
		default:
			return Remedy{Version: choice.version}
		}
	}

	for _, problem := range u.problemsOf(first) {
		if u.rulesOut(problem) {
			return Remedy{Other: problemName(problem)}
		}
	}

	return Remedy{}
}

func problemName(r *Record) string {
	if r.Quarantined {
		return "a recall"
	}

	return r.ID
}
