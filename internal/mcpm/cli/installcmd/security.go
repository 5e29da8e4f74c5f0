package installcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/mcpm/cli/app"
	"github.com/mcphub/mcphub/internal/mcpm/cli/recall"
	"github.com/mcphub/mcphub/internal/mcpm/recalls"
	"golang.org/x/sync/errgroup"
)

// scanPatience is how long an installation waits for the hub's scan reports.
const scanPatience = 10 * time.Second

// refuseRecalls fails if the plan brings a recalled version to this machine. It is called before the user is asked, and again once
// the packages are known. It returns the vulnerabilities.
func (o *apply) refuseRecalls(ctx context.Context, a *app.App, pl *plan) ([]recalls.Finding, error) {
	servers := recall.Servers{}

	for _, st := range pl.steps {
		// A version that stays must not keep other servers from being fixed or removed.
		if o.verb == "install" || st.previous == nil || st.previous.Version != st.Version {
			servers[st.ID()] = pl.next.Servers[st.ID()]
		}
	}

	known, err := recall.Look(ctx, a, servers)
	if err != nil {
		return nil, err
	}

	hint := "choose another version or another server"
	if o.verb == "install" {
		hint += "; to install it for an analysis, add --no-start"
	}

	if o.noStart {
		return known.Findings, nil
	}

	return known.Findings, known.Refuse(hint)
}

// review gets what is known about the security of new versions, so that the user learns it before the question.
func (o *apply) review(ctx context.Context, a *app.App, pl *plan, asking []step) error {
	limited, cancel := context.WithTimeout(ctx, scanPatience)
	defer cancel()

	var group errgroup.Group
	group.SetLimit(fetchAtOnce)

	reports := make([]*wire.Security, len(asking)) // aliases share a version

	for i, st := range asking {
		if st.Name.Unlisted() || st.new.Shelf != nil || a.Offline {
			continue
		}

		group.Go(func() error {
			if c, err := a.ClientAt(st.new.Registry); err == nil {
				if s, err := c.Security(limited, string(st.Name), st.Version); err == nil { // otherwise it counts as not scanned
					reports[i] = s
				}
			}

			return nil
		})
	}

	vulnerable, err := o.refuseRecalls(ctx, a, pl)
	_ = group.Wait() // has no errors

	for i, st := range asking {
		st.new.Security = reports[i]

		own := slices.DeleteFunc(slices.Clone(vulnerable), func(f recalls.Finding) bool { return f.Server != st.ID() })
		if len(own) > 0 && err == nil {
			a.IO.Warnf("%s has %s, such as %s", st.spelled(), recall.Count(own), strings.TrimPrefix(own[0].ID+": "+own[0].Title(), ": "))
		}
	}

	return err
}

// showScan prints the result of the hub's scan. With onlyFindings, a version without findings gets no line.
func showScan(a *app.App, st step, onlyFindings bool) {
	name := st.Name.String()
	if st.previous != nil && !st.Name.Unlisted() { // otherwise it means the installed version
		name += "@" + st.Version
	}

	lines, found := []string{"Security score: " + findings.NotScanned + ". To scan it: mcpm scan " + name}, false

	if s := st.new.Security; s != nil {
		r := &findings.Report{Results: s.Checks}
		lines, found = r.Brief(s.Score), r.Count() != ""
	}

	if found {
		a.IO.Warnf("%s has security findings", st.spelled())
	} else if onlyFindings {
		return
	}

	for _, line := range lines {
		fmt.Fprintf(a.IO.Err, "  %s\n", a.IO.Wrap(progress.Clean(line), 4))
	}
}
