package scans

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/format/wire"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/conform"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore/storetest"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/hub/registry"
	"github.com/mcphub/mcphub/internal/hub/security/moderation"
	"github.com/mcphub/mcphub/internal/hub/security/notary"
)

// TestAttestationsAfterARateLimit: the hub asks again until the source answers, and then no more.
func TestAttestationsAfterARateLimit(t *testing.T) {
	log, at, asked := slog.New(slog.DiscardHandler), time.Now(), 0
	now := func() time.Time { return at }

	store := storetest.Open(t, nil)

	servers := registry.New(registry.Config{Store: store, Log: log, Now: now})

	evidence, err := notary.New(t.Context(), notary.Config{
		Store: store, Registry: servers, Log: log, Now: now,
		Attester: func(context.Context, *core.Version) ([]wire.Attestation, [][]string, error) {
			if asked++; asked < 3 {
				return nil, nil, core.Errorf(core.Unavailable, "status 403")
			}

			return nil, nil, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	s := New(Config{
		Store: store, Registry: servers, Notary: evidence, Log: log, Now: now, Moderation: &moderation.Service{Store: store},
		Options: func(context.Context) (checks.Options, bool, error) { return checks.Options{}, false, nil },
	})
	runner := jobs.New(jobs.Config{Store: store, Log: log, Now: now, Worker: "a"})
	s.AddJobs(runner)

	if err := s.attest(t.Context(), conform.Publish(t, store, "acme/db", "1.0.0", "")); core.KindOf(err) != core.Unavailable {
		t.Fatal(err)
	}

	for hour, want := range []int{1, 2, 3, 3} {
		if err := runner.Drain(t.Context(), attestKind); err != nil || asked != want {
			t.Fatalf("%d requests after %d hours, want %d: %v", asked, hour, want, err)
		}

		at = at.Add(time.Hour)
	}
}
