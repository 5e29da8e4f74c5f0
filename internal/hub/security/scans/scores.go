package scans

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

// scoreRules is the version of the scoring rules. Raise it to have stored scores calculated again.
const scoreRules, scoreRulesName = 4, "security.scores"

// CorrectScores calculates the verdicts and scores again that an earlier release stored. It does so once, also after a restore.
func (s *Service) CorrectScores(ctx context.Context) error {
	done, err := scoreEditionTable(s).GetOrNew(ctx, scoreRulesName)
	if err != nil {
		return err
	}

	if done.Value >= scoreRules {
		return nil
	}

	removed := 0

	err = s.eachServer(ctx, func(ctx context.Context, srv *core.Server) error {
		if err := s.Rate(ctx, srv.ID); err != nil {
			return err
		}

		after, err := s.Store.Server(ctx, srv.ID)
		if err == nil && srv.Security.Known && !after.Security.Known {
			removed++
		}

		return err
	})
	if err != nil {
		return err
	}

	if removed > 0 {
		s.Log.WarnContext(ctx, "servers had a security score although their code or dependencies were not checked; they now have none",
			"servers", removed,
			"hint", "their Security tab names the gaps; dependencies need advisories: see mcphub admin advisories status")
	}

	done.Value = scoreRules
	if err := scoreEditionTable(s).Save(ctx, done, core.Event{}); !core.LostRace(err) {
		return err
	}

	return nil
}

func scoreEditionTable(s *Service) core.Table[int] {
	return core.Table[int]{Store: s.Store, Kind: "score rules"}
}

// eachServer calls fn for all servers, including private ones. It ignores a server that disappears in the meantime.
func (s *Service) eachServer(ctx context.Context, fn func(context.Context, *core.Server) error) error {
	ctx = core.SeeingAll(ctx)

	for srv, err := range core.AllServers(ctx, s.Store, core.ServerQuery{}) {
		if err != nil {
			return err
		}

		if err := fn(ctx, srv); err != nil && core.KindOf(err) != core.NotFound {
			return err
		}
	}

	return nil
}

func treeOf(packages []findings.Package) (tree []string) {
	for _, p := range packages {
		tree = append(tree, p.Ecosystem+" "+p.Name+" "+p.Version)
	}

	slices.Sort(tree)

	return slices.Compact(tree)
}

// applyNewAdvisories gives a server the score that follows from new advisories. If they change its findings, it also requests a scan,
// which finds out whether the server uses the affected packages.
func (s *Service) applyNewAdvisories(ctx context.Context, srv *core.Server) error {
	known, err := reportTable(s).GetOrNew(ctx, srv.Latest.VersionID)
	if err != nil {
		return err
	}

	if known.Revision == 0 { // The quick checks compare the packages that its manifest names.
		return s.Rate(ctx, srv.ID)
	}

	if known.Value.Count == 0 {
		return nil
	}

	was := &known.Value
	before := advisoriesIn(&was.Report)
	covered := was.ComparedPackages()

	now, err := s.refresh(ctx, was)
	if err != nil {
		return err
	}

	// Reports of earlier releases have no tree.
	if now != nil && slices.Equal(before, advisoriesIn(&was.Report)) {
		if covered != was.ComparedPackages() {
			return s.Rate(ctx, srv.ID)
		}

		// The findings are unchanged, but the score may stem from an advisory that was added and withdrawn between two scans.
		return s.rateIfDifferent(ctx, srv)
	}

	if err := s.Rate(ctx, srv.ID); err != nil {
		return err
	}

	// Malware can lead to a quarantine, so its scan is queued at once, outside of the nightly budget.
	if s.Nightly == "" || now == nil || slices.ContainsFunc(now.Findings(), func(f findings.Finding) bool { return f.Malicious }) {
		return s.enqueue(ctx, srv.Latest.VersionID, request{}, core.Event{})
	}

	return s.queueBackgroundScan(ctx, srv)
}

// rateIfDifferent rates a server whose findings are unchanged, but only if a scan of it is queued. Otherwise its stored score is
// already correct.
func (s *Service) rateIfDifferent(ctx context.Context, srv *core.Server) error {
	waiting, err := jobs.IsQueued(ctx, s.Store, scanKind, srv.Latest.VersionID)
	if err == nil && !waiting {
		waiting, err = jobs.IsQueued(ctx, s.Store, nightlyKind, advisoriesKey+srv.ID)
	}

	if err != nil {
		return err
	}

	if !waiting {
		return nil
	}

	return s.Rate(ctx, srv.ID)
}

// refresh compares the packages of a report with the current advisories, so that its score does not wait for the next scan. It
// returns the comparison, or nil for a report without a list of packages.
func (s *Service) refresh(ctx context.Context, r *storedReport) (*findings.Report, error) {
	var packages []findings.Package

	for _, line := range r.Tree {
		if f := strings.SplitN(line, " ", 3); len(f) == 3 {
			packages = append(packages, findings.Package{Ecosystem: f[0], Name: f[1], Version: f[2]})
		}
	}

	if len(packages) == 0 {
		return nil, nil
	}

	options, _, err := s.Options(ctx)
	if err != nil {
		return nil, err
	}

	now := checks.Packages(ctx, packages, options)

	for _, current := range now.Results {
		if i := slices.IndexFunc(r.Results, func(old findings.Result) bool { return old.Check == current.Check }); i >= 0 {
			r.Results[i] = withAdvisories(r.Results[i], current)

			// If the scan read all packages, the check only failed to run for lack of advisories, which now exist.
			if old := &r.Results[i]; old.Status == findings.NotRun && current.Status == findings.Completed && r.Full && r.Unread() == "" {
				old.Status = findings.Completed
				old.Reason = ""
			}
		}
	}

	return now, ctx.Err()
}

// withAdvisories returns a result with the advisories of a later comparison. Findings that both have stay as they are, because
// only a scan knows where a package is used. An incomplete comparison removes nothing.
func withAdvisories(old, current findings.Result) findings.Result {
	missingIn := func(r findings.Result) func(findings.Finding) bool {
		return func(f findings.Finding) bool {
			return !slices.ContainsFunc(r.Findings, func(other findings.Finding) bool { return advisoryOf(other) == advisoryOf(f) })
		}
	}

	all := slices.Clone(old.Findings)
	if current.Status == findings.Completed && current.Omitted == 0 {
		all = slices.DeleteFunc(all, missingIn(current))
		old.Omitted = 0
	}

	for _, f := range current.Findings {
		// If the scan omitted findings, this may be one of them, so it is only added if it is about malware.
		if missingIn(old)(f) && (old.Omitted == 0 || f.Malicious) {
			all = append(all, f)
		}
	}

	merged := findings.NewResult(old.Check, old.Group, all)
	old.Findings = merged.Findings
	old.Omitted = max(merged.Omitted, old.Omitted)

	return old
}

func advisoryOf(f findings.Finding) string {
	return fmt.Sprint(f.Advisory, " ", f.Package, f.Malicious)
}

func advisoriesIn(r *findings.Report) (ids []string) {
	for _, f := range r.Findings() {
		if f.Advisory != "" {
			ids = append(ids, advisoryOf(f))
		}
	}

	slices.Sort(ids)

	return slices.Compact(ids)
}
