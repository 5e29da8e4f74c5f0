package oci

import (
	"context"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/oci/gc"
)

// How often garbage is collected, and how often hubs check whether it is due.
const (
	sweepEvery = 24 * time.Hour
	sweepAsk   = 10 * time.Minute
)

// sweptAt is the core.Settings entry with the start time of the last run. Hubs on the same database share it.
const sweptAt = "images.swept_at"

// Run collects garbage once a day until ctx ends. Of several hubs on one database, only one does it.
func (s *Service) Run(ctx context.Context) {
	tick := time.NewTicker(sweepAsk)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}

		due, err := s.sweepDue(ctx)
		if err == nil && due {
			var r *gc.Report
			if r, err = s.Sweep(ctx, SweepOptions{}); err == nil {
				s.Log.InfoContext(ctx, "unused images removed", "repositories", r.Repositories, "uploads", r.Uploads, "manifests", r.Manifests, "blobs", r.Blobs, "bytes", r.Bytes)
			}
		}

		if err != nil && ctx.Err() == nil {
			s.Log.ErrorContext(ctx, "could not remove unused images; will retry later", "error", err)
		}
	}
}

// sweepDue reports whether the next run is due, and claims it. New hubs have nothing to collect.
func (s *Service) sweepDue(ctx context.Context) (bool, error) {
	now := s.Now().UTC()
	text := []byte(now.Format(time.RFC3339))

	last, err := s.Settings.SetSettingOnce(ctx, sweptAt, text)
	if err != nil {
		return false, err
	}

	at, err := time.Parse(time.RFC3339, string(last))
	if err != nil {
		return false, core.Errorf(core.Integrity, "the setting %s has the invalid time %q", sweptAt, short(string(last))).WithCause(err)
	}

	if now.Sub(at) < sweepEvery {
		return false, nil
	}

	return s.Settings.SwapSetting(ctx, sweptAt, last, text)
}

// SweepOptions are the options of Sweep.
type SweepOptions struct {
	Dry   bool          // count without removing anything
	Grace time.Duration // minimum age of removed files; 0: sweep.Grace
}

// Sweep removes images that no tag or version needs, and unfinished uploads.
func (s *Service) Sweep(ctx context.Context, o SweepOptions) (*gc.Report, error) {
	if o.Grace == 0 {
		o.Grace = gc.Grace
	}

	known := map[string]*uses{}
	held := func(ctx context.Context, repository string) ([]digest.Digest, error) {
		namespace, _, _ := strings.Cut(repository, "/")

		u := known[namespace]
		if u == nil {
			images, err := s.Catalog.ImagesOf(ctx, namespace)
			if err != nil {
				return nil, err
			}
			// Match images of any host: the hub may have had another address when the version was published, and
			// commands on the server may not know it.
			u = usesOf(images, namespace, func(string) bool { return true })
			known[namespace] = u
		}

		all, err := s.held(ctx, u, repository, nil)

		var out []digest.Digest
		for d := range all {
			out = append(out, d)
		}

		return out, err
	}

	return gc.Run(ctx, gc.Config{Storage: s.Storage, Held: held, Now: time.Now, Grace: o.Grace, Settle: gc.Settle, Dry: o.Dry})
}
