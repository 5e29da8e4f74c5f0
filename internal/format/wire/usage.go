package wire

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Limits of usage reports.
const (
	UsageDays     = 7 // UsageDays is the number of finished days that a hub accepts.
	MaxUsageParts = 60
)

// Kinds of parts into which usage is divided.
const (
	UsageByVersion     = "version"
	UsageByApplication = "application"
	UsageByTool        = "tool"
)

// Usage has the figures of some calls of tools.
type Usage struct {
	Calls  int64   `json:"calls" minimum:"1" maximum:"1000000000" example:"120" doc:"Number of calls."`
	Errors int64   `json:"errors" minimum:"0" maximum:"1000000000" example:"3" doc:"Calls that failed, also with isError in a result."`
	P50    float64 `json:"p50Ms" minimum:"0" maximum:"86400000" example:"41.5" doc:"Median duration, in milliseconds."`
	P95    float64 `json:"p95Ms" minimum:"0" maximum:"86400000" example:"380" doc:"95th percentile of the duration, in milliseconds."`
	Tokens int64   `json:"tokensPerCall" minimum:"0" maximum:"1000000000" example:"450" doc:"Estimated tokens of an average result."`
}

// UsagePart has the calls of one version, application, or tool.
type UsagePart struct {
	Kind string `json:"kind" enum:"version,application,tool" example:"tool" doc:"What the name means."`
	Name string `json:"name" minLength:"1" maxLength:"128" example:"query" doc:"A version, a known application or \"other\", or a tool that the manifest declares."`
	Usage
}

// UsageDay is what one machine reports about a server for one day.
type UsageDay struct {
	Day string `json:"day" format:"date" example:"2026-11-22" doc:"A finished day in UTC."`
	ID  string `json:"id" minLength:"1" maxLength:"32" example:"9f86d081884c7d65" doc:"Makes repeats recognizable. It differs for each day and server."`
	Usage
	Parts []UsagePart `json:"parts" maxItems:"60" doc:"The same calls by version, application, and tool."`
}

// UsageReport has the daily totals of one machine for one server.
type UsageReport struct {
	Days []UsageDay `json:"days" minItems:"1" maxItems:"7" doc:"The days that were not reported yet."`
}

// Figures describe how a server works for the users who report it.
type Figures struct {
	Senders   int64   `json:"senders" example:"14" doc:"Addresses that reported; for a period, those of its best day."`
	Calls     int64   `json:"calls" example:"5200" doc:"Calls of tools, without the excess of the largest senders."`
	ErrorRate float64 `json:"errorRate" example:"0.021" doc:"Share of failed calls, from 0 to 1. Each sender has the same weight."`
	P50       float64 `json:"p50Ms" example:"41.5" doc:"Median duration for the middle sender, in milliseconds."`
	P95       float64 `json:"p95Ms" example:"380" doc:"95th percentile of the duration for the middle sender, in milliseconds."`
	Tokens    int64   `json:"tokensPerCall" example:"450" doc:"Estimated tokens of a result for the middle sender."`
}

// DayFigures are the Figures of one day.
type DayFigures struct {
	Day time.Time `json:"day" example:"2026-11-22T00:00:00Z" doc:"Start of the day in UTC."`
	Figures
}

// PartFigures are the Figures of one version, application, or tool.
type PartFigures struct {
	Kind string `json:"kind" enum:"version,application,tool" example:"tool" doc:"What the name means."`
	Name string `json:"name" example:"query" doc:"The version, application, or tool."`
	Figures
}

// Metrics is what a hub knows about the use of a server.
type Metrics struct {
	MinSenders  int           `json:"minSenders" example:"5" doc:"A day or a part only has figures if this many addresses reported it."`
	Period      int           `json:"period" example:"30" doc:"Number of days that total and parts cover."`
	Unavailable bool          `json:"unavailable,omitempty" example:"false" doc:"Set while the store of the figures does not answer."`
	Total       *Figures      `json:"total,omitempty" doc:"Figures of the period. Missing if too few addresses reported."`
	Parts       []PartFigures `json:"parts" doc:"Figures of the period by version, application, and tool, most calls first."`
	Days        []DayFigures  `json:"days" doc:"The days with figures, oldest first."`
}

// OtherApplication stands for each application that mcpm does not know.
const OtherApplication = "other"

// applications maps a part of the name that a client gives itself to the name in reports. The first match counts.
var applications = [][2]string{
	{"claude-code", "Claude Code"}, {"claude", "Claude"}, {"cursor", "Cursor"}, {"windsurf", "Windsurf"}, {"visual-studio-code", "VS Code"},
	{"vscode", "VS Code"}, {"visual-studio", "Visual Studio"}, {"copilot", "GitHub Copilot"}, {"codex", "Codex"}, {"gemini", "Gemini CLI"},
	{"cline", "Cline"}, {"roo-code", "Roo Code"}, {"continue", "Continue"}, {"zed", "Zed"}, {"goose", "Goose"}, {"opencode", "opencode"},
	{"kiro", "Kiro"}, {"jetbrains", "JetBrains"}, {"junie", "JetBrains"}, {"lm-studio", "LM Studio"}, {"warp", "Warp"}, {"qwen", "Qwen Code"},
	{"crush", "Crush"}, {"trae", "Trae"}, {"amp", "Amp"}, {"antigravity", "Antigravity"}, {"inspector", "MCP Inspector"},
}

// ApplicationOf returns the name of a client in reports. Its own name is not sent, because it may name a person or a company.
func ApplicationOf(client string) string {
	words := strings.FieldsFunc(strings.ToLower(client), func(r rune) bool { return r < 'a' || r > 'z' })
	name := "-" + strings.Join(words, "-") + "-"

	for _, a := range applications {
		if strings.Contains(name, "-"+a[0]+"-") {
			return a[1]
		}
	}

	return OtherApplication
}

// IsApplication reports whether ApplicationOf can return a name.
func IsApplication(name string) bool {
	return name == OtherApplication || slices.ContainsFunc(applications, func(a [2]string) bool { return a[1] == name })
}

// ReportUsage sends daily totals about a server. It only says who the user is if the server cannot be seen otherwise.
func (c *Client) ReportUsage(ctx context.Context, name string, r UsageReport, signedIn bool) error {
	return c.do(ctx, call{method: http.MethodPost, path: []string{"servers", name, "usage"}, in: r, noToken: !signedIn}, nil)
}
