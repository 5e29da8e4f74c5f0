package behavior

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/sandbox"
	"github.com/mcphub/mcphub/internal/engine/sandbox/trace"
	"github.com/mcphub/mcphub/internal/engine/values"
	"github.com/mcphub/mcphub/internal/format/findings"
	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// startOf says how an entry started. A scan has no network and no real settings, so a failure only counts against a server that
// needs neither.
func (o *observation) startOf(run context.Context, key string, err error) findings.Start {
	if o.first != nil {
		return findings.Start{State: core.HealthUp, Millis: max(1, o.first.Took.Milliseconds())}
	}

	switch {
	case errors.Is(err, sandbox.ErrUnsupported):
		return findings.Start{State: core.HealthUnknown, Reason: "the hub has no sandbox to start it in"}
	case core.KindOf(err) != core.Unavailable || o.missingLockReason() != "":
		return findings.Start{State: core.HealthUnknown, Reason: "the hub could not start it"}
	}

	start := findings.Start{State: core.HealthDown, Reason: o.causeOf(run, err), Failed: true}

	if o.usedNetwork() || len(values.InputsOf(o.declared, o.declared.Servers[key])) > 0 || o.needsMore() {
		start.State = core.HealthUnknown
	} else if timedOut(run, err) {
		start.State = core.HealthNotMCP
	}

	return start
}

var (
	missingModule = lazyregexp.New(`(?:Cannot find (?:module|package)|No module named) ['"]?([^'"\s]+)`)
	brokenCode    = lazyregexp.New(`\b(?:ImportError|SyntaxError|IndentationError|NameError|ReferenceError|ERR_REQUIRE_ESM|ERR_PACKAGE_PATH_NOT_EXPORTED)\b`)
	missingFile   = lazyregexp.New(`(?i)\bENOENT\b|FileNotFoundError|no such file`)
	aboutSettings = lazyregexp.New(`(?i)environment variable|\benv\b|credential|\bo?auth|token|(?:\b|_)keys?\b|api.?key|password|secret|usage:|` +
		`\b(?:is|are|field) required|\bnot (?:set|configured)`)
)

// causeOf says why a server did not list its tools, as far as its error and its attempts show that.
func (o *observation) causeOf(run context.Context, err error) string {
	line := errorLine(err)

	if m := missingModule.FindStringSubmatch(line); m != nil {
		name := m[1]
		if filepath.IsAbs(name) { // Reports are public, and paths of this machine are not.
			name = filepath.Base(name)
		}

		o.mu.Lock()
		defer o.mu.Unlock()

		return fmt.Sprintf("it did not find the module %.80q", o.redact(name))
	}

	switch {
	case core.KindOf(err) != core.Unavailable && !timedOut(run, err):
		return "it could not be started"
	case brokenCode.MatchString(line):
		return "it stopped at an error in its code or in a dependency"
	case missingFile.MatchString(line):
		return "it did not find a file or a program"
	case aboutSettings.MatchString(line):
		return "it did not start without real settings"
	case o.usedNetwork():
		return "it did not start, and tried to use the network, which a scan does not have"
	case timedOut(run, err):
		return "it runs, but did not answer the MCP handshake"
	}

	return "it exited before it listed its tools"
}

func timedOut(run context.Context, err error) bool {
	return run.Err() != nil || errors.Is(err, context.DeadlineExceeded)
}

func (o *observation) usedNetwork() bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	return slices.ContainsFunc(o.attempts, func(a attempt) bool { return a.Kind == trace.Connect || a.Kind == trace.Lookup })
}

// errorLine returns the error that a server printed, or "".
func errorLine(err error) string {
	e, ok := errors.AsType[*core.Error](err)
	if !ok || len(e.Issues) == 0 {
		return ""
	}

	return strings.TrimSpace(e.Issues[0].Message)
}

// missingLockReason returns why the server lacks its dependencies, or "".
func (o *observation) missingLockReason() string {
	if i := slices.IndexFunc(o.target.Missing, func(g findings.Gap) bool { return g.Kind == findings.Lock }); i >= 0 {
		return o.target.Missing[i].Reason
	}

	return ""
}

// errorSuffix returns the error that a server printed, as the end of a reason.
func (o *observation) errorSuffix(err error) string {
	line := errorLine(err)
	if line == "" {
		return ""
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	return fmt.Sprintf(": %.200s", o.redact(line))
}

// needsMore reports whether the server may depend on something that its manifest does not describe as an input. Entries of
// other registries often leave out the keys that their packages require.
func (o *observation) needsMore() bool {
	p, bundled := o.permissions(), slices.ContainsFunc(o.target.Parts, func(p findings.Part) bool { return p.Kind == findings.Bundle })
	return (o.declared.Permissions == nil && !bundled) || len(p.Secrets)+len(p.Environment)+len(p.Filesystem) > 0 || p.Subprocess
}
