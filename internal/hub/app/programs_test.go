package app_test

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// needProgram returns the path of a program that a suite installs.
func needProgram(t *testing.T, name, suite string) string {
	t.Helper()

	path, err := exec.LookPath(name)
	if err != nil {
		testenv.Missing(t, name+": run make test-"+suite)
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
