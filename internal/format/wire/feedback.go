package wire

import (
	"context"
	"net/http"
	"time"
)

// NewReport tells the publisher of a server about a problem.
type NewReport struct {
	Kind     string `json:"kind,omitempty" enum:"problem,failure" default:"problem" example:"problem" doc:"A problem that a user describes, or a failed start."`
	Version  string `json:"version,omitempty" maxLength:"255" example:"1.2.0" doc:"Version with the problem. Default: the latest."`
	Platform string `json:"platform,omitempty" maxLength:"41" pattern:"^([a-z0-9]{1,20}/[a-z0-9]{1,20})?$" example:"linux/amd64" doc:"System and architecture of the user."`
	Message  string `json:"message,omitempty" maxLength:"1500" example:"query fails for tables with a dot in their name" doc:"What happened. Required for a problem, ignored for a failure."`
}

// Report is a stored report.
type Report struct {
	Kind     string    `json:"kind" enum:"problem,failure" example:"problem" doc:"A problem that a user describes, or a failed start."`
	Version  string    `json:"version" example:"1.2.0" doc:"Version with the problem."`
	Platform string    `json:"platform,omitempty" example:"linux/amd64" doc:"System and architecture of the user."`
	Message  string    `json:"message,omitempty" example:"query fails for tables with a dot in their name" doc:"What the user wrote."`
	At       time.Time `json:"at" example:"2026-11-22T09:30:00Z" doc:"When it was reported."`
}

// Feedback is what the publisher of a server learns from its users.
type Feedback struct {
	Name      string   `json:"name" example:"@acme/postgres" doc:"Name of the server."`
	Days      int      `json:"days" example:"30" doc:"Period of the downloads, up to today."`
	Downloads int64    `json:"downloads" example:"412" doc:"How often mcpm fetched a version in this period, also in CI."`
	Installs  int64    `json:"installs" example:"37" doc:"All installs by users who enable analytics."`
	Reports   []Report `json:"reports" doc:"The latest reports, newest first."`
	Notice    string   `json:"notice,omitempty" doc:"Set if older reports are missing." example:"The hub keeps only the latest 200 reports of each kind; older ones are deleted."`
}

// Report sends a report about a server to its publisher.
func (c *Client) Report(ctx context.Context, name string, r NewReport) error {
	return c.do(ctx, call{method: http.MethodPost, path: []string{"servers", name, "reports"}, in: r, noToken: true}, nil)
}

// Feedback returns the downloads of a server and the reports about it.
func (c *Client) Feedback(ctx context.Context, name string) (*Feedback, error) {
	out := &Feedback{}
	return out, c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "feedback"}}, out)
}

// Restore undoes the deprecation or yanking of a version.
func (c *Client) Restore(ctx context.Context, name, version string) (*Version, error) {
	out := &Version{}
	return out, c.do(ctx, call{method: http.MethodPost, path: []string{"servers", name, "versions", version, "restore"}}, out)
}
