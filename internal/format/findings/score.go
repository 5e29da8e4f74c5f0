package findings

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Score is the security score with its parts. docs/reference/scan-rules.md explains how it is calculated; keep both in sync.
type Score struct {
	Total    int         `json:"total" doc:"0 to 100: the weighted average of the measured parts, within the range of the verdict." example:"92"`
	Measured int         `json:"measured" doc:"Weight of the measured parts, of 100. With 0, total has no meaning." example:"90"`
	Limit    string      `json:"limit,omitempty" doc:"Why the total is not the average." example:"A proven finding limits the score to 59."`
	Parts    []ScorePart `json:"parts" doc:"All parts, measured or not."`

	Scanned bool     `json:"scanned" doc:"Whether code and dependencies were checked. If not, total and measured are 0, unless the verdict is bad." example:"true"`
	Gaps    []string `json:"gaps" doc:"The checks that did not complete, with the reason." example:"[\"behavior: the server did not start\"]"`

	Optional []string `json:"optional,omitempty" doc:"Checks that only add to a completed one, and did not run. They are not gaps." example:"[\"clamav\"]"`
}

// ScorePart is one part of the score.
type ScorePart struct {
	Name     string   `json:"name" doc:"What it is about." enum:"malware,text,code,dependencies,behavior,origin"`
	Weight   int      `json:"weight" doc:"Share in the score, of 100." example:"20"`
	Measured bool     `json:"measured" doc:"If false, points has no meaning, and the part does not count." example:"true"`
	Partial  bool     `json:"partial,omitempty" doc:"Some of its checks did not complete." example:"true"`
	Points   int      `json:"points" doc:"0 to 100." example:"85"`
	Evidence []string `json:"evidence" doc:"The facts behind the points." example:"[\"secrets: no findings\"]"`
	Advice   []string `json:"advice" doc:"How to get more points." example:"[\"Pass arguments as a list, without a shell.\"]"`
}

// Origin is what is known about who made a version.
type Origin struct {
	Signed     bool  // Signed means that the publisher's identity was certified.
	Strong     bool  // The publisher is a CI workflow, or a person with a passkey.
	Reproduced *bool // Reproduced reports whether a rebuild gave the same bytes. It is nil if there was none.
}

var weights = []struct {
	group  Group
	weight int
}{{Malware, 25}, {Text, 20}, {Code, 20}, {Dependencies, 15}, {Behavior, 10}}

const originWeight = 10

// costs are the points that a rule takes from its part, by the rank of its worst finding.
var costs = [...]int{0, 3, 15, 50, 100}

// Score returns the score of a report.
func (r *Report) Score(o Origin) Score {
	var s Score
	for _, w := range weights {
		s.Parts = append(s.Parts, r.part(w.group, w.weight))
	}

	s.Parts = append(s.Parts, o.part())
	sum := 0

	for _, p := range s.Parts {
		if p.Measured {
			s.Measured += p.Weight
			sum = sum + p.Weight*p.Points
		}
	}

	if s.Measured > 0 {
		s.Total = int(math.Round(float64(sum) / float64(s.Measured)))
	}

	r.keepInRange(&s)

	return r.Cover(s)
}

// keepInRange keeps a score from contradicting the verdict. Clean parts must not hide a flaw.
func (r *Report) keepInRange(s *Score) {
	level := r.level()

	if least := lowestScores[level]; s.Total < least {
		s.Total = least
		s.Limit = fmt.Sprintf("Nothing serious is proven, so the score is at least %d.", least)
	}

	limit := func(most int, cause string) {
		if s.Total > most {
			s.Total = most
			s.Limit = fmt.Sprintf("%s limits the score to %d.", cause, most)
		}
	}

	if level == core.VerdictReview {
		limit(89, "The need for a review")
	}

	if r.Start.Failed {
		limit(79, "That it did not start in the scan")
	}

	for _, f := range r.Findings() {
		limit(r.scoreLimit(f))
	}
}

var lowestScores = map[core.VerdictLevel]int{core.VerdictReview: 60, core.VerdictPartial: 80, core.VerdictClean: 80}

// scoreLimit returns the highest score that a finding allows.
func (r *Report) scoreLimit(f Finding) (most int, cause string) {
	level := r.weigh(f)

	switch {
	case level == core.VerdictHarmful:
		return 0, "Evidence of malware"
	case level == core.VerdictProblems && f.Severity == core.Critical:
		return 29, "A critical finding"
	case level == core.VerdictProblems && f.Severity == core.High && !r.inDependency(f):
		return 39, "A proven finding of high severity"
	case level == core.VerdictProblems:
		return 59, "A proven finding"
	case level == core.VerdictReview && f.Severity != core.Medium:
		return 69, "A severe finding to review"
	}

	return 100, ""
}

// part scores one group. The group counts as measured if one of its checks completed, or found something before it stopped.
func (r *Report) part(g Group, weight int) ScorePart {
	p := ScorePart{Name: string(g), Weight: weight, Points: 100, Evidence: []string{}, Advice: []string{}}
	charged := map[string]int{}
	passed := false

	for _, result := range r.Results {
		if result.Group != g {
			continue
		}

		p.Evidence = append(p.Evidence, result.Check+": "+result.Summary())
		p.Partial = p.Partial || r.isGap(result)
		passed = passed || (result.Status == Completed && !slices.Contains(namesOnly, result.Check) && !strings.HasPrefix(result.Check, Imported))

		for _, f := range result.Findings {
			key, cost := f.cost()

			paid, known := charged[key]
			if !f.Counts() || (known && cost <= paid) {
				continue
			}

			charged[key] = cost
			p.Points = max(0, p.Points-cost+paid)

			if f.Advice != "" && len(p.Advice) < 5 && !slices.Contains(p.Advice, f.Advice) {
				p.Advice = append(p.Advice, f.Advice)
			}
		}
	}

	p.Measured = passed || len(charged) > 0
	if !p.Measured {
		p.Points = 0
		p.Partial = false
	}

	return p
}

// cost returns the points that a finding takes. Of the findings with the same key, only the worst counts. Advisories count by
// package, so that two scanners do not charge for the same CVE.
func (f Finding) cost() (key string, points int) {
	key = f.Rule + " " + f.Package
	points = costs[f.Severity.Rank()]
	if f.Advisory != "" && f.Package != "" {
		key = f.Package
	}

	if f.Confidence == Possible {
		points /= 2
	}

	return key, points
}

// Imported is the start of the names of results that a publisher uploaded. They can only lower the score.
const Imported = "imported: "

// Scored is a report with all that follows from it.
type Scored struct {
	*Report
	Verdict   core.Verdict `json:"verdict"`
	Score     Score        `json:"score"`
	Abilities Abilities    `json:"abilities"`
}

// Scored returns the verdict and the score of a report.
func (r *Report) Scored(o Origin) Scored {
	return Scored{Report: r, Verdict: r.Verdict(), Score: r.Score(o), Abilities: r.Abilities()}
}

// namesOnly are checks that see too little to vouch for their group.
var namesOnly = []string{"typosquatting", "ownership"}

func (o Origin) part() ScorePart {
	p := ScorePart{
		Name:     "origin",
		Weight:   originWeight,
		Measured: o.Signed || o.Reproduced != nil,
		Points:   100,
		Evidence: []string{},
		Advice:   []string{},
	}

	switch {
	case o.Strong:
		p.Evidence = append(p.Evidence, "signed: published by a CI workflow, or with a passkey")
	case o.Signed:
		p.Points = 70
		p.Evidence = append(p.Evidence, "signed: published with a key or a password")
		p.Advice = append(p.Advice, "Publish from CI with trusted publishing, or approve versions with a passkey.")
	default:
		p.Evidence = append(p.Evidence, "not signed")
	}

	switch {
	case o.Reproduced == nil:
		p.Evidence = append(p.Evidence, "not rebuilt")
	case *o.Reproduced:
		p.Points = 100
		p.Evidence = append(p.Evidence, "a rebuild from source gave the same bundle")
	default:
		p.Points = min(p.Points, 30)
		p.Evidence = append(p.Evidence, "a rebuild from source gave another bundle")
		p.Advice = append(p.Advice, "Publish from a clean checkout of the commit.")
	}

	if !p.Measured {
		p.Points = 0
	}

	return p
}

// Summary says in a few words how a check ended.
func (r Result) Summary() string {
	var words []string

	flaws, _ := Split(r.Findings)

	if n := len(flaws) + r.Omitted; n > 0 {
		words = append(words, core.Plural(n, "finding"))
	} else if r.Status == Completed {
		words = append(words, "no findings")
	}

	if n := len(slices.DeleteFunc(flaws, Finding.Counts)); n > 0 {
		words = append(words, fmt.Sprint(n, " accepted"))
	}

	if state := map[Status]string{NotApplicable: "does not apply", NotRun: "not run", Failed: "failed"}[r.Status]; state != "" {
		if len(r.Findings) > 0 {
			state = "incomplete"
		}

		words = append(words, state+" ("+r.Reason+")")
	}

	if len(r.LeftOut) > 0 {
		words = append(words, "left out: "+strings.Join(r.LeftOut, "; "))
	}

	return strings.Join(words, ", ")
}

// Split separates the flaws among findings from the capabilities that tools declare.
func Split(all []Finding) (flaws, capabilities []Finding) {
	for _, f := range all {
		if f.Capability {
			capabilities = append(capabilities, f)
		} else {
			flaws = append(flaws, f)
		}
	}

	return flaws, capabilities
}

// Where returns the place of a finding, for people.
func (f Finding) Where() string {
	file := f.File
	if f.Line > 0 {
		file = fmt.Sprintf("%s:%d", file, f.Line)
	}

	if f.Part != "" && f.Part != "bundle" && file != "" {
		file += " in " + f.Part
	}

	places := []string{file, f.Package, f.Host}
	if f.Tool != "" {
		places = append(places, "tool "+f.Tool)
	}

	return strings.Join(slices.DeleteFunc(places, func(s string) bool { return s == "" }), ", ")
}
