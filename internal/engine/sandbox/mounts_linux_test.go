package sandbox_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"golang.org/x/sys/unix"
)

// closedTo creates a directory that only its owner can enter, with a file, a key, and a directory.
func closedTo(t *testing.T, dir string, owner int) {
	t.Helper()

	for _, file := range []string{"mine", ".env", "in/it"} {
		path := filepath.Join(dir, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(file+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, path := range []string{"", "mine", ".env", "in", "in/it"} {
		if err := os.Chown(filepath.Join(dir, path), owner, owner); err != nil {
			t.Fatal(err)
		}
	}
}

func asRoot(t *testing.T) {
	t.Helper()

	if os.Getuid() != 0 {
		t.Skip("takes root")
	}
}

// TestLent: if mcpm runs as root, the process can use permitted files of any owner. New files belong to that owner,
// hidden ones stay hidden, and it cannot leave a program that would run as the owner.
func TestLent(t *testing.T) {
	asRoot(t)

	for _, owner := range []int{0, 1234, sandbox.Nobody} {
		dir := filepath.Join(t.TempDir(), "closed")
		closedTo(t, dir, owner)
		s := shell(`cd ` + dir + ` && cat mine in/it .env; echo more >>mine && echo new >new && stat -c %U new
			cp /bin/true own && chmod 4755 own; chmod 2755 own; chmod 755 own && echo changed; echo no >in/it; ls -l /proc/self/fd`)
		s.Mounts = []sandbox.Mount{{Path: dir, Write: true}, {Path: filepath.Join(dir, "in")}}
		s.Hidden = []string{filepath.Join(dir, ".env")}
		s.Closed = func(list []sandbox.Mount) { t.Errorf("%d: closed: %v", owner, list) }

		out, _, err := run(t, s)
		if err != nil || !strings.HasPrefix(out, "mine\nin/it\nuser\n") || (strings.Count(out, "not permitted") != 2 && owner != sandbox.Nobody) ||
			!strings.Contains(out, "changed\n") || !strings.Contains(out, "Read-only") || strings.Contains(out, "-> "+dir) {
			t.Errorf("%d: %v\n%s", owner, err, out)
		}

		info, err := os.Stat(filepath.Join(dir, "new"))
		if err != nil {
			t.Fatal(err)
		}

		if got := info.Sys().(*syscall.Stat_t); int(got.Uid) != owner || int(got.Gid) != owner {
			t.Errorf("what is new belongs to %d:%d, not %d", got.Uid, got.Gid, owner)
		}
	}
}

// TestContainerLent: the same holds in a container.
func TestContainerLent(t *testing.T) {
	asRoot(t)

	eachEngine(t, func(t *testing.T, e *tested) {
		p := newPlace(t)

		for _, owner := range []int{0, 1234} {
			dir := filepath.Join(t.TempDir(), "closed")
			closedTo(t, dir, owner)

			for _, c := range []struct {
				attempt, path string
				works         bool
			}{
				{"read", "mine", true}, {"read", "in/it", true}, {"write", "new", true},
				{"read", ".env", false}, {"write", "in/it", false}, {"setuid", "mine", false},
			} {
				s := p.contained(e, c.attempt, filepath.Join(dir, c.path))
				s.Mounts = []sandbox.Mount{{Path: dir, Write: true}, {Path: filepath.Join(dir, "in")}}
				s.Hidden = []string{filepath.Join(dir, ".env")}
				s.Closed = func(list []sandbox.Mount) { t.Errorf("%d: closed: %v", owner, list) }

				if out, _, err := run(t, s); err != nil || strings.HasPrefix(out, "ESCAPED: ") != c.works {
					t.Errorf("owner %d, %s %s: %v: %s", owner, c.attempt, c.path, err, out)
				}
			}

			var got unix.Stat_t
			if err := unix.Stat(filepath.Join(dir, "new"), &got); err != nil || int(got.Uid) != owner {
				t.Errorf("the new file belongs to %d, not %d (%v)", got.Uid, owner, err)
			}

			if mounts, err := os.ReadFile("/proc/self/mountinfo"); err != nil || strings.Contains(string(mounts), dir) {
				t.Errorf("a mount of %s is left on the machine (%v)", dir, err)
			}
		}
	})
}

// TestClosed: permitted files that the process cannot use are reported, if mcpm is not root and the file system cannot
// map owners.
func TestClosed(t *testing.T) {
	asRoot(t)

	dir := t.TempDir()
	if err := unix.Mount("ramfs", dir, "ramfs", 0, "mode=0755"); err != nil {
		t.Skip(err)
	}

	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })

	closed, open := sandbox.Mount{Path: filepath.Join(dir, "closed")}, sandbox.Mount{Path: filepath.Join(dir, "open")}

	written := sandbox.Mount{Path: filepath.Join(dir, "written"), Write: true}
	for path, mode := range map[string]os.FileMode{closed.Path: 0o700, open.Path: 0o755, written.Path: 0o755} {
		if err := os.Mkdir(path, mode); err != nil {
			t.Fatal(err)
		}
	}

	var told []sandbox.Mount

	s := shell("true")

	s.Mounts, s.Closed = []sandbox.Mount{closed, open, written}, func(list []sandbox.Mount) { told = list }
	if out, code, err := run(t, s); code != 0 || err != nil {
		t.Errorf("%d %v %s", code, err, out)
	}

	if !slices.Equal(told, []sandbox.Mount{closed, written}) {
		t.Errorf("told of %v", told)
	}
}
