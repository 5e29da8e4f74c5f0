package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/store"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/redact"
	"github.com/mcphub/mcphub/internal/mcpm/admission"
	"github.com/mcphub/mcphub/internal/mcpm/cli/term"
)

// Scripts rely on these exit codes.
const (
	exitDone      = 0
	ExitNo        = 1 // ExitNo means that the answer is no: a difference, a mismatch, a failed test.
	exitUsage     = 2 // exitUsage means that the command or its input is wrong.
	exitNotFound  = 3 // exitNotFound means that a server, version, or file does not exist.
	exitDenied    = 4 // exitDenied means that the user is not logged in, or not allowed.
	exitNetwork   = 5 // exitNetwork means that the hub cannot be reached, or is too busy.
	exitIntegrity = 6 // exitIntegrity means that a digest, signature, or proof does not match.
	exitConflict  = 7 // exitConflict means that versions do not fit together.
	exitRefused   = 8 // exitRefused means that a policy or the user refused.
	ExitInterrupt = 130
)

// exitOf maps kinds of errors to exit codes.
var exitOf = map[core.Kind]int{
	core.Invalid:           exitUsage,
	core.Malformed:         exitUsage,
	core.NotFound:          exitNotFound,
	core.Exists:            exitConflict,
	core.Conflict:          exitConflict,
	core.Unauthenticated:   exitDenied,
	core.Forbidden:         exitDenied,
	core.Gone:              exitNotFound,
	core.TooLarge:          exitUsage,
	core.RateLimited:       exitNetwork,
	core.Unavailable:       exitNetwork,
	core.Integrity:         exitIntegrity,
	admission.RecalledKind: exitRefused,
}

// ExitError ends the program with this exit code. If err is nil, nothing is printed.
type ExitError struct {
	code int
	err  error
}

// Error returns the message, or the code when there is none.
func (e *ExitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit %d", e.code)
	}

	return e.err.Error()
}

// Unwrap returns the error with the message.
func (e *ExitError) Unwrap() error { return e.err }

// No returns an error with exit code 1: the command worked, and its answer is no.
func No(err error) error { return &ExitError{ExitNo, err} }

// Silent returns an error with this exit code that prints nothing.
func Silent(code int) error { return &ExitError{code: code} }

// ErrDeclined is returned when the user answers a question with no. It is printed like an interruption, not as an error.
var ErrDeclined error = &ExitError{code: exitRefused, err: errors.New("canceled")}

// Usage returns an error about wrong arguments or flags.
func Usage(format string, args ...any) *core.Error { return core.Errorf(core.Invalid, format, args...) }

// CodeOf returns the exit code for an error.
func CodeOf(err error) int {
	var ee *ExitError
	switch {
	case err == nil:
		return exitDone
	case errors.As(err, &ee):
		return ee.code
	case errors.Is(err, context.Canceled):
		return ExitInterrupt
	case core.KindOf(err) == store.RefusedKind:
		return exitRefused
	}

	if code, ok := exitOf[core.KindOf(err)]; ok {
		return code
	}

	return ExitNo
}

// Report prints an error: the message, up to a few details, and the hint.
func Report(io *term.IO, err error, asJSON bool) {
	var ee *ExitError
	if errors.As(err, &ee) && ee.err == nil {
		return
	}

	if errors.Is(err, context.Canceled) || errors.Is(err, ErrDeclined) {
		fmt.Fprintln(io.Err, "Canceled. No changes were made.")
		return
	}

	e := &core.Error{}
	if !errors.As(err, &e) {
		e = core.Errorf("internal", "%v", err).WithHint("this is a bug in mcpm; run the command again with -v and report the output")
	}

	e = withoutSecrets(e)
	hint := io.Advice(e.Hint)

	if asJSON {
		PrintJSON(io, map[string]any{"error": errorJSON{e.Kind, e.Message, hint, CodeOf(err), e.Issues}})
	}

	fmt.Fprintf(io.Err, "%s\n", io.Wrap(io.Red("error:")+" "+progress.Clean(e.Message), 0))

	why := errorDetails(e, io.Verbosity > 0 || e.Kind == admission.RecalledKind)
	if len(why) > 1 || (len(why) == 1 && !strings.Contains(e.Message, why[0])) {
		fmt.Fprintln(io.Err)

		for _, line := range why {
			fmt.Fprintf(io.Err, "  %s\n", io.Wrap(progress.Clean(line), 2))
		}

		fmt.Fprintln(io.Err)
	}

	label := io.Accent("hint:")
	for line := range strings.Lines(hint) { // Each line of a hint is a separate solution.
		fmt.Fprintf(io.Err, "%s %s\n", label, io.Wrap(progress.Clean(strings.TrimSuffix(line, "\n")), 6))
		label = "     "
	}

	if e.Err != nil {
		io.Debugf("cause: %s\n", progress.Clean(e.Err.Error()))
	}
}

// withoutSecrets returns a copy of an error in which addresses have no secrets.
func withoutSecrets(e *core.Error) *core.Error {
	safe := *e
	safe.Message = redact.Text(e.Message)
	safe.Hint = redact.Text(e.Hint)
	safe.Issues = slices.Clone(e.Issues)

	for i, issue := range e.Issues {
		safe.Issues[i].Message = redact.Text(issue.Message)
	}

	return &safe
}

type errorJSON struct {
	Kind    core.Kind    `json:"kind"`
	Message string       `json:"message"`
	Hint    string       `json:"hint,omitempty"`
	Exit    int          `json:"exit"`
	Issues  []core.Issue `json:"issues,omitempty"`
}

// maxReasons says how many details an error shows without -v. maxDerivation is the same for lines that build on each other:
// version conflicts, and the output of a server that does not respond.
const (
	maxReasons    = 5
	maxDerivation = 10
)

func errorDetails(e *core.Error, all bool) []string {
	var lines []string

	for _, i := range e.Issues {
		line := i.Message
		if i.Path != "" && !strings.Contains(i.Message, i.Path) {
			line = i.Path + ": " + line
		}

		if i.Line > 0 {
			line = fmt.Sprintf("line %d: %s", i.Line, line)
		}

		lines = append(lines, line)
	}

	most := maxReasons
	if e.Kind == core.Conflict || e.Kind == core.Unavailable {
		most = maxDerivation
	}

	if more := len(lines) - most; more > 0 && !all {
		lines = append(lines[:most-1], fmt.Sprintf("and %d more (-v shows all)", more+1))
	}

	return lines
}

// PrintJSON writes one JSON document to Out.
func PrintJSON(io *term.IO, v any) {
	enc := json.NewEncoder(io.Out)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	_ = enc.Encode(v) // An error means that the reader closed the pipe.
}
