package store

import (
	"bytes"
	"encoding/json"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// SetRegistry stores the address of a hub in the user's .mcpmrc, and keeps its other settings and comments.
func SetRegistry(userHome, registry string) error {
	file := filepath.Join(userHome, RCFile)

	old, err := ReadFile(file, 1<<20)
	if err != nil {
		return err
	}

	text, err := input.Text(old)
	if err == nil && len(bytes.TrimSpace(text)) == 0 {
		text = []byte("{\n  \"registry\": \"\"\n}\n")
	}

	root, err := input.JSON(text)
	if err == nil {
		patch, _ := json.Marshal([]map[string]string{{"op": "add", "path": "/registry", "value": registry}}) // strings always marshal
		err = root.Patch(patch)
	}

	if err != nil {
		return core.Errorf(core.Malformed, "cannot change %s: %v", file, err).WithHint("add \"registry\": %q to it", registry)
	}

	if old == nil {
		return WriteFile(file, root.Pack(), 0o600)
	}

	return ReplaceFile(file, old, root.Pack(), 0o600)
}
