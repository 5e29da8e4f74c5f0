package wire

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// HealthReport is the state of a server, and its recent uptime.
type HealthReport struct {
	Name           string       `json:"name" example:"@acme/postgres" doc:"Server name."`
	State          core.Health  `json:"state" enum:"up,sign-in,not-mcp,down,unknown" doc:"The state. sign-in means that the server answers and requires a credential."`
	Source         string       `json:"source,omitempty" enum:"probe,scan" doc:"Where the state comes from. Missing if the server is not checked."`
	Reason         string       `json:"reason,omitempty" example:"connection refused" doc:"Why the server has this state."`
	Entry          string       `json:"entry,omitempty" example:"default" doc:"The entry of the manifest that the hub probes."`
	Host           string       `json:"host,omitempty" example:"mcp.acme.example" doc:"The host that the hub probes, with its port if the URL has one."`
	Protocol       string       `json:"protocol,omitempty" example:"2025-11-25" doc:"MCP version of the last handshake."`
	Since          time.Time    `json:"since,omitzero" required:"false" doc:"When this state began."`
	CheckedAt      time.Time    `json:"checkedAt,omitzero" required:"false" doc:"Time of the last probe or start."`
	Outage         *Incident    `json:"outage,omitempty" doc:"The incident that has not ended."`
	Start          *ServerStart `json:"start,omitempty" doc:"How the package or bundle of the latest version started in its last scan."`
	Uptime         *float64     `json:"uptime,omitempty" example:"99.95" doc:"Percent of the observed time in which it worked. Missing if no time was observed."`
	MeanMillis     int64        `json:"meanMillis,omitempty" example:"84" doc:"Average response time on these days."`
	Days           []HealthDay  `json:"days" doc:"Oldest first. Days without data are left out."`
	HistoryMissing bool         `json:"historyMissing,omitempty" doc:"True if the time-series store is unavailable, so that earlier days are missing."`

	Hours       []HealthHour `json:"hours,omitempty" doc:"The last 24 hours, oldest first. Hours without probes are left out."`
	Maintenance *Maintenance `json:"maintenance,omitempty" doc:"The announced maintenance that is in progress, or else the next one."`
}

// HealthHour has the figures of one hour.
type HealthHour struct {
	Start       time.Time `json:"start" doc:"Start of the hour."`
	UpSeconds   int64     `json:"upSeconds" example:"3300" doc:"Time in which it worked."`
	DownSeconds int64     `json:"downSeconds" example:"300" doc:"Time in which it failed. The rest of the hour was not observed."`
}

// Maintenance is a time in which a publisher expects a server not to work.
type Maintenance struct {
	Title string    `json:"title" example:"Database upgrade" doc:"One line."`
	Start time.Time `json:"start" doc:"When it begins."`
	End   time.Time `json:"end" doc:"When it ends."`
}

// InProgress reports whether maintenance, which may be nil, has begun and is not over.
func (m *Maintenance) InProgress(now time.Time) bool {
	return m != nil && !m.Start.After(now) && m.End.After(now)
}

// ServerStart is the result of starting a server in a scan.
type ServerStart struct {
	State  core.Health `json:"state" enum:"up,not-mcp,down,unknown" doc:"up means that it started and listed its tools."`
	Reason string      `json:"reason,omitempty" example:"it exited before it answered" doc:"Why it did not start."`
	Millis int64       `json:"millis,omitempty" example:"420" doc:"Time until its first answer."`
	At     time.Time   `json:"at" doc:"Time of the scan."`
}

// HealthDay has the figures of one day.
type HealthDay struct {
	Day         string `json:"day" format:"date" example:"2026-01-31" doc:"Day in UTC."`
	UpSeconds   int64  `json:"upSeconds" example:"86100" doc:"Time in which it worked."`
	DownSeconds int64  `json:"downSeconds" example:"300" doc:"Time in which it failed. The rest of the day was not observed."`
	Checks      int64  `json:"checks" example:"288" doc:"Number of probes or starts. For the hub, the number of requests."`
	Failed      int64  `json:"failed" example:"2" doc:"Number of those that failed."`
	MeanMillis  int64  `json:"meanMillis,omitempty" example:"84" doc:"Average response time."`
}

// Incident is a time in which a server or a service of the hub failed.
type Incident struct {
	ID      string    `json:"id" format:"uuid" doc:"ID of the incident."`
	Service string    `json:"service" example:"@acme/postgres" doc:"Name of the server, or of the service of the hub."`
	Host    string    `json:"host,omitempty" example:"mcp.acme.example" doc:"Host name of the server."`
	Cause   string    `json:"cause" enum:"dns,connection,timeout,certificate,http,protocol,tool,stopped,degraded" doc:"The kind of failure."`
	Reason  string    `json:"reason" example:"connection refused" doc:"The failure, in words."`
	Start   time.Time `json:"start" doc:"Time of the first failed check."`
	End     time.Time `json:"end,omitzero" required:"false" doc:"When it worked again. Missing while the incident lasts."`
}

// ServerHealth returns the state of a server without its history. It fails with NotFound on a hub without probes.
func (c *Client) ServerHealth(ctx context.Context, name string) (*HealthReport, error) {
	out := &HealthReport{}
	if err := c.do(ctx, call{method: http.MethodGet, path: []string{"servers", name, "health"}, query: url.Values{"days": {"1"}}}, out); err != nil {
		return nil, err
	}

	return out, nil
}
