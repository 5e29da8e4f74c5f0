package transport

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"sync"
	"time"

	"github.com/mcphub/mcphub/internal/core"
	messages "github.com/mcphub/mcphub/internal/format/jsonrpc"
	"github.com/mcphub/mcphub/internal/format/manifest/capability"
	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// Limits of Inspect: a server that lists more is cut off with an error.
const (
	maxListed     = 10_000
	maxStderrTail = 16 << 10

	maxOutputLines = 12
)

// Report is what a server says of itself.
type Report struct {
	Name         string            `json:"name"`
	Version      string            `json:"version"`
	Protocol     string            `json:"protocol"`
	Instructions string            `json:"instructions,omitempty"`
	Capabilities []core.Capability `json:"capabilities"`
	Took         time.Duration     `json:"-"`
	LastLine     string            `json:"-"` // LastLine is the last error or line on stderr when the lists were complete.

	// Results has the pages of each list as the server wrote them, by method.
	Results map[string][]json.RawMessage `json:"-"`
}

// Inspect starts or reaches a server, lists its tools, resources (with templates), prompts, and skills, and stops it. ctx limits
// the whole time. Requests to remote servers use h, or a default client. If h fails with a core.Error, such as a missing
// login, that error is returned. If the server does not speak MCP or exits early, the error is Unavailable and has the
// last lines of its stderr, after the one that names the error.
func Inspect(ctx context.Context, s *Server, h *http.Client, client, version string) (*Report, error) {
	return Explore(ctx, s, h, client, version, func(*mcp.ClientSession, *Report) {})
}

// Explore is like Inspect, and calls visit before it stops the server.
func Explore(ctx context.Context, s *Server, h *http.Client, client, version string, visit func(*mcp.ClientSession, *Report)) (*Report, error) {
	tail := &tailWriter{}

	var refused errorRecorder

	begun := time.Now()

	conn, err := Open(ctx, s, io.MultiWriter(tail, cmp.Or(s.Stderr, io.Discard)), client+"/"+version, refused.wrap(h))
	if err != nil {
		return nil, err
	}
	defer conn.Stop()

	if s.Opened != nil {
		s.Opened(conn)
	}

	c := NewClient(client, version)

	out := struct {
		io.Reader
		io.Closer
	}{io.TeeReader(conn.Out, cmp.Or(s.Stdout, io.Discard)), conn.Out}

	recorder := newResultRecorder(&mcp.IOTransport{Reader: Messages(out), Writer: conn.In})

	session, err := c.Connect(ctx, recorder, nil)
	if why := refused.recorded(); err != nil && why != nil {
		return nil, why
	}

	if err != nil {
		conn.Stop() // Tail is complete when the server has ended.
		return nil, noAnswerError(ctx, s, err, tail)
	}

	defer session.Close()

	r := &Report{Took: time.Since(begun), Capabilities: []core.Capability{}}

	init := session.InitializeResult()
	if init == nil {
		return nil, core.Errorf(core.Unavailable, "the server did not answer initialize")
	}

	r.Protocol = init.ProtocolVersion
	r.Instructions = init.Instructions
	if init.ServerInfo != nil {
		r.Name = init.ServerInfo.Name
		r.Version = init.ServerInfo.Version
	}

	if err := r.list(ctx, session, init.Capabilities); err != nil {
		conn.Stop()
		return nil, noAnswerError(ctx, s, err, tail)
	}

	r.Results = recorder.recorded()
	r.LastLine = tail.exitCause(func(s string) string { return s })
	visit(session, r)

	if s.Disposable {
		conn.Kill()
	}

	return r, nil
}

// List asks a server again what it offers. The session must be one of NewClient.
func List(ctx context.Context, s *mcp.ClientSession) ([]core.Capability, error) {
	var r Report

	err := r.list(ctx, s, s.InitializeResult().Capabilities)

	return r.Capabilities, err
}

func (r *Report) list(ctx context.Context, s *mcp.ClientSession, has *mcp.ServerCapabilities) error {
	if has == nil {
		return nil
	}

	if has.Tools != nil {
		err := appendCapabilities(r, tools(ctx, s), func(t *mcp.Tool) core.Capability {
			schema, _ := json.Marshal(t.InputSchema)
			c := core.Capability{Type: core.Tool, Name: t.Name, Title: t.Title, Description: t.Description, Schema: schema}

			if a := t.Annotations; a != nil && (a.ReadOnlyHint || (a.DestructiveHint != nil && *a.DestructiveHint)) {
				c.Annotations = &core.Annotations{ReadOnly: a.ReadOnlyHint, Destructive: a.DestructiveHint != nil && *a.DestructiveHint}
			}

			return c
		})
		if err != nil {
			return err
		}
	}

	if has.Resources != nil {
		err := appendCapabilities(r, resources(ctx, s), func(x *mcp.Resource) core.Capability {
			return core.Capability{Type: core.Resource, Name: x.Name, Title: x.Title, Description: x.Description, URI: x.URI}
		})
		if !gotResponse(err) {
			return err
		}

		err = appendCapabilities(r, templates(ctx, s), func(x *mcp.ResourceTemplate) core.Capability {
			return core.Capability{
				Type:        core.Resource,
				Name:        x.Name,
				Title:       x.Title,
				Description: x.Description,
				URI:         x.URITemplate,
			}
		})
		if !gotResponse(err) {
			return err
		}
	}

	if has.Prompts != nil {
		err := appendCapabilities(r, prompts(ctx, s), func(p *mcp.Prompt) core.Capability {
			c := core.Capability{Type: core.Prompt, Name: p.Name, Title: p.Title, Description: p.Description}
			if len(p.Arguments) > 0 {
				c.Schema, _ = json.Marshal(p.Arguments)
			}

			return c
		})
		if err != nil {
			return err
		}
	}

	if has.Extensions[messages.SkillsExtension] != nil {
		_ = appendCapabilities(r, skills(ctx, s), (*capability.SkillEntry).Capability) // The server's tools may still work.
	}

	return nil
}

// gotResponse reports whether a server responded to a request for a list, even with an error. A server may fail to list its
// resources, for example because its database is down, and still have usable tools.
func gotResponse(err error) bool {
	_, refused := errors.AsType[*jsonrpc.Error](err)
	return err == nil || refused
}

func appendCapabilities[T any](r *Report, all iter.Seq2[*T, error], convert func(*T) core.Capability) error {
	for item, err := range all {
		if err != nil {
			return err
		}

		if len(r.Capabilities) >= maxListed {
			return fmt.Errorf("it lists more than %d capabilities", maxListed)
		}

		r.Capabilities = append(r.Capabilities, convert(item))
	}

	return nil
}

// errorRecorder keeps the core.Error of a request, since the protocol only passes its text on.
type errorRecorder struct {
	next http.RoundTripper
	mu   sync.Mutex
	err  *core.Error
}

// wrap returns a copy of h that records errors.
func (r *errorRecorder) wrap(h *http.Client) *http.Client {
	if h == nil {
		return nil
	}

	c := *h

	r.next = h.Transport
	c.Transport = r
	if r.next == nil {
		r.next = http.DefaultTransport
	}

	return &c
}

// RoundTrip implements [http.RoundTripper].
func (r *errorRecorder) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := r.next.RoundTrip(req)
	if he := (*core.Error)(nil); errors.As(err, &he) {
		r.mu.Lock()
		defer r.mu.Unlock()

		r.err = he
	}

	return resp, err
}

func (r *errorRecorder) recorded() error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.err == nil {
		return nil
	}

	return r.err
}

// StartManually is the hint for a local server that does not answer.
const StartManually = "start it manually to see its output"

// noAnswerError explains why a server could not be inspected.
func noAnswerError(ctx context.Context, s *Server, err error, tail *tailWriter) error {
	what := s.Command
	if s.Remote() {
		what = shownURL(s.URL)
	}

	e := core.Errorf(core.Unavailable, "%s does not answer as an MCP server", what).WithCause(err)

	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		e.Message = what + " did not answer in time"
		e.Hint = "give it more time with --timeout"
	case errors.Is(ctx.Err(), context.Canceled):
		return context.Canceled
	default:
		e.Hint = StartManually
		if s.Command == "" {
			e.Hint = "check that it runs and that its URL is correct"
		}
	}

	for _, line := range tail.errorFirst(maxOutputLines) {
		e.Issues = append(e.Issues, core.Issue{Message: line})
	}

	if len(e.Issues) == 0 && ctx.Err() == nil {
		e.Issues = append(e.Issues, core.Issue{Message: err.Error()})
	}

	return e
}
