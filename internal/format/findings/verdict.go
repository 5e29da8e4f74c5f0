package findings

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// The results that a hub adds to a scan.
const (
	RecallCheck     = "recall"
	ModerationCheck = "moderation"
	AdvisoryCheck   = "advisories"
	LiveCheck       = "live"
)

// causes has the sentences for evidence that is not from a scan, the weightiest first.
var causes = []struct{ check, sentence string }{
	{RecallCheck, "This version is recalled."},
	{ModerationCheck, "A moderator withdrew this version."},
	{AdvisoryCheck, "This version has an advisory."},
	{LiveCheck, "The live server differs from what was published."},
}

// several is the number of findings to review that keeps a verdict from being good.
const several = 3

// Verdict weighs all evidence in a report. Every place that says whether a version can be trusted shows this result.
// docs/security/scans.md explains it; keep both in sync.
func (r *Report) Verdict() core.Verdict {
	level := r.level()
	if level == core.VerdictUnscanned {
		return core.Unscanned()
	}

	return core.Verdict{
		Level:  level,
		Title:  r.title(level),
		Detail: strings.Join(slices.Concat(r.causes(), r.counts(), r.unchecked()), " "),
		Date:   r.newestEvidence(),
	}
}

func (r *Report) level() core.VerdictLevel {
	level := core.VerdictClean

	for _, f := range r.Findings() {
		if own := r.weigh(f); own.Compare(level) < 0 {
			level = own
		}
	}

	switch {
	case level != core.VerdictClean:
		return level
	case r.open(ToReview)+r.omitted() >= several:
		return core.VerdictReview
	case r.ScannedAt.IsZero(): // Quick checks on demand can only warn.
		return core.VerdictUnscanned
	case r.checkedArea() == "" && r.open(Proven)+r.open(ToReview) > 0: // Something is known, and nothing speaks for the server.
		return core.VerdictReview
	case r.checkedArea() == "":
		return core.VerdictUnscanned
	case len(r.Gaps()) > 0:
		return core.VerdictPartial
	}

	return core.VerdictClean
}

// weigh returns the best verdict that a finding allows. The advisory of a dependency weighs less than a flaw in the server itself:
// to import a vulnerable package does not show that a tool exposes the vulnerability.
func (r *Report) weigh(f Finding) core.VerdictLevel {
	proven := f.withList().List == Proven
	severe := f.Severity.Rank() >= core.High.Rank()

	switch {
	case !f.Counts():
		return core.VerdictClean
	case f.Strong():
		return core.VerdictHarmful
	case proven && severe && f.Confidence != Possible:
		return core.VerdictProblems
	case proven && f.Severity == core.Medium && !r.inDependency(f):
		return core.VerdictProblems
	case severe, proven && f.Severity == core.Medium:
		return core.VerdictReview
	}

	return core.VerdictClean
}

// Against returns the findings that make the verdict bad, the worst first.
func (r *Report) Against() []Finding {
	return slices.DeleteFunc(r.On(Proven), func(f Finding) bool { return !r.IsAgainst(f) })
}

// IsAgainst reports whether a finding makes the verdict bad.
func (r *Report) IsAgainst(f Finding) bool { return r.weigh(f).Bad() }

func (r *Report) inDependency(f Finding) bool {
	if f.Advisory == "" || f.Package == "" {
		return false
	}

	return !slices.ContainsFunc(r.Packages, func(p Package) bool { return p.Own && strings.HasSuffix(f.Package, ":"+p.Name+"@"+p.Version) })
}

// open counts the findings on a list that have no exception in force.
func (r *Report) open(list List) int {
	return len(slices.DeleteFunc(r.On(list), func(f Finding) bool { return !f.Counts() }))
}

// omitted counts the findings beyond the limit of their result. They are the least severe ones.
func (r *Report) omitted() (n int) {
	for _, result := range r.Results {
		n += result.Omitted
	}

	return n
}

func (r *Report) title(level core.VerdictLevel) string {
	good := "No problems found"
	if r.open(Proven) > 0 {
		good = "No serious problems found"
	}

	switch level {
	case core.VerdictHarmful:
		return "Harmful"
	case core.VerdictProblems:
		return "Problems found"
	case core.VerdictReview:
		return "Needs review"
	case core.VerdictPartial:
		return good + " in its " + r.checkedArea()
	default:
		return good
	}
}

func (r *Report) causes() (sentences []string) {
	for _, cause := range causes {
		applies := func(result Result) bool {
			return result.Check == cause.check && slices.ContainsFunc(result.Findings, Finding.Counts)
		}

		if slices.ContainsFunc(r.Results, applies) {
			sentences = append(sentences, cause.sentence)
		}
	}

	return sentences
}

// counts returns a sentence such as "1 proven finding, 2 to review.", or none.
func (r *Report) counts() []string {
	proven := r.open(Proven)
	toReview := r.open(ToReview)
	accepted := len(r.Flaws()) - proven - toReview

	var parts []string

	add := func(n int, what string) {
		switch {
		case n == 0:
		case len(parts) == 0:
			parts = append(parts, fmt.Sprintf(what, core.Plural(n, "finding")))
		default:
			parts = append(parts, fmt.Sprintf(what, core.Thousands(n)))
		}
	}

	if proven > 0 {
		parts = append(parts, core.Plural(proven, "proven finding"))
	}

	add(toReview, "%s to review")
	add(accepted, "%s accepted")
	add(r.omitted(), "%s not listed")

	if len(parts) == 0 {
		return nil
	}

	return []string{strings.Join(parts, ", ") + "."}
}

func (r *Report) newestEvidence() string {
	newest := r.ScannedAt

	for _, f := range r.Findings() {
		if f.SeenAt.After(newest) {
			newest = f.SeenAt
		}
	}

	if newest.IsZero() {
		return ""
	}

	return newest.UTC().Format(time.DateOnly)
}
