package web

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/advisories"
	"github.com/mcphub/mcphub/internal/hub"
	"github.com/mcphub/mcphub/internal/scan"
	"github.com/mcphub/mcphub/internal/security"
	"github.com/mcphub/mcphub/internal/web/svg"
	"github.com/mcphub/mcphub/internal/wire"
)

// shownFindings is how many findings a page has. The API has all.
const shownFindings = 40

// scanView is what the Security tab shows of scans.
type scanView struct {
	*security.Status
	Findings   []scan.Finding
	More       int
	History    []wire.Vulnerability
	Advisories []*advisories.Advisory
	Publishes  bool // the visitor can publish the server
}

func (s *site) scanView(ctx context.Context, actor hub.Actor, srv *hub.Server, v *hub.Version) (*scanView, error) {
	if s.Security == nil {
		return nil, nil
	}

	st, err := s.Security.Status(ctx, v)
	if err != nil {
		return nil, err
	}

	all := st.Report.Findings()
	out := &scanView{Status: st, Findings: all[:min(len(all), shownFindings)], Publishes: actor.May(hub.MayPublish, string(v.Name))}
	out.More = len(all) - len(out.Findings)

	if out.Advisories, err = s.Advisories.Of(ctx, hub.Actor{}, srv); err != nil {
		return nil, err
	}

	out.History, err = s.Security.Vulnerabilities(ctx, v.ServerID)

	return out, err
}

// extent says in a sentence what was scanned.
func (s *scanView) extent() string {
	if !s.Full {
		return "Only the quick checks have run, which read the manifest and none of the code."
	}

	text := "Scanned on " + s.Report.ScannedAt.UTC().Format("Jan 2, 2006 at 15:04 UTC")
	if s.Count > 0 {
		text += ", with " + hub.Plural(s.Count, "package")
	}

	return text + "."
}

// scoreColor returns green, amber, or red.
func scoreColor(points int) string {
	switch {
	case points >= 80:
		return "green"
	case points >= 60:
		return "amber"
	}

	return "red"
}

func securityBadge(r hub.Rating) []byte {
	if !r.Known {
		return svg.Badge("security", "not scanned", "")
	}

	return svg.Badge("security", itoa(r.Points)+"/100", scoreColor(r.Points))
}

var riskBadges = map[hub.Risk]string{hub.Medium: "badge-amber", hub.High: "badge-red", hub.Critical: "badge-red"}

var partNames = map[string]string{"malware": "Malware", "text": "Text for the model", "code": "Code", "dependencies": "Dependencies", "behavior": "Behavior", "origin": "Origin"}

var credentialNames = map[string]string{"passkey": "with a passkey", "mfa": "with a second factor", "session": "with a password", "key": "with an API key"}

// originFacts returns labels and values that say where a version comes from.
func originFacts(p *wire.Provenance) [][2]string {
	facts := [][2]string{{"Publisher", strings.TrimSpace(p.Publisher + " " + credentialNames[p.Credential])}, {"Builder", p.Builder}, {"Repository", p.Repository}, {"Commit", p.Commit}}

	if p.Log != nil {
		facts = append(facts, [2]string{"Log entry", itoa(int(p.Log.Index)) + map[bool]string{true: " of the restricted log"}[p.Log.Restricted]})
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
		return hub.Name(target).String()
	}

	return shownScope(target)
}
