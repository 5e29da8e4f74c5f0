//go:build linux && (amd64 || arm64)

package sandbox

import (
	"os"

	"github.com/mcphub/mcphub/internal/engine/sandbox/egress"
)

// WithBubblewrap makes mcpm use bubblewrap until the returned function is called.
func WithBubblewrap() func() {
	startWithNamespaces = func(*setup, []egress.Rule, *os.File, *os.File, *os.File) (*supervised, error) {
		return nil, &unsupportedError{"namespaces are not to be had"}
	}

	return func() { startWithNamespaces = startNative }
}
