package scans

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/findings"
)

// scoreRules rises when stored scores must be calculated again. With 0, servers had a score without a scan of their code.
const scoreRules, scoreRulesName = 1, "security.scores"

// CorrectScores calculates the scores again that an earlier release stored. It does so once, also after a restore.
func (s *Service) CorrectScores(ctx context.Context) error {
	done, err := s.scoreEditions().GetOrNew(ctx, scoreRulesName)
	if err != nil || done.Value >= scoreRules {
		return err
	}

	removed := 0

	err = s.eachServer(ctx, func(ctx context.Context, srv *core.Server) error {
		if !srv.Security.Known {
			return nil
		}

		if err := s.rate(ctx, srv.ID); err != nil {
			return err
		}

		after, err := s.Store.Server(ctx, srv.ID)
		if err == nil && !after.Security.Known {
			removed++
		}

		return err
	})
	if err != nil {
		return err
	}

	if removed > 0 {
		s.Log.WarnContext(ctx, "servers had a security score although their code or dependencies were not checked; they now show Not scanned",
			"servers", removed,
			"hint", "their Security tab names the gaps; dependencies need advisories: set --osv-url, or run mcphub admin advisories import FILE")
	}

	done.Value = scoreRules
	if err := s.scoreEditions().Save(ctx, done, core.Event{}); !core.LostRace(err) {
		return err
	}

	return nil
}

func (s *Service) scoreEditions() core.Table[int] {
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

// compareAgain requests a scan of a server if new advisories change what its last report says.
func (s *Service) compareAgain(ctx context.Context, srv *core.Server) error {
	known, err := s.reports().GetOrNew(ctx, srv.Latest.VersionID)
	if err != nil || known.Value.Count == 0 {
		return err
	}

	options, _, err := s.Options(ctx)
	if err != nil {
		return err
	}

	var packages []findings.Package

	for _, line := range known.Value.Tree {
		if f := strings.SplitN(line, " ", 3); len(f) == 3 {
			packages = append(packages, findings.Package{Ecosystem: f[0], Name: f[1], Version: f[2]})
		}
	}

	// Reports of earlier releases have no tree.
	was, now := &known.Value.Report, checks.Packages(ctx, packages, options)
	newlyCovered := known.Value.Full && was.Unread() == "" && now.ComparedPackages() && !was.ComparedPackages()

	if len(packages) > 0 && !newlyCovered && slices.Equal(advisoriesIn(was), advisoriesIn(now)) {
		return nil
	}

	return s.enqueue(ctx, srv.Latest.VersionID, request{}, core.Event{})
}

func advisoriesIn(r *findings.Report) (ids []string) {
	for _, f := range r.Findings() {
		if f.Advisory != "" {
			ids = append(ids, fmt.Sprint(f.Advisory, f.Package, f.Malicious))
		}
	}

	slices.Sort(ids)

	return slices.Compact(ids)
}
