package installcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core/digest"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/installer"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"github.com/mcphub/mcphub/internal/mcpm/verdicts"
)

// scanTimeout says how long an installation waits for the hub's scan reports.
const scanTimeout = 10 * time.Second

// refuseRecalls fails if the plan brings a recalled or forbidden version to this machine. It is called before the user is asked,
// and again once the packages are known. It also returns the vulnerabilities.
func (o *changeOptions) refuseRecalls(ctx context.Context, a *app.App, pl *changePlan) (installer.ClearedPlan, []recalls.Finding, error) {
	servers := admission.Servers{}

	for _, st := range pl.Steps {
		// Except in install, unchanged versions are not checked, so that one recalled server does not block updating or removing others.
		if o.Verb == "install" || st.Previous == nil || st.Previous.Version != st.Version {
			servers[st.ID()] = pl.Next.Servers[st.ID()]
		}
	}

	if err := a.Managed().AdmitAll(servers); err != nil {
		return installer.ClearedPlan{}, nil, err
	}

	known, err := a.Admission().Look(ctx, pl.Owner, servers)
	if err != nil {
		return installer.ClearedPlan{}, nil, err
	}

	hint := "choose another version or another server"
	if o.Verb == "install" {
		hint += "; to install it for an analysis, add --no-start"
	}

	if o.noStart {
		return pl.ForAnalysis(), known.Findings, nil
	}

	if err := known.Refuse(hint); err != nil {
		return installer.ClearedPlan{}, nil, err
	}

	cleared, err := pl.Clear(known)

	return cleared, known.Findings, err
}

// review gets what is known about the security of new versions, so that the user learns it before the question.
func (o *changeOptions) review(ctx context.Context, a *app.App, pl *changePlan, asking []installer.Step) (installer.ClearedPlan, error) {
	source, err := a.Verdicts()
	if err != nil {
		return installer.ClearedPlan{}, err
	}

	source.Patience = scanTimeout

	var versions []verdicts.Version
	for _, st := range asking {
		versions = append(versions, verdicts.Version{Name: st.Name, Version: st.Version, Registry: st.New.Registry, Manifest: digest.SHA256(st.New.Canonical)})
	}

	var (
		reports []*wire.Security
		asked   sync.WaitGroup
	)

	asked.Go(func() { reports = source.Reports(ctx, versions) })

	cleared, vulnerable, err := o.refuseRecalls(ctx, a, pl)

	asked.Wait()

	if err != nil {
		return installer.ClearedPlan{}, err
	}

	for i, st := range asking {
		st.New.Security = reports[i]
		st.New.Verdict = verdicts.Of(reports[i], verdicts.Local{Server: st.ID(), Findings: vulnerable})

		own := slices.DeleteFunc(slices.Clone(vulnerable), func(f recalls.Finding) bool { return f.Server != st.ID() })
		if len(own) > 0 {
			a.IO.Warnf("%s has %s, such as %s", stepLabel(st), admission.Count(own), strings.TrimPrefix(own[0].ID+": "+own[0].Title(), ": "))
		}
	}

	return cleared, nil
}

// warnFindings prints a verdict that warns, where no question shows it.
func warnFindings(a *app.App, st installer.Step) {
	if !st.New.Verdict.Level.Warns() {
		return
	}

	a.IO.Warnf("%s: %s", stepLabel(st), progress.Clean(scoredOf(st).Headline()))

	for _, line := range scoredOf(st).Worst() {
		fmt.Fprintf(a.IO.Err, "  %s\n", a.IO.Wrap(progress.Clean(line), 4))
	}
}

// scoredOf returns what is known about a new version. The hub's score does not count if this machine knows more than the hub.
func scoredOf(st installer.Step) findings.Scored {
	scored := st.New.Security.Scored()

	if st.New.Verdict.Level != "" && st.New.Verdict != scored.Verdict {
		scored.Verdict = st.New.Verdict
		scored.Score.Scanned = false
	}

	return scored
}
