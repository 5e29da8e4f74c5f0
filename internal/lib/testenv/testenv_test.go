package testenv

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestPortIsGivenOnce(t *testing.T) {
	t.Parallel()

	port := Port()
	if claim(port) {
		t.Errorf("port %d was given twice", port)
	}

	l, err := net.Listen("tcp", addressOf(port))
	if err != nil {
		t.Fatalf("a program cannot use the port: %v", err)
	}

	l.Close()
}

func TestPortInUseIsNotGiven(t *testing.T) {
	t.Parallel()

	// The lock of a port listens, like the program of a user would.
	port := Port() + ports

	if claim(port) {
		t.Errorf("port %d was given although a program listens on it", port)
	}
}

const testOfProgram = `package check

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestProgram(t *testing.T) {
	program := filepath.Join(t.TempDir(), "program.exe")
	if err := Build(t.Context(), program, nil, "../program"); err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command(program).CombinedOutput(); err != nil {
		t.Fatalf("%s", out)
	}
}
`

// The module in this test has a program, and a test that only builds and starts it.
func TestCacheSeesAChangedProgram(t *testing.T) {
	t.Parallel()

	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("there is no Go for this system, as under Wine")
	}

	module := t.TempDir()
	write := func(name, text string) {
		t.Helper()

		path := filepath.Join(module, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}

		// Go caches no result that depends on a file of the last seconds.
		if err := os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour)); err != nil {
			t.Fatal(err)
		}
	}

	goTest := func() string {
		cmd := goCommand(t.Context(), "test", "-vet=off", "./check")
		cmd.Dir = module
		out, _ := cmd.CombinedOutput() // The callers read the output.

		return string(out)
	}

	inputs, err := os.ReadFile("inputs.go")
	if err != nil {
		t.Fatal(err)
	}

	write("go.mod", "module example.com/m\n\ngo 1.26\n")
	write("check/inputs.go", strings.Replace(string(inputs), "package testenv", "package check", 1))
	write("check/check_test.go", testOfProgram)
	write("program/main.go", "package main\n\nimport \"example.com/m/work\"\n\nfunc main() { work.Do() }\n")
	write("work/work.go", "package work\n\nfunc Do() {}\n")

	goTest()

	if out := goTest(); !strings.Contains(out, "(cached)") {
		t.Fatalf("an unchanged program should give the cached result:\n%s", out)
	}

	write("work/work.go", "package work\n\nfunc Do() { panic(\"broken\") }\n")

	if out := goTest(); !strings.Contains(out, "panic: broken") {
		t.Errorf("a changed program should fail the test:\n%s", out)
	}
}
