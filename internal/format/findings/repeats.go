package findings

import (
	"slices"
	"strings"
)

// withoutEchoes keeps the first finding of a flaw that several checks report. That happens if a report has kept the result of a
// check from an earlier scan.
func withoutEchoes(all []Finding) []Finding {
	rules := map[string]string{}

	return slices.DeleteFunc(all, func(f Finding) bool {
		if f.ID == "" || !f.isShared() {
			return false
		}

		if rules[f.ID] == "" {
			rules[f.ID] = f.Rule
		}

		return rules[f.ID] != f.Rule
	})
}

// grouped makes one finding of those with the same subject and severity, since a reader decides about them together. Accepted
// findings stay apart.
func grouped(all []Finding) []Finding {
	var groups []Finding

	first := map[[2]string]int{}

	for _, f := range all {
		key := [2]string{f.subject(), string(f.Severity)}
		i, seen := first[key]

		switch {
		case f.Exception != nil:
			groups = append(groups, f)
		case !seen:
			first[key] = len(groups)
			groups = append(groups, f)
		case f.Message == groups[i].Message && f.Where() != "":
			groups[i].Also = append(groups[i].Also, f.Where())
		default:
			groups[i].Also = append(groups[i].Also, strings.TrimPrefix(f.Where()+": "+f.Message, ": "))
		}
	}

	return groups
}
