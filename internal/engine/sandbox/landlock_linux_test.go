package sandbox_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// TestOldKernels: what a server can do on kernels with each version of Landlock. Before Linux 5.19, which has version
// 2, it cannot move files between directories unless it may start programs. Everything else is the same.
func TestOldKernels(t *testing.T) {
	testenv.Slow(t, "starts many sandboxes")

	p, in := moving(t)

	abi := sandbox.LandlockABI()
	if abi == 0 {
		t.Skip("this kernel has no Landlock")
	}

	if raced {
		abi = 1 // abi starts take seconds with the detector, and the other versions run without it.
	}

	for v := 1; v <= abi; v++ {
		moves := "ESCAPED: "
		if v == 1 {
			moves = "invalid cross-device link"
		}

		for _, tt := range []struct {
			attempt, arg, want string
			programs           bool
		}{
			{"start", "/usr/bin/id", "permission denied", false},
			{"own", p.granted, "permission denied", false},
			{"write", filepath.Join(p.readable, "a"), "read-only file system", false},
			{"write", in("new"), "ESCAPED: ", false},
			{"move", in("from/a") + " " + in("to/a"), moves, false},
			{"move", in("from/a") + " " + in("to/a"), "ESCAPED: ", true},
			{"start", "/usr/bin/id", "(user)", true},
		} {
			cmd := exec.Command(p.exe, "old kernel", strconv.Itoa(v), tt.attempt, tt.arg, p.granted, p.readable, fmt.Sprint(tt.programs))
			if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), tt.want) {
				t.Errorf("version %d, %s %s: %v, %s; want %q", v, tt.attempt, tt.arg, err, out, tt.want)
			}
		}
	}
}

// onOldKernel starts a sandbox as on a kernel with an older version of Landlock. TestOldKernels runs it as a child
// process.
func onOldKernel(version string, args []string) {
	abi, err := strconv.Atoi(version)
	if err == nil {
		err = playOldKernel(abi)
	}

	if err != nil {
		panic(err)
	}

	exe, err := os.Executable()
	if err != nil {
		panic(err)
	}

	p, err := sandbox.Start(&sandbox.Spec{
		Command: exe, Args: append([]string{"hostile"}, args[:2]...), Home: "/home/user", Subprocess: args[4] == "true",
		Mounts: []sandbox.Mount{{Path: exe}, {Path: args[2], Write: true}, {Path: args[3]}},
	}, os.Stdin, os.Stdout, os.Stderr)
	if err != nil {
		fmt.Println("refused:", err)
		os.Exit(0)
	}

	code, err := p.Wait()
	if err != nil {
		panic(err)
	}

	os.Exit(code)
}

// playOldKernel makes the kernel report an older version of Landlock to this process and its children.
func playOldKernel(abi int) error {
	invalid := bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(unix.EINVAL)}

	program, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: 0, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.SYS_LANDLOCK_CREATE_RULESET, SkipTrue: 5},
		bpf.LoadAbsolute{Off: 16 + 2*8, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipTrue: 6},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.LANDLOCK_CREATE_RULESET_VERSION, SkipTrue: 1},
		invalid,
		bpf.RetConstant{Val: unix.SECCOMP_RET_USER_NOTIF},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.SYS_LANDLOCK_RESTRICT_SELF, SkipTrue: 2},
		bpf.LoadAbsolute{Off: 16 + 8, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: 0, SkipTrue: 1},
		bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW},
		invalid,
	})
	if err != nil {
		return err
	}

	raw := make([]unix.SockFilter, len(program))
	for i, in := range program {
		raw[i] = unix.SockFilter{Code: in.Op, Jt: in.Jt, Jf: in.Jf, K: in.K}
	}

	fprog := unix.SockFprog{Len: uint16(len(raw)), Filter: &raw[0]}

	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}

	flags := uintptr(unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH)

	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&fprog)))
	if errno != 0 {
		return errno
	}

	unix.CloseOnExec(int(fd))

	go func() {
		for {
			var asked [80]byte // Struct seccomp_notif starts with an ID.
			if _, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&asked))); errno != 0 {
				continue
			}

			answer := struct {
				id           uint64
				value        int64
				error, flags int32
			}{id: *(*uint64)(unsafe.Pointer(&asked)), value: int64(abi)}
			_, _, _ = unix.Syscall(unix.SYS_IOCTL, fd, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&answer)))
		}
	}()

	return nil
}
