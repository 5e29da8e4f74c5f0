package transport

import (
	"bufio"
	"io"

	"github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/lib/input"
)

// Messages returns only the JSON-RPC messages among the lines that a server writes. Some servers print greetings or
// logs to stdout. Host applications skip these lines, but a strict client would fail.
func Messages(out io.ReadCloser) io.ReadCloser {
	return &messageFilter{Closer: out, lines: bufio.NewReader(out)}
}

type messageFilter struct {
	io.Closer
	lines *bufio.Reader
	kept  []byte // kept is the buffer of the last message.
	rest  []byte
}

func (m *messageFilter) Read(p []byte) (int, error) {
	for len(m.rest) == 0 {
		line, err := readLine(m.lines)
		if err != nil {
			return 0, err
		}

		m.kept = m.kept[:0]
		if jsonrpc.Resembles(line) {
			m.kept = append(append(m.kept, line...), '\n')
		} else {
			answers, _ := input.Answers(line)
			for _, answer := range answers {
				m.kept = append(append(m.kept, answer...), '\n')
			}
		}

		m.rest = m.kept
	}

	n := copy(p, m.rest)
	m.rest = m.rest[n:]

	return n, nil
}
