package sandbox_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// rootlessScript gives an ordinary user a name and ranges of IDs in an overlay of /etc, and starts the tests as
// this user. A mount on a single file would vanish when a package that is installed meanwhile replaces the file.
// The script runs in a process namespace, which also ends what Podman leaves behind.
const rootlessScript = `set -e
cp /etc/resolv.conf "$1/etc/" # The tests have mounted their own, which the overlay would hide.
mount -t overlay -o "lowerdir=$1/etc:/etc" overlay /etc
setpriv --reuid 12345 --regid 12345 --clear-groups "$1/test" -test.run TestContainer -test.v
exit # The shell must stay process 1, because it reaps the helpers of each container.`

// TestRootless runs the tests with a rootless Docker and Podman, without control groups.
func TestRootless(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("who runs the tests is not root already")
	}

	if raced {
		t.Skip("see TestEscapes")
	}

	for _, program := range []string{"dockerd", "rootlesskit", "podman", "runc", "newuidmap", "setpriv", "unshare"} {
		if err := lookPath(program); err != nil {
			t.Skip(err)
		}
	}

	dir, err := os.MkdirTemp("", "rootless") // The path of t.TempDir is too long for a socket.
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)

	copySelf(t, filepath.Join(dir, "test"))

	if err := os.Mkdir(filepath.Join(dir, "etc"), 0o755); err != nil {
		t.Fatal(err)
	}

	passwd, err := os.ReadFile("/etc/passwd")
	if err != nil {
		t.Fatal(err)
	}

	group, err := os.ReadFile("/etc/group")
	if err != nil {
		t.Fatal(err)
	}

	for name, text := range map[string]string{
		"passwd": string(passwd) + fmt.Sprintf("rootless:x:12345:12345::%s:/bin/sh\n", dir), "group": string(group) + "rootless:x:12345:\n",
		"subuid": "rootless:1000000:65536\n", "subgid": "rootless:1000000:65536\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, "etc", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	for _, d := range []string{dir, filepath.Join(dir, "run"), filepath.Join(dir, "tmp")} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.Chown(d, 12345, 12345); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.Command("unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", rootlessScript, "sh", dir)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "HOME="+dir, "USER=rootless",
		"MCPM_TEST_ROOTLESS=1", "TMPDIR="+filepath.Join(dir, "tmp"), "XDG_RUNTIME_DIR="+filepath.Join(dir, "run"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}

	out, err := cmd.CombinedOutput()
	for _, name := range []string{"docker", "podman"} {
		if err != nil || !strings.Contains(string(out), "--- PASS: TestContainerEscapes/"+name) {
			t.Errorf("%s: %v\n%s", name, err, out)
			return
		}
	}
}
