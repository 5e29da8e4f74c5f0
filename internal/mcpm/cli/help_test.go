package cli_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/packages/npm/npmtest"
	"github.com/mcphub/mcphub/internal/format/manifest"
	"github.com/mcphub/mcphub/internal/lib/testenv"
	"github.com/mcphub/mcphub/internal/mcpm/catalog"
	"github.com/mcphub/mcphub/internal/mcpm/cli"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

func TestFirstHelpFitsOneScreen(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.width = 80

	_, want, _ := w.mcpm([]string{}...)                 // With nil, cobra would read the arguments of the test.
	if lines := strings.Count(want, "\n"); lines > 24 { // The prompt needs one, too.
		t.Errorf("%d lines:\n%s", lines, want)
	}

	for _, arg := range []string{"help", "--help", "-h"} {
		if _, got, _ := w.mcpm(arg); got != want {
			t.Errorf("mcpm %s prints another screen:\n%s", arg, got)
		}
	}
}

// memoryServer answers like the package of the starter catalog's memory server. TOOL is its definition of read_graph.
const memoryServer = `#!/usr/bin/env node
const results = {
  initialize: {protocolVersion: '2025-06-18', capabilities: {tools: {}}, serverInfo: {name: 'memory', version: '1'}},
  'tools/list': {tools: [TOOL]},
  'tools/call': {content: [{type: 'text', text: 'an empty graph'}]},
};
require('readline').createInterface({input: process.stdin}).on('line', line => {
  const {id, method} = JSON.parse(line);
  const answer = results[method] ? {result: results[method]} : {error: {code: -32601, message: 'no such method'}};
  if (id !== undefined) console.log(JSON.stringify({jsonrpc: '2.0', id, ...answer}));
});
`

// serveMemory replaces the npm registry by one whose packages are memoryServer.
func (w *world) serveMemory() {
	tested, err := catalog.Tested(memory)
	if err != nil {
		w.t.Fatal(err)
	}

	m, _, err := manifest.Parse(tested.Version.Manifest)
	if err != nil {
		w.t.Fatal(err)
	}

	all := manifest.CapabilitiesOf(m)
	c := all[slices.IndexFunc(all, func(c core.Capability) bool { return c.Name == "read_graph" })]
	tool := core.JSON(map[string]any{"name": c.Name, "title": c.Title, "description": c.Description, "inputSchema": c.Schema})

	w.vars["npm_config_registry"] = npmtest.Start(w.t, func(name, version string) map[string]string {
		return map[string]string{
			"package.json": `{"name": "` + name + `", "version": "` + version + `", "bin": "server.js"}`,
			"server.js":    strings.Replace(memoryServer, "TOOL", string(tool), 1),
		}
	})
}

func TestExamplesOfTheFirstHelpWorkWithoutHub(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "node")

	w := newWorld(t)
	w.withoutHub()
	w.serveMemory()
	w.width, w.input = 80, "y\n"

	_, help, _ := w.mcpm("help")

	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}

	var out, errs string

	for _, m := range regexp.MustCompile(`(?m)^  mcpm (.*)$`).FindAllStringSubmatch(help, -1) {
		if !strings.Contains(string(readme), "\n$ mcpm "+m[1]+"\n") { // End-to-end tests run those with the real package.
			t.Errorf("the README does not show mcpm %s", m[1])
		}

		var code int
		if code, out, errs = w.mcpm(strings.Fields(m[1])...); code != 0 {
			t.Fatalf("mcpm %s ends with %d:\n%s%s", m[1], code, out, errs)
		}
	}

	if !strings.Contains(out, "an empty graph") {
		t.Errorf("the last example does not call the server:\n%s%s", out, errs)
	}
}

func TestHelpListsEveryCommandThatIsNotFolded(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	_, all, _ := w.mcpm("help", "all")

	for _, c := range cli.Root(w.env(&term.IO{})).Commands() {
		if listed := strings.Contains(all, "\n  "+c.Name()+" "); listed == c.Hidden {
			t.Errorf("mcpm help all lists %s: %v", c.Name(), listed)
		}

		_, help, _ := w.mcpm(c.Name(), "--help")

		for _, sub := range c.Commands() {
			if !sub.Hidden && !strings.Contains(help, "\n  "+sub.Name()+" ") {
				t.Errorf("the help of %s omits %s", c.Name(), sub.Name())
			}
		}
	}
}

// A folded command may name itself, and no other text may name it.
func TestHintsAndManualNameOnlyListedCommands(t *testing.T) {
	t.Parallel()

	own := map[string]string{"why": "why.go", "open": "open.go", "unlink": "link.go", "version": "version.go", "approved": "approved.go"}

	var folded []string

	for _, c := range cli.Root(newWorld(t).env(&term.IO{})).Commands() {
		if c.Hidden {
			folded = append(folded, c.Name())
		}
	}

	mention := regexp.MustCompile("(?m)(?:[`\"]|: |with |run |^ +)mcpm (" + strings.Join(folded, "|") + `)\b`)

	for _, dir := range []string{"../../../docs", "../../engine", ".."} {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if ext := filepath.Ext(path); err != nil || (ext != ".md" && ext != ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}

			text, err := os.ReadFile(path)

			for _, m := range mention.FindAllSubmatch(text, -1) {
				if filepath.Base(path) != own[string(m[1])] {
					t.Errorf("%s names mcpm %s, which the help does not list", path, m[1])
				}
			}

			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestInfoSaysWhyAndWhere(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.stock()
	w.must("install", "@acme/reports", "--yes", "--no-hosts")
	w.must("install", "-g", "db@mcpm:@acme/postgres", "--yes", "--no-hosts")

	w.says(0, w.hub.URL+"/servers/@acme/postgres", "info @acme/postgres")

	for _, command := range []string{"info postgres", "info --offline postgres"} {
		w.says(0, "@acme/reports 3.0.0 requires @acme/postgres ^1.4.0", command)
		w.says(0, "your global mcp.json requires db", command)
	}
}
