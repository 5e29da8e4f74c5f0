package securitycmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/osv"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
	"github.com/mcphub/mcphub/internal/mcpm/vulncheck"
)

func (o *auditOptions) show(out *vulncheck.Result) {
	if o.JSON {
		app.PrintJSON(o.IO, out.WithDetails())
	} else {
		o.printVerdicts(out.Verdicts)
		o.printFindings(out.Findings, false)
		o.printFindings(out.Excepted, true)
	}

	for _, gap := range out.Gaps {
		if o.JSON {
			o.IO.Warnf("%s", gap)
		} else {
			o.IO.Printf("%s\n", o.IO.Wrap(o.IO.Yellow("gap:")+" "+progress.Clean(gap), 5))
		}
	}

	if !o.JSON {
		o.printUnused(out.UnusedExceptions)
		o.printSummary(out)
		o.remindOfVerdicts(out)
	}
}

func (o *auditOptions) printVerdicts(all []verdicts.Server) {
	lines := o.VerdictLines(all)
	if len(lines) == 0 {
		return
	}

	if kept := namesOf(all, func(s verdicts.Server) bool { return s.Kept }); kept != "" && !o.Offline {
		lines = append(lines, o.IO.Wrap("For "+kept+", that is the last verdict that this machine saw. For the current one: mcpm outdated", 0))
	}

	o.IO.Printf("%s\n\n", strings.Join(lines, "\n"))
}

// remindOfVerdicts keeps an audit without vulnerabilities from ending as if all were well.
func (o *auditOptions) remindOfVerdicts(out *vulncheck.Result) {
	bad := namesOf(out.Verdicts, func(s verdicts.Server) bool { return s.Verdict.Level.Bad() })
	if bad != "" && len(out.Findings) == 0 {
		o.IO.Printf("%s\n", o.IO.Wrap("But other problems are known in "+bad+". They do not change the exit code.", 0))
	}
}

func namesOf(all []verdicts.Server, matches func(verdicts.Server) bool) string {
	var names []string

	for _, s := range all {
		if matches(s) {
			names = append(names, progress.Clean(s.Name))
		}
	}

	return core.Some(names, 5)
}

// printUnused prints the exceptions that no longer do anything. They are all from one file.
func (o *auditOptions) printUnused(unused []vulncheck.UnusedException) {
	if len(unused) == 0 {
		return
	}

	o.IO.Printf("Unused exceptions in %s:\n", progress.Clean(unused[0].In))

	for _, e := range unused {
		name := e.ID
		if limit := cmp.Or(e.Package, e.Server, e.Tool, e.File, e.Host); limit != "" {
			name += " for " + limit
		}

		why := "matches nothing in this audit; remove it, unless mcpm scan needs it"
		if e.Expired {
			why = "expired on " + e.Until + "; renew or remove it"
		}

		o.IO.Printf("  %s\n", o.IO.Wrap(progress.Clean(name+" "+why), 4))
	}

	o.IO.Printf("\n")
}

func packedNote(p *recalls.Package) string {
	if p.PackedAt == "" {
		return ""
	}

	return " (packed into its bundle)"
}

// printFindings prints the findings of each server. It writes once, because there can be thousands of lines.
func (o *auditOptions) printFindings(all []recalls.Finding, accepted bool) {
	const indent = 12

	var b strings.Builder

	line := func(label, text string) { fmt.Fprintf(&b, "  %s%s\n", label, o.IO.Wrap(progress.Clean(text), indent)) }
	blank := strings.Repeat(" ", indent-2)

	for i := range all {
		f := &all[i]
		if i == 0 || all[i-1].Server != f.Server {
			fmt.Fprintf(&b, "%s %s\n", o.IO.Accent(f.Server.String()), progress.Clean(f.Locked.Version))
		}

		title := f.Title()
		fix := f.Remedy.String()

		switch {
		case accepted:
			line("accepted  ", fmt.Sprintf("%s (%s)", title, f.Risk()))
			line(blank, f.Exception.String())
		case f.Recalls():
			fix = "mcpm does not start this version"

			line(o.label(f), admission.Why(f))
		default:
			line(o.label(f), title)
		}

		if f.Exception != nil && !accepted {
			line(blank, "its exception expired on "+f.Exception.Until)
		}

		if f.Package != nil {
			line(blank, osv.Label(f.Package.Ecosystem, f.Package.Name, f.Package.Version)+", "+fix)
			line(blank, strings.Join(vulncheck.PathOf(f), " > ")+packedNote(f.Package))
		} else {
			line(blank, fix)
		}

		fmt.Fprintf(&b, "  %s%s\n\n", blank, o.IO.Dim(progress.Clean(f.Page())))
	}

	o.IO.Printf("%s", b.String())
}

func (o *auditOptions) label(f *recalls.Finding) string {
	word := fmt.Sprintf("%-10s", f.Risk())

	switch {
	case f.Recalls():
		return o.IO.Red("recalled  ")
	case f.Risk().Rank() >= core.High.Rank():
		return o.IO.Red(word)
	case f.Risk() == core.Medium:
		return o.IO.Yellow(word)
	}

	return word
}

// printSummary prints the totals. Only a complete audit says that there are no known vulnerabilities.
func (o *auditOptions) printSummary(out *vulncheck.Result) {
	checked := core.Plural(out.Servers, "server")
	if out.Packages > 0 {
		checked += " and " + core.Plural(out.Packages, "package")
	}

	if out.OSV != "" && out.Packages > 0 {
		o.IO.Printf("%s\n", o.IO.Wrap("There is no hub, so mcpm asked OSV at "+out.OSV+" about the packages.", 0))
	} else if o.WithoutHub() && out.Packages > 0 {
		o.IO.Printf("Used the advisories on this machine, from %s.\n", out.AsOf.UTC().Format(time.DateOnly))
	}

	if len(out.Excepted) > 0 {
		o.IO.Printf("Accepted: %s.\n", admission.Count(out.Excepted))
	}

	if out.Fixed > 0 {
		o.IO.Printf("Fixed %d of %d.\n", out.Fixed, out.Fixed+len(out.Findings))
	}

	switch {
	case len(out.Findings) > 0:
		o.IO.Printf("%s in %s.\n", admission.Count(out.Findings), checked)
	case out.Servers == 0 && out.Omitted > 0:
		o.IO.Printf("Nothing was checked: --omit %s leaves out all of %s.\n", o.omit, core.Plural(out.Omitted, "server"))
	case out.Servers == 0:
		o.IO.Printf("No servers are installed, so there is nothing to check.\n")
	case out.Nothing:
		o.IO.Printf("Not checked: no package of %s could be compared with advisories.\n", checked)
	case len(out.Gaps) > 0:
		o.IO.Printf("The audit is incomplete (%s). It found nothing in the rest of %s.\n", core.Plural(len(out.Gaps), "gap"), checked)
	case len(out.Excepted) > 0:
		o.IO.Printf("Only accepted vulnerabilities in %s.\n", checked)
	default:
		o.IO.Printf("No known vulnerabilities in %s.\n", checked)
	}
}
