//go:build !linux || !(amd64 || arm64)

package sandbox

import (
	"context"
	"fmt"
	"runtime"

	"github.com/mcphub/mcphub/internal/engine/sandbox/engine"
)

// Containers returns the reason why this system cannot start containers in a sandbox.
func Containers() error {
	return fmt.Errorf("a sandboxed container on %s/%s is %w", runtime.GOOS, runtime.GOARCH, ErrUnsupported)
}

// TryContainer fails on this system.
func TryContainer(context.Context, *engine.Client, ...string) error { return Containers() }

// Reap does nothing on this system.
func Reap(context.Context, *engine.Client) (int, error) { return 0, nil }

// validateOutsideLinux validates a Spec for a system that enforces less than Linux.
func (s *Spec) validateOutsideLinux(goos, reason string) (*Spec, error) {
	spec := *s
	if err := spec.validate(); err != nil {
		return nil, err
	}

	if spec.Container != nil {
		return nil, Containers()
	}

	if spec.Learn != nil {
		return nil, fmt.Errorf("tracing is %w", ErrUnsupported)
	}

	return &spec, spec.requireEnforced(reason, Unenforced(goos)...)
}
