package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/store"
)

func TestCopyOfNodeHasItsLibraries(t *testing.T) {
	if _, err := exec.LookPath("cc"); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs a C compiler for Linux")
	}

	prefix := t.TempDir()

	for name, text := range map[string]string{
		"lib/uv.c":   "int uv(void) { return 0; }",
		"lib/node.c": "int uv(void); int node(void) { return uv(); }",
		"bin/main.c": "int node(void); int main(void) { return node(); }",
	} {
		if err := store.WriteFile(filepath.Join(prefix, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	compile := exec.Command("sh", "-ec", `cc -shared -fPIC -o lib/libuv.so.1 lib/uv.c
		ln -s libuv.so.1 lib/libuv.so
		cc -shared -fPIC -o lib/libnode.so lib/node.c -Llib -luv '-Wl,-rpath,$ORIGIN'
		cc -o bin/program bin/main.c -Llib -lnode -Wl,-rpath-link,lib '-Wl,-rpath,$ORIGIN/../lib'`)
	compile.Dir = prefix

	if out, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	spare := filepath.Join(t.TempDir(), "bin", "node")
	if err := copyNode(filepath.Join(prefix, "bin", "program"), spare); err != nil {
		t.Fatal(err)
	}

	if err := os.RemoveAll(prefix); err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command(spare).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
