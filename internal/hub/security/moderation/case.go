package moderation

import (
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// Status says whom a case waits for.
type Status string

const (
	Open     Status = "open"
	Appealed Status = "appealed"
	Decided  Status = "decided"
)

// Action is what a moderator decides.
type Action string

// Actions, from the mildest.
const (
	Approve        Action = "approve"
	RequestChanges Action = "request_changes"
	Reject         Action = "reject"
	Quarantine     Action = "quarantine"
	Ban            Action = "ban"
)

// Actions lists all actions.
var Actions = []Action{Approve, RequestChanges, Reject, Quarantine, Ban}

// Categories are the reasons for a report.
var Categories = []string{Malware, "vulnerability", "impersonation", "spam", "other"}

// Malware is the category for which a trusted reporter causes a quarantine.
const Malware = "malware"

// Case has everything that moderators know and did about one version.
type Case struct {
	ID       string             `json:"id"` // ID is the ID of the version.
	ServerID string             `json:"serverId"`
	Name     core.Name          `json:"name"`
	Version  string             `json:"version"`
	Status   Status             `json:"status"`
	Since    time.Time          `json:"since"`             // Since is when the case got its status.
	Trouble  string             `json:"trouble,omitempty"` // Trouble summarizes the findings of the scan.
	Evidence []findings.Finding `json:"evidence,omitempty"`
	Changes  []findings.Finding `json:"changes,omitempty"` // Changes has the flagged changes of a remote server.
	Reports  []Report           `json:"reports,omitempty"`
	More     int                `json:"more,omitempty"` // More is the number of reports that were not kept.
	Steps    []Step             `json:"steps,omitempty"`

	Restore map[string]Former `json:"restore,omitempty"` // Restore has the earlier states of withdrawn versions, by ID.
	Bans    []string          `json:"bans,omitempty"`
}

// Former is the state of a version before a decision.
type Former struct {
	State   core.State `json:"state"`
	Message string     `json:"message,omitempty"`
}

// Report is a message of a user to the moderators. The publisher never sees it.
type Report struct {
	At       time.Time `json:"at"`
	Category string    `json:"category"`
	Message  string    `json:"message"`
	By       string    `json:"by,omitempty"` // By is the name of the account, or "".
	Trusted  bool      `json:"trusted,omitempty"`
}

// Step is a decision, or an appeal against the one before.
type Step struct {
	At     time.Time `json:"at"`
	Action Action    `json:"action,omitempty"` // Action is "" for an appeal.
	Reason string    `json:"reason"`
	By     string    `json:"by"`
	ByID   string    `json:"byId,omitempty"` // ByID is "" for an automatic decision.
}

// Label returns "@acme/db 1.2.0".
func (c *Case) Label() string { return c.Name.String() + " " + c.Version }

// Path returns the path of the page of a case.
func Path(id string) string { return "/account/moderation/" + id }

// Decision returns the last decision, or nil.
func (c *Case) Decision() *Step {
	for i, s := range slices.Backward(c.Steps) {
		if s.Action != "" {
			return &c.Steps[i]
		}
	}

	return nil
}

// Appealable reports whether the publisher can appeal. The decision on an appeal is final.
func (c *Case) Appealable() bool {
	n := len(c.Steps)
	return n > 0 && c.Steps[n-1].Action != "" && c.Steps[n-1].Action != Approve && (n == 1 || c.Steps[n-2].Action != "")
}

// Urgent reports whether users may be at risk, or a publisher is blocked without a person having looked.
func (c *Case) Urgent() bool {
	d := c.Decision()
	decidedByHub := d != nil && d.ByID == ""
	trustedReport := slices.ContainsFunc(c.Reports, func(r Report) bool { return r.Trusted })

	return c.Trouble != "" || slices.ContainsFunc(c.Changes, isProven) || decidedByHub || trustedReport
}

// forPublisher leaves out who reported and who decided, which protects them from retaliation.
func (c Case) forPublisher() *Case {
	c.Reports = nil
	c.More = 0
	c.Restore = nil
	c.Bans = nil
	c.Steps = slices.Clone(c.Steps)

	for i, s := range c.Steps {
		if s.Action != "" && s.ByID != "" {
			c.Steps[i].By = "a moderator"
			c.Steps[i].ByID = "-"
		}
	}

	return &c
}
