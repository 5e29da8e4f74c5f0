package app

import (
	"bufio"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
)

// needProgram returns the path of a program that a suite installs.
func needProgram(t *testing.T, name, suite string) string {
	t.Helper()

	path, err := exec.LookPath(name)
	if err != nil && os.Getenv("MCPHUB_TEST_ALL") == "1" {
		t.Fatalf("%v: run make test-%s", err, suite)
	} else if err != nil {
		t.Skipf("%v: run make test-%s", err, suite)
	}

	return path
}

// startProgram starts a server, and waits until it prints a text. stop ends it, and returns what it printed afterwards.
func startProgram(t *testing.T, cmd *exec.Cmd, ready string) (stop func() string) {
	t.Helper()

	out, err := cmd.StdoutPipe()
	must(t, err)

	cmd.Stderr = cmd.Stdout
	must(t, cmd.Start())

	log := bufio.NewReader(out)
	for said := ""; !strings.Contains(said, ready); {
		line, err := log.ReadString('\n')
		if said += line; err != nil {
			t.Fatalf("%s ended: %s", cmd.Path, said)
		}
	}

	printed := make(chan []byte, 1)

	go func() {
		text, _ := io.ReadAll(log)
		printed <- text
	}()

	stop = sync.OnceValue(func() string {
		_ = cmd.Process.Kill()
		defer cmd.Wait()

		return string(<-printed)
	})

	t.Cleanup(func() { stop() })

	return stop
}

// unusedAddress returns an address on which nothing listens.
func unusedAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, l.Close())

	return l.Addr().String()
}
