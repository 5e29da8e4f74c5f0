package hosted

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"sync"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/format/wire"
)

// MaxMessage limits the bytes of a message between a hub and a runner.
const MaxMessage = 32 << 20

// maxDials limits the attempts to connect to a balanced peer.
const maxDials = 6

// Peer is a hub for a runner, or a runner for a hub.
type Peer struct {
	HTTP       *http.Client
	URL        string
	Credential string
	Header     http.Header // Header may be nil.

	// Balanced is true if several processes answer at URL. One that has just ended can still be chosen for a while.
	Balanced bool
}

// Ask posts JSON, and decodes the answer into out.
func (p Peer) Ask(ctx context.Context, path string, in, out any) error {
	body, err := p.Open(ctx, path, in)
	if err != nil {
		return err
	}
	defer body.Close()

	return Decode(body, out)
}

// Open posts JSON, and returns the body of the answer.
func (p Peer) Open(ctx context.Context, path string, in any) (io.ReadCloser, error) {
	message := core.JSON(in)

	for dials := 1; ; dials++ {
		body, err := p.post(ctx, path, message)
		if !p.Balanced || !NotSent(err) || dials == maxDials {
			return body, err
		}
	}
}

// NotSent reports whether a request failed before it had a connection, so that repeating it runs nothing twice.
func NotSent(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

func (p Peer) post(ctx context.Context, path string, message []byte) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, p.URL+path, bytes.NewReader(message))
	if err != nil {
		return nil, err
	}

	maps.Copy(req.Header, p.Header)
	req.Header.Set("Authorization", "Bearer "+p.Credential)
	req.Header.Set("Content-Type", "application/json")

	resp, err := p.HTTP.Do(req)
	if err != nil {
		return nil, core.Errorf(core.Unavailable, "the hub and its runner cannot reach each other").WithHint("try again in a moment").WithCause(err)
	}

	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}

	return nil, ErrorIn(resp)
}

// ErrorIn closes a response of Fail, and returns its error.
func ErrorIn(resp *http.Response) error {
	defer resp.Body.Close()

	var problem wire.Problem
	if err := Decode(resp.Body, &problem); err != nil {
		return core.Errorf(core.Unavailable, "a request between the hub and its runner failed with the status %d", resp.StatusCode)
	}

	return problem.HubError()
}

// Decode reads a message.
func Decode(from io.Reader, out any) error {
	if err := json.NewDecoder(io.LimitReader(from, MaxMessage)).Decode(out); err != nil {
		return core.Errorf(core.Malformed, "a message between the hub and its runner is invalid or too large").WithCause(err)
	}

	return nil
}

// ProblemType is the content type of an error.
const ProblemType = "application/problem+json"

// Fail answers with an error.
func Fail(w http.ResponseWriter, err error) {
	problem := wire.NewProblem(err, "")

	w.Header().Set("Content-Type", ProblemType)
	w.WriteHeader(problem.Status)
	_, _ = w.Write(core.JSON(problem)) // A write only fails if the peer has disconnected.
}

// Answer serves a request of Ask.
func Answer[In, Out any](w http.ResponseWriter, r *http.Request, handle func(context.Context, In) (Out, error)) error {
	var in In
	if err := Decode(r.Body, &in); err != nil {
		return err
	}

	out, err := handle(r.Context(), in)
	if err != nil {
		return err
	}

	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(core.JSON(out)) // A write only fails if the peer has disconnected.

	return nil
}

var buffers = sync.Pool{New: func() any { return new([16 << 10]byte) }}

// Relay passes on the response of a gateway. Events are sent as soon as they arrive.
func Relay(w http.ResponseWriter, resp *http.Response) error {
	defer resp.Body.Close()

	for _, name := range []string{"Content-Type", "Content-Length", "Mcp-Session-Id", "Allow"} {
		if value := resp.Header[name]; value != nil {
			w.Header()[name] = value
		}
	}

	w.WriteHeader(resp.StatusCode)

	buffer := buffers.Get().(*[16 << 10]byte)
	defer buffers.Put(buffer)

	to := flushingWriter{w: w, streams: resp.ContentLength < 0}
	if _, err := to.Write(nil); err != nil { // The client of a stream waits for the headers.
		return err
	}

	_, err := io.CopyBuffer(to, resp.Body, buffer[:])

	return err
}

type flushingWriter struct {
	w       http.ResponseWriter
	streams bool
}

func (f flushingWriter) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	if err != nil {
		return n, err
	}

	if !f.streams {
		return n, nil
	}

	return n, http.NewResponseController(f.w).Flush()
}
