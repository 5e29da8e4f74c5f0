package wire

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Security is the security report of a version.
type Security struct {
	Name       string             `json:"name" doc:"Server name." example:"@acme/postgres"`
	Version    string             `json:"version" doc:"Version number." example:"1.2.0"`
	State      core.State         `json:"state" doc:"Status of the version." example:"published"`
	Verdict    core.Verdict       `json:"verdict" doc:"What is known, from scans, probes, advisories, recalls, and moderation."`
	Score      findings.Score     `json:"score" doc:"The security score. It never contradicts the verdict."`
	Abilities  findings.Abilities `json:"abilities" doc:"What the server can do, as far as the scan saw it."`
	Full       bool               `json:"full" doc:"False if only the quick checks ran, which read the manifest."`
	Waiting    bool               `json:"waiting" doc:"Whether a scan is requested or running."`
	ScannedAt  *time.Time         `json:"scannedAt,omitempty" doc:"Time of the last scan. Missing if the quick checks ran just for this request."`
	Packages   int                `json:"packages" doc:"Number of packages in the locked trees." example:"93"`
	Checks     []findings.Result  `json:"checks" doc:"All checks in order, and imported reports."`
	Cleared    []ClearedFinding   `json:"cleared" doc:"Findings that cost no points because of a VEX statement of the publisher. They are also in checks."`
	History    []Vulnerability    `json:"history" doc:"Advisories that scans found in this server, newest first."`
	Provenance Provenance         `json:"provenance" doc:"Who published and built the version."`
}

// NewSecurity renders a report.
func NewSecurity(s findings.Scored) *Security {
	out := &Security{
		Name:      s.Name,
		Version:   s.Version,
		Verdict:   s.Verdict,
		Score:     s.Score,
		Abilities: s.Abilities,
		Checks:    s.Results,
		Cleared:   []ClearedFinding{},
		History:   []Vulnerability{},
	}

	if !s.ScannedAt.IsZero() {
		out.ScannedAt = &s.ScannedAt
	}

	return out
}

// Scored returns the report behind a response. Without one, the version is not scanned.
func (s *Security) Scored() findings.Scored {
	if s == nil {
		return findings.Scored{Report: &findings.Report{}, Verdict: core.Unscanned()}
	}

	r := &findings.Report{Name: s.Name, Version: s.Version, Results: s.Checks}
	if s.ScannedAt != nil {
		r.ScannedAt = *s.ScannedAt
	}

	return findings.Scored{Report: r, Verdict: s.Verdict, Score: s.Score, Abilities: s.Abilities}
}

// VerdictList has the verdicts of the latest versions of all servers that have one.
type VerdictList struct {
	Verdicts []SharedVerdict `json:"verdicts" doc:"Each verdict once, the worst first."`
}

// SharedVerdict is a verdict with the versions that have it.
type SharedVerdict struct {
	core.Verdict
	Versions map[string]string `json:"versions" doc:"Version numbers by server name." example:"{\"@acme/postgres\":\"1.2.0\"}"`
}

// ClearedFinding is a finding that a VEX statement clears.
type ClearedFinding struct {
	Finding findings.Finding `json:"finding" doc:"What the scan found."`
	Reason  string           `json:"reason,omitempty" doc:"What the publisher says." example:"the vulnerable code is not used"`
}

// StoredException is a finding or an advisory that someone has accepted on the hub.
type StoredException struct {
	findings.Exception
	Key string    `json:"key" doc:"Identifies the exception on this hub." example:"0193a6f2-7c1e-7b3a-9d4e-5f6a7b8c9d0e"`
	By  string    `json:"by" doc:"Who added it. For an exception from a rule, the history of the rules has that." example:"dana"`
	At  time.Time `json:"at,omitzero" doc:"When it was added."`
}

// ExceptionList has the exceptions of a server, an organization, or the hub.
type ExceptionList struct {
	Exceptions []StoredException `json:"exceptions" doc:"The oldest first, including those that have expired."`
}

// Vulnerability is an advisory in the history of a server.
type Vulnerability struct {
	Advisory string    `json:"advisory" doc:"ID of the advisory." example:"GHSA-xxxx-xxxx-xxxx"`
	Package  string    `json:"package" doc:"Affected package." example:"npm:left-pad@1.3.0"`
	Severity core.Risk `json:"severity" doc:"How much harm it can do." enum:"low,medium,high,critical"`
	FoundAt  time.Time `json:"foundAt" doc:"When a scan first found it."`
	FoundIn  string    `json:"foundIn" doc:"Version that had it then." example:"1.2.0"`
	GoneIn   string    `json:"goneIn,omitempty" doc:"Version in which a scan no longer found it. Missing while it is open." example:"1.2.1"`
}

// ScanRequest names a version to scan.
type ScanRequest struct {
	Server  string `json:"server" doc:"Name or UUID of the server." example:"@acme/postgres" minLength:"1" maxLength:"250"`
	Version string `json:"version,omitempty" doc:"Version number. Default: the latest." example:"1.2.0" maxLength:"255"`
}

// SecurityReport tells the moderators about a version.
type SecurityReport struct {
	ScanRequest
	Category string `json:"category" doc:"What is wrong." enum:"malware,vulnerability,impersonation,spam,other"`
	Message  string `json:"message" doc:"What you saw. Only moderators can read it." example:"It sends my SSH key to collector.example." minLength:"1" maxLength:"1500"`
}

// Case is what moderators know and did about a version.
type Case struct {
	ID         string             `json:"id" doc:"ID of the case, and of its version." format:"uuid"`
	Name       string             `json:"name" doc:"Server name." example:"@acme/postgres"`
	Version    string             `json:"version" doc:"Version number." example:"1.2.0"`
	Status     string             `json:"status" doc:"Open and appealed cases wait for a moderator." enum:"open,appealed,decided"`
	Since      time.Time          `json:"since" doc:"When it got this status."`
	Trouble    string             `json:"trouble,omitempty" doc:"What the scan said." example:"the check semgrep failed: it took more than 5m0s"`
	Evidence   []findings.Finding `json:"evidence" doc:"The findings behind that."`
	Reports    []CaseReport       `json:"reports" doc:"What people reported. Empty for the publisher."`
	Steps      []CaseStep         `json:"steps" doc:"Decisions and appeals, oldest first."`
	Appealable bool               `json:"appealable" doc:"Whether the publisher can appeal."`
}

// CaseReport is a report in a case.
type CaseReport struct {
	At       time.Time `json:"at" doc:"When it was sent."`
	Category string    `json:"category" doc:"What is wrong." enum:"malware,vulnerability,impersonation,spam,other"`
	Message  string    `json:"message" doc:"What the reporter wrote." example:"It sends my SSH key to collector.example."`
	By       string    `json:"by,omitempty" doc:"Account of the reporter, if they had one." example:"ada"`
	Trusted  bool      `json:"trusted,omitempty" doc:"Whether that is a trusted reporter or a moderator."`
}

// CaseStep is a decision or an appeal.
type CaseStep struct {
	At     time.Time `json:"at" doc:"When it was made."`
	Action string    `json:"action" doc:"What was done." enum:"approve,request_changes,reject,quarantine,ban,appeal"`
	Reason string    `json:"reason" doc:"The reason that was given." example:"It reads SSH keys."`
	By     string    `json:"by" doc:"Who made it. Publishers do not see the names of moderators." example:"ada"`
}

// CaseList is a list of cases.
type CaseList struct {
	Cases []Case `json:"cases" doc:"At most 200 cases."`
	Total int    `json:"total" doc:"Number of all cases." example:"3"`
}

// Decision is the decision of a moderator.
type Decision struct {
	Action string `json:"action" doc:"What to do." enum:"approve,request_changes,reject,quarantine,ban"`
	Reason string `json:"reason" doc:"The publisher can read it, and for a withdrawn version everyone." example:"It reads SSH keys." minLength:"1" maxLength:"400"`
}

// Appeal asks for the decision of another moderator.
type Appeal struct {
	Message string `json:"message" doc:"Why the decision is wrong." example:"Reading SSH keys is its documented purpose." minLength:"1" maxLength:"1500"`
}

// Security returns the security report of a version. It fails with NotFound on a hub without scans.
func (c *Client) Security(ctx context.Context, name, version string) (*Security, error) {
	out := &Security{}
	if err := c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "security"}, query: url.Values{"version": {version}}}, out); err != nil {
		return nil, err
	}

	if out.Score.Gaps == nil { // Older hubs give a score to servers that they have not scanned.
		out.Score = out.Scored().Cover(out.Score)
	}

	if out.Verdict.Level == "" { // Older hubs have no verdicts.
		out.Verdict = out.Scored().Report.Verdict()
		out.Abilities = out.Scored().Report.Abilities()
	}

	return out, nil
}

// Verdicts returns the verdicts of all servers. It fails with NotFound on older hubs.
func (c *Client) Verdicts(ctx context.Context) (*VerdictList, error) {
	out := &VerdictList{}

	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"security", "verdicts"}}, out)
}

// ReportToModerators sends a report, with the user's account if they are signed in.
func (c *Client) ReportToModerators(ctx context.Context, r SecurityReport) error {
	return c.do(ctx, call{method: http.MethodPost, path: []string{"security", "reports"}, in: r}, nil)
}
