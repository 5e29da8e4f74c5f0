package scans

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/hub/security/exceptions"
)

// acceptedByOperator reports whether the operator has accepted a finding. No other exception lifts a hold or a quarantine.
func acceptedByOperator(f findings.Finding) bool {
	return f.Exception != nil && f.Exception.Source == findings.ByOperator
}

// applyExceptions marks the findings that have an exception on the hub, or among those that the publisher declared.
func (s *Service) applyExceptions(ctx context.Context, v *core.Version, r *findings.Report, declared []findings.Exception) error {
	if len(r.Findings()) == 0 {
		return nil
	}

	srv, err := s.Store.Server(core.SeeingAll(ctx), v.ServerID)
	if core.KindOf(err) == core.NotFound { // The first version of a server is checked before the server is listed.
		srv = &core.Server{ID: v.ServerID, Name: v.Name}
		err = nil
	}

	if err != nil {
		return err
	}

	all, err := s.Exceptions.For(ctx, srv)
	if err != nil {
		return err
	}

	r.Accept(append(all, declared...), s.Now())

	return nil
}

// declaredExceptions returns the exceptions in the bundle of a version. An invalid file has none; mcpm scan tells its author why.
func (s *Service) declaredExceptions(ctx context.Context, v *core.Version, r *storedReport) ([]findings.Exception, error) {
	if v.Bundle == nil || len(r.Findings()) == 0 {
		return nil, nil
	}

	texts, err := s.Registry.Bundles.ReadFiles(ctx, v, findings.MaxExceptionsFile, findings.ExceptionsFile)
	if err != nil {
		return nil, err
	}

	all, _ := findings.ParseExceptions(findings.ExceptionsFile, texts[findings.ExceptionsFile], findings.ByPublisher, s.Now())

	return all, nil
}

// afterException updates the scores, holds, and quarantines that depend on an exception that was added or removed.
func (s *Service) afterException(ctx context.Context, ev core.Event) error {
	var e exceptions.Stored
	if !strings.HasPrefix(ev.Action, exceptions.Actions) || json.Unmarshal(ev.After, &e) != nil || e.Source == findings.ByPublisher {
		return nil
	}

	e.Server = ""
	changed := []findings.Exception{e.Exception}

	if e.Source == findings.ByOperator {
		if err := s.reconsiderFlagged(ctx); err != nil {
			return err
		}
	}

	if e.ServerID == "" {
		return s.eachServer(ctx, func(ctx context.Context, srv *core.Server) error {
			if e.Source != findings.ByOperator && srv.Restriction != core.Private {
				return nil
			}

			return s.rejudgeIfCovered(ctx, srv, changed)
		})
	}

	srv, err := s.Store.Server(ctx, e.ServerID)
	if err == nil {
		err = s.rejudgeIfCovered(ctx, srv, changed)
	}

	if core.KindOf(err) == core.NotFound {
		return nil
	}

	return err
}

// rejudgeIfCovered acts on the report of a server's latest version if it has a finding that one of some exceptions covers.
func (s *Service) rejudgeIfCovered(ctx context.Context, srv *core.Server, changed []findings.Exception) error {
	if len(changed) == 0 || srv.Latest.VersionID == "" {
		return nil
	}

	known, err := reportTable(s).GetOrNew(ctx, srv.Latest.VersionID)
	if err != nil {
		return err
	}

	if _, err := s.refresh(ctx, &known.Value); err != nil {
		return err
	}

	if !slices.ContainsFunc(known.Value.Findings(), func(f findings.Finding) bool {
		return slices.ContainsFunc(changed, func(e findings.Exception) bool { return e.Covers("", f) })
	}) {
		return s.rateIfRated(ctx, srv) // An exception can also cover evidence that is not from a scan.
	}

	v, err := s.Store.VersionByID(ctx, srv.Latest.VersionID)
	if err == nil {
		_, err = s.actOnReport(ctx, v, &known.Value)
	}

	return err
}

// expireExceptions runs once a day. It judges reports again whose exceptions have expired since its last run.
func (s *Service) expireExceptions(ctx context.Context) error {
	table := core.Table[time.Time]{Store: s.Store, Kind: "expiry of exceptions"}
	today := s.Now().UTC().Truncate(24 * time.Hour)

	last, err := table.GetOrNew(ctx, "last")
	if err != nil {
		return err
	}

	if !last.Value.Before(today) {
		return nil
	}

	if last.Revision > 0 {
		if err := s.eachServer(ctx, func(ctx context.Context, srv *core.Server) error {
			all, err := s.Exceptions.For(ctx, srv)
			if err != nil {
				return err
			}

			return s.rejudgeIfCovered(ctx, srv, slices.DeleteFunc(all, func(e findings.Exception) bool { return !e.Expired(today) || e.Expired(last.Value) }))
		}); err != nil {
			return err
		}
	}

	last.Value = today

	return table.Save(ctx, last, core.Event{})
}

// reconsiderFlagged ends the holds and automatic quarantines whose evidence was withdrawn, or accepted by the operator.
func (s *Service) reconsiderFlagged(ctx context.Context) error {
	ctx = core.SeeingAll(ctx)

	return s.Moderation.EachFlagged(ctx, func(v *core.Version, evidence []findings.Finding) error {
		known, err := reportTable(s).GetOrNew(ctx, v.ID)
		if err != nil {
			return err
		}

		if known.Revision == 0 {
			return nil
		}

		before := findings.Report{Results: []findings.Result{{Findings: evidence}}}
		_, failed := s.refresh(ctx, &known.Value)

		if err := errors.Join(failed, s.applyExceptions(ctx, v, &before, nil)); err != nil {
			return err
		}

		// Only evidence from advisories, or evidence that the operator accepted, can be lifted here. Other evidence, such as behavior in
		// the sandbox, may be missing from a later scan by chance.
		if slices.ContainsFunc(before.Findings(), func(f findings.Finding) bool { return f.Advisory == "" && !acceptedByOperator(f) }) {
			return nil
		}

		judged, err := s.judge(ctx, v, &known.Value)

		switch {
		case err != nil || len(judged.evidence) > 0:
			return err
		case v.State == core.InReview:
			return s.enqueue(ctx, v.ID, request{}, core.Event{})
		case len(judged.suspicious) > 0:
			return nil
		}

		return s.Moderation.Release(ctx, v)
	})
}
