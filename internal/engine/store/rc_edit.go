package store

import (
	"bytes"
	"path/filepath"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/jsonedit"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// SetSetting stores a setting in the user's .mcpmrc, and keeps its other settings and comments.
func SetSetting[T string | bool](userHome, key string, setting T) error {
	value, _ := jsonedit.Encode(setting) // Encoding these types cannot fail.
	file := filepath.Join(userHome, RCFile)

	old, err := ReadFile(file, 1<<20)
	if err != nil {
		return err
	}

	text, err := input.Text(old)
	if err == nil && len(bytes.TrimSpace(text)) == 0 {
		text = []byte("{\n  \"" + key + "\": \"\"\n}\n")
	}

	root, err := jsonedit.Parse(string(text), jsonedit.Terse)
	if err != nil {
		return core.Errorf(core.Malformed, "cannot change %s: %v", file, err).WithHint("add %q: %s to it", key, value)
	}

	edited := root.Append(key, value)
	if i := root.Index(key); i >= 0 {
		edited = root.Replace(map[int][]byte{i: value})
	}

	if old == nil {
		return WriteFile(file, []byte(edited), 0o600)
	}

	return ReplaceFile(file, old, []byte(edited), 0o600)
}
