package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/rogpeppe/go-internal/testscript"
)

// skillsSuiteVersion is a version of the official conformance suite that has the scenarios for skills.
const skillsSuiteVersion = "0.2.0-alpha.12"

// "conformskills FILE" runs the scenarios for skills against the gateway whose JSON output is in the file.
func cmdConformSkills(ts *testscript.TestScript, _ bool, args []string) {
	program := filepath.Join(npmPrograms(ts, "@modelcontextprotocol/conformance@"+skillsSuiteVersion), "conformance")
	address := withoutToken(ts, args[0])

	for _, scenario := range []string{"enumeration", "manifest", "directory"} {
		ts.Check(ts.Exec(program, "server", "--url", address, "--scenario", "sep-2640-skills-"+scenario))
	}
}

// "resource URI" prints a resource of the server that "connect" started.
func cmdResource(ts *testscript.TestScript, neg bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()

	found, _ := applications.Load(ts)

	r, err := found.(*application).ReadResource(ctx, &mcp.ReadResourceParams{URI: args[0]})
	if (err != nil) != neg {
		ts.Fatalf("the error is %v", err)
	}

	if err == nil {
		fmt.Fprintln(ts.Stdout(), r.Contents[0].Text)
	}
}
