package backup

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"slices"
	"time"

	"filippo.io/age"
	"github.com/opencontainers/go-digest"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/hub/platform/jobs"
	"github.com/mcphub/mcphub/internal/lib/redact"
)

const (
	hubSetting   = "backup.hub"
	stateSetting = "backup.state"

	// leastGrace is the minimum time that a backup may be overdue before it is reported. It allows for a few failed attempts and
	// restarts.
	leastGrace = time.Hour
)

// Schedule writes encrypted backups to a bucket, and deletes old ones.
type Schedule struct {
	Source   Source
	Inspect  Inspect
	Settings core.Settings
	Open     func(context.Context) (Bucket, error) // Open is called for each backup, so that a hub starts while the bucket is down.
	Every    time.Duration
	Keep     int
	Log      *slog.Logger
	Now      func() time.Time
}

// State is what all hubs on a database know about its backups.
type State struct {
	Since   time.Time     `json:"since"`            // Since is when backups were turned on.
	Success time.Time     `json:"success,omitzero"` // Success is when the last good backup began.
	Took    time.Duration `json:"took"`
	Bytes   int64         `json:"bytes"`
	Failure string        `json:"failure,omitempty"` // Failure is the error of the last attempt.
}

// AddJobs registers the task.
func (s *Schedule) AddJobs(r *jobs.Runner) {
	r.AddTask(jobs.Task{Name: "backup", Every: s.Every, Quiet: true, Run: func(ctx context.Context) error {
		stored, n, err := s.Run(ctx)

		switch {
		case err == nil:
			s.Log.InfoContext(ctx, "backup written", "name", stored.Name, "bytes", stored.Size, "contents", n.String())
		case ctx.Err() == nil:
			s.Log.ErrorContext(ctx, "backup failed", "error", err)
		}

		if stored.Name != "" { // A backup was stored, and a retry would only write the same again.
			return nil
		}

		return err
	}})
}

// Run calls Write, and records the result for all hubs.
func (s *Schedule) Run(ctx context.Context) (stored Stored, n Contents, err error) {
	state, err := s.State(ctx)
	if err != nil {
		return stored, n, err
	}

	began := s.Now()
	if stored, n, err = s.Write(ctx); ctx.Err() != nil {
		return stored, n, err
	}

	state.Failure = ""
	if err != nil {
		state.Failure = redact.Text(err.Error())
	}

	if stored.Good {
		state.Success = began
		state.Took = s.Now().Sub(began)
		state.Bytes = stored.Size
	}

	if failure := s.Settings.SetSetting(ctx, stateSetting, core.JSON(state)); err == nil {
		err = failure
	}

	return stored, n, err
}

// Write writes a backup, reads it back, and deletes old ones. If bundles are missing, it keeps the backup, which is better than
// none, but fails. The name of the result is empty if nothing was kept.
func (s *Schedule) Write(ctx context.Context) (stored Stored, n Contents, err error) {
	at := s.Now()

	var random [4]byte

	rand.Read(random[:])

	hub, err := s.Settings.SetSettingOnce(ctx, hubSetting, []byte(hex.EncodeToString(random[:])))
	if err != nil {
		return stored, n, err
	}

	b, err := s.Open(ctx)
	if err != nil {
		return stored, n, err
	}
	defer b.Close()

	a := archiveInBucket(b, nameOf(at, string(hub)))

	size, err := s.upload(ctx, b, &a)
	if err != nil {
		return stored, n, err
	}

	read, err := Verify(ctx, a, s.Inspect)
	if err != nil {
		err = core.Errorf(core.Unavailable, "the backup cannot be read back: %v", err).WithCause(err)
		return stored, n, errors.Join(err, b.Delete(ctx, a.Name))
	}

	stored = Stored{Name: a.Name, Hub: string(hub), At: at, Size: size, Good: len(read.Missing) == 0}

	if !stored.Good {
		err = core.Errorf(core.NotFound, "the backup %s is incomplete: %s", a.Name, read.Missing).WithHint("restore the files; earlier backups may have them")
	} else if err := writeChecksum(ctx, b, a); err != nil {
		return Stored{}, n, err
	}

	if failure := prune(ctx, b, stored, s.Keep); failure != nil && err == nil {
		err = core.Errorf(core.Unavailable, "the backup %s was written, but old ones cannot be deleted: %v", a.Name, failure).WithCause(failure)
	}

	return stored, read.Contents, err
}

// upload streams a backup to a bucket, and sets a's identity and checksum. The hub does not have the operator's private key, so it
// also encrypts for a throwaway key, with which it reads the backup back.
func (s *Schedule) upload(ctx context.Context, b Bucket, a *Archive) (int64, error) {
	key, recipient, err := throwawayKey(s.Source.Recipients[0])
	if err != nil {
		return 0, err
	}

	from := s.Source
	from.Recipients = append(slices.Clone(from.Recipients), recipient)

	var size counter

	sum := digest.Canonical.Digester()
	err = b.Put(ctx, a.Name, func(w io.Writer) error {
		_, err := writeTo(ctx, from, io.MultiWriter(w, sum.Hash(), &size), true)
		return err
	})

	a.Identities = []age.Identity{key}
	a.Checksum = sum.Digest().String()

	return int64(size), err
}

// State returns the state of the backups.
func (s *Schedule) State(ctx context.Context) (state State, err error) {
	stored, err := s.Settings.Setting(ctx, stateSetting)
	if core.KindOf(err) == core.NotFound {
		stored, err = s.Settings.SetSettingOnce(ctx, stateSetting, core.JSON(State{Since: s.Now()}))
	}

	if err != nil {
		return state, err
	}

	err = json.Unmarshal(stored, &state)

	return state, err
}

// Problem fails if the last backup failed, or the next one is late. Its message names no addresses.
func (s *Schedule) Problem(state State) error {
	last := state.Success
	if last.IsZero() {
		last = state.Since
	}

	age := s.Now().Sub(last)
	switch {
	case state.Failure != "":
		return core.Errorf(core.Unavailable, "the last backup failed").WithCause(errors.New(state.Failure)).
			WithHint("fix the cause, and run mcphub admin backup")
	case age > s.Every+2*state.Took+max(s.Every/4, leastGrace):
		return core.Errorf(core.Unavailable, "there has been no backup for %s", age.Round(time.Minute)).
			WithHint("check that a worker is running, and that it has backup-to")
	}

	return nil
}
