package guard

import (
	"fmt"
	"time"

	"github.com/mcphub/mcphub/internal/mcpm/guard/audit"
)

// A server that exceeds one of these limits is stopped, because reading its output would use a processor forever.
const (
	maxLine      = 256 << 20 // maxLine limits the bytes of one line, and of all text within floodTime.
	maxTextLines = 100_000   // maxTextLines limits the lines that are no messages, within floodTime.
	floodTime    = time.Minute
)

var (
	errEndlessLine = fmt.Errorf("it wrote more than %d MiB without a line break", maxLine>>20)
	errEndlessText = fmt.Errorf("it wrote more than %d lines or %d MiB within a minute that are not MCP messages", maxTextLines, maxLine>>20)
)

// textMeter measures the output of a server that is dropped, since its last message.
type textMeter struct {
	from         time.Time
	lines, bytes int
}

// add counts a line, and returns an error if there are too many.
func (m *textMeter) add(size int) error {
	if now := time.Now(); now.Sub(m.from) > floodTime {
		*m = textMeter{from: now}
	}

	m.lines++
	m.bytes += size

	if m.lines > maxTextLines || m.bytes > maxLine {
		return errEndlessText
	}

	return nil
}

// stopFlood refuses the requests that a server with endless output will never answer, and reports it.
func (g *Guard) stopFlood(err error) {
	reason := "the server was stopped: " + err.Error()

	g.logEntry(audit.Entry{Decision: audit.Denied, Reason: reason, Direction: "result"})
	g.warnOnce("%s was stopped: %v", g.Server, err)

	for _, r := range g.allPending() {
		g.refuse(r, reason, "")
	}

	if g.Stop != nil {
		g.Stop()
	}
}
