package scans

import (
	"context"
	"slices"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/findings/imported"
)

// Limits of the reports about one version.
const (
	maxTools      = 10
	maxStatements = 1000
)

// upload is the last report of one tool.
type upload struct {
	Result     findings.Result      `json:"result"`
	Statements []imported.Statement `json:"statements,omitempty"`
}

func uploadTable(s *Service) core.Table[[]upload] {
	return core.Table[[]upload]{Store: s.Store, Kind: "imported reports"}
}

// Import stores the report of another scanner about a version, instead of that scanner's last one.
func (s *Service) Import(ctx context.Context, actor core.Actor, ref, version string, data []byte) (*core.Version, error) {
	v, err := s.Registry.Version(ctx, ref, version)
	if err != nil {
		return nil, err
	}

	if err := s.Registry.Authorize(ctx, actor, core.MayPublish, string(v.Name)); err != nil {
		return nil, err
	}

	r, err := imported.Parse(data)
	if err != nil {
		return nil, err
	}

	known, err := uploadTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	next := upload{findings.NewResult(findings.Imported+r.Tool+" "+r.Format, r.Group, r.Findings), r.Statements}
	next.Result.LeftOut = r.LeftOut()

	if r.Inventory {
		next.Result.Status = findings.NotApplicable
		next.Result.Reason = "it lists components, but no vulnerabilities; upload the report of a scanner"
	}

	known.Value = append(slices.DeleteFunc(known.Value, func(u upload) bool { return u.Result.Check == next.Result.Check }), next)

	if len(known.Value) > maxTools || len(r.Statements) > maxStatements {
		return nil, core.Errorf(core.TooLarge, "a version can have reports of %d tools, each with %d VEX statements", maxTools, maxStatements)
	}

	ev := actor.Event("security.report_imported", v.ServerID, v.Name.String()+" "+v.Version)
	ev.Reason = r.Tool

	if err := uploadTable(s).Save(ctx, known, ev); err != nil {
		return nil, err
	}

	s.Registry.Changed()

	return v, s.Rate(core.SeeingAll(ctx), v.ServerID)
}

// addImported adds the results of other scanners to a report, and marks the findings that their statements clear.
func (s *Service) addImported(ctx context.Context, v *core.Version, r *findings.Report) (all []imported.Cleared, err error) {
	known, err := uploadTable(s).GetOrNew(ctx, v.ID)
	if err != nil {
		return nil, err
	}

	var statements []imported.Statement

	for _, u := range known.Value {
		statements = append(statements, u.Statements...)

		if len(u.Result.Findings)+len(u.Result.LeftOut) > 0 || len(u.Statements) == 0 {
			r.Results = append(r.Results, u.Result)
		}
	}

	for i := 0; i < len(r.Results) && len(statements) > 0; i++ {
		open, cleared := imported.Apply(r.Results[i].Findings, statements, r.Packages...)
		r.Results[i].Findings = append([]findings.Finding{}, open...)
		all = append(all, cleared...)

		for _, c := range cleared { // Cleared findings stay in the report with an exception, so that users see what the publisher has cleared.
			c.Exception = &findings.Exception{ID: c.Advisory, Reason: findings.ShownReason(c.Statement.Reason), Source: findings.ByVEX}
			r.Results[i].Findings = append(r.Results[i].Findings, c.Finding)
		}
	}

	for _, u := range known.Value {
		unused := imported.Unused(u.Statements, all)
		if len(unused) > 0 && len(u.Result.Findings)+len(u.Result.LeftOut) == 0 { // Other reports list unused statements as results.
			u.Result.Status = findings.NotApplicable
			u.Result.Reason = "it has only statements"
			u.Result.LeftOut = unused
			r.Results = append(r.Results, u.Result)
		}
	}

	return all, nil
}
