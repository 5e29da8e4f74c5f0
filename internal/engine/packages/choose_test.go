//go:build unix

package packages

import (
	"os"
	"path/filepath"
	"testing"
)

// TestChoose: the runtime on PATH has priority, and another one is used if only that fits.
func TestChoose(t *testing.T) {
	e := &Engines{versions: map[string]string{"node": "20.1.0", "/old/node": "18.0.0"}}

	newer := filepath.Join(t.TempDir(), "node")
	if err := os.WriteFile(newer, []byte("#!/bin/sh\necho v22.5.0\n"), 0o755); err != nil {
		t.Fatal(err)
	}

	e.Installed = func(string) []string { return []string{"/old/node", "/missing/node", newer} }

	for _, tt := range []struct {
		rng, path, version string
		fits               bool
	}{
		{">=18", "", "20.1.0", true},
		{"^20.19.0 || >=22", newer, "22.5.0", true},
		{"<20", "/old/node", "18.0.0", true},
		{">=24", "", "20.1.0", false},
		{"any recent one", "", "20.1.0", true},
	} {
		if path, version, fits := e.Choose(t.Context(), "node", tt.rng); path != tt.path || version != tt.version || fits != tt.fits {
			t.Errorf("%s: %q, %s, %v", tt.rng, path, version, fits)
		}
	}
}
