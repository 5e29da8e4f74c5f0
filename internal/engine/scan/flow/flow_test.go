package flow

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers"
	"github.com/mcphub/mcphub/internal/engine/scan/analyzers/analyzerstest"
	"github.com/mcphub/mcphub/internal/format/findings"
	"golang.org/x/tools/txtar"
)

func TestMain(m *testing.M) {
	sandbox.Init()
	m.Run()
}

func scan(t *testing.T, sources []txtar.File) findings.Result {
	t.Helper()

	return scanAfter(t, findings.Start{}, sources)
}

func scanAfter(t *testing.T, start findings.Start, sources []txtar.File) findings.Result {
	t.Helper()

	dir := t.TempDir()

	for _, f := range sources {
		name := filepath.Join(dir, f.Name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(name, f.Data, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	target := &findings.Target{Start: start, Parts: []findings.Part{{Kind: findings.Bundle, Name: "bundle", Dir: dir, Own: []string{"."}}}}

	return Check(analyzerstest.Real(t, analyzers.TreeSitter)).Result(t.Context(), target)
}

var wanted = regexp.MustCompile(`want: ([a-z-]+(?: low)?)`)

// Each archive is a server. A comment "want: RULE" marks each line with a finding.
func TestServers(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txtar")

	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			archive, err := txtar.ParseFile(name)
			if err != nil {
				t.Fatal(err)
			}

			want := map[string]string{}

			for _, f := range archive.Files {
				for i, line := range strings.Split(string(f.Data), "\n") {
					for _, m := range wanted.FindAllStringSubmatch(line, -1) {
						want[fmt.Sprintf("%s:%d flow/%s", f.Name, i+1, m[1])] = line
					}
				}
			}

			result := scan(t, archive.Files)
			if result.Status != findings.Completed {
				t.Errorf("%s: %s", result.Status, result.Reason)
			}

			for _, f := range result.Findings {
				key := fmt.Sprintf("%s:%d %s", f.File, f.Line, f.Rule)
				if f.FirstTool != "" { // The line has one comment for all its tools.
					continue
				}

				if f.Severity == core.Low && !f.Capability {
					key += " low"
				}

				if want[key] == "" {
					t.Errorf("unexpected %s, %s: %s %s", key, f.Tool, f.Message, f.Excerpt)
				}

				delete(want, key)
			}

			for key, line := range want {
				t.Errorf("missing %s: %s", key, line)
			}
		})
	}
}

func TestNamesToolArgumentAndCode(t *testing.T) {
	code := "const cp = require('child_process');\nserver.tool('count', {}, ({file}) => cp.execSync(`wc -w ${file}`));\n"
	r := scan(t, []txtar.File{{Name: "a.js", Data: []byte(code)}})

	if f := r.Findings[0]; f.Tool != "count" || f.Severity != core.High || !strings.Contains(f.Message, `"file"`) || !strings.Contains(f.Excerpt, "wc -w") {
		t.Errorf("%+v", f)
	}
}

func TestFilesFromWindows(t *testing.T) {
	code := "\ufeffimport os\r\n# Zähler\r\n@mcp.tool()\r\ndef zählen(größe: str):\r\n\treturn os.system(\"wc ü \" + größe)\r\n"

	if found := scan(t, []txtar.File{{Name: "a.py", Data: []byte(code)}}).Findings; len(found) != 1 || found[0].Line != 5 || found[0].Tool != "zählen" {
		t.Errorf("%+v", found)
	}
}

func TestDoesNotPassWhatItDidNotFollow(t *testing.T) {
	var doubling strings.Builder
	for i := range 15 {
		fmt.Fprintf(&doubling, "function f%d(x) { %s }\n", i, strings.Repeat(fmt.Sprintf("f%d(x);", i+1), 9))
	}

	for reason, code := range map[string]string{
		"no code that handles tools": "console.log(1)",
		"too complex":                "server.tool('a', {}, (x) => { " + doubling.String() + " f0(x) })",
		"large file":                 strings.Repeat("a();\n", maxFile/4),
	} {
		if r := scan(t, []txtar.File{{Name: "a.js", Data: []byte(code)}}); r.Status != findings.NotRun || !strings.Contains(r.Reason, reason) {
			t.Errorf("%s: %s, %s", reason, r.Status, r.Reason)
		}
	}
}

// The files are cut at many places, which gives trees that no valid code has.
func TestDamagedCode(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txtar")
	sources := []txtar.File{{Name: "deep.js", Data: []byte("x = " + strings.Repeat("[", 5000) + strings.Repeat("]", 5000))}}

	for _, name := range names {
		archive, _ := txtar.ParseFile(name)

		for _, f := range archive.Files {
			for step := 7; step < 60; step += 13 {
				var kept []byte
				for chunk := range slices.Chunk(f.Data, 4*step) {
					kept = append(kept, chunk[min(len(chunk), step%5+1):]...)
				}

				sources = append(sources, txtar.File{Name: fmt.Sprintf("%d/%s", len(sources), f.Name), Data: kept})
			}
		}
	}

	r := scan(t, sources)
	if r.Status == findings.Failed || (!slices.ContainsFunc(r.Findings, func(f findings.Finding) bool { return f.Rule == "flow/not-parsed" }) && r.Omitted == 0) {
		t.Errorf("%s: %s", r.Status, r.Reason)
	}
}

func FuzzExpression(f *testing.F) {
	f.Add(`^[a-z]+$`)
	f.Add(`^(?!-)(?:a|)*\u0041{2,3}`)

	f.Fuzz(func(t *testing.T, source string) {
		e := newMachine(t.Context(), nil).compile(source, false)
		if e != nil && e.excludes(false, false)&semicolon != 0 && e.re.MatchString("a;b") {
			t.Errorf("%q allows a semicolon", source)
		}
	})
}
