package launcher

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/engine/transport"
)

func TestCompilerFollowsImportsAndRunsNothing(t *testing.T) {
	t.Parallel()

	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("this machine has no python3")
	}

	code := transport.PythonCode{Tree: t.TempDir(), Cache: t.TempDir(), Module: "shop.main"}

	for name, text := range map[string]string{
		"shop/__init__.py": "raise SystemExit(3)",
		"shop/main.py":     "import os, missing\nimport broken\nfrom . import (\n    cart,\n)\ndef later():\n    import lazy\n",
		"shop/cart.py":     "try:\n    from .main import later\n    import helper\nexcept ImportError:\n    pass\n",
		"broken.py":        "def (\xff",
		"helper.py":        "",
		"lazy.py":          "",
		"unused.py":        "",
		"re.py":            "raise SystemExit(4)",
	} {
		path := filepath.Join(code.Tree, name)
		_ = os.MkdirAll(filepath.Dir(path), 0o700)

		err = os.WriteFile(path, []byte(text), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}

	ln := &Launcher{Machine: store.Machine{Getenv: os.Getenv}}
	server := &transport.Server{Command: python, Python: code}

	compiler := ln.compilerFor(server)
	cmd := exec.CommandContext(t.Context(), compiler.Command, compiler.Args...)
	cmd.Dir = code.Tree

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	var compiled []string

	_ = filepath.WalkDir(code.Cache, func(_ string, d fs.DirEntry, _ error) error {
		if module, _, isFile := strings.Cut(d.Name(), ".cpython"); isFile {
			compiled = append(compiled, module)
		}

		return nil
	})

	slices.Sort(compiled)

	if want := []string{"__init__", "cart", "helper", "lazy", "main"}; !slices.Equal(compiled, want) {
		t.Errorf("compiled %q, want %q", compiled, want)
	}

	if ln.compilerFor(server) != nil {
		t.Error("the second start has a compiler, too")
	}
}
