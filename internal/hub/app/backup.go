package app

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/mcphub/mcphub/internal/hub/app/config"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/blobstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backend/sqlstore"
	"github.com/mcphub/mcphub/internal/hub/platform/backup"
	"github.com/mcphub/mcphub/internal/hub/platform/selfcheck"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

// BackupSource returns the hub for a backup, which is encrypted if there are backup-recipients.
func (h *Hub) BackupSource() (backup.Source, error) {
	recipients, err := backup.ParseRecipients(h.Config.Backups.Recipients)

	return backup.Source{
		Store:      h.Store,
		Blobs:      h.Blobs,
		Registry:   h.Registry,
		BlobsURL:   redact.Address(h.Config.Backends().Blobs),
		Recipients: recipients,
	}, err
}

// BackupsTo returns a schedule that writes backups to a bucket.
func (h *Hub) BackupsTo(address string) (*backup.Schedule, error) {
	source, err := h.BackupSource()
	if err != nil {
		return nil, err
	}

	if len(source.Recipients) == 0 {
		return nil, config.ErrNoRecipients
	}

	return &backup.Schedule{
		Source:   source,
		Inspect:  sqlstore.Inspect,
		Settings: h.Store,
		Every:    h.Config.Backups.Every,
		Keep:     h.Config.Backups.Keep,
		Log:      h.Log,
		Now:      Now,
		Open:     func(ctx context.Context) (backup.Bucket, error) { return blobstore.OpenFolder(ctx, address, true) },
	}, nil
}

func (h *Hub) openBackups(context.Context) error {
	if h.Config.Backups.To == "" {
		return nil
	}

	schedule, err := h.BackupsTo(h.Config.Backups.To)
	if err != nil {
		return err
	}

	schedule.AddJobs(h.Jobs)

	gauge := func(name, help string) *prometheus.GaugeVec { // Unlike a gauge, a vector has no value until the first check.
		return promauto.With(h.Metrics).NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, nil)
	}

	success := gauge("mcphub_backup_last_success_timestamp_seconds", "When the last good backup began; 0 before the first one.")
	took := gauge("mcphub_backup_duration_seconds", "Time to write and read back the last good backup.")
	size := gauge("mcphub_backup_size_bytes", "Size of the last good backup.")

	h.parts = append(h.parts, selfcheck.Part{
		Name:  selfcheck.Backup,
		Every: 5 * time.Second,
		Check: func(ctx context.Context) error {
			state, err := schedule.State(ctx)
			if err != nil {
				return selfcheck.ErrUnknown
			}

			success.WithLabelValues().Set(float64(max(state.Success.Unix(), 0)))
			took.WithLabelValues().Set(state.Took.Seconds())
			size.WithLabelValues().Set(float64(state.Bytes))

			return schedule.Problem(state)
		},
	})

	return nil
}
