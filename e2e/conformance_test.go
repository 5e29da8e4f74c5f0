package e2e

import (
	"context"
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// suiteVersion is the version of the official conformance suite. Later ones need Node.js 22.
const suiteVersion = "0.1.13"

var scenarioRE = regexp.MustCompile(`(?m)^\S (\S+): (\d+) passed, (\d+) failed`)

// suite returns the program of the conformance suite.
func suite(ts *testscript.TestScript) string {
	return filepath.Join(npmPrograms(ts, "@modelcontextprotocol/conformance@"+suiteVersion), "conformance")
}

// "conform FILE" runs the official conformance suite against the gateway whose JSON output is in the file, and "conform
// URL SCENARIO..." runs scenarios against an address. It prints a line for each scenario, and fails if one fails. The
// suite does not support tokens, so a proxy in front of the gateway adds it.
func cmdConform(ts *testscript.TestScript, _ bool, args []string) {
	if strings.HasPrefix(args[0], "http://") {
		for _, scenario := range args[1:] {
			conforms(ts, 1, "--url", args[0], "--scenario", scenario)
		}

		return
	}

	conforms(ts, 25, "--url", withoutToken(ts, args[0]))
}

// withoutToken returns an address that needs no token for the gateway whose JSON output is in a file.
func withoutToken(ts *testscript.TestScript, file string) string {
	at, token := gatewayAt(ts, file)
	u, err := url.Parse(at)
	ts.Check(err)

	front := startProxy(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(u)
			r.Out.URL.Path = u.Path
			r.Out.Host = r.In.Host
		},
		Transport:     token,
		FlushInterval: -1,
	})
	ts.Defer(front.Close)

	return front.URL + "/mcp"
}

// conforms runs the suite, and fails if it has fewer scenarios than expected.
func conforms(ts *testscript.TestScript, least int, args ...string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()

	results := filepath.Join(ts.Getenv("WORK"), "conformance")
	cmd := exec.CommandContext(ctx, suite(ts), append([]string{"server", "--output-dir", results}, args...)...)
	cmd.Env, cmd.Dir = append(os.Environ(), "HOME="+ts.Getenv("WORK")), ts.Getenv("WORK")

	out, err := cmd.CombinedOutput()
	if least == 1 { // A single scenario has no summary.
		fmt.Fprintf(ts.Stdout(), "%s", out)

		if err != nil {
			ts.Fatalf("%v: %v\n%s", args, err, out)
		}

		return
	}

	scenarios := scenarioRE.FindAllStringSubmatch(string(out), -1)
	if len(scenarios) < least {
		ts.Fatalf("the suite ran %d scenarios: %v\n%s", len(scenarios), err, out)
	}

	for _, s := range scenarios {
		fmt.Fprintf(ts.Stdout(), "%s %s %s\n", s[1], s[2], s[3])

		if s[3] != "0" {
			defer ts.Fatalf("%s fails:\n%s", s[1], savedChecks(ts, results, s[1]))
		}
	}
}

// savedChecks returns the results of a scenario. They have the reasons, which the summary leaves out.
func savedChecks(ts *testscript.TestScript, results, scenario string) string {
	files, err := filepath.Glob(filepath.Join(results, "server-"+scenario+"-[0-9]*", "checks.json"))
	ts.Check(err)

	if len(files) == 0 {
		return "the suite saved no results"
	}

	return ts.ReadFile(files[len(files)-1])
}

// "conformclient SCENARIO..." runs client scenarios of the suite against mcpm, started by an AI application, and fails
// if one fails or warns.
func cmdConformClient(ts *testscript.TestScript, _ bool, args []string) {
	for _, scenario := range args {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		cmd := exec.CommandContext(ctx, suite(ts), "client", "--command", "hostapp", "--scenario", scenario)

		cmd.Env, cmd.Dir = environ(ts), ts.Getenv("WORK")
		out, err := cmd.CombinedOutput()

		cancel()

		if err != nil || !strings.Contains(string(out), "OVERALL: PASSED") {
			ts.Fatalf("%s fails: %v\n%s", scenario, err, out)
		}

		fmt.Fprintln(ts.Stdout(), scenario, "passed")
	}
}
