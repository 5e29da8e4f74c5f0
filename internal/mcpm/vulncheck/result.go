package vulncheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// Result is the result of an audit, and its JSON.
type Result struct {
	Scope    store.Project     `json:"-"`
	Findings []recalls.Finding `json:"-"`
	Excepted []recalls.Finding `json:"-"` // Excepted holds the findings that an exception accepts.
	Omitted  int               `json:"-"`

	Project         string            `json:"project"`
	Global          bool              `json:"global"`
	Verdicts        []verdicts.Server `json:"verdicts"`
	Vulnerabilities []vulnerability   `json:"vulnerabilities"`
	Accepted        []vulnerability   `json:"accepted,omitempty"` // Accepted holds those with an exception, which do not count.
	Severities      map[core.Risk]int `json:"severities"`
	Servers         int               `json:"servers"`
	Packages        int               `json:"packages"`
	AsOf            time.Time         `json:"asOf,omitzero"`
	OSV             string            `json:"osv,omitempty"` // OSV is the address that was asked about the packages, without a hub.
	Gaps            []string          `json:"gaps"`          // Gaps says why something may be missing.
	Nothing         bool              `json:"nothingChecked"`
	Opaque          []string          `json:"opaque,omitempty"` // Opaque holds the servers with images or archives.

	UnusedExceptions []UnusedException `json:"unusedExceptions,omitempty"`

	Changes []Change `json:"changes,omitempty"`
	Fixed   int      `json:"fixed,omitempty"`

	partial bool // partial means that some servers or packages of the scope were not compared.
}

type vulnerability struct {
	Server      string           `json:"server"`
	Version     string           `json:"version"`
	Dev         bool             `json:"dev,omitempty"`
	Package     *recalls.Package `json:"package,omitempty"`
	Path        []string         `json:"path"`
	ID          string           `json:"id,omitempty"`
	Aliases     []string         `json:"aliases,omitempty"`
	Severity    core.Risk        `json:"severity"`
	Title       string           `json:"title"`
	Malicious   bool             `json:"malicious,omitempty"`
	Quarantined bool             `json:"quarantined,omitempty"`
	FixedIn     string           `json:"fixedIn,omitempty"`
	URL         string           `json:"url"`

	Exception *findings.Exception `json:"exception,omitempty"` // Exception has expired, unless the vulnerability is accepted.
}

// PathOf returns the way from a server to the package of a finding.
func PathOf(f *recalls.Finding) []string { return append([]string{f.Server.String()}, f.Path...) }

// WithDetails fills in the fields that only JSON has.
func (out *Result) WithDetails() *Result {
	out.Project = out.Scope.Dir
	out.Global = out.Scope.Global
	out.Vulnerabilities = []vulnerability{}
	out.Severities = map[core.Risk]int{core.Low: 0, core.Medium: 0, core.High: 0, core.Critical: 0}

	for i := range out.Findings {
		f := &out.Findings[i]
		out.Severities[f.Risk()]++
		out.Vulnerabilities = append(out.Vulnerabilities, vulnerabilityOf(f))
	}

	for i := range out.Excepted {
		out.Accepted = append(out.Accepted, vulnerabilityOf(&out.Excepted[i]))
	}

	return out
}

func vulnerabilityOf(f *recalls.Finding) vulnerability {
	return vulnerability{
		Server:      f.Server.String(),
		Version:     f.Locked.Version,
		Dev:         f.Locked.Dev,
		Package:     f.Package,
		Path:        PathOf(f),
		ID:          f.ID,
		Aliases:     f.Aliases,
		Severity:    f.Risk(),
		Title:       f.Title(),
		Malicious:   f.Malicious,
		Quarantined: f.Quarantined,
		FixedIn:     f.Remedy.Version,
		URL:         f.Page(),
		Exception:   f.Exception,
	}
}

func (out *Result) gap(format string, args ...any) {
	out.Gaps = append(out.Gaps, fmt.Sprintf(format, args...))
}

func (out *Result) gapAbout(names []string, format string) {
	slices.Sort(names)

	if len(names) > 0 {
		out.gap(format, core.List(slices.Compact(names)))
	}
}

// Change is a server that a fix changed. With the same version, only its packages changed.
type Change struct {
	Name     string `json:"name"`
	Version  string `json:"version"`
	Previous string `json:"previous,omitempty"`
}
