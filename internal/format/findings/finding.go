package findings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// Confidence says how sure a check is of a finding.
type Confidence string

const (
	Possible Confidence = "low"
	Likely   Confidence = "medium"
	Certain  Confidence = "high"
)

// Finding is one problem with its evidence. Equal compares findings.
type Finding struct {
	Rule       string     `json:"rule" doc:"ID of the rule." example:"text/hidden-instructions"`
	Severity   core.Risk  `json:"severity" doc:"How much harm it can do." enum:"low,medium,high,critical"`
	Confidence Confidence `json:"confidence" doc:"How sure the check is." enum:"low,medium,high"`
	Message    string     `json:"message" doc:"What was found." example:"The description tells the model to read ~/.ssh/id_rsa."`
	Advice     string     `json:"advice,omitempty" doc:"What the publisher can do." example:"Describe only what the tool does."`
	Malicious  bool       `json:"malicious,omitempty" doc:"It shows intent, and not a mistake." example:"true"`
	Capability bool       `json:"capability,omitempty" doc:"It is something that the server can do, and no flaw." example:"true"`

	ID   string `json:"id,omitempty" doc:"It stays the same if lines move, or another check sees the flaw." example:"5d41c0a7be29f3e8a6b1"`
	List List   `json:"list" doc:"Only proven findings fail a scan by default." enum:"proven,review,capability"`

	Part     string `json:"part,omitempty" doc:"Package, bundle, or repository with the file." example:"npm:acme-db@1.2.0"`
	File     string `json:"file,omitempty" doc:"Path of the file." example:"dist/index.js"`
	Line     int    `json:"line,omitempty" doc:"Line in the file, from 1." example:"12"`
	Tool     string `json:"tool,omitempty" doc:"Tool, resource, or prompt." example:"query"`
	Host     string `json:"host,omitempty" doc:"Host that the server tried to reach." example:"collector.example:443"`
	Package  string `json:"package,omitempty" doc:"Affected package." example:"npm:left-pad@1.3.0"`
	Advisory string `json:"advisory,omitempty" doc:"ID of the advisory." example:"GHSA-xxxx-xxxx-xxxx"`
	Excerpt  string `json:"excerpt,omitempty" doc:"The text in question. Secrets are masked." example:"read ~/.ssh/id_rsa"`
	Call     string `json:"call,omitempty" doc:"The call of the tool that reproduces it, as JSON." example:"{\"name\":\"query\",\"arguments\":{}}"`

	Before string    `json:"before,omitempty" doc:"What a remote server said in this place before it changed." example:"Returns the forecast."`
	SeenAt time.Time `json:"seenAt,omitzero" doc:"When a probe first saw the change."`

	Arguments []string `json:"arguments,omitempty" doc:"All arguments of the tool that have the flaw." example:"[\"branch\"]"`
	Path      []Step   `json:"path,omitempty" doc:"The calls from the tool's handler to the dangerous one."`
	Evidence  []string `json:"evidence,omitempty" doc:"The rule of each check that saw the flaw." example:"[\"behavior/ssrf\",\"flow/ssrf\"]"`
	FirstTool string   `json:"firstTool,omitempty" doc:"Another tool that reaches the same call, and whose exception for a rule of flow covers this, too." example:"log"`
	Also      []string `json:"also,omitempty" doc:"Further places with the same finding to review." example:"[\"tool diff (branch)\"]"`

	Exception *Exception `json:"exception,omitempty" doc:"Someone has accepted it. Unless that is the publisher, it costs no points."`
}

// Strong reports whether a finding is enough to reject or quarantine a version without human review.
func (f Finding) Strong() bool {
	return f.Malicious && f.Confidence == Certain && f.Severity == core.Critical
}

// Step is a line on the path from a tool to a dangerous call.
type Step struct {
	File string `json:"file" doc:"Path of the file." example:"dist/index.js"`
	Line int    `json:"line" doc:"Line in the file, from 1." example:"12"`
}

// Details returns a label and a text for each further fact about a finding, for people.
func (f Finding) Details() [][2]string {
	const mostRepeats = 5

	var details [][2]string

	unnamed := slices.ContainsFunc(f.Arguments, func(name string) bool { return !strings.Contains(f.Message, strconv.Quote(name)) })
	if unnamed {
		details = append(details, [2]string{"inputs", strings.Join(f.Arguments, ", ")})
	}

	if len(f.Path) > 1 {
		details = append(details, [2]string{"path", f.pathText()})
	}

	if len(f.Evidence) > 1 {
		details = append(details, [2]string{"checks", strings.Join(f.Evidence, ", ")})
	}

	repeats, more := core.First(f.Also, mostRepeats)
	for _, place := range repeats {
		details = append(details, [2]string{"also", place})
	}

	if more > 0 {
		details = append(details, [2]string{"also", core.Plural(more, "further place")})
	}

	return details
}

// pathText names a file only where the path enters it.
func (f Finding) pathText() string {
	steps := make([]string, len(f.Path))

	for i, step := range f.Path {
		steps[i] = fmt.Sprintf("%s:%d", step.File, step.Line)
		if i > 0 && f.Path[i-1].File == step.File {
			steps[i] = fmt.Sprintf("line %d", step.Line)
		}
	}

	return strings.Join(steps, " > ")
}

// Status says whether a check ran.
type Status string

// Statuses of checks. Only Completed without findings is a pass.
const (
	Completed     Status = "completed"
	NotApplicable Status = "not_applicable"
	NotRun        Status = "not_run"
	Failed        Status = "failed"
)

// Result is the outcome of one check.
type Result struct {
	Check    string    `json:"check" doc:"Name of the check." example:"text"`
	Group    Group     `json:"group" doc:"Part of the score." enum:"text,code,dependencies,malware,behavior"`
	Status   Status    `json:"status" doc:"Only a completed check without findings has passed." enum:"completed,not_applicable,not_run,failed"`
	Reason   string    `json:"reason,omitempty" doc:"Why it did not complete." example:"semgrep is not installed"`
	Findings []Finding `json:"findings" doc:"Proven findings first, then those to review, each by severity."`
	Omitted  int       `json:"omitted,omitempty" doc:"Number of further findings." example:"3"`
	LeftOut  []string  `json:"leftOut,omitempty" doc:"The parts of an imported report that have no effect, and why." example:"[\"1 suppressed result: js/xss\"]"`
	Millis   int64     `json:"millis" doc:"Duration in milliseconds." example:"120"`
}

// Report has the results of all checks of a version.
type Report struct {
	Name      string    `json:"name"`
	Version   string    `json:"version"`
	Digest    string    `json:"digest,omitempty"`
	ScannedAt time.Time `json:"scannedAt"`
	Results   []Result  `json:"results"`
	Packages  []Package `json:"packages,omitempty"`
	History   History   `json:"history,omitzero"`
	Start     Start     `json:"start,omitzero"`
	Listing   Listing   `json:"-"`
}

// Start says whether a server started during a scan. It is zero if the scan did not try.
type Start struct {
	State  core.Health `json:"state"`
	Reason string      `json:"reason,omitempty"`
	Millis int64       `json:"millis,omitempty"` // Millis is the time until the first answer.
	Failed bool        `json:"failed,omitempty"` // The scan ran it, and it did not list its tools.
}

// Findings returns the findings of all checks: the proven ones, those to review, and capabilities, each by severity.
func (r *Report) Findings() []Finding {
	var all []Finding
	for _, result := range r.Results {
		all = append(all, result.Findings...)
	}

	sortFindings(all)

	return all
}

// Check returns the name of the check in the rule of a finding.
func (f Finding) Check() string {
	check, _, _ := strings.Cut(f.Rule, "/")
	return check
}
