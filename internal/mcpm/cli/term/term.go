// Package term writes to terminals and pipes: colors, width, tables, questions, and progress. Results go to stdout;
// progress, questions, and warnings go to stderr.
package term

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/x/ansi"
	"github.com/mcphub/mcphub/internal/lib/progress"
	"github.com/mcphub/mcphub/internal/lib/redact"
	xterm "golang.org/x/term"
)

// IO has the three standard streams and their properties. Tests use buffers.
type IO struct {
	In  io.Reader
	Out io.Writer
	Err io.Writer

	InTTY, OutTTY, ErrTTY bool
	Color                 bool
	Width                 int // Width is the number of columns of the terminal, or 0 for no limit.
	Verbosity             int // Verbosity is -1 for -q, 0, 1 for -v, 2 for -vv.

	Rewrite func(string) string // Rewrite adapts the commands in messages to the flags of this run. It may be nil.

	// ShortNames returns a function that shortens the names of servers in a text. It is nil for commands that print full names.
	ShortNames func() func(string) string

	reader *bufio.Reader
	bars   bars
}

// System returns the streams of the process. It respects NO_COLOR, CLICOLOR_FORCE, TERM=dumb, CI, and COLUMNS.
func System(getenv func(string) string) *IO {
	t := &IO{
		In:     os.Stdin,
		Out:    os.Stdout,
		Err:    os.Stderr,
		InTTY:  isTTY(os.Stdin),
		OutTTY: isTTY(os.Stdout),
		ErrTTY: isTTY(os.Stderr),
	}

	dumb := getenv("TERM") == "dumb"
	if getenv("CI") != "" || dumb {
		t.InTTY = t.InTTY && getenv("CI") == "" // A CI job cannot answer questions.
		t.ErrTTY = false                        // Progress bars would fill the log.
	}

	t.Color = t.OutTTY && !dumb && getenv("CI") == "" && getenv("NO_COLOR") == ""
	if f := getenv("CLICOLOR_FORCE"); f != "" && f != "0" && getenv("NO_COLOR") == "" {
		t.Color = true
	}

	if t.OutTTY {
		if w, _, err := xterm.GetSize(int(os.Stdout.Fd())); err == nil {
			t.Width = w
		}
	}

	if n, err := strconv.Atoi(getenv("COLUMNS")); err == nil && n >= 20 && t.OutTTY {
		t.Width = n
	}

	return t
}

func isTTY(f *os.File) bool { return xterm.IsTerminal(int(f.Fd())) }

// Printf writes to stdout.
func (t *IO) Printf(format string, args ...any) { fmt.Fprintf(t.Out, format, args...) }

// Notef writes a note to stderr, unless -q is set.
func (t *IO) Notef(format string, args ...any) {
	if t.Verbosity >= 0 {
		t.message(t.wrapLines(t.Advice(fmt.Sprintf(format, args...))))
	}
}

// Debugf writes to stderr if -v is set.
func (t *IO) Debugf(format string, args ...any) {
	if t.Verbosity > 0 {
		t.message(redact.Text(fmt.Sprintf(format, args...)))
	}
}

// Request logs a request and its result to stderr if -vv is set.
func (t *IO) Request(method, url, answer string, took time.Duration) {
	if t.Verbosity > 1 {
		t.message(fmt.Sprintf("mcpm: %s %s: %s, %s\n", method, Safe(url), Safe(answer), took.Round(100*time.Microsecond)))
	}
}

// Warnf writes a warning to stderr. It removes control characters and secrets.
func (t *IO) Warnf(format string, args ...any) {
	t.message(t.Wrap(t.Yellow("warning:")+" "+Safe(t.Advice(fmt.Sprintf(format, args...))), 0) + "\n")
}

// Safe returns a message on one line, without control characters, and without the secrets of the addresses in it.
func Safe(text string) string { return redact.Text(progress.Clean(text)) }

// Advice returns a message with its names and commands as the user has to type them.
func (t *IO) Advice(text string) string {
	text = t.Shortener()(text)
	if t.Rewrite == nil {
		return text
	}

	return t.Rewrite(text)
}

// Shortener returns a function that shortens the names of servers in the texts of one screen.
func (t *IO) Shortener() func(string) string {
	if t.ShortNames == nil {
		return func(text string) string { return text }
	}

	return t.ShortNames()
}

// Only the terminal's own colors are used, so that they match the user's theme.
var (
	accent = lipgloss.NewStyle().Foreground(lipgloss.Cyan)
	green  = lipgloss.NewStyle().Foreground(lipgloss.Green)
	yellow = lipgloss.NewStyle().Foreground(lipgloss.Yellow)
	red    = lipgloss.NewStyle().Foreground(lipgloss.Red).Bold(true)
	dim    = lipgloss.NewStyle().Faint(true)
	bold   = lipgloss.NewStyle().Bold(true)
)

func (t *IO) paint(s lipgloss.Style, text string) string {
	if !t.Color || text == "" {
		return text
	}

	return s.Render(text)
}

// Accent marks a name.
func (t *IO) Accent(s string) string { return t.paint(accent, s) }

// Green marks something that was added.
func (t *IO) Green(s string) string { return t.paint(green, s) }

// Yellow marks a warning.
func (t *IO) Yellow(s string) string { return t.paint(yellow, s) }

// Red marks an error.
func (t *IO) Red(s string) string { return t.paint(red, s) }

// Dim marks less important text.
func (t *IO) Dim(s string) string { return t.paint(dim, s) }

// Bold marks a heading.
func (t *IO) Bold(s string) string { return t.paint(bold, s) }

// Cut shortens text to a width, and adds "...".
func Cut(s string, width int) string {
	if width <= 0 || ansi.StringWidth(s) <= width {
		return s
	}

	if width <= 3 {
		return ansi.Truncate(s, width, "")
	}

	return ansi.Truncate(s, width, "...")
}

// CutWords shortens text to a width like Cut, but only between words.
func CutWords(s string, width int) string {
	cut := Cut(s, width)
	if cut == s {
		return s
	}

	if i := strings.LastIndexByte(cut, ' '); i > 0 {
		cut = strings.TrimRight(cut[:i], " ,;:") + "..." // Cut has measured the text in columns of the terminal.
	}

	return cut
}

// wrapLines wraps each line of a text with its own indentation.
func (t *IO) wrapLines(text string) string {
	var b strings.Builder

	for line := range strings.Lines(text) {
		body := strings.TrimLeft(line, " ")
		indent := len(line) - len(body)
		b.WriteString(line[:indent])
		b.WriteString(t.Wrap(strings.TrimSuffix(body, "\n"), indent))

		if strings.HasSuffix(line, "\n") {
			b.WriteByte('\n')
		}
	}

	return b.String()
}

// Wrap wraps text to the width of the terminal, at most 100 columns, and indents all lines after the first. It only
// breaks lines at spaces, so that names and commands can be copied. In a pipe, it does not wrap.
func (t *IO) Wrap(text string, indent int) string {
	return wrap(text, indent, min(t.Width, widestLine))
}

// widestLine says how many columns are filled at most: longer lines are hard to read.
const widestLine = 100

func wrap(text string, indent, width int) string {
	if width-indent < 20 {
		return text
	}

	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		lines = append(lines, wrapLine(line, width-indent)...)
	}

	return strings.Join(lines, "\n"+strings.Repeat(" ", indent))
}

// Fact prints a line with a label.
func (t *IO) Fact(label, format string, args ...any) {
	text := Safe(fmt.Sprintf(format, args...))
	if text == "" {
		return
	}

	t.Printf("  %s%s\n", t.Dim(fmt.Sprintf("%-13s", label)), t.Wrap(text, 15))
}
