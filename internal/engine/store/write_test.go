package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
)

// TestWriteError: errors name the target file instead of the temporary one, with a solution.
func TestWriteError(t *testing.T) {
	for _, c := range []struct {
		err  error
		kind core.Kind
		want string
	}{
		{&fs.PathError{Op: "open", Path: "/p/.mcp.json.123.tmp", Err: syscall.EACCES}, core.Forbidden, "cannot write /p/mcp.json: permission denied"},
		{&fs.PathError{Op: "open", Path: "/p/.mcp.json.123.tmp", Err: syscall.EROFS}, core.Forbidden, "cannot write /p/mcp.json: read-only file system"},
		{
			&os.LinkError{Op: "rename", Old: "/p/.mcp.json.123.tmp", New: "/p/mcp.json", Err: syscall.EPERM},
			core.Forbidden, "cannot write /p/mcp.json: operation not permitted",
		},
		{&fs.PathError{Op: "mkdir", Path: "/p", Err: syscall.ENOTDIR}, core.Invalid, "cannot write /p/mcp.json: part of the path is a file"},
	} {
		err := writeError("/p/mcp.json", c.err)
		if core.KindOf(err) != c.kind || err.Error() != c.want {
			t.Errorf("%v became %v: %v", c.err, core.KindOf(err), err)
		}

		if he := err.(*core.Error); c.kind == core.Forbidden && !strings.Contains(he.Hint, filepath.FromSlash("permissions of /p,")) {
			t.Errorf("hint %q", he.Hint)
		}
	}

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "file"), nil, 0o644); err != nil {
		t.Fatal(err)
	}

	if err := WriteFile(filepath.Join(dir, "file", "mcp.json"), nil, 0o644); core.KindOf(err) != core.Invalid ||
		!strings.Contains(err.Error(), "part of the path is a file") {
		t.Error(err)
	}
}

// TestExchange: an application saves a file after mcpm compared its text and before it writes.
func TestExchange(t *testing.T) {
	dir := t.TempDir()

	temp, path := filepath.Join(dir, "temp"), filepath.Join(dir, "mcp.json")
	for file, text := range map[string]string{temp: "saved", path: "ours"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if err := swap(temp, path); errors.Is(err, errors.ErrUnsupported) {
		t.Skip("files cannot be swapped here")
	}

	err := exchange(temp, path, []byte("read"), []byte("ours"))
	if got, _ := os.ReadFile(path); !errors.Is(err, ErrChanged) || string(got) != "saved" {
		t.Errorf("the file has %q, %v", got, err)
	}
}
