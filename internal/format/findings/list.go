package findings

import "encoding/json"

// List says how much is known about a finding. Its severity says how much harm it can do, and Malicious whether it shows intent.
type List string

const (
	// Proven has what a call reproduces, complete paths without a check to a shell, eval, or SQL, advisories, and what is
	// unmistakable. Only these fail a scan by default, hold a version, or make the verdict bad.
	Proven List = "proven"

	// ToReview has other paths, and weak signs.
	ToReview List = "review"

	// CanDo has the hosts, programs, and files that a server uses. They are no flaws.
	CanDo List = "capability"
)

// withList puts a finding on a list, unless its check has chosen one.
func (f Finding) withList() Finding {
	switch {
	case f.Capability:
		f.List = CanDo
	case f.List == "":
		f.List = f.listOfRule()
	}

	return f
}

// UnmarshalJSON also reads the findings of earlier releases, which are on no list and have no ID.
func (f *Finding) UnmarshalJSON(data []byte) error {
	type plain Finding

	if err := json.Unmarshal(data, (*plain)(f)); err != nil {
		return err
	}

	*f = f.withList().withID()

	return nil
}

// On returns the findings of a list, the most severe first. Repeats among those to review are grouped.
func (r *Report) On(list List) []Finding {
	var all []Finding

	for _, f := range withoutEchoes(r.Findings()) {
		if f.withList().List == list {
			all = append(all, f)
		}
	}

	if list == ToReview {
		return grouped(all)
	}

	return all
}

// Flaws returns the proven findings, and then those to review.
func (r *Report) Flaws() []Finding { return append(r.On(Proven), r.On(ToReview)...) }
