// Package programs names and starts other programs in the same way on all systems. On Windows, names of programs have
// extensions and any letter case, and npm, npx, and many others are batch files, whose arguments cmd.exe interprets.
package programs

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strings"
)

// Name returns the name of a program in lower case, without its directory and its extension on Windows: "npx" for
// C:\nodejs\NPX.CMD. Commands may come from the files of another system, so it does the same everywhere.
func Name(command string) string {
	name := strings.ToLower(command[strings.LastIndexAny(command, `/\`)+1:])
	for _, extension := range []string{".exe", ".cmd", ".bat", ".ps1"} {
		name = strings.TrimSuffix(name, extension)
	}

	return name
}

// Command is exec.CommandContext, and also passes arguments to a batch file unchanged. Callers must keep its SysProcAttr if it
// has one. Starting it fails for an argument that a batch file cannot receive.
func Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	quoteForBatch(cmd)

	return cmd
}

// Environ is os.Environ. On Windows, where the variable is usually spelled Path, it is named PATH.
func Environ() []string {
	env := os.Environ()
	for i, kv := range env {
		if name, value, _ := strings.Cut(kv, "="); SameVariable(name, "PATH") {
			env[i] = "PATH=" + value
		}
	}

	return env
}

// SameVariable reports whether two names mean the same environment variable on this system.
func SameVariable(a, b string) bool {
	return a == b || (runtime.GOOS == "windows" && strings.EqualFold(a, b))
}
