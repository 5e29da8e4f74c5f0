package registry

import (
	"context"
	"fmt"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/human"
)

// advance moves a submitted version through its stages to published, in review, or rejected, in one transaction, and completes the
// job, whose lease the caller holds.
func (s *Publishing) advance(ctx context.Context, job *core.Job, v *core.Version) error {
	work := &Work{Version: v}

	steps, verdict, err := s.runStages(ctx, work)
	if err == nil && verdict == nil { // The right is checked last, since the stages can take minutes.
		verdict, err = s.registry.Approvals.uploaderLapsed(ctx, v)
	}

	if err != nil {
		return err
	}

	origin, hold, err := s.registry.Approvals.Submission(ctx, v)
	if err == nil && verdict == nil && work.Flag != "" {
		hold = hold.withFlag(v, v.Publisher, work.Flag)
		err = s.registry.Approvals.storeHold(ctx, v.ID, *hold, core.Event{})
	}

	if err != nil {
		return err
	}

	t := core.Transition{
		VersionID: v.ID,
		From:      v.State,
		Steps:     steps,
		DoneJob:   job.ID,
		Event:     core.Event{At: s.now(), Actor: "system", ActorName: "system", Subject: v.ID, Name: label(v.Name, v.Version)},
	}
	if verdict != nil {
		t.Message = rejectionMessage(verdict)
		t.Steps = append(t.Steps, core.Step{To: core.Rejected, Reason: t.Message})
	} else {
		t.Steps = append(t.Steps, hold.lastStep())
		if t.Server, err = s.facts(ctx, work); err != nil {
			return err
		}

		if work.archive != nil {
			t.BundleFiles = work.archive.Files
			t.Readme = string(work.archive.Readme)
		}
	}

	done, err := s.store.Transition(ctx, t)
	if err != nil {
		return err
	}

	s.registry.Changed()
	s.registry.Approvals.afterChecks(ctx, done, origin, hold)

	return nil
}

// runStages runs the checks in order. It returns the states that the version passed through, the verdict if a check
// rejects it, and an error if a check could not run.
func (s *Publishing) runStages(ctx context.Context, w *Work) (steps []core.Step, verdict *core.Error, err error) {
	at := w.Version.State
	for _, stage := range s.stages {
		if stage.State != at {
			steps = append(steps, core.Step{To: stage.State, Reason: stage.Name})
			at = stage.State
		} else if len(steps) > 0 {
			steps[len(steps)-1].Reason += ", " + stage.Name
		}

		err := stage.Check(ctx, w)
		if err == nil {
			continue
		}

		if k := core.KindOf(err); k == "" || k == core.Unavailable {
			return nil, nil, fmt.Errorf("stage %s of %s: %w", stage.Name, label(w.Version.Name, w.Version.Version), err)
		}

		return steps, asError(err), nil
	}

	return steps, nil, nil
}

// facts returns the facts that the server gets if the version becomes the latest.
func (s *Publishing) facts(ctx context.Context, w *Work) (*core.Server, error) {
	old, err := s.store.Server(ctx, w.Version.ServerID)
	if err != nil {
		return nil, err
	}

	srv := manifest.ServerFacts(w.Manifest)
	srv.ID = old.ID
	srv.Name = old.Name
	srv.Installs = old.Installs
	srv.CreatedAt = old.CreatedAt
	srv.Score = core.Score(&srv, w.Version.Facts, w.archive != nil && len(w.archive.Readme) > 0)

	return &srv, nil
}

// truncateMessage truncates a message to 500 bytes, the limit of the official API for status messages.
func truncateMessage(message string) string { return human.Shorten(message, 500-len("...")) }

// publishJob checks a submitted version. A shutdown waits for it.
func (s *Publishing) publishJob(ctx context.Context, job *core.Job) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.publishTimeout())
	defer cancel()

	v, err := s.store.VersionByID(ctx, job.Subject)
	if core.KindOf(err) == core.NotFound {
		return nil
	}

	if err != nil {
		return err
	}

	if !v.State.Pending() {
		return nil
	}

	return s.advance(ctx, job, v)
}

// rejectionMessage includes the hint, because the uploader only gets to see this text.
func rejectionMessage(verdict *core.Error) string {
	if verdict.Hint == "" {
		return truncateMessage(verdict.Message)
	}

	return truncateMessage(verdict.Message + "; " + verdict.Hint)
}
