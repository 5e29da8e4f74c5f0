package trial

import (
	"os"
	"path/filepath"
	"testing"
)

// TestProgramsInPythonPackages: a package may be one module, and may start its programs through a library.
func TestProgramsInPythonPackages(t *testing.T) {
	for _, tt := range []struct {
		file, code string
		want       bool
	}{
		{"shop_server.py", "import subprocess", true},
		{"shop/terminal.py", "child = pexpect.spawn(command)", true},
		{"shop/main.py", "import json", false},
	} {
		tree := t.TempDir()

		files := map[string]string{tt.file: tt.code, "shop-1.0.dist-info/RECORD": tt.file + ",sha256=a/b,17\n", "other.py": "import subprocess"}
		for name, text := range files {
			if err := os.MkdirAll(filepath.Dir(filepath.Join(tree, name)), 0o755); err != nil {
				t.Fatal(err)
			}

			if err := os.WriteFile(filepath.Join(tree, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}

		if got := usesIn(tree, "pypi:shop", nil).programs; got != tt.want {
			t.Errorf("%s with %q: starts programs is %v", tt.file, tt.code, got)
		}
	}
}
