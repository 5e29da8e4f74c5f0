package trace

import "golang.org/x/sys/unix"

const auditArch = unix.AUDIT_ARCH_AARCH64

// oldCalls only exist on this architecture.
var oldCalls = map[uint32]call{
	unix.SYS_FSTATAT:  at(0, 1, Look),
	unix.SYS_RENAMEAT: {places: []place{{0, 1, Write}, {2, 3, Write}}},
}
