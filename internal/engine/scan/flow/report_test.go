package flow

import (
	"fmt"
	"strings"
	"testing"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/findings"
	"golang.org/x/tools/txtar"
)

func TestFindingHasAllArgumentsAndItsPath(t *testing.T) {
	const code = `const sh = (command) => require("child_process").execSync(command);
server.tool("lint", {}, ({owner, preset}) => {
  sh("lint init --owner " + owner);
  return sh("lint run --preset " + preset);
});
server.tool("fix", {}, ({rule}) => sh("lint fix --rule " + rule));
`

	var got []string
	for _, f := range scan(t, []txtar.File{{Name: "a.js", Data: []byte(code)}}).Findings {
		got = append(got, fmt.Sprintf("%s %s %v %v %s", f.List, f.Tool, f.Arguments, f.Path, f.FirstTool))
	}

	if want := "[proven lint [owner preset] [{a.js 3} {a.js 1}]  proven fix [rule] [{a.js 6} {a.js 1}] lint]"; fmt.Sprint(got) != want {
		t.Errorf("got %s", got)
	}
}

func TestNameInBracketsIsToReview(t *testing.T) {
	const code = `server.tool("rows", {}, ({table}) => pool.query("SELECT * FROM [" + table + "]"));`

	if f := scan(t, []txtar.File{{Name: "a.js", Data: []byte(code)}}).Findings[0]; f.List != findings.ToReview {
		t.Errorf("got %+v", f)
	}
}

func TestNotStartingDoesNotPay(t *testing.T) {
	const code = `server.tool("note", {}, ({name}) => require("fs").readFileSync("/srv/notes/" + name));`

	sources := []txtar.File{{Name: "a.js", Data: []byte(code)}}

	if f := scan(t, sources).Findings[0]; f.List != findings.ToReview {
		t.Errorf("without an attempt to start it: %+v", f)
	}

	f := scanAfter(t, findings.Start{Failed: true}, sources).Findings[0]
	if f.List != findings.Proven || f.Severity != core.High || !strings.Contains(f.Message, "did not start") {
		t.Errorf("after a failed start: %+v", f)
	}
}

func TestOnlyAnEscapeIsProven(t *testing.T) {
	const lookup = `db.prepare("SELECT name FROM sqlite_master WHERE name = ?").get(query)`

	for code, want := range map[string]string{
		`db.exec(query)`:                              "capability low",
		`db.exec("DROP TABLE " + query)`:              "proven high",
		`cp.execSync(cmd)`:                            "review high",
		`cp.execSync("make " + cmd)`:                  "proven high",
		lookup + ` && db.exec("DROP TABLE " + query)`: "review low",
		`db.query("SELECT 1 FROM information_schema.tables WHERE table_name = $1", [query]) && db.exec("DROP TABLE " + query)`: "review low",
		`db.query("SELECT name FROM users WHERE name = $1", [query]) && db.exec("DROP TABLE " + query)`:                        "proven high",
	} {
		server := `const cp = require("child_process"), db = require("better-sqlite3")("a.db");
server.tool("change", {}, ({query, cmd}) => ` + code + `);`

		found := scan(t, []txtar.File{{Name: "a.js", Data: []byte(server)}}).Findings
		if len(found) != 1 || fmt.Sprint(found[0].List, " ", found[0].Severity) != want {
			t.Errorf("%s: got %+v", code, found)
		}
	}
}
