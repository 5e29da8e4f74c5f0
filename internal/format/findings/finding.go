package findings

import (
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

// Finding is one problem with its evidence.
type Finding struct {
	Rule       string     `json:"rule" doc:"ID of the rule." example:"text/hidden-instructions"`
	List       List       `json:"list" doc:"Only proven findings fail a scan by default." enum:"proven,review,capability"`
	Severity   core.Risk  `json:"severity" doc:"How much harm it can do." enum:"low,medium,high,critical"`
	Confidence Confidence `json:"confidence" doc:"How sure the check is." enum:"low,medium,high"`
	Message    string     `json:"message" doc:"What was found." example:"The description tells the model to read ~/.ssh/id_rsa."`
	Advice     string     `json:"advice,omitempty" doc:"What the publisher can do." example:"Describe only what the tool does."`
	Malicious  bool       `json:"malicious,omitempty" doc:"It shows intent, and not a mistake." example:"true"`
	Capability bool       `json:"capability,omitempty" doc:"The tool declares this power, so it is no flaw and costs no points." example:"true"`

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

	Exception *Exception `json:"exception,omitempty" doc:"Someone has accepted it. Unless that is the publisher, it costs no points."`
}

// Strong reports whether a finding is enough to reject or quarantine a version without human review.
func (f Finding) Strong() bool {
	return f.Malicious && f.Confidence == Certain && f.Severity == core.Critical
}

// Kind returns the rule without the name of its check, such as "ssrf".
func (f Finding) Kind() string { return f.Rule[strings.IndexByte(f.Rule, '/')+1:] }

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
	Findings []Finding `json:"findings" doc:"The most severe first."`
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

// Findings returns the findings of all checks, the most severe first.
func (r *Report) Findings() []Finding {
	var all []Finding
	for _, result := range r.Results {
		all = append(all, result.Findings...)
	}

	sortFindings(all)

	return all
}
