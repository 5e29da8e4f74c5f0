package auditcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/advisory"
	"github.com/mcphub/mcphub/internal/advisory/local"
	"github.com/mcphub/mcphub/internal/cli/app"
	"github.com/mcphub/mcphub/internal/cli/installcmd"
	"github.com/mcphub/mcphub/internal/cli/recall"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/install"
	"github.com/mcphub/mcphub/internal/report"
)

// outcome is the result of an audit, and its JSON.
type outcome struct {
	project  install.Project
	findings []local.Finding // by server

	Project         string           `json:"project"`
	Global          bool             `json:"global"`
	Vulnerabilities []vulnerability  `json:"vulnerabilities"`
	Severities      map[hub.Risk]int `json:"severities"`
	Servers         int              `json:"servers"`
	Packages        int              `json:"packages"` // that were checked
	AsOf            time.Time        `json:"asOf,omitzero"`
	Gaps            []string         `json:"gaps"`             // why something may be missing
	Opaque          []string         `json:"opaque,omitempty"` // servers with images or archives

	Changes []installcmd.Fixed `json:"changes,omitempty"`
	Fixed   int                `json:"fixed,omitempty"`
}

type vulnerability struct {
	Server      string         `json:"server"`
	Version     string         `json:"version"`
	Dev         bool           `json:"dev,omitempty"`
	Package     *local.Package `json:"package,omitempty"`
	Path        []string       `json:"path"`
	ID          string         `json:"id,omitempty"`
	Aliases     []string       `json:"aliases,omitempty"`
	Severity    hub.Risk       `json:"severity"`
	Title       string         `json:"title"`
	Malicious   bool           `json:"malicious,omitempty"`
	Quarantined bool           `json:"quarantined,omitempty"`
	FixedIn     string         `json:"fixedIn,omitempty"`
	URL         string         `json:"url"`
}

func pathOf(f *local.Finding) []string { return append([]string{f.Server.String()}, f.Path...) }

func (o *options) show(out *outcome) {
	if o.JSON {
		app.PrintJSON(o.IO, out.complete())
	} else {
		o.list(out.findings)
	}

	for _, gap := range out.Gaps {
		o.IO.Warnf("%s", gap)
	}

	if o.JSON {
		return
	}

	if len(out.Opaque) > 0 {
		o.IO.Notef("%s\n", o.IO.Wrap("The lockfile does not list the packages inside of "+hub.List(out.Opaque)+". To check them, run mcpm scan NAME.", 0))
	}

	o.sum(out)
}

// complete fills in the fields that only JSON has.
func (out *outcome) complete() *outcome {
	out.Project, out.Global, out.Vulnerabilities = out.project.Dir, out.project.Global, []vulnerability{}
	out.Severities = map[hub.Risk]int{hub.Low: 0, hub.Medium: 0, hub.High: 0, hub.Critical: 0}

	for i := range out.findings {
		f := &out.findings[i]
		out.Severities[f.Risk()]++
		out.Vulnerabilities = append(out.Vulnerabilities, vulnerability{
			Server: f.Server.String(), Version: f.Locked.Version, Dev: f.Locked.Dev, Package: f.Package, Path: pathOf(f), ID: f.ID, Aliases: f.Aliases,
			Severity: f.Risk(), Title: f.Title(), Malicious: f.Malicious, Quarantined: f.Quarantined, FixedIn: f.Fix(f.Affected()), URL: f.Page(),
		})
	}

	return out
}

// list prints the findings of each server. It writes once, because there can be thousands of lines.
func (o *options) list(findings []local.Finding) {
	const indent = 12

	var b strings.Builder

	line := func(label, text string) { fmt.Fprintf(&b, "  %s%s\n", label, o.IO.Wrap(report.Clean(text), indent)) }
	blank := strings.Repeat(" ", indent-2)

	for i := range findings {
		f := &findings[i]
		if i == 0 || findings[i-1].Server != f.Server {
			fmt.Fprintf(&b, "%s %s\n", o.IO.Accent(f.Server.String()), report.Clean(f.Locked.Version))
		}

		title, fix := f.Title(), "no fixed version is known"
		if version := f.Fix(f.Affected()); version != "" {
			fix = "fixed in " + version
		}

		if f.Recalls() {
			title, fix = recall.Why(f), "mcpm does not start this version"
		}

		if line(o.label(f), title); f.Package != nil {
			line(blank, advisory.Label(f.Package.Ecosystem, f.Package.Name, f.Package.Version)+", "+fix)
			line(blank, strings.Join(pathOf(f), " > "))
		} else {
			line(blank, fix)
		}

		fmt.Fprintf(&b, "  %s%s\n\n", blank, o.IO.Dim(report.Clean(f.Page())))
	}

	o.IO.Printf("%s", b.String())
}

func (o *options) label(f *local.Finding) string {
	word := fmt.Sprintf("%-10s", f.Risk())

	switch {
	case f.Recalls():
		return o.IO.Red("recalled  ")
	case f.Risk().Rank() >= hub.High.Rank():
		return o.IO.Red(word)
	case f.Risk() == hub.Medium:
		return o.IO.Yellow(word)
	}

	return word
}

// sum prints the totals, and what to do next.
func (o *options) sum(out *outcome) {
	checked := hub.Plural(out.Servers, "server")
	if out.Packages > 0 {
		checked += " and " + hub.Plural(out.Packages, "package")
	}

	if out.Fixed > 0 {
		o.IO.Printf("Fixed %d of %d.\n", out.Fixed, out.Fixed+len(out.findings))
	}

	if len(out.findings) == 0 {
		o.IO.Printf("No known vulnerabilities in %s.\n", checked)
		return
	}

	o.IO.Printf("%s in %s.\n", recall.Count(out.findings), checked)

	command := "mcpm audit" + out.project.Flag() + " --fix"
	recalled := slices.IndexFunc(out.findings, func(f local.Finding) bool { return f.Recalls() })

	switch {
	case !o.fix:
		o.IO.Notef("To install fixed versions, run %s\n", command)
	case o.fixer.DryRun():
	case !o.fixer.Force:
		o.IO.Notef("No fix fits the ranges in mcp.json. To allow newer versions with breaking changes, run %s --force\n", command)
	default:
		o.IO.Notef("No fixed version is available. Ask the publisher, or run mcpm uninstall%s %s\n", out.project.Flag(), out.findings[max(recalled, 0)].Server)
	}
}
