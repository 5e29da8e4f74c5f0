package paths

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestBelow(t *testing.T) {
	const outside = "outside"

	for _, c := range []struct{ system, dir, path, want string }{
		{"linux", "/a/b", "/a/b", ""},
		{"linux", "/a/b", "/a/b/c/d", "c/d"},
		{"linux", "/", "/a", "a"},
		{"linux", "/", "a", outside},
		{"linux", "/a/b", "/a/bc", outside},
		{"linux", "/a/b", "/a", outside},
		{"linux", "/a/b", "/A/b/c", outside},
		{"linux", "", "/a", outside},
		{"darwin", "/Users/Zoë/.ssh", "/users/ZOË/.SSH/Key", "Key"},
		{"windows", `C:\Users\Dana`, `c:\users\dana\My Notes`, "My Notes"},
		{"windows", `C:\`, `C:\Users`, "Users"},
		{"windows", `C:\Users`, `D:\Users\Dana`, outside},
		{"windows", `\\server\share`, `\\SERVER\share\a`, "a"},
	} {
		separator := "/"
		if c.system == "windows" {
			separator = `\`
		}

		got, ok := below(c.dir, c.path, separator, c.system != "linux")
		if !ok {
			got = outside
		}

		if got != c.want {
			t.Errorf("%s below %s on %s: %q, want %q", c.path, c.dir, c.system, got, c.want)
		}
	}
}

func TestGlobInDirectoryWithBrackets(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "Dana [work]")

	want := filepath.Join(dir, "a.dist-info", "entry_points.txt")
	if err := os.MkdirAll(want, 0o700); err != nil {
		t.Fatal(err)
	}

	if got := Glob(dir, "*.dist-info/entry_points.txt"); !slices.Equal(got, []string{want}) {
		t.Errorf("found %q", got)
	}
}
