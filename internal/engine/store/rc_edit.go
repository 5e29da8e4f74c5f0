package store

import (
	"bytes"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonedit"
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

	root, err := jsonedit.Parse(string(text), jsonedit.Terse)
	if err != nil {
		return core.Errorf(core.Malformed, "cannot change %s: %v", file, err).WithHint("add \"registry\": %q to it", registry)
	}

	value, _ := jsonedit.Encode(registry) // Encoding a string cannot fail.

	edited := root.Append("registry", value)
	if i := root.Index("registry"); i >= 0 {
		edited = root.Replace(map[int][]byte{i: value})
	}

	if old == nil {
		return WriteFile(file, []byte(edited), 0o600)
	}

	return ReplaceFile(file, old, []byte(edited), 0o600)
}
