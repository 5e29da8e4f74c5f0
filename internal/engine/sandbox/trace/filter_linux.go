//go:build linux && (amd64 || arm64)

package trace

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"unsafe"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Offsets in struct seccomp_data (seccomp(2)).
const (
	numberAt, archAt = 0, 4
	argumentsAt      = 16 // Each argument has 8 bytes, with the lower 4 first.
)

// Install makes the kernel report the system calls of this thread and its children at the returned file. Every call
// waits until Serve, in another process, has handled it. no_new_privs must be set. The file closes on exec.
func Install() (int, error) { return install(rules()) }

func install(rules []bpf.Instruction) (int, error) {
	program, err := bpf.Assemble(rules)
	if err != nil {
		return -1, err
	}

	raw := make([]unix.SockFilter, len(program))
	for i, in := range program {
		raw[i] = unix.SockFilter{Code: in.Op, Jt: in.Jt, Jf: in.Jf, K: in.K}
	}

	fprog := unix.SockFprog{Len: uint16(len(raw)), Filter: &raw[0]}
	// With the first set of flags, signals do not restart waiting calls. Kernels before 5.19 lack it.
	flags := []uintptr{unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER}
	for _, f := range flags {
		fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, f, uintptr(unsafe.Pointer(&fprog)))
		if errno == 0 {
			return int(fd), nil
		}

		if err = errno; !errors.Is(errno, unix.EINVAL) {
			break
		}
	}

	return -1, fmt.Errorf("the kernel does not report system calls (seccomp_unotify): %w", err)
}

// rules reports the calls of the tables and allows all others.
func rules() []bpf.Instruction {
	ask := bpf.RetConstant{Val: unix.SECCOMP_RET_USER_NOTIF}
	pass := bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW}

	list := []bpf.Instruction{
		bpf.LoadAbsolute{Off: archAt, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: auditArch, SkipTrue: 1},
		pass, // The filter of the sandbox kills the process.
		bpf.LoadAbsolute{Off: numberAt, Size: 4},
		// sendto on a connection has no address.
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.SYS_SENDTO, SkipTrue: 4},
		bpf.LoadAbsolute{Off: argumentsAt + 4*8, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipTrue: 1},
		ask,
		pass,
	}
	for _, number := range slices.Sorted(maps.Keys(tracedCalls())) {
		list = append(list, bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: number, SkipTrue: 1}, ask)
	}

	return append(list, pass)
}

func tracedCalls() map[uint32]call {
	out := maps.Clone(calls)
	maps.Copy(out, oldCalls)

	return out
}
