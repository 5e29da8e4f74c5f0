package scans

import (
	"context"
	"errors"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
)

const attestKind = "attestations"

// attestPause is the time until a source of attestations is asked again. Without a token, GitHub allows 60 requests an hour.
const attestPause = 20 * time.Minute

// attest looks for the attestations of a version, and again later if a source does not answer.
func (s *Service) attest(ctx context.Context, v *core.Version) error {
	err := s.Notary.Attest(ctx, v)
	if core.KindOf(err) == core.Unavailable {
		return errors.Join(err, s.attestLater(ctx, v.ID))
	}

	return err
}

// attestLater queues another search for the attestations of a version, without a scan.
func (s *Service) attestLater(ctx context.Context, id string) error {
	queued, err := jobs.IsQueued(ctx, s.Store, attestKind, id)
	if err != nil {
		return err
	}

	if queued {
		return nil
	}

	return s.Store.WriteRecords(ctx, core.Event{}, jobs.Enqueue(attestKind, id, id, request{}, s.Now().Add(attestPause)))
}

func (s *Service) attestJob(ctx context.Context, job *core.Job) error {
	v, err := s.Store.VersionByID(ctx, job.Subject)
	if core.KindOf(err) == core.NotFound || (err == nil && !v.State.Visible()) {
		return nil
	} else if err != nil {
		return err
	}

	defer s.Registry.Changed()

	if err := s.Notary.Attest(ctx, v); core.KindOf(err) == core.Unavailable {
		return jobs.ErrTryLater
	} else if err != nil {
		return err
	}

	return s.Rate(ctx, v.ServerID)
}
