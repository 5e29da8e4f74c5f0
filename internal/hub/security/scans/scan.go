package scans

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const (
	scanTime  = 10 * time.Minute
	maxReport = 32 << 20
)

// scan checks a version. If the scanner dies, the report says that its checks failed. An error means that the hub itself
// could not go on.
func (s *Service) scan(ctx context.Context, v *core.Version, full bool) (*storedReport, error) {
	began := time.Now()

	r, err := s.runChecks(ctx, v, full)
	if err == nil && s.Finished != nil {
		s.Finished(&r.Report, full, time.Since(began))
	}

	return r, err
}

// runChecks is scan without the metrics.
func (s *Service) runChecks(ctx context.Context, v *core.Version, full bool) (*storedReport, error) {
	m, _, err := manifest.Parse(v.Manifest)
	if err != nil {
		return nil, err
	}

	options, outdated, err := s.Options(ctx)
	if err != nil {
		return nil, err
	}

	options.Publisher = v.PublishedBy
	if options.Previous, err = s.previousHistory(ctx, v); err != nil {
		return nil, err
	}

	r := &storedReport{Full: full, Outdated: outdated}

	if !full {
		reason := "the full scan has not run yet"
		if !s.runsFullScans() {
			reason = "this hub runs only the quick checks"
		}

		r.Report = *checks.Quick(ctx, m, options, findings.NotRun, reason)
	} else if done, err := s.scanInChild(ctx, v, m, options, &r.Cost); err == nil {
		r.Report = *done
	} else if err := cmp.Or(ctx.Err(), s.stopped.Err()); err == nil {
		r.Report = *checks.Quick(ctx, m, options, findings.Failed, "the scanner stopped early; the log of the hub says why")
	} else {
		return nil, err
	}

	r.Rules = s.rules(options) // The scan may just have downloaded an analyzer.
	r.Name = v.Name.String()
	r.Digest = v.ManifestDigest
	r.ScannedAt = s.Now().UTC().Truncate(time.Second)

	return r, ctx.Err()
}

func (s *Service) rules(o checks.Options) checks.Rules {
	o.Analyzers = &analyzers.Set{Dir: s.Analyzers}
	return o.Rules()
}

// background is the key of a context whose scan no person waits for.
type background struct{}

// previousHistory returns the facts of the previous version, or nil.
func (s *Service) previousHistory(ctx context.Context, v *core.Version) (*findings.History, error) {
	before, err := s.Previous(ctx, v)
	if before == nil {
		return nil, err
	}

	known, err := reportTable(s).GetOrNew(ctx, before.ID)
	if err != nil {
		return nil, err
	}

	if known.Revision > 0 {
		return &known.Value.History, nil
	}

	m, _, err := manifest.Parse(before.Manifest)
	if err != nil {
		return nil, err
	}

	h := prepare.Describe(m).History
	h.Publisher = before.PublishedBy

	return &h, nil
}

// Previous returns the version that was published before another, or nil.
func (s *Service) Previous(ctx context.Context, v *core.Version) (*core.Version, error) {
	if v.PublishedAt.IsZero() {
		latest, err := s.Store.Version(ctx, v.ServerID, "latest", false)
		if core.KindOf(err) == core.NotFound {
			return nil, nil
		}

		return latest, err
	}

	all, err := s.Store.Versions(ctx, v.ServerID)
	if err != nil {
		return nil, err
	}

	for _, one := range all { // The newest version comes first.
		if one.PublishedAt.Before(v.PublishedAt) {
			return s.Store.VersionByID(ctx, one.ID)
		}
	}

	return nil, nil
}

// scanInChild runs the full scan in a child process. The reason for a failure is only logged, because it can contain paths of this
// machine.
func (s *Service) scanInChild(ctx context.Context, v *core.Version, m *manifest.Manifest, options checks.Options, cost *Cost) (_ *findings.Report, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, scanTime, fmt.Errorf("it took more than %s", scanTime))
	defer cancel()
	defer context.AfterFunc(s.stopped, cancel)()

	defer func() {
		if err != nil && s.stopped.Err() == nil {
			s.Log.ErrorContext(ctx, "a scan failed", "server", v.Name, "version", v.Version, "error", cmp.Or(context.Cause(ctx), err))
		}
	}()

	if err := os.MkdirAll(s.Dir, 0o755); err != nil { //nolint:gosec // The data directory keeps other users out.
		return nil, err
	}

	dir, err := os.MkdirTemp(s.Dir, "scan-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	job := checks.Job{Manifest: v.Manifest, Dir: dir, Options: options, AllowPrivate: s.AllowPrivate, Analyzers: s.Analyzers}
	job.Options.Memo = s.Memo
	job.Background = ctx.Value(background{}) != nil

	// Only scans without a bundle use the shared store, because the files of a bundle may be private.
	if v.Bundle == nil {
		var done func(int64)

		job.Store, done = s.stores.use(s.Dir)
		defer func() { done(cost.Downloads) }()
	}

	if err := s.copyFiles(ctx, v, m, &job); err != nil {
		return nil, err
	}

	out, err := s.run(ctx, job, cost)
	if err != nil {
		return nil, err
	}

	for _, path := range []string{dir, s.Dir} { // The report is public, so paths of this machine are removed from it.
		out = bytes.ReplaceAll(out, bytes.Trim(core.JSON(path), `"`), []byte("…"))
	}

	var answer checks.Answer
	if err := json.Unmarshal(out, &answer); err != nil || answer.Report == nil || len(answer.Results) != len(checks.Names()) {
		return nil, errors.Join(errors.New("its report is incomplete"), err)
	}

	cost.Downloads = answer.Downloads

	if s.Listed != nil {
		if err := s.Listed(ctx, v, answer.Listed); err != nil { // The error is only logged, so that the report is not lost.
			s.Log.WarnContext(ctx, "could not keep what a server listed", "server", v.Name, "error", err)
		}
	}

	return answer.Report, nil
}

// copyFiles writes what only this hub has into the directory of a job.
func (s *Service) copyFiles(ctx context.Context, v *core.Version, m *manifest.Manifest, job *checks.Job) error {
	n := 0
	write := func(r io.Reader) (string, error) {
		n++

		f, err := os.Create(filepath.Join(job.Dir, fmt.Sprint("input-", n)))
		if err != nil {
			return "", err
		}

		_, err = io.Copy(f, r)

		return f.Name(), errors.Join(err, f.Close())
	}

	if v.Bundle != nil {
		r, err := s.Registry.Bundles.Open(ctx, v) //nolint:forbidigo // It scans the bundle.
		if err != nil {
			return err
		}
		defer r.Close()

		if job.Bundle, err = write(r); err != nil {
			return err
		}

		job.Integrity = v.Bundle.Integrity
	}

	job.Layers = map[string][]string{}

	for _, image := range prepare.Images(m) {
		_, err := s.Layers(ctx, image, v.Name.Scope(), func(r io.Reader) error {
			path, err := write(r)
			if err != nil {
				return err
			}

			job.Layers[image] = append(job.Layers[image], path)

			return nil
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// run runs the scanner and returns its output. The scanner exits when its stdin closes, so it also ends if the hub is killed.
func (s *Service) run(ctx context.Context, job checks.Job, cost *Cost) ([]byte, error) {
	cmd := exec.CommandContext(ctx, s.Command[0], s.Command[1:]...)
	out := &limitedBuffer{limit: maxReport}
	log := &limitedBuffer{limit: 4 << 10}
	cmd.Env = s.Environ
	cmd.Stdout = out
	cmd.Stderr = log
	cmd.WaitDelay = 5 * time.Second

	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}

	cmd.Cancel = in.Close

	if err := cmd.Start(); err != nil {
		return nil, err
	}

	_, _ = in.Write(core.JSON(job)) // Wait reports why the scanner did not read.

	err = cmd.Wait()
	if cmd.ProcessState != nil {
		cost.CPU = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}

	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(string(log.text)))
	}

	return out.text, nil
}

// limitedBuffer keeps the start of what is written.
type limitedBuffer struct {
	text  []byte
	limit int
}

// Write never fails, so that the writer is not blocked.
func (c *limitedBuffer) Write(p []byte) (int, error) {
	c.text = append(c.text, p[:min(len(p), c.limit-len(c.text))]...) // The start of an error message is enough.
	return len(p), nil
}
