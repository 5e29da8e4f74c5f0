// Package behavior starts a server in the sandbox among decoy secrets, calls its tools with marked values, observes where
// they arrive, and compares what it tries to reach with what it declares. The server has no network
// and sees no real file of the user, whatever it declares.
package behavior

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
)

const (
	maxEntries = 4
	maxStarts  = 12
)

// These limits are variables, so that tests do not depend on the speed of the machine.
var (
	runTime   = 60 * time.Second // runTime limits all starts and calls of one entry.
	callTime  = 2 * time.Second
	roundTime = 30 * time.Second
	spareTime = 10 * time.Second // spareTime is the part of a round in which spare calls are made.
)

// Check returns the check for a prepared server. It adds what the server lists to the target, so it comes before the check
// of texts.
func Check(p *prepare.Preparer, s *prepare.Subject) findings.Check {
	return findings.Check{
		Name:  "behavior",
		Group: findings.Behavior,
		Run: func(ctx context.Context, t *findings.Target) (all []findings.Finding, err error) {
			keys, err := observableEntries(t)
			if err != nil {
				return nil, err
			}

			if err := p.UnpackBuilt(ctx, s); err != nil {
				return nil, findings.Skip("its image could not be read from the container engine: %v", err)
			}

			for _, key := range keys {
				found, failure := observe(ctx, p, s, t, key)
				all = append(all, found...)

				if failure != nil {
					err = failure
					t.Unlisted = failure.Error()
				}
			}

			return all, err
		},
	}
}

// observableEntries returns the ways to start a server that can be observed.
func observableEntries(t *findings.Target) (keys []string, err error) {
	for _, key := range slices.Sorted(maps.Keys(t.Manifest.Servers)) {
		spec := t.Manifest.Servers[key]
		if spec.Command != "" || spec.Package != nil {
			keys = append(keys, key)
		}
	}

	switch {
	case len(t.Manifest.Servers) == 0:
		return nil, findings.Skip("it has no command that starts it")
	case len(keys) == 0:
		return nil, findings.NothingToCheck("it runs on another machine")
	case len(keys) > maxEntries:
		return nil, findings.Skip("it has %d ways to start; the limit is %d", len(keys), maxEntries)
	case runtime.GOOS != "linux":
		return nil, findings.Skip("servers can only be observed on Linux")
	}

	return keys, t.NeedFiles(findings.Bundle, findings.NPM, findings.PyPI, findings.MCPB, findings.Image)
}

// observe runs one entry until all its tools were called.
func observe(ctx context.Context, p *prepare.Preparer, s *prepare.Subject, t *findings.Target, key string) ([]findings.Finding, error) {
	dir, err := os.MkdirTemp(p.Temp, "decoys-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	w, err := newWorld(dir)
	if err != nil {
		return nil, err
	}

	h, err := newHooks(filepath.Dir(w.home))
	if err != nil {
		return nil, err
	}
	defer h.notes.Close()

	o := &observation{world: w, hooks: h, target: t, declared: prepare.Only(s.Started(), key), opened: map[string]bool{}}

	image, err := o.unpack(ctx, s, key, filepath.Join(dir, "image"))
	if err != nil {
		return nil, findings.Skip("its image could not be assembled: %v", err)
	}

	server, err := o.launch(ctx, p.Packages, s, image)
	if err != nil {
		return nil, findings.Skip("it could not be started: %v", err)
	}

	run, cancel := context.WithTimeout(ctx, runTime)
	defer cancel()

	run, stop := context.WithCancelCause(run)
	defer stop(nil)

	go o.watchDisk(run, stop)

	err = o.run(run, server, p.Version)

	if start := o.startOf(run, key, err); t.Start.State == "" || t.Start.State.Failing() || start.State == core.HealthUp {
		t.Start = start
	}

	found := o.findings()
	switch {
	case errors.Is(err, sandbox.ErrUnsupported):
		return found, findings.Skip("the machine of the scan has no sandbox for it, which needs Linux with Landlock, and for an image also user namespaces")
	case errors.Is(context.Cause(run), errWroteTooMuch):
		return found, findings.Skip("%v", errWroteTooMuch)
	case o.first == nil && o.missingLockReason() != "":
		return found, findings.Skip("%s", o.missingLockReason())
	case o.first == nil: // The findings from before the failure still count.
		return found, findings.Skip("%s%s", o.causeOf(run, err), o.errorSuffix(err))
	case o.callsOwed() > 0:
		return found, findings.Skip("it was too slow or ended too often: it got only %d of at least %d calls", o.made, o.made+o.callsOwed())
	default:
		o.noteWithstood()
		return found, nil
	}
}

func (o *observation) permissions() manifest.Permissions {
	if o.declared.Permissions == nil {
		return manifest.Permissions{}
	}

	return *o.declared.Permissions
}
