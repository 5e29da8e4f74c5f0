// Package progress lets long-running code report its progress to a terminal, a log, or nothing.
package progress

import (
	"fmt"
	"io"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// Reporter shows messages and progress. Formats are those of package fmt.
type Reporter interface {
	// Progress shows a transfer until Done is called. total is 0 if the size is unknown.
	Progress(label string, total int64) Progress
	Debugf(format string, args ...any)
	Notef(format string, args ...any)
	Warnf(format string, args ...any)
}

// Progress is a transfer in progress.
type Progress interface {
	Set(bytes int64)
	Label(text string)
	Note(text string)
	Done()
}

// Silent is a Reporter that shows nothing.
var Silent Reporter = silent{}

type silent struct{}

func (silent) Progress(string, int64) Progress { return silent{} }
func (silent) Debugf(string, ...any)           {}
func (silent) Notef(string, ...any)            {}
func (silent) Warnf(string, ...any)            {}
func (silent) Set(int64)                       {}
func (silent) Label(string)                    {}
func (silent) Note(string)                     {}
func (silent) Done()                           {}

// To returns a Reporter that writes notes and warnings to w, one per line.
func To(w io.Writer) Reporter { return text{Reporter: Silent, w: w} }

type text struct {
	Reporter
	w io.Writer
}

func (t text) Notef(format string, args ...any) { fmt.Fprintf(t.w, format, args...) }
func (t text) Warnf(format string, args ...any) { fmt.Fprintf(t.w, "warning: "+format+"\n", args...) }

// Clean makes untrusted text safe to display: on one line, without escape sequences, control characters, or characters
// that change the text direction.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t' || r == '\r':
			return ' '
		case r < 0x20 || (r >= 0x7f && r < 0xa0):
			return -1
		case (r >= 0x202a && r <= 0x202e) || (r >= 0x2066 && r <= 0x2069):
			return -1
		}

		return r
	}, ansi.Strip(s))
}
