package core

import (
	"slices"
	"strings"
)

// VerdictLevel is the verdict for programs.
type VerdictLevel string

const (
	VerdictHarmful   VerdictLevel = "harmful"
	VerdictProblems  VerdictLevel = "problems"
	VerdictReview    VerdictLevel = "review"
	VerdictUnscanned VerdictLevel = "unscanned"
	VerdictPartial   VerdictLevel = "partial" // The checks that ran found nothing, and others did not run.
	VerdictClean     VerdictLevel = "clean"
)

var worstFirst = []VerdictLevel{VerdictHarmful, VerdictProblems, VerdictReview, VerdictUnscanned, VerdictPartial, VerdictClean}

// Compare orders levels, the worst first. The level of a later release comes before all that this one knows.
func (l VerdictLevel) Compare(other VerdictLevel) int {
	return slices.Index(worstFirst, l) - slices.Index(worstFirst, other)
}

// Bad reports whether something is proven against a version.
func (l VerdictLevel) Bad() bool { return l == VerdictHarmful || l == VerdictProblems }

// Warns reports whether a user should read the findings before using a version.
func (l VerdictLevel) Warns() bool { return l.Bad() || l == VerdictReview }

// Color returns red, amber, green, or "" for a verdict that says too little.
func (l VerdictLevel) Color() string {
	switch {
	case l.Bad():
		return "red"
	case l == VerdictReview:
		return "amber"
	case l == VerdictClean:
		return "green"
	}

	return ""
}

// Verdict says in fixed words what is known about the security of a version. Only findings.Report.Verdict makes one.
type Verdict struct {
	Level  VerdictLevel `json:"level" doc:"With partial, the checks that ran found nothing, and others did not run." enum:"harmful,problems,review,unscanned,partial,clean"`
	Title  string       `json:"title" doc:"The verdict in a few words." example:"No problems found in its code"`
	Detail string       `json:"detail,omitempty" doc:"What was found, and what was not checked." example:"Dependencies not checked."`
	Date   string       `json:"date,omitempty" doc:"Day of the newest evidence, in UTC." example:"2026-12-28"`
}

// Unscanned returns the verdict of a version about which nothing is known.
func Unscanned() Verdict { return Verdict{Level: VerdictUnscanned, Title: "Not scanned"} }

// Remarks returns the sentences that follow the title.
func (v Verdict) Remarks() string {
	if v.Date == "" {
		return v.Detail
	}

	return strings.TrimSpace(v.Detail + " As of " + v.Date + ".")
}

// Dated returns the title with the date, for a line that has other facts, too.
func (v Verdict) Dated() string { return v.withDate(v.Title) }

func (v Verdict) withDate(text string) string {
	if v.Date == "" {
		return text
	}

	return text + " (" + v.Date + ")"
}

func (v Verdict) String() string { return strings.TrimSpace(v.Title + ". " + v.Remarks()) }
