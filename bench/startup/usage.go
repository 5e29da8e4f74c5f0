package main

import (
	"fmt"
	"os/exec"
	"syscall"
	"time"
)

// measureFlag makes this program run a command and print its usage. A process inherits the peak memory of its parent,
// which is large for the one with the mirror.
const measureFlag = "-measure"

func measureCommand(command []string) int {
	syscall.Sync() // The files of the previous installation would slow this one down.

	cmd := exec.Command(command[0], command[1:]...)
	begun := time.Now()

	if out, err := cmd.CombinedOutput(); err != nil {
		fmt.Printf("%v: %s", err, out)
		return 1
	}

	state := cmd.ProcessState
	fmt.Printf("%d %d %d\n", time.Since(begun), state.UserTime()+state.SystemTime(), state.SysUsage().(*syscall.Rusage).Maxrss<<10)

	return 0
}
