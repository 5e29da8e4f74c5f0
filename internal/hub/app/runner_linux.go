package app

import (
	"syscall"
)

// endWithHub also keeps Ctrl-C from reaching the runner before the hub has finished its requests.
func endWithHub() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM, Setpgid: true}
}
