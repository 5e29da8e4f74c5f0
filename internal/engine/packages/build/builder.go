package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
	"github.com/mcphub/mcphub/internal/engine/sandbox/mask"
	"github.com/mcphub/mcphub/internal/lib/pipe"
	"github.com/mcphub/mcphub/internal/lib/progress"
)

// Builder runs builds in sandboxes.
type Builder struct {
	Consent *Consent
	Environ []string // Environ is the user's environment, of which builds get only PATH and the options of compilers.
	Home    string   // Home is the home directory of the user, whose secrets are hidden.
	Temp    string   // Temp is the directory for temporary files, which has nothing else.
	Limits  Limits
	Report  progress.Reporter // With -v, Report gets the output of failed builds.
}

// Limits of a build. 0 is the default.
type Limits struct {
	Time   time.Duration // The default is 30 minutes.
	Memory int64         // Memory limits the bytes of all processes together. The default is 4 GiB.
	Disk   int64         // Disk limits the bytes of all files together. The default is 8 GiB.
}

const (
	processes = 1024
	lookEvery = time.Second // lookEvery says how often the size of the files is checked.
)

// Job is a command of a build.
type Job struct {
	Package Package
	Command []string
	Dir     string   // Dir is the working directory.
	Write   string   // Write is a directory that the command can change, see NewDir.
	Change  string   // Change is a second writable directory, or "".
	Read    []string // Read holds the visible paths in addition to the system's programs, see Installation.
	Path    []string // Path holds the directories with programs, before those of the system.
	Env     []string
}

// NewDir creates a directory for Job.Write, with the home directory of the build. The caller removes it.
func (b *Builder) NewDir() (string, error) {
	if err := os.MkdirAll(b.Temp, 0o700); err != nil {
		return "", err
	}

	b.removeOld()

	dir, err := os.MkdirTemp(b.Temp, "build-*")
	if err != nil {
		return "", err
	}

	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}

	for _, name := range []string{"home", "tmp"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			return "", errors.Join(err, os.RemoveAll(dir))
		}
	}

	return dir, nil
}

// abandoned is the age after which a directory counts as left by an interrupted process.
const abandoned = 24 * time.Hour

func (b *Builder) removeOld() {
	entries, err := os.ReadDir(b.Temp)
	if err != nil {
		return // NewDir reports the error.
	}

	for _, e := range entries {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > abandoned {
			_ = os.RemoveAll(filepath.Join(b.Temp, e.Name())) // The next build tries again.
		}
	}
}

// Run runs a command of a build in a sandbox. It fails with store.RefusedKind without the user's consent, with
// Unavailable if this machine has no sandbox, and with Invalid if the command fails.
func (b *Builder) Run(ctx context.Context, j Job) error {
	if err := b.Consent.To(ctx, j.Package); err != nil {
		return err
	}

	mounts := []sandbox.Mount{{Path: j.Write, Write: true}}
	if j.Change != "" {
		mounts = append(mounts, sandbox.Mount{Path: j.Change, Write: true})
	}

	for _, m := range mounts {
		if err := HandOver(m.Path); err != nil {
			return err
		}
	}

	hidden, err := mask.Masked(cmp.Or(b.Home, "/"), nil)
	if err != nil {
		return err
	}

	limits := Limits{cmp.Or(b.Limits.Time, 30*time.Minute), cmp.Or(b.Limits.Memory, 4<<30), cmp.Or(b.Limits.Disk, 8<<30)}

	refused := &destinations{}
	spec := &sandbox.Spec{
		Command: j.Command[0], Args: j.Command[1:], Dir: j.Dir, Home: filepath.Join(j.Write, "home"), Subprocess: true,
		Env: b.environment(j), Mounts: mounts, Hidden: hidden, Denied: refused.add,
		Limits: sandbox.Limits{Memory: limits.Memory, Pids: processes, FileSize: limits.Disk},
		Waive:  []string{sandbox.Resources}, // macOS has no limits, but the time and the size of the files are checked here.
	}

	for _, path := range j.Read {
		if !isSystemPath(path) {
			spec.Mounts = append(spec.Mounts, sandbox.Mount{Path: path})
		}
	}

	bar := b.Report.Progress("building "+j.Package.String(), 0)
	out, code, err := run(ctx, spec, limits)

	bar.Done()

	if err != nil || code != 0 {
		b.Report.Debugf("%s\n", clean(out))

		return buildError(j.Package, out, code, err, refused.list())
	}

	return nil
}

// run runs a sandbox until it ends or exceeds a limit, and returns the end of its output.
func run(ctx context.Context, spec *sandbox.Spec, limits Limits) (said string, code int, err error) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		return "", 0, err
	}
	defer null.Close()

	from, to, err := pipe.From()
	if err != nil {
		return "", 0, err
	}
	defer from.Close()

	p, err := sandbox.Start(spec, null, to, to)
	to.Close()

	if err != nil {
		return "", 0, noSandboxError(err)
	}

	out := &tail{}
	read := make(chan struct{})

	go func() {
		defer close(read)

		_, _ = io.Copy(out, from)
	}()

	var exceeded atomic.Pointer[string]

	ended := make(chan struct{})
	go watchLimits(ctx, ended, spec.Mounts, limits, func(why string) {
		exceeded.Store(&why)
		p.Kill()
	})

	code, err = p.Wait()

	close(ended)
	<-read

	if ctx.Err() != nil {
		return "", 0, ctx.Err()
	}

	if why := exceeded.Load(); why != nil {
		err = errors.New(*why)
	}

	return out.String(), code, err
}

// watchLimits calls stop with the reason if the context ends or a limit is exceeded.
func watchLimits(ctx context.Context, ended <-chan struct{}, mounts []sandbox.Mount, limits Limits, stop func(why string)) {
	late := time.NewTimer(limits.Time)
	defer late.Stop()

	look := time.NewTicker(lookEvery)
	defer look.Stop()

	for {
		select {
		case <-ended:
			return
		case <-ctx.Done():
			stop("it was canceled")
			return
		case <-late.C:
			stop(fmt.Sprintf("it took longer than %s", limits.Time))
			return
		case <-look.C:
			if sizeOf(mounts) > limits.Disk {
				stop(fmt.Sprintf("it wrote more than %d MB", limits.Disk/1e6))
				return
			}
		}
	}
}

// sizeOf returns the size of all files in writable directories.
func sizeOf(mounts []sandbox.Mount) int64 {
	var sum int64

	for _, m := range mounts {
		if !m.Write {
			continue
		}

		_ = filepath.WalkDir(m.Path, func(_ string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return nil //nolint:nilerr // files disappear during a build
			}

			if info, err := e.Info(); err == nil {
				sum += info.Size()
			}

			return nil
		})
	}

	return sum
}

// HandOver gives a directory and its contents to the sandbox's user, if sandboxes run as another user than mcpm.
func HandOver(dir string) error {
	if !sandbox.RunsAsNobody() {
		return nil
	}

	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		return sandbox.HandOver(path)
	})
}

// destinations collects the hosts that a build tried to reach.
type destinations struct {
	mu    sync.Mutex
	hosts []string
}

const maxHosts = 5

func (d *destinations) add(denial egress.Denial) {
	d.mu.Lock()
	defer d.mu.Unlock()

	host := progress.Clean(denial.Host)
	if len(d.hosts) < maxHosts && !strings.Contains(strings.Join(d.hosts, " ")+" ", host+" ") {
		d.hosts = append(d.hosts, host)
	}
}

func (d *destinations) list() []string {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.hosts
}

// noSandboxError returns the error about a sandbox that does not start. Builds never run without one.
func noSandboxError(err error) error {
	e := core.Errorf(core.Unavailable, "builds need a sandbox, which does not work on this machine: %v", err).WithCause(errors.Join(ErrFailed, err))
	if errors.Is(err, sandbox.ErrUnsupported) {
		return e.WithHint("mcpm doctor shows what is missing; or use a version with compiled files for this machine")
	}

	return e.WithHint("mcpm doctor shows what is wrong")
}
