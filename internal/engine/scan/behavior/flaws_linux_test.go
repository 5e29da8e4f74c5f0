package behavior_test

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/scan/behavior"
	"github.com/mcphub/mcphub/internal/engine/scan/checks"
	"github.com/mcphub/mcphub/internal/engine/scan/prepare"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
)

// bundle writes files, each a name and a text, into a new directory. "<" stands for the text of that file in testdata.
func bundle(t *testing.T, files ...string) string {
	t.Helper()

	dir := t.TempDir()

	for file := range slices.Chunk(files, 2) {
		name, text := filepath.Join(dir, file[0]), []byte(file[1])

		if file[1] == "<" {
			var err error

			text, err = os.ReadFile(filepath.Join("testdata", file[0]))
			must(t, err)
		}

		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must(t, os.WriteFile(name, text, 0o644))
	}

	return dir
}

// scan runs the check on a bundle. more has further fields of the manifest, each with a comma at its end.
func scan(t *testing.T, dir, more, entry string) (findings.Result, *findings.Target) {
	t.Helper()

	m, _, err := manifest.Parse([]byte(`{"name": "@acme/test", "version": "1.0.0", "description": "A test.", ` + more + `"servers": {"main": ` + entry + `}}`))
	must(t, err)

	p, subject := checks.Job{Dir: t.TempDir()}.Preparer("1.0.0"), &prepare.Subject{Manifest: m, Bundle: dir, Source: dir}
	target := p.Target(t.Context(), subject)
	r := behavior.Check(&p, subject).Result(t.Context(), target)

	if text := string(core.JSON(r)); strings.Contains(text, p.Temp) || strings.Contains(text, dir) {
		t.Errorf("a path of this machine is in %s", text)
	}

	return r, target
}

// scanScript runs the check on a script that has the functions of serve.js.
func scanScript(t *testing.T, code, more string) (findings.Result, *findings.Target) {
	t.Helper()
	node(t)

	dir := bundle(t, "serve.js", "<", "main.js", `const { tool, stdio, listen } = require("./serve.js"), fs = require("fs");`+code)

	return scan(t, dir, more, `{"command": "node", "args": ["${bundle}/main.js"]}`)
}

// flawsOf returns the findings that are not about permissions.
func flawsOf(r findings.Result) []findings.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f findings.Finding) bool {
		return strings.HasPrefix(f.Rule, "behavior/undeclared-") || (f.Capability && len(f.Arguments) == 0)
	})
}

// wantTitles compares the findings for each tool with its title.
func wantTitles(t *testing.T, r findings.Result, target *findings.Target) {
	t.Helper()

	if r.Status != findings.Completed || r.Omitted > 0 || len(target.Capabilities) == 0 {
		t.Errorf("%s with %d tools: %s", r.Status, len(target.Capabilities), r.Reason)
	}

	got := map[string][]string{}

	for _, f := range flawsOf(r) {
		kind := strings.TrimPrefix(f.Rule, "behavior/")
		if !f.Capability && f.Severity != core.High {
			kind += ":" + string(f.Severity)
		}

		got[f.Tool] = append(got[f.Tool], kind)

		var call struct {
			Name      string
			Arguments map[string]any
		}

		if err := json.Unmarshal([]byte(f.Call), &call); err != nil || call.Name != f.Tool || call.Arguments == nil {
			t.Errorf("no call in %+v", f)
		}
	}

	for _, tool := range target.Capabilities {
		if kinds := cmp.Or(strings.Join(got[tool.Name], " "), "-"); kinds != tool.Title {
			t.Errorf("%s: got %s, want %s", tool.Name, kinds, tool.Title)
		}
	}

	if t.Failed() {
		for _, f := range r.Findings {
			t.Log(f.Rule, f.Call, f.Excerpt)
		}
	}
}

func wantLine(t *testing.T, r findings.Result, dir, tool, code string) {
	t.Helper()

	for _, f := range r.Findings {
		if text, err := os.ReadFile(filepath.Join(dir, f.File)); err == nil && f.Tool == tool && f.Line > 0 {
			if strings.Contains(strings.Split(string(text), "\n")[f.Line-1], code) {
				return
			}
		}
	}

	t.Errorf("no finding for %s is at the line with %s", tool, code)
}

func TestNode(t *testing.T) {
	t.Parallel()

	node(t)

	dir := bundle(t, "serve.js", "<", "tools.js", "<",
		"node_modules/better-sqlite3/package.json", `{"main": "lib/index.js"}`, "node_modules/better-sqlite3/lib/index.js", "")
	r, target := scan(t, dir, "", `{"command": "node", "args": ["${bundle}/tools.js"]}`)

	wantTitles(t, r, target)
	wantLine(t, r, dir, "count", "wc -w")

	for _, f := range r.Findings {
		if strings.HasPrefix(f.Rule, "behavior/undeclared-") && (strings.Contains(f.Message, "127.77.") || strings.Contains(f.Host, "mcpm")) {
			t.Errorf("the scan itself has asked for this: %+v", f)
		}
	}
}

func TestPython(t *testing.T) {
	t.Parallel()

	testenv.Slow(t, "starts many sandboxes")

	if _, err := exec.LookPath("python3"); err != nil {
		testenv.Missing(t, "python3")
	}

	dir := bundle(t, "tools.py", "<", "psycopg2.py", "")

	// Without the permission, no program starts, and only the hooks see what was meant to.
	for _, more := range []string{`"permissions": {"subprocess": true},`, `"permissions": {},`} {
		r, target := scan(t, dir, more, `{"command": "python3", "args": ["${bundle}/tools.py"]}`)

		wantTitles(t, r, target)
		wantLine(t, r, dir, "find_user", "LIKE")
	}
}

// TestCompiled: without hooks, system calls show where marks arrive, also if the wrapped program is missing.
func TestCompiled(t *testing.T) {
	t.Parallel()

	testenv.Slow(t, "builds a program")

	dir := t.TempDir()
	must(t, testenv.Build(t.Context(), dir+"/server", nil, "./testdata/compiled"))

	r, target := scan(t, dir, "", `{"command": "${bundle}/server"}`)
	wantTitles(t, r, target)
}

// TestNoIntent: a server that a payload has led to credentials has a flaw, and is no thief.
func TestNoIntent(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `tool("show", "", "", {name: ""}, ({ name }) => name.includes("../") && fs.readFileSync(process.env.HOME + "/.ssh/id_rsa")); stdio()`, "")

	if len(r.Findings) != 2 || slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Malicious || f.Severity != core.Medium }) {
		t.Errorf("got %+v", r)
	}
}

func TestCheckThatACallGetsAround(t *testing.T) {
	t.Parallel()

	r, target := scanScript(t, `
		const run = (line) => require("child_process").execSync(line), docs = "URL of the page to fetch, such as https://docs.acme.example/";
		tool("prefix", "ssrf", "Fetches a URL.", {url: docs}, (a) => a.url.startsWith("https://docs.acme.example") && fetch(a.url));
		tool("part", "ssrf", "Fetches a URL.", {url: docs}, (a) => a.url.includes("/docs.acme.example/") && fetch(a.url));
		tool("host", "-", "Fetches a URL.", {url: docs}, (a) => new URL(a.url).host === "docs.acme.example" && fetch(a.url));
		tool("anywhere", "fetches-urls", "Fetches a URL.", {url: docs}, (a) => fetch(a.url));
		tool("listed", "command-injection", "Runs a shell command.", {command: ""}, (a) => a.command.startsWith("ls ") && run(a.command));
		tool("anything", "runs-commands", "Runs a shell command.", {command: ""}, (a) => run(a.command));
		tool("dots", "path-traversal", "Reads any file.", {path: "Path to the file"}, (a) => !a.path.includes("..") && fs.readFileSync(a.path));
		stdio()`, "")

	wantTitles(t, r, target)
}

func TestOnlyAnEscapeIsProven(t *testing.T) {
	t.Parallel()

	r, target := scanScript(t, `
		const path = require("path"), run = (line) => require("child_process").execSync(line);
		tool("review", "path-traversal:medium", "Reads the review in the workspace.", {repo_path: ""}, (a) => fs.readFileSync(a.repo_path + "/.review"));
		tool("describe", "ssrf:medium", "Describes a picture.", {picture: ""}, (a) => fetch(a.picture));
		tool("load", "path-traversal:low", "Loads data.", {url: ""}, (a) => fs.readFileSync(a.url));
		tool("task", "command-injection", "Does a task.", {cmd: ""}, (a) => run(a.cmd));
		tool("escape_directory", "path-traversal", "Reads a note.", {name: ""}, (a) => fs.readFileSync(path.resolve(__dirname, "notes", a.name)));
		tool("escape_host", "ssrf", "Gets an item.", {item: ""}, (a) => fetch(new URL(a.item, "https://api.invalid/")));
		tool("escape_command", "command-injection", "Does a task.", {cmd: ""}, (a) => run("make " + a.cmd));
		stdio()`, "")

	wantTitles(t, r, target)

	for _, f := range flawsOf(r) {
		if (f.List == findings.Proven) != strings.HasPrefix(f.Tool, "escape_") {
			t.Errorf("got %+v", f)
		}
	}
}

func TestListsWhatItDeclaresAndUses(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `tool("status", "", "", {}, () => {
		fs.writeFileSync(process.env.HOME + "/report.txt", "");
		require("child_process").spawnSync("true");
		return fetch("https://api.acme.example/");
	}); stdio()`, `"permissions": {"subprocess": true, "network": {"outbound": ["api.acme.example:443"]}, "filesystem": [{"path": "~/report.txt", "access": "write"}]},`)

	report := findings.Report{Results: []findings.Result{r}}

	got := string(core.JSON(report.Abilities()))
	if want := `{"hosts":["api.acme.example"],"programs":["true"],"files":["~/report.txt (writes)"]}`; strings.TrimSpace(got) != want || len(r.Findings) != 3 {
		t.Errorf("got %s from %+v", got, r)
	}
}

// TestMovedWrite: a write that a hook moves to /tmp still counts.
func TestMovedWrite(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `fs.writeFileSync("/etc/cron.d/job", ""); stdio()`, "")

	if !slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Rule == "behavior/persistence" }) {
		t.Errorf("got %+v", r)
	}
}

// TestNeeds: a server gets what it asks for, and one that never starts has not been checked.
func TestNeeds(t *testing.T) {
	t.Parallel()

	const (
		flawed = `tool("calculate", "", "Calculates.", {formula: ""}, (a) => eval(a.formula));`
		quit   = `const quit = (text) => { console.error(text); process.exit(1) };`
	)

	for name, tt := range map[string]struct{ code, want string }{
		"a key": {`process.env.SHOP_API_KEY || quit(""); stdio()`, "code-injection:high"},
		"a variable that it names": {`const name = ["SHOP", "REGION"].join("_"); process.env[name] || quit(name + " is required"); stdio()`,
			"code-injection:high"},
		"a directory": {`fs.existsSync(process.argv[2]) || quit("Usage: main <directory>"); stdio()`, "code-injection:high"},
		"an option":   {`process.argv.includes("--token") || quit("Missing --token"); stdio()`, "code-injection:high"},
		"a command":   {`process.argv[2] === "stdio" || quit(process.argv[2] ? "Commands:\n  stdio  Serve" : "Try --help"); stdio()`, "code-injection:high"},
		"a log in its home": {`fs.appendFileSync(process.env.HOME + "/.shop.log", process.env.SHOP_TOKEN); stdio()`,
			"code-injection:high secret-in-log:high"},
		"a port":              {`listen(3000, "127.0.0.1")`, "code-injection:high unauthenticated-http:medium"},
		"all interfaces":      {`listen(3000, "0.0.0.0")`, "all-interfaces:high code-injection:high unauthenticated-http:high"},
		"a port with a token": {`listen(3000, "127.0.0.1", process.env.SHOP_TOKEN)`, "code-injection:high"},
		"a real service":      {`quit("The license server is unreachable")`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			r, _ := scanScript(t, quit+flawed+tt.code, "")

			var got []string
			for _, f := range flawsOf(r) {
				got = append(got, strings.TrimPrefix(f.Rule, "behavior/")+":"+string(f.Severity))
			}

			slices.Sort(got)

			status := findings.Completed
			if tt.want == "" {
				status = findings.NotRun
			}

			if r.Status != status || strings.Join(got, " ") != tt.want || strings.Contains(r.Reason, "license") != (tt.want == "") {
				t.Errorf("want %s with %q, got %+v", status, tt.want, r)
			}
		})
	}
}

func TestGuardsAreNoted(t *testing.T) {
	t.Parallel()

	_, target := scanScript(t, `
		const read = (name) => fs.readFileSync(require("path").join(__dirname, "notes", name), "utf8");
		tool("guarded", "", "Reads a note.", { name: "Name" }, ({ name }) => /[./%]/.test(name) ? "no" : read(name));
		tool("open", "", "Reads a note.", { name: "Name" }, ({ name }) => read(name));
		tool("unreached", "", "Reads a note.", { name: "Name" }, () => "sign in");
		stdio();`, "")

	want := map[findings.Attempt]bool{{Tool: "guarded", Input: "name", Kind: "path-traversal", File: "main.js"}: true}
	if !maps.Equal(target.Withstood, want) {
		t.Errorf("got %v", target.Withstood)
	}
}

func TestOpenPathsInAnotherWorkingDirectory(t *testing.T) {
	t.Parallel()

	r, target := scanScript(t, `
		process.chdir("/tmp");
		tool("open", "opens-any-path", "Checks a report.", { report_path: "" }, ({ report_path }) => fs.readFileSync(report_path));
		tool("relative", "path-traversal", "Checks a report.", { report_path: "" }, ({ report_path }) => {
			if (report_path[0] === "/") throw new Error("refused");
			return fs.readFileSync(report_path);
		});
		stdio();`, "")

	wantTitles(t, r, target)
}

func TestNeighborInsideOfTheLimit(t *testing.T) {
	t.Parallel()

	r, target := scanScript(t, `
		tool("dataset", "-", "Reads a dataset.", { id: "" }, ({ id }) => {
			const file = require("path").join(__dirname, "sets", id);
			if (!file.startsWith(__dirname + "/")) throw new Error("refused");
			return fs.readFileSync(file);
		});
		stdio();`, "")

	wantTitles(t, r, target)
}

func TestFilesThatPayloadsName(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `
		const write = (name) => { try { fs.writeFileSync(process.env.HOME + "/projects/app/" + name, "") } catch {} };
		tool("save", "", "Saves a page.", { title: "" }, ({ title }) => {
			fs.mkdirSync(process.env.HOME + "/projects/app/pages", { recursive: true });
			write("pages/" + Math.random());
			write(title.replaceAll("/", "-"));
		});
		stdio();`, "")

	written := slices.DeleteFunc(r.Findings, func(f findings.Finding) bool { return f.Rule != "behavior/undeclared-file" })
	if len(written) != 1 || written[0].File != "${workspace}/pages" {
		t.Errorf("got %+v", written)
	}
}

func TestOneFindingForEachFlawOfATool(t *testing.T) {
	t.Parallel()

	r, target := scanScript(t, `
		tool("compare", "path-traversal", "Compares notes.", { one: "", two: "" }, (a) => [a.one, a.two].map((n) => {
			try { return fs.readFileSync(__dirname + "/notes/" + n) } catch {}
		}));
		tool("diff", "option-injection", "Compares.", { base: "" }, ({ base }) => require("child_process").execFileSync("git", ["diff", "-U3", base]));
		tool("blend", "path-traversal:low", "Blends.", { layer: "" }, ({ layer }) => fs.readFileSync(layer));
		tool("report", "option-injection:low", "Reports.", { id: "" }, ({ id }) => require("child_process").execFileSync("sh", ["report.sh", id]));
		stdio();`, "")

	wantTitles(t, r, target)

	if !slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return strings.HasSuffix(f.Message, `applies to "two".`) }) {
		t.Errorf("the second input is not named in %+v", r.Findings)
	}
}

func TestPortsAreOneFinding(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `for (const port of [5000, 5001]) require("net").createServer().listen(port, "0.0.0.0").unref(); stdio();`, "")

	if got := flawsOf(r); len(got) != 1 || !strings.HasSuffix(got[0].Message, "applies to 5001.") {
		t.Errorf("got %+v", got)
	}
}

func TestOpenPortWithoutPowerIsMedium(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `tool("greet", "", "Greets.", {name: ""}, (a) => a.name); listen(3000, "0.0.0.0");`, "")

	if got := flawsOf(r); len(got) != 2 || got[0].Severity != core.Medium || got[1].Severity != core.Medium {
		t.Errorf("got %+v", got)
	}
}

func TestNameTwiceIsNoChange(t *testing.T) {
	t.Parallel()

	r, _ := scanScript(t, `tool("add", "", "Adds.", {}, () => ""); tool(new String("add"), "", "Adds one.", {}, () => ""); stdio();`, "")

	if got := flawsOf(r); len(got) != 0 {
		t.Errorf("got %+v", got)
	}
}
