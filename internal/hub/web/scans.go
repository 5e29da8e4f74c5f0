package web

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"strconv"

	"github.com/a-h/templ"
	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/registry/contents"
	"github.com/mcphub/mcphub/internal/hub/security/advisories"
	"github.com/mcphub/mcphub/internal/hub/security/scans"
	"github.com/mcphub/mcphub/internal/hub/web/view"
)

// shownFindings is how many findings a page has. The API has all.
const shownFindings = 40

// scanView has the data of the Security tab.
type scanView struct {
	*scans.Status
	Lists      []findingGroup
	Visitor    core.Actor
	Files      map[string]registry.File // Files is empty unless a finding is in a file.
	Packages   []string                 // Packages are those whose files the hub can show.
	History    []wire.Vulnerability
	Advisories []*advisories.Advisory
	Publishes  bool // Publishes reports whether the visitor can publish the server.
}

// findingGroup has the first findings of a list.
type findingGroup struct {
	List     findings.List
	Findings []findings.Finding
	More     int
}

var listMeanings = map[findings.List]string{
	findings.Proven:   "A call reproduced these, the code or text leaves no doubt, or an advisory names them.",
	findings.ToReview: "These are signs, and no proof. Read them to decide.",
}

// withoutAdvice removes the advice from findings, unless the visitor can publish the server.
func withoutAdvice(all []findings.Finding, visitor core.Actor, server core.Name) []findings.Finding {
	if visitor.May(core.MayPublish, string(server)) {
		return all
	}

	for i := range all {
		all[i].Advice = ""
	}

	return all
}

// advice returns what the visitor can do about the checks that did not run.
func (s *scanView) advice() (lines []string) {
	if s.Publishes {
		lines = s.Advice.ForPublisher
	}

	if s.Visitor.Admin() {
		lines = slices.Concat(lines, s.Advice.ForOperator)
	}

	return lines
}

func (s *ServerPages) scanView(ctx context.Context, actor core.Actor, srv *core.Server, v *core.Version) (*scanView, error) {
	if s.Security == nil {
		return nil, nil
	}

	st, err := s.Security.Status(ctx, v)
	if err != nil {
		return nil, err
	}

	out := &scanView{Status: st, Visitor: actor, Publishes: actor.May(core.MayPublish, string(v.Name))}

	for _, list := range []findings.List{findings.Proven, findings.ToReview} {
		first, more := core.First(withoutAdvice(st.Report.On(list), actor, v.Name), shownFindings)
		if len(first) > 0 {
			out.Lists = append(out.Lists, findingGroup{list, first, more})
		}
	}

	if !registry.Recalled(v) {
		out.Packages = s.Packages.Of(v)
	}

	if slices.ContainsFunc(st.Report.Findings(), contents.InBundle) && !registry.Recalled(v) {
		out.Files, _ = s.Registry.Bundles.Files(ctx, v) // Without the bundle, findings just have no links.
	}

	if out.Advisories, err = s.Advisories.Of(ctx, core.Actor{}, srv); err != nil {
		return nil, err
	}

	out.History, err = s.Security.Vulnerabilities(ctx, v.ServerID)

	return out, err
}

// link is a link below a finding.
type link struct {
	Label string
	URL   templ.SafeURL
}

// ofOwnCode are the checks that read no dependencies, whose files are not shown.
var ofOwnCode = []string{"flow", "semgrep", "secrets"}

// findingLinks returns what a visitor can do with a finding on the Security tab.
func (v *serverView) findingLinks(f findings.Finding) (all []link) {
	line := "#L" + strconv.Itoa(max(f.Line, 1))

	if contents.InBundle(f) && v.Scan.Files[f.File].Path != "" {
		all = append(all, link{"Show the code", v.To(v.filePath("", f.File) + line)})
	} else if pkg, file := contents.InPackage(f); slices.Contains(v.Scan.Packages, pkg) && slices.Contains(ofOwnCode, f.Check()) {
		all = append(all, link{"Show the code", v.To(v.filePath(pkg, file) + line)})
	}

	if path := acceptPath(v.Scan.Visitor, v.Server.Name, f); path != "" {
		all = append(all, link{"Accept this finding", v.To(path)})
	}

	return all
}

// extent says in a sentence what was scanned.
func (s *scanView) extent() string {
	if !s.Full {
		return "Only the quick checks have run, which read the manifest and none of the code."
	}

	text := "The checks ran on " + s.Report.ScannedAt.UTC().Format("Jan 2, 2006 at 15:04 UTC")
	if s.Count > 0 {
		text += ", with " + core.Plural(s.Count, "package")
	}

	return text + "."
}

var riskBadges = map[core.Risk]string{core.Medium: "badge-amber", core.High: "badge-red", core.Critical: "badge-red"}

var partNames = map[string]string{
	"malware": "Malware", "text": "Text for the model", "code": "Code", "dependencies": "Dependencies", "behavior": "Behavior", "origin": "Origin",
}

var credentialNames = map[string]string{"passkey": "with a passkey", "mfa": "with a second factor", "session": "with a password", "key": "with an API key"}

// originFacts returns labels and values that say where a version comes from.
func originFacts(p *wire.Provenance) [][2]string {
	facts := [][2]string{
		{"Publisher", strings.TrimSpace(p.Publisher + " " + credentialNames[p.Credential])},
		{"Builder", p.Builder}, {"Repository", p.Repository}, {"Commit", p.Commit},
	}

	if p.Log != nil {
		entry := strconv.Itoa(int(p.Log.Index))
		if p.Log.Restricted {
			entry += " of the restricted log"
		}

		facts = append(facts, [2]string{"Log entry", entry})
	}

	for _, a := range p.Attestations {
		text := a.Artifact + ": " + a.Status + ", " + cmp.Or(a.Signer, a.Reason)
		if a.Elsewhere {
			text += ". It was built from another repository, " + a.Repository
		}

		facts = append(facts, [2]string{"Attestation (" + a.Source + ")", text})
	}

	if r := p.Rebuild; r != nil {
		facts = append(facts, [2]string{"Rebuild", map[string]string{
			wire.RebuildMatches: "matches the source at " + r.Commit,
			wire.RebuildDiffers: "differs from the source in " + strings.Join(r.Different, ", "),
			wire.RebuildFailed:  "failed: " + r.Reason,
		}[r.Status]})
	}

	return slices.DeleteFunc(facts, func(f [2]string) bool { return f[1] == "" })
}

func subscribed(target string) string {
	switch {
	case target == "":
		return "All servers"
	case strings.Contains(target, "/"):
		return core.Name(target).String()
	}

	return view.ShownScope(target)
}

// scansHere describes the scans of this hub with its settings.
func scansHere(ctx context.Context, security *scans.Service) (string, error) {
	if security == nil {
		return "This hub does not scan servers.", nil
	}

	text := "This hub reads tool descriptions and code, and watches the server in a sandbox where it can."
	if len(security.Command) == 0 {
		text = "This hub runs only the quick checks, which read the manifest and none of the code."
	}

	options, outdated, err := security.Options(ctx)
	if err != nil {
		return "", err
	}

	switch {
	case options.Database == "":
		text += " It has no advisory database, so dependencies are not checked."
	case outdated:
		text += " Its advisory database is outdated, so dependencies do not count as checked."
	default:
		text += " It compares packages with its advisory database."
	}

	if security.Nightly == "" {
		return text + " Scans are not repeated on a schedule.", nil
	}

	return text + " Each night, it repeats the scans that new rules or advisories affect, and others in turn.", nil
}
