//go:build !darwin && !windows && !(linux && (amd64 || arm64))

package sandbox

import (
	"fmt"
	"os"
	"runtime"
)

// runStep does nothing on this system.
func runStep() {}

// startHere fails on this system.
func startHere(*Spec, *os.File, *os.File, *os.File) (running, error) {
	return nil, fmt.Errorf("a sandbox on %s/%s is %w", runtime.GOOS, runtime.GOARCH, ErrUnsupported)
}

// KeepGroup fails on this system.
func KeepGroup(int) (release func(), err error) { return nil, ErrUnsupported }
