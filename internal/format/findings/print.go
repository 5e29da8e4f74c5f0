package findings

import (
	"fmt"
	"io"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
)

// Style adapts a report to a terminal and its reader. The zero value is plain.
type Style struct {
	Paint func(color, text string) string // The colors are those of a verdict.
	Wrap  func(text string, indent int) string

	Publisher bool // Publisher means that the reader can change the server, and gets advice for that.
	AllChecks bool // AllChecks adds a line for each check.
}

// Headings has the names of the lists.
var Headings = map[List]string{Proven: "Proven", ToReview: "To review", CanDo: "What it can do"}

// Print writes a report for the person who ran the scan. Its texts are safe to show, see NewResult.
func (s Scored) Print(w io.Writer, style Style) error {
	p := printer{Style: style}
	if p.Paint == nil {
		p.Paint = func(_, text string) string { return text }
	}

	if p.Wrap == nil {
		p.Wrap = func(text string, _ int) string { return text }
	}

	p.line("%s: %s", Shown(strings.TrimSpace(s.Name+" "+s.Version)), p.Paint(s.Verdict.Level.Color(), s.Verdict.Title))
	p.text(0, s.Verdict.Remarks())

	if s.Score.Scanned {
		p.text(0, "Security score: "+s.Score.String()+". "+s.Score.Limit)
	}

	p.findings(Proven, s.On(Proven))
	p.findings(ToReview, s.On(ToReview))
	p.table(Headings[CanDo], s.Abilities.Lines())
	p.coverage(s)

	_, err := io.WriteString(w, p.out.String())

	return err
}

type printer struct {
	Style
	out strings.Builder
}

func (p *printer) line(format string, args ...any) { fmt.Fprintf(&p.out, format+"\n", args...) }

func (p *printer) text(indent int, text string) {
	if text != "" {
		p.line("%*s%s", indent, "", p.Wrap(strings.TrimSpace(text), 2*indent))
	}
}

func (p *printer) table(heading string, rows [][2]string) {
	width := 0
	for _, row := range rows {
		width = max(width, len(row[0])+2)
	}

	if len(rows) > 0 {
		p.line("\n%s", heading)
	}

	for _, row := range rows {
		p.line("  %-*s%s", width, row[0], p.Wrap(row[1], width+2))
	}
}

var severityColors = map[core.Risk]string{core.Medium: "amber", core.High: "red", core.Critical: "red"}

func (p *printer) findings(list List, all []Finding) {
	for i, f := range all {
		p.line("")

		if i == 0 {
			p.line("%s", Headings[list])
		}

		p.finding(f)
	}
}

func (p *printer) finding(f Finding) {
	const indent = 19

	fact := func(name, text string) {
		if text != "" {
			p.line("%12s%-7s%s", "", name, text)
		}
	}

	p.line("  %s  %s", p.Paint(severityColors[f.Severity], fmt.Sprintf("%-8s", f.Severity)), p.Wrap(f.Message, 12))
	fact("where", p.Wrap(f.Where(), indent))
	fact("before", p.Wrap(f.Before, indent))
	fact("text", p.Wrap(f.Excerpt, indent))
	fact("call", f.Call) // It is not wrapped, so that it can be copied.

	for _, detail := range f.Details() {
		fact(detail[0], p.Wrap(detail[1], indent))
	}

	if p.Publisher {
		fact("fix", p.Wrap(f.Advice, indent))
	}

	fact("rule", f.Rule)

	if f.Exception != nil {
		fact("note", p.Wrap(f.Exception.String(), indent))
	}
}

// coverage prints what was not checked, and how that can change.
func (p *printer) coverage(s Scored) {
	if p.AllChecks {
		var rows [][2]string
		for _, result := range s.Results {
			rows = append(rows, [2]string{result.Check, result.Summary()})
		}

		p.table("Checks", rows)

		return
	}

	var lines []string

	for _, gap := range s.Score.Gaps {
		lines = append(lines, p.withAdvice(s.Report, gap))
	}

	if len(lines) > 0 {
		p.line("\nNot checked")
	}

	for _, line := range lines {
		p.text(2, line)
	}
}

// withAdvice adds to a gap what the reader can do about it.
func (p *printer) withAdvice(r *Report, gap string) string {
	for _, result := range r.Results {
		reason, advice := result.splitReason()

		helps := len(advice.ForOperator) > 0 || (p.Publisher && len(advice.ForPublisher) > 0)
		if helps && strings.HasSuffix(gap, ": "+reason) {
			return strings.TrimSuffix(gap, reason) + result.Reason
		}
	}

	return gap
}

// maxAbilities is how many entries a line of abilities names.
const maxAbilities = 12

// Lines returns a label and a text for each kind of ability that a scan saw.
func (a Abilities) Lines() (lines [][2]string) {
	add := func(label string, all []string) {
		if len(all) > 0 {
			lines = append(lines, [2]string{label, core.Some(all, maxAbilities)})
		}
	}

	add("hosts", a.Hosts)
	add("programs", a.Programs)
	add("files", a.Files)

	return lines
}

// String returns the score of a server that has one.
func (s Score) String() string { return fmt.Sprintf("%d of 100", s.Total) }

// briefFindings says how many findings a summary names.
const briefFindings = 5

// Worst returns a line for each of the worst findings, the proven ones first.
func (r *Report) Worst() (lines []string) {
	first, more := core.First(r.Flaws(), briefFindings)

	for _, f := range first {
		list := strings.ToLower(Headings[f.withList().List])

		line := strings.TrimSuffix(fmt.Sprintf("%s, %s: %s (%s)", list, f.Severity, f.Message, f.Where()), " ()")
		if f.Exception != nil {
			line += " " + f.Exception.String()
		}

		lines = append(lines, line)
	}

	if more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}

	return lines
}

// Headline returns the verdict with the score, if there is one.
func (s Scored) Headline() string {
	if !s.Rating().Known {
		return s.Verdict.String()
	}

	return s.Verdict.String() + " Security score: " + s.Score.String() + "."
}

// Short returns the title of the verdict with the score and the date, for a line that has other facts, too.
func (s Scored) Short() string { return s.Rating().Label() }

// Brief returns a summary for a user who decides about an installation. Its first line is the Headline.
func (s Scored) Brief() []string {
	lines := append([]string{s.Headline()}, s.Worst()...)

	for _, line := range s.Abilities.Lines() {
		lines = append(lines, "can use "+line[0]+": "+line[1])
	}

	for _, gap := range s.Score.Gaps {
		lines = append(lines, "not checked: "+gap)
	}

	return lines
}
