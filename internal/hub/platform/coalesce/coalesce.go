// Package coalesce sends a large HTTP response with one system call. net/http needs two, for its buffer with the header and for the
// rest of the body, and each costs about as much as everything else that the hub does for a cached response.
package coalesce

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
)

// bufferSize is the size of the write buffer of net/http. If that changes, responses only take two calls again.
const bufferSize = 4 << 10

// Serve is like server.Serve, and lets Write use the connections. It sets server.ConnContext.
func Serve(server *http.Server, l net.Listener) error {
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, c)
	}

	return server.Serve(listener{l})
}

// Write writes the whole body of the response to r. When it returns, it holds nothing back.
func Write(w http.ResponseWriter, r *http.Request, body []byte) error {
	c, ok := r.Context().Value(connKey{}).(*conn)
	if !ok || r.ProtoMajor != 1 || len(body) < 2*bufferSize { // With HTTP/2, other goroutines write to the connection.
		_, err := w.Write(body)
		return err
	}

	buffer := buffers.Get().(*[bufferSize]byte)
	defer buffers.Put(buffer)

	c.held = buffer[:0]
	_, err := w.Write(body)

	return errors.Join(err, c.release())
}

var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

type connKey struct{}

type listener struct{ net.Listener }

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}

	if tcp, ok := c.(*net.TCPConn); ok {
		return &conn{TCPConn: tcp}, nil
	}

	return c, nil
}

// conn can hold a small write back, and send it with the next one.
type conn struct {
	*net.TCPConn

	held []byte // held is nil while writes pass through.
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) {
	if c.held == nil {
		return c.TCPConn.Write(p)
	}

	if len(c.held)+len(p) <= cap(c.held) {
		c.held = append(c.held, p...)
		return len(p), nil
	}

	held := c.held
	c.held = nil
	both := net.Buffers{held, p}
	n, err := both.WriteTo(c.TCPConn)

	return max(0, int(n)-len(held)), err
}

// release sends what is held, and lets later writes pass through.
func (c *conn) release() error {
	held := c.held
	c.held = nil

	if len(held) == 0 {
		return nil
	}

	_, err := c.TCPConn.Write(held)

	return err
}
