//go:build unix

package transport_test

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// systemMode runs the test binary as a program for tests on Unix.
func systemMode(mode string) bool {
	switch mode {
	case "wait":
		ch := make(chan os.Signal, 1)
		signal.Notify(ch, syscall.SIGTERM, syscall.SIGUSR1)
		fmt.Println(os.Getpid())

		sig := <-ch
		fmt.Println(sig)
		os.Exit(40)
	case "die":
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)

		time.Sleep(time.Minute)
	default:
		return linuxMode(mode)
	}

	return true
}
