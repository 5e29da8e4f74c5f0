package transport

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/mcphub/mcphub/internal/lib/pipe"
)

// Conn is a connection to a server, with one line per JSON-RPC message.
type Conn struct {
	In  io.WriteCloser
	Out io.ReadCloser // Out delivers the server's messages, and ends with the server.

	Mask        func(string) string // Mask removes secrets from the result of Explain. It may be nil.
	OwnRequests string              // OwnRequests is the prefix of the IDs of requests in Out that come from mcpm. It may be empty.

	remote   *Server // remote is nil for a local server.
	stderr   *tailWriter
	exit     func() string
	stop     func()
	kill     func() // kill is nil unless the server is a process with pipes.
	stopping atomic.Bool
	once     sync.Once
}

// Branch returns a connection to the same server through other streams. stop ends it and is called once.
func (c *Conn) Branch(in io.WriteCloser, out io.ReadCloser, stop func()) *Conn {
	return &Conn{In: in, Out: out, Mask: c.Mask, remote: c.remote, stderr: c.stderr, exit: c.exit, stop: stop}
}

// AfterStop adds a function that Stop calls when the server has ended. It must be added before Stop is called.
func (c *Conn) AfterStop(fn func()) {
	stop := c.stop
	c.stop = func() { stop(); fn() }
}

// stopTime says how long a server may take to exit after its input was closed.
const stopTime = 2 * time.Second

// outputTime says how long the rest of a server's stderr is read after it ended.
const outputTime = 300 * time.Millisecond

// Stop ends the server, by force after two seconds, and returns when it has ended.
func (c *Conn) Stop() {
	c.stopping.Store(true)
	c.once.Do(c.stop)
}

// Kill is like Stop, but does not let a local server exit by itself, which takes Python up to half a second.
func (c *Conn) Kill() {
	c.stopping.Store(true)

	if c.kill != nil {
		c.kill()
	}

	c.Stop()
}

// Open starts or reaches a server. Its stderr, and messages for the user, go to log line by line. When ctx is done, the
// server's input ends. The caller must still call Stop.
func Open(ctx context.Context, s *Server, log io.Writer, userAgent string, client *http.Client) (*Conn, error) {
	if s.Remote() {
		return openRemote(ctx, s, log, userAgent, client)
	}

	return openLocal(ctx, s, log)
}

// openLocal starts a server with pipes.
func openLocal(ctx context.Context, s *Server, log io.Writer) (*Conn, error) {
	pipes, err := pipe.NewStdio()
	if err != nil {
		return nil, err
	}

	server, err := spawn(func() (process, error) { return startServer(s, pipes.Theirs[0], pipes.Theirs[1], pipes.Theirs[2]) })
	if err != nil {
		pipes.Close()
		return nil, err
	}

	ended := server.ended

	go func() {
		if s.Replacer != nil {
			<-ended
		}

		pipes.CloseTheirs()
	}()

	copied := make(chan struct{})
	tail := &tailWriter{}

	go func() {
		copyPaced(io.MultiWriter(tail, log), pipes.Err)
		close(copied)
	}()

	// A write to a server that no longer reads would outlast ctx. The delay leaves time to cancel open requests.
	unwatch := context.AfterFunc(ctx, func() {
		time.AfterFunc(stopTime, func() { _ = pipes.In.Close() })
	})

	stop := func() {
		unwatch()

		_ = pipes.In.Close()

		for _, sig := range []os.Signal{syscall.SIGTERM, os.Kill} {
			select {
			case <-ended:
			case <-time.After(stopTime):
				server.forward(sig)
			}
		}

		<-ended

		select {
		case <-copied:
		case <-time.After(outputTime): // A process that the server left behind still holds stderr open.
		}

		_ = pipes.Err.Close()

		<-copied

		_ = pipes.Out.Close()
	}

	kill := func() {
		select {
		case <-ended:
		default:
			server.forward(os.Kill)
		}
	}

	exit := sync.OnceValue(func() string { return describeExit(server, copied) })

	return &Conn{In: pipes.In, Out: pipes.Out, stderr: tail, exit: exit, stop: stop, kill: kill}, nil
}

// openRemote bridges to a server, and starts it first if it is local and listens on HTTP.
func openRemote(ctx context.Context, s *Server, log io.Writer, userAgent string, client *http.Client) (*Conn, error) {
	if _, err := s.check(); err != nil {
		return nil, err
	}

	fromUs, toServer := io.Pipe()
	fromServer, toUs := io.Pipe()
	ctx, cancel := context.WithCancel(ctx)
	b := &Bridge{Server: s, In: fromUs, Out: toUs, Log: log, UserAgent: userAgent, HTTP: client, Grace: stopTime}

	ended := make(chan struct{})
	tail := &tailWriter{}
	go func() {
		defer close(ended)

		err := runBridge(ctx, b, io.MultiWriter(tail, log))
		if err == nil {
			err = io.EOF
		}

		_ = toUs.CloseWithError(err)
		_ = fromUs.CloseWithError(err)
	}()

	// Stop also ends the output with an error. That is not an outage, so Outage is not called once Stop has begun.
	running, stopping := context.WithCancel(ctx)
	remote := &Server{Outage: func() string {
		if s.Outage == nil || running.Err() != nil {
			return ""
		}

		return s.Outage()
	}}

	stop := func() {
		stopping()

		_ = toServer.Close()

		select {
		case <-ended:
		case <-time.After(stopTime):
		}

		cancel()

		_ = fromServer.Close()

		<-ended
	}

	return &Conn{In: toServer, Out: fromServer, remote: remote, stderr: tail, stop: stop}, nil
}

func runBridge(ctx context.Context, b *Bridge, log io.Writer) error {
	if b.Server.Command == "" {
		return b.Run(ctx)
	}

	stderrReader, stderrWriter, err := pipe.From()
	if err != nil {
		return err
	}

	copied := make(chan struct{})

	go func() {
		copyPaced(log, stderrReader)
		close(copied)
	}()

	code, err := StartAndBridge(ctx, b, stderrWriter)
	if err == nil && code != 0 {
		err = fmt.Errorf("it ended with exit code %d", code)
	}

	_ = stderrWriter.Close()

	select {
	case <-copied:
	case <-time.After(outputTime):
	}

	_ = stderrReader.Close()

	<-copied

	return err
}

// Lines writes complete lines to a writer, each with a prefix and truncated to 2,000 bytes. It is not safe for
// concurrent use.
type Lines struct {
	Prefix string
	To     io.Writer // To gets one Write per line.
	rest   []byte
}

const maxLogLine = 2000

// Write implements [io.Writer]. It never fails.
func (l *Lines) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		if room := maxLogLine - len(l.rest); room > 0 {
			l.rest = append(l.rest, line[:min(len(line), room)]...)
		}

		if !whole {
			break
		}

		_, _ = l.To.Write(append(append([]byte(l.Prefix), bytes.TrimRight(l.rest, "\r")...), '\n'))
		l.rest = l.rest[:0]
		rest = after
	}

	return len(p), nil
}
