package findings

import (
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// codeReadingChecks are the checks that read a server's files and need no other program.
var codeReadingChecks = []string{"malicious-code", "secrets", "obfuscation"}

func (r Result) unfinished() bool { return r.Status == NotRun || r.Status == Failed }

// extends maps the checks that need another program to the built-in check to which they add.
var extends = map[string]string{"semgrep": "flow", "yara": "malicious-code", "clamav": "malicious-code"}

// isGap reports whether a check leaves something unchecked. A check that did not run is no gap if it only extends a check that
// completed.
func (r *Report) isGap(result Result) bool {
	return result.Status == Failed || (result.Status == NotRun && r.statusOf(extends[result.Check]) != Completed)
}

func (r *Report) statusOf(check string) Status {
	for _, result := range r.Results {
		if result.Check == check {
			return result.Status
		}
	}

	return ""
}

// Scanned reports whether the code and the dependencies were checked. Every place that shows or uses a score depends on it.
func (r *Report) Scanned() bool { return r.readCode() && r.ComparedPackages() }

func (r *Report) readCode() bool {
	return !slices.ContainsFunc(codeReadingChecks, func(check string) bool { return r.statusOf(check) != Completed })
}

// settled reports whether a check left nothing open.
func (r *Report) settled(check string) bool {
	status := r.statusOf(check)
	return status == Completed || status == NotApplicable
}

// ComparedPackages reports whether all packages, if there are any, were compared with current advisories.
func (r *Report) ComparedPackages() bool { return r.settled("vulnerabilities") }

// Gaps names what was not checked, with the reason. Checks with the same reason share a line.
func (r *Report) Gaps() []string {
	var reasons []string

	checks := map[string][]string{}
	note := func(check, reason string) {
		if checks[reason] == nil {
			reasons = append(reasons, reason)
		}

		checks[reason] = append(checks[reason], check)
	}

	for _, result := range r.Results {
		if r.isGap(result) {
			reason, _ := result.splitReason()
			note(result.Check, reason)
		}
	}

	if r.statusOf(codeReadingChecks[0]) == NotApplicable {
		note("code", "the server has no files to read")
	}

	for _, check := range append([]string{"vulnerabilities", "behavior", "text"}, codeReadingChecks...) {
		if r.statusOf(check) == "" {
			note(check, "not selected")
		}
	}

	gaps := []string{}
	for _, reason := range reasons {
		gaps = append(gaps, strings.Join(checks[reason], ", ")+": "+reason)
	}

	return gaps
}

// Unread returns why a scan says nothing about the server's code, or "": its files could not be read, or no check completed.
func (r *Report) Unread() string {
	completed := slices.ContainsFunc(r.Results, func(result Result) bool {
		return result.Status == Completed && !slices.Contains(namesOnly, result.Check)
	})

	for _, result := range r.Results {
		if result.unfinished() && (!completed || slices.Contains(codeReadingChecks, result.Check)) {
			return result.Reason
		}
	}

	return ""
}

// Cover adds the coverage of the checks to a score. For an unscanned server, it sets the total to 0 unless a bad verdict
// limits it, so that programs that only compare totals never see a good one.
func (r *Report) Cover(s Score) Score {
	s.Scanned = r.Scanned()
	s.Gaps = r.Gaps()
	s.Optional = nil

	for _, result := range r.Results {
		if result.unfinished() && !r.isGap(result) {
			s.Optional = append(s.Optional, result.Check)
		}
	}

	if !s.Scanned && !r.level().Bad() {
		s.Total = 0
		s.Measured = 0
		s.Limit = ""
	}

	return s
}

// Rating returns what lists, badges, and filters know of a report. An unscanned server has points only if its verdict is bad.
func (s Scored) Rating() core.Rating {
	if s.Verdict.Level == core.VerdictUnscanned {
		return core.Rating{}
	}

	rating := core.Rating{Verdict: s.Verdict, Known: s.Score.Scanned, Points: s.Score.Total}
	if !rating.Known && s.Score.Measured > 0 {
		rating.Points = max(rating.Points, 1)
	}

	rating.Complete = rating.Known && len(s.Score.Gaps) == 0

	return rating
}

// Awaited is the reason that a hub gives for holding a version until its full scan is done.
const Awaited = "it waits for its scan"

// areas are the parts of a server that a verdict names.
var areas = []struct {
	name string
	done func(*Report) bool
}{
	{"code", (*Report).readCode},
	{"descriptions", func(r *Report) bool { return r.statusOf("text") == Completed }},
	{"dependencies", func(r *Report) bool { return r.statusOf("vulnerabilities") == Completed }},
}

// checkedArea returns the most important part of a server that was checked, or "".
func (r *Report) checkedArea() string {
	for _, area := range areas {
		if area.done(r) {
			return area.name
		}
	}

	return ""
}

// unchecked says in short sentences what a verdict does not cover. Gaps has the reasons.
func (r *Report) unchecked() (sentences []string) {
	var missing []string

	if !r.readCode() {
		missing = append(missing, "code")
	}

	if !r.ComparedPackages() {
		missing = append(missing, "dependencies")
	}

	if !r.settled("text") && !r.readTextInCode() {
		missing = append(missing, "descriptions")
	}

	if !r.settled("behavior") && !r.Start.Failed {
		missing = append(missing, "behavior")
	}

	if len(missing) > 0 {
		text := core.List(missing)
		sentences = append(sentences, strings.ToUpper(text[:1])+text[1:]+" not checked.")
	}

	if r.readCode() && slices.ContainsFunc(r.Results, r.isGapInCode) {
		sentences = append(sentences, "Code only partly checked.")
	}

	if r.readTextInCode() {
		sentences = append(sentences, "Descriptions only checked in its code.")
	}

	if r.Start.Failed {
		sentences = append(sentences, "It did not start in the scan.")
	}

	return sentences
}

// OnlyInCode is part of the reason of the check of texts, if the server did not list its tools, but its code has their texts.
const OnlyInCode = "only known from its code"

func (r *Report) readTextInCode() bool {
	return slices.ContainsFunc(r.Results, func(result Result) bool {
		return result.Check == "text" && strings.HasPrefix(result.Reason, "its tools are "+OnlyInCode)
	})
}

func (r *Report) isGapInCode(result Result) bool {
	return r.isGap(result) && !slices.Contains([]string{"vulnerabilities", "malicious-packages", "text", "behavior"}, result.Check)
}
