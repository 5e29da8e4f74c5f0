package compliance

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/governance/inventory"
)

// exposure is an advisory that affected a fleet. ended is zero while it is open.
type exposure struct {
	inventory.Open
	ended time.Time
}

// exposures returns the exposures that were open at any time of the period, and the date of the package advisory data.
func (b *builder) exposures(ctx context.Context) (all []exposure, checked time.Time, _ error) {
	for _, f := range b.fleets {
		survey, err := b.Inventory.Review(ctx, f)
		if err != nil {
			return nil, checked, err
		}

		open, err := b.Inventory.Opened(ctx, f)
		if err != nil {
			return nil, checked, err
		}

		for _, o := range open {
			all = append(all, exposure{Open: o})
		}

		checked = survey.Checked
	}

	for e, err := range b.events(ctx, inventory.ActionClosed, b.from, time.Time{}) {
		closed := exposure{ended: e.At}
		if err == nil {
			err = json.Unmarshal(e.After, &closed.Open)
		}

		if err != nil {
			return nil, checked, err
		}

		all = append(all, closed)
	}

	slices.SortFunc(all, func(a, b exposure) int {
		return cmp.Or(b.Severity.Rank()-a.Severity.Rank(), a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID))
	})

	return slices.DeleteFunc(all, func(e exposure) bool { return !e.Since.Before(b.end) }), checked, nil
}

func days(d time.Duration) float64 { return math.Round(d.Hours()/24*10) / 10 }

func (b *builder) vulnerabilities(ctx context.Context, s *Section) error {
	s.ID = "vulnerabilities"
	s.Title = "Vulnerabilities and time to fix"
	s.Method = "An advisory or a recall is open from when the hub finds it in a reported server or its packages, until no machine would start " +
		"an affected server. The hub looks every ten minutes. An exception does not close it, and a recall counts as critical. " +
		"What was stopped before the hub looked counts as found and fixed, but not for the days to fix. " +
		"If an affected server only left the hub's sight, the outcome is unknown."
	s.Controls = []Control{soc2("CC7.1", "detection of vulnerabilities"), soc2("CC7.4", "response to incidents"), iso("A.8.8", "technical vulnerabilities")}

	all, checked, err := b.exposures(ctx)
	if err != nil {
		return err
	}

	open := s.table("open", "Open at the end of the period", "Advisory", "Severity", "Summary", "Servers", "Found", "Days open")
	closed := s.table("closed", "Closed in the period", "Advisory", "Severity", "Summary", "Servers", "Found", "Closed", "Outcome", "Days open")

	var (
		fixTimes                      []time.Duration
		found, fixed, unknown, severe int
	)

	for _, e := range all {
		cells := []string{e.ID, string(e.Severity), e.Summary, strings.Join(e.Servers, ", "), minute(e.Since)}
		if b.during(e.Since) {
			found++
		}

		if e.ended.IsZero() || !b.during(e.ended) {
			open.add(append(cells, strconv.FormatFloat(days(b.effectiveEnd().Sub(e.Since)), 'f', 1, 64))...)

			if e.Severity.Rank() >= core.High.Rank() {
				severe++
			}

			continue
		}

		outcome := "no longer applies; no fix was observed"

		switch e.Outcome {
		case inventory.Fixed:
			outcome = "fixed"
			fixed++
			fixTimes = append(fixTimes, e.ended.Sub(e.Since))
		case inventory.Early:
			outcome = "stopped before the hub looked"
			fixed++
		case inventory.Unseen:
			outcome = "unknown: a machine left, or could not check"
			unknown++
		}

		closed.add(append(cells, minute(e.ended), outcome, strconv.FormatFloat(days(e.ended.Sub(e.Since)), 'f', 1, 64))...)
	}

	s.count("found", "Found in the period", found)
	s.count("fixed", "Fixed in the period", fixed)
	s.count("unknown", "Closed with an unknown outcome", unknown)
	s.count("open", "Open at the end", open.size())
	s.count("openSevere", "Of those, high or critical", severe)

	if n := len(fixTimes); n > 0 {
		slices.Sort(fixTimes)
		s.Figures = append(s.Figures,
			Figure{"medianDaysToFix", "Median days to fix", days((fixTimes[(n-1)/2] + fixTimes[n/2]) / 2)},
			Figure{"mostDaysToFix", "Most days to fix", days(fixTimes[n-1])})
	}

	s.noteMissingIf(checked.IsZero(), "No packages were checked, because the hub has no copy of OSV, or no machine has reported.")
	s.noteMissingIf(!checked.IsZero(), "Advisories about packages that were published after "+minute(checked)+" are missing.")
	s.noteMissingIf(true, "Only locked packages are checked: not the contents of images, and not the dependencies of servers that were added by hand.")
	b.noteTrimmedLog(s, b.from)

	return nil
}
