package launcher

import (
	"os"
	"path/filepath"
	"testing"
)

func TestRunnerOf(t *testing.T) {
	dir := t.TempDir()
	for name, mode := range map[string]os.FileMode{"server.mjs": 0o644, "main.py": 0o755, "weather": 0o755, "run.js": 0o755} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, mode); err != nil {
			t.Fatal(err)
		}
	}

	for command, want := range map[string]string{
		"server.mjs": "node", "./server.mjs": "node", "main.py": "python3", "weather": "", "node": "", "missing.js": "", "../server.mjs": "", "": "",
		"./run.js": "",
	} {
		if got := RunnerOf(dir, command); got != want {
			t.Errorf("%q: %q, want %q", command, got, want)
		}
	}
}
