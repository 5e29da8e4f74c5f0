package seccomp

import "golang.org/x/sys/unix"

const (
	auditArch = unix.AUDIT_ARCH_AARCH64
	mostCalls = 0x40000000
)

// oldCalls are refused calls that only this processor has.
var oldCalls []uint32

// oldModeCalls are calls with a mode that only this processor has.
var oldModeCalls []modeCall
