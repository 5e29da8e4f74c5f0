package mcphub

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The tests in this file find code that only works on Linux. Where a line is right on all systems, a comment at its end says why.

// ofMcpm are the folders of the code that users run on Windows and macOS.
var ofMcpm = []string{"cmd/mcpm", "internal/lib", "internal/format", "internal/engine", "internal/mcpm"}

var forOneSystem = regexp.MustCompile(`_(linux|unix|darwin)(_amd64|_arm64)?(_test)?\.go$`)

// onlyOnUnix reports whether a file is not built for Windows, or belongs to the scans, which need Linux to start a server.
func onlyOnUnix(s source) bool {
	return forOneSystem.MatchString(s.path) || strings.HasPrefix(s.path, "internal/engine/scan/")
}

// portable returns the functions of mcpm that run on Windows, except for those of the package that solves a problem.
func portable(t *testing.T, owner string) []function {
	return slices.DeleteFunc(functions(t, ofMcpm...), func(f function) bool { return onlyOnUnix(f.source) || f.dir == owner })
}

// Windows passes the arguments of npm.cmd and other batch files through cmd.exe, and spells PATH as Path.
func TestProgramsAreStartedByPrograms(t *testing.T) {
	for _, f := range portable(t, "internal/lib/programs") {
		for _, c := range f.callsOf("exec.Command", "exec.CommandContext") {
			f.report(t, c, "use programs.Command, which quotes the arguments of batch files")
		}

		for _, c := range f.callsOf("strings.TrimSuffix", "strings.CutSuffix") {
			if types.ExprString(c.Args[1]) == `".exe"` && !f.explained(c) {
				f.report(t, c, "use programs.Name, which also knows .cmd and ignores letter case")
			}
		}

		for node := range ast.Preorder(f.decl) {
			if s, ok := node.(*ast.SelectorExpr); ok && types.ExprString(s) == "os.Environ" && !f.explained(s) {
				f.report(t, s, "use programs.Environ")
			}
		}
	}
}

// Windows can only kill a process.
func TestNoSignalIsSentOnWindows(t *testing.T) {
	for _, f := range portable(t, "") {
		for _, c := range f.calls {
			if strings.HasSuffix(types.ExprString(c.Fun), ".Process.Signal") && !f.mentions("Kill") && !f.explained(c) {
				f.report(t, c, "Windows refuses signals: call Kill if Signal fails")
			}
		}
	}
}

// A path has backslashes on Windows, any letter case there and on macOS, and may have brackets everywhere.
func TestPathsAreComparedByPaths(t *testing.T) {
	for _, f := range portable(t, "internal/lib/paths") {
		for _, c := range f.callsOf("strings.HasPrefix", "strings.CutPrefix") {
			if prefix, ok := c.Args[1].(*ast.BinaryExpr); ok && prefix.Op == token.ADD && f.imports("path/filepath") && !f.explained(c) &&
				slices.Contains([]string{`"/"`, "string(filepath.Separator)", "string(os.PathSeparator)"}, types.ExprString(prefix.Y)) {
				f.report(t, c, "use paths.Within or paths.Below")
			}
		}

		for _, c := range f.callsOf("strings.CutPrefix") {
			if types.ExprString(c.Args[1]) == `"~/"` && len(f.callsOf("filepath.Join")) > 0 && !f.explained(c) {
				f.report(t, c, `use paths.FromHome, which also reads ~\`)
			}
		}

		for _, c := range f.callsOf("filepath.Glob") {
			if strings.HasPrefix(types.ExprString(c.Args[0]), "filepath.Join(") && !f.explained(c) {
				f.report(t, c, "use paths.Glob, for which brackets in the directory are not a pattern")
			}
		}
	}
}

func (s source) imports(path string) bool {
	return slices.ContainsFunc(s.file.Imports, func(imp *ast.ImportSpec) bool { return imp.Path.Value == `"`+path+`"` })
}

// A test that does not compile for Windows would only be noticed by `make test-windows`, and stop its whole package there.
func TestTestsCompileForWindows(t *testing.T) {
	ofUnix := regexp.MustCompile(`^(unix\.\w+|syscall\.(Kill|Stat_t|Mkfifo|Umask|Flock|[GS]etrlimit|Getpgid|Setsid|Dup2?|Mount|Unmount|SIG(USR.|STOP|CONT|TSTP|WINCH)))$`)

	for _, s := range readSources(t) {
		constrained := len(s.file.Comments) > 0 && strings.HasPrefix(s.file.Comments[0].List[0].Text, "//go:build")
		if _, ours := below(s.dir, ofMcpm...); !ours || !s.test || onlyOnUnix(s) || constrained {
			continue
		}

		for node := range ast.Preorder(s.file) {
			if name, ok := node.(*ast.SelectorExpr); ok && ofUnix.MatchString(types.ExprString(name)) {
				function{source: s}.report(t, name, "Windows has no "+types.ExprString(name)+": move the test to a file with //go:build unix")
			}
		}
	}
}

func TestSkipsUnderWineExistAndHaveAReason(t *testing.T) {
	text, err := os.ReadFile("scripts/wine-skips.txt")
	if err != nil {
		t.Fatal(err)
	}

	tests := map[string]bool{}

	for _, s := range readSources(t) {
		for _, decl := range s.file.Decls {
			if d, ok := decl.(*ast.FuncDecl); ok && s.test {
				tests[s.dir+" *"], tests[s.dir+" "+d.Name.Name] = true, true
			}
		}
	}

	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" && (len(words) < 4 || !tests["internal/"+words[0]+" "+words[1]]) {
			t.Errorf("scripts/wine-skips.txt: %q needs a package, one of its tests, and a reason", line)
		}
	}
}
