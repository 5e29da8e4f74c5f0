package e2e

import (
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
)

func (m *month) write(path, text string) {
	path = filepath.Join(m.home, path)

	m.check(os.MkdirAll(filepath.Dir(path), 0o755))
	m.check(os.WriteFile(path, []byte(text), 0o755))
}

// output returns what mcpm prints, whatever its exit code.
func (m *month) output(args ...string) string {
	out, _ := m.command(m.project, m.program, args...).CombinedOutput()
	return strings.Join(strings.Fields(string(out)), " ")
}

func (m *month) expect(says string, args ...string) {
	m.Helper()

	if out := m.output(args...); !strings.Contains(out, says) {
		m.Errorf("mcpm %q: want %q in: %s", args, says, out)
	}
}

func TestPathOfAServerForAllProjectsIsAbsolute(t *testing.T) {
	t.Parallel()

	for _, dir := range []string{".", "code"} {
		m, _ := newMonth(t)
		m.code = strings.Replace(monthServer, "const report", "fs.readdirSync(process.argv[2]);\nconst report", 1)
		m.write("code/vault/note", "")
		m.run(filepath.Join(m.home, dir), m.program, "install", "--yes", "-g", "--", "npx", "vault@1.0.0", filepath.Join(m.home, "code", "vault"))

		lock, err := os.ReadFile(filepath.Join(m.home, ".mcpm", "global", "mcpm-lock.json"))
		m.check(err)

		if strings.Contains(string(lock), "${workspace}") {
			t.Errorf("installed in %s: %s", dir, lock)
		}

		m.expect("working", "status", "-g")
	}
}

func TestCrashIsNotBlamedOnTheSandbox(t *testing.T) {
	t.Parallel()

	m, _ := newMonth(t)
	m.code = "#!/usr/bin/env node\nconsole.error('Error: ' + process.argv[2]); process.exit(1);"
	m.mcpm("install", "--yes", "--no-start", "npm:notes@1.0.0")

	if out := m.output("run", "notes", "--", "database is locked"); !strings.Contains(out, "is locked") || strings.Contains(out, "a guess") {
		t.Error(out)
	}

	m.expect("permission denied mcpm: a guess: it lacks a permission", "run", "notes", "--", "permission denied")
	m.expect("error: notes does not answer", "test", "notes")
	m.expect("to see all of its output: mcpm run notes", "test", "notes")

	if out := m.output("status", "-g"); strings.Contains(out, "notes") || strings.Contains(out, "unknown") {
		t.Error(out)
	}
}

// useNode replaces the first Node.js on PATH by one with another major version. It has header files, but neither lib nor npm.
func (m *month) useNode(major int) {
	m.write("node/bin/node", fmt.Sprintf("#!/bin/sh\ncase $1 in\n--version) echo v%d.0.0;;\n-p) echo $0;;\n*) exec /usr/bin/node \"$@\";;\nesac\n", major))
	m.write("node/include/node/node.h", "node_module_register")
	m.check(os.RemoveAll(filepath.Join(m.home, ".mcpm", "cache", "node-spare")))
}

func TestNativeModuleOutlastsItsNode(t *testing.T) {
	t.Parallel()

	m, _ := newMonth(t)

	for _, program := range []string{"/usr/bin/node", "npm", "python3"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("needs " + program)
		}
	}

	const build = "mkdir -p build/Release && cp $npm_config_nodedir/include/node/node.h build/Release/a.node"

	registry := httptest.NewServer(npmtest.Handler(func(name, version string) map[string]string {
		return map[string]string{
			"package.json": fmt.Sprintf(`{"name": %q, "version": %q, "bin": "cli.js", "scripts": {"install": %q}}`, name, version, build),
			"binding.gyp":  "{}",
			"cli.js":       monthServer,
		}
	}))
	defer registry.Close()

	m.env = append(m.env, "npm_config_registry="+registry.URL, "PATH="+filepath.Join(m.home, "node", "bin")+":"+os.Getenv("PATH"))
	install := func(version string) {
		m.mcpm("install", "--yes", "--allow-builds", "--no-start", "--sandbox=false", "npm:keeper@"+version)
	}

	m.useNode(90)
	install("1.0.0")

	m.useNode(91)
	m.expect("built for Node.js 90, which is no longer on this machine", "call", "keeper", "report")
	install(newestRelease)

	m.mcpm("rollback")
	m.expect("version=1.0.0", "call", "keeper", "report")

	m.useNode(90)
	m.expect("installed keeper 1.0.0 again", "call", "keeper", "report")
	m.expect("version=1.0.0", "call", "keeper", "report")

	m.check(os.RemoveAll(filepath.Join(m.home, "node")))
	m.expect("version=1.0.0", "call", "keeper", "report")
}
