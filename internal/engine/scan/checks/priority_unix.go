//go:build unix

package checks

import "syscall"

// yield gives this process and its later children the lowest priority. On Linux, only a group reaches all threads at once.
func yield() {
	const lowest = 19

	if syscall.Setpgid(0, 0) == nil {
		_ = syscall.Setpriority(syscall.PRIO_PGRP, 0, lowest) // The scan is valid at any priority.
	}
}
