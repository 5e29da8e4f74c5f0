package app

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/mcphub/mcphub/internal/core"
)

// mcpmPatience is how long a hub waits for the file of the setting mcpm-program. `make run` builds it after the hub has started.
const mcpmPatience = 15 * time.Minute

// offerMcpm makes the program of the setting mcpm-program available for download.
func (h *Hub) offerMcpm(ctx context.Context) error {
	program := h.Config.McpmProgram
	if isMissing(program) {
		h.Log.InfoContext(ctx, "mcpm will be offered for download when it is built", "file", program)
	}

	for end := Now().Add(mcpmPatience); isMissing(program) && Now().Before(end); {
		if err := core.Sleep(ctx, time.Second); err != nil { //nolint:forbidigo // It waits once, until mcpm is built.
			return err
		}
	}

	defer h.Registry.Changed()

	return h.Releases.ImportProgram(ctx, program, h.Config.Version)
}

func isMissing(file string) bool {
	_, err := os.Stat(file)
	return errors.Is(err, fs.ErrNotExist)
}
