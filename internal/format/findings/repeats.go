package findings

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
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
		if f.isOfServer() && f.Severity == core.Low { // They all depend on whether the reader uses the server over HTTP.
			key[0] = "port"
		}

		i, seen := first[key]

		if f.Exception != nil {
			groups = append(groups, f)
			continue
		}

		if !seen {
			first[key] = len(groups)
			f.Also = slices.Clone(f.Also)
			groups = append(groups, f)

			continue
		}

		place := f.Where()
		if place == "" || f.Message != groups[i].Message {
			place = strings.TrimPrefix(place+": "+f.Message, ": ")
		}

		groups[i].Also = append(groups[i].Also, place)
		groups[i].Also = append(groups[i].Also, f.Also...)
	}

	return groups
}
