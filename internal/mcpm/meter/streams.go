package meter

import (
	"bytes"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/lib/pipe"
)

const (
	maxLine    = 16 << 20 // A line beyond maxLine is forwarded, but only its start is read.
	keptBuffer = 64 << 10
	drainTime  = 2 * time.Second // drainTime says how long the last output of a server may take after it exits.
)

// splitter collects the pieces of a stream into lines.
type splitter struct {
	start    []byte
	overlong bool // The start of the current line was already passed on.
}

// feed passes all bytes on in order: each line with its line break, and in pieces with first false what exceeds maxLine.
func (s *splitter) feed(p []byte, pass func(text []byte, first bool) error) error {
	for len(p) > 0 {
		piece := p

		end := bytes.IndexByte(p, '\n')
		if end >= 0 {
			piece = p[:end+1]
		}

		p = p[len(piece):]

		if !s.overlong && (end < 0 || len(s.start) > 0) {
			s.start = append(s.start, piece...)
			piece = s.start
			if end < 0 && len(piece) < maxLine {
				return nil
			}
		}

		err := pass(piece, !s.overlong)
		s.start = s.start[:0]
		s.overlong = end < 0
		if cap(s.start) > keptBuffer {
			s.start = nil
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// Requests returns a writer for the messages of the client, which forwards them to the server.
func (s *Session) Requests(server io.WriteCloser) io.WriteCloser {
	if s == nil {
		return server
	}

	return &requests{session: s, server: server}
}

type requests struct {
	session *Session
	server  io.WriteCloser

	mu    sync.Mutex
	lines splitter
}

func (r *requests) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	err := r.lines.feed(p, func(text []byte, first bool) error {
		if first {
			text = r.session.request(text)
		}

		_, err := r.server.Write(text)

		return err
	})
	if err != nil {
		return 0, err
	}

	return len(p), nil
}

func (r *requests) Close() error {
	r.session.mu.Lock()
	r.session.leaving = true
	r.session.mu.Unlock()

	// A blocked write may hold the lock until the server's pipe is closed, so Close must not wait for the lock.
	if r.mu.TryLock() {
		defer r.mu.Unlock()

		if rest := r.lines.start; len(rest) > 0 {
			r.lines.start = nil
			_, _ = r.server.Write(r.session.request(rest)) // The last line needs no line break.
		}
	}

	return r.server.Close()
}

// Responses returns a reader for the messages of the server. The session is closed when they end.
func (s *Session) Responses(server io.ReadCloser) io.ReadCloser {
	if s == nil {
		return server
	}

	return &responses{ReadCloser: server, session: s}
}

type responses struct {
	io.ReadCloser

	session *Session
	lines   splitter
}

func (r *responses) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p) // A reader may return bytes with its error.

	_ = r.lines.feed(p[:n], func(text []byte, first bool) error {
		if first {
			r.session.response(text)
		}

		return nil
	})

	if err != nil {
		r.session.response(r.lines.start)
		r.session.Close()
	}

	return n, err
}

// Files inserts the session between mcpm's standard streams and the server, and returns the streams for the server. finish
// forwards the remaining output after the server has exited.
func (s *Session) Files(files [3]*os.File) (server [3]*os.File, finish func(), err error) {
	if s == nil {
		return files, func() {}, nil
	}

	toServer, in, err := pipe.To()
	if err != nil {
		return server, nil, err
	}

	fromServer, out, err := pipe.From()
	if err != nil {
		return server, nil, errors.Join(err, in.Close(), toServer.Close())
	}

	passed := make(chan struct{})

	go func() {
		requests := s.Requests(toServer)
		_, _ = io.Copy(requests, files[0]) // If the server stops reading, its end is noticed elsewhere.
		_ = requests.Close()
	}()

	go func() {
		_, _ = io.Copy(files[1], s.Responses(fromServer))
		_ = fromServer.Close() // A server that continues without a client fails at its next write.

		close(passed)
	}()

	return [3]*os.File{in, out, files[2]}, func() {
		_ = in.Close()
		_ = out.Close()

		select {
		case <-passed:
		case <-time.After(drainTime): // Another process still holds the other end open.
		}

		s.Close()
	}, nil
}
