// Package pipe creates pipes to other processes. Closing our end always ends a read or write that waits, which os.Pipe does not
// ensure on Windows.
package pipe

import (
	"fmt"
	"io"
	"os"
)

// From returns a pipe to which another process writes.
func From() (ours io.ReadCloser, theirs *os.File, err error) {
	r, w, err := create()
	if err != nil {
		return nil, nil, err
	}

	return interruptible(r), w, nil
}

// To returns a pipe from which another process reads.
func To() (ours io.WriteCloser, theirs *os.File, err error) {
	r, w, err := create()
	if err != nil {
		return nil, nil, err
	}

	return interruptible(w), r, nil
}

func create() (r, w *os.File, err error) {
	r, w, err = os.Pipe()
	if err != nil {
		return nil, nil, fmt.Errorf("cannot create a pipe: %w", err)
	}

	return r, w, nil
}

// Stdio has the pipes for the standard streams of another process.
type Stdio struct {
	In       io.WriteCloser
	Out, Err io.ReadCloser
	Theirs   [3]*os.File // Theirs are the stdin, stdout, and stderr of the process.
}

// NewStdio creates the three pipes.
func NewStdio() (*Stdio, error) {
	toStdin, stdin, err := To()
	if err != nil {
		return nil, err
	}

	fromStdout, stdout, err := From()
	if err != nil {
		closeAll(toStdin, stdin)
		return nil, err
	}

	fromStderr, stderr, err := From()
	if err != nil {
		closeAll(toStdin, stdin, fromStdout, stdout)
		return nil, err
	}

	return &Stdio{In: toStdin, Out: fromStdout, Err: fromStderr, Theirs: [3]*os.File{stdin, stdout, stderr}}, nil
}

// CloseTheirs closes our handles of the other ends, so that Out and Err end with the process.
func (s *Stdio) CloseTheirs() {
	closeAll(s.Theirs[0], s.Theirs[1], s.Theirs[2])
}

// Close closes all ends.
func (s *Stdio) Close() {
	s.CloseTheirs()
	closeAll(s.In, s.Out, s.Err)
}

func closeAll(ends ...io.Closer) {
	for _, end := range ends {
		_ = end.Close()
	}
}
