package transport

import (
	"slices"
	"strings"
	"sync"

	"github.com/mcphub/mcphub/internal/lib/lazyregexp"
)

// tailWriter keeps the last bytes that are written to it.
type tailWriter struct {
	mu  sync.Mutex
	buf []byte
	cut bool // The beginning of buf is missing.
}

func (t *tailWriter) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.buf = append(t.buf, p...)
	if over := len(t.buf) - maxStderrTail; over > 0 {
		t.buf = append(t.buf[:0], t.buf[over:]...)
		t.cut = true
	}

	return len(p), nil
}

// errorText is a line in which a program names what ended it: "Error: Cannot find module", "ModuleNotFoundError: ...",
// "botocore.exceptions.ProfileNotFound: ...", "panic: ...", or "thread 'main' panicked at ...". A program may put its own
// words first, as in "Could not start: TypeError: ...".
var errorText = lazyregexp.New(`^(?:Uncaught )?(?:[\w.]*(?:Error|Exception)(?: \[\w+\])?:|(?:[a-z_]\w*\.)+[A-Z]\w+:|` +
	`(?i:error|fatal|panic)(?: error)?:|thread '.*' panicked|(?i:fatal error)\b|.*[:\]] \w*(?:Error|Exception)(?: \[\w+\])?: )`)

// Node.js prints the frames of a stack below an error, and then the errors that caused it.
var (
	stackFrame  = lazyregexp.New(`^at .*(?:\)|:\d+)(?: \{)?$`)
	nestedError = lazyregexp.New(`^\[?(?:cause|errors)\]?: `)
)

// errorFirst returns up to n lines that are not empty, beginning with the one that names the error. The stack follows: Node.js
// prints it below that line, and Python above. Without such a line, they are the last ones.
func (t *tailWriter) errorFirst(n int) []string {
	text, _ := t.text()
	return errorFirst(linesOf(text), n)
}

// maxTrace says how many lines from the end an error may be to count as the reason for an exit.
const maxTrace = 40

// exitCause returns the masked line that best explains why the program ended, or "".
func (t *tailWriter) exitCause(mask func(string) string) string {
	text, cut := t.text()
	if cut { // The first line may begin in the middle of a secret.
		_, text, _ = strings.Cut(text, "\n")
	}

	lines := linesOf(mask(text))

	return strings.Join(errorFirst(lines[max(0, len(lines)-maxTrace):], 1), "")
}

func errorFirst(lines []string, n int) []string {
	for i, line := range slices.Backward(lines) {
		switch {
		case !errorText.MatchString(line) || nestedError.MatchString(line):
		case i < len(lines)-1:
			return lines[i:min(i+n, len(lines))]
		default:
			return append([]string{line}, lines[max(0, i-n+1):i]...)
		}
	}

	if i := slices.IndexFunc(lines, stackFrame.MatchString); i > 0 && len(lines)-i <= maxTrace { // Any line above a stack names an error.
		return lines[i-1 : min(i-1+n, len(lines))]
	}

	return lines[max(0, len(lines)-n):]
}

func (t *tailWriter) text() (text string, cut bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	return string(t.buf), t.cut
}

// linesOf returns the lines that are not empty.
func linesOf(text string) []string {
	var lines []string

	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}

	return lines
}
