// Package probe checks a remote server once, with a real MCP handshake. A Reason never includes text from the server, because
// reasons are public and the server is not trusted.
package probe

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/mcphub/mcphub/internal/core"
	"github.com/mcphub/mcphub/internal/engine/transport"
)

// Causes of failures.
const (
	DNS         = "dns"
	Connection  = "connection"
	Timeout     = "timeout"
	Certificate = "certificate"
	HTTP        = "http"
	Protocol    = "protocol"
	Tool        = "tool"
)

// TimeoutsPerProbe limits a whole probe, as a multiple of the timeout of one request.
const TimeoutsPerProbe = 6

// Target is a remote server.
type Target struct {
	Transport, URL string
	Headers        map[string]string

	NeedsCredential bool // The manifest requires a header that the probe lacks.
	HasCredential   bool // Headers has the publisher's credential.

	Tool      string // Tool is the only tool that the probe calls. It may be empty.
	Arguments json.RawMessage
}

// Result is the outcome of one probe.
type Result struct {
	State         core.Health
	Cause, Reason string
	Took          time.Duration // Took is the time for the answer to the handshake, without connecting.
	Protocol      string

	Capabilities []core.Capability
	Complete     bool // Capabilities has all tools, prompts, resources, and skills.

	Answered   bool          // The host sent an HTTP response.
	Private    bool          // The host answered from a private address.
	Silent     bool          // No response arrived, so the hub itself may be offline.
	Refusal    string        // Refusal is the status of an answer that refuses everyone, and says neither how to sign in nor why.
	RetryAfter time.Duration // How long the host asked the hub to wait.
}

// Prober sends probes.
type Prober struct {
	HTTP    *http.Client  // HTTP must be a client for untrusted addresses.
	Timeout time.Duration // Timeout is the time for each request.
	Version string
}

// attempt is the state of one probe.
type attempt struct {
	Target
	timeout time.Duration
	seen    *observer
	took    time.Duration
	failed  map[string]error // failed has the last error of each method.
}

// Probe connects to a server, lists what it offers, and calls the target's tool.
func (p *Prober) Probe(ctx context.Context, t Target) Result {
	ctx, cancel := context.WithTimeout(ctx, TimeoutsPerProbe*p.Timeout)
	defer cancel()

	a := &attempt{Target: t, timeout: p.Timeout, seen: &observer{next: p.HTTP.Transport}, failed: map[string]error{}}
	client := *p.HTTP
	client.Transport = a.seen

	server := &transport.Server{Transport: t.Transport, URL: t.URL, Headers: t.Headers, AllowHTTP: !t.HasCredential}

	conn, err := transport.Open(ctx, server, io.Discard, "mcphub/"+p.Version+" (health probe)", &client)
	if err != nil {
		return Result{State: core.HealthUnknown, Reason: "its URL or its headers cannot be used"}
	}
	defer conn.Stop()

	c := transport.NewClient("mcphub-probe", p.Version)
	c.AddSendingMiddleware(a.limit)

	session, err := c.Connect(ctx, &mcp.IOTransport{Reader: transport.Messages(conn.Out), Writer: conn.In}, nil)
	if err != nil {
		defer cancel() // There is no session to end.

		return a.seen.annotate(a.classify(err, nil))
	}
	defer session.Close()

	r := a.listAndCall(ctx, session)
	r.Protocol = session.InitializeResult().ProtocolVersion
	r.Took = a.took

	return a.seen.annotate(r)
}

// limit applies the timeout to each request, and records its outcome. Some older servers never answer server/discover, and the
// client then continues with initialize.
func (a *attempt) limit(next mcp.MethodHandler) mcp.MethodHandler {
	return func(ctx context.Context, method string, req mcp.Request) (mcp.Result, error) {
		ctx, cancel := context.WithTimeout(ctx, a.timeout)
		defer cancel()

		began := time.Now()
		connecting := a.seen.snapshot().connecting
		result, err := next(ctx, method, req)

		if err != nil && ctx.Err() != nil {
			err = context.DeadlineExceeded
		}

		if err != nil {
			a.failed[method] = err
		} else if method == "initialize" || method == "server/discover" {
			a.took = max(time.Microsecond, time.Since(began)-(a.seen.snapshot().connecting-connecting))
		}

		return result, err
	}
}

// listAndCall lists the server's capabilities after the handshake. Only the list of tools affects the state, because the other lists
// often need access that a probe lacks.
func (a *attempt) listAndCall(ctx context.Context, session *mcp.ClientSession) Result {
	listed, err := transport.List(ctx, session)
	r := Result{State: core.HealthUp, Capabilities: listed, Complete: err == nil}

	for _, method := range []string{"resources/list", "resources/templates/list", transport.ListSkillsMethod} {
		if failure := a.failed[method]; failure != nil && codeOf(failure) != jsonrpc.CodeMethodNotFound {
			r.Complete = false
		}
	}

	failure := a.failed["tools/list"]
	switch {
	case a.seen.snapshot().exhausted:
		return Result{State: core.HealthUp, Reason: "its lists are too large for a probe to read"}
	case failure != nil:
		return a.classify(failure, &Result{
			State:  core.HealthDown,
			Cause:  Protocol,
			Reason: "it answers the handshake, but fails to list its tools",
		})
	case !r.Complete:
		r.Capabilities = nil
		r.Reason = "the probe could not read all of its lists"
	}

	if a.Tool == "" {
		return r
	}

	called := a.call(ctx, session)
	if called.State == core.HealthUp {
		return r
	}

	called.Capabilities = r.Capabilities
	called.Complete = r.Complete

	return called
}

// call calls the publisher's tool, and discards its output.
func (a *attempt) call(ctx context.Context, session *mcp.ClientSession) Result {
	params := &mcp.CallToolParams{Name: a.Tool}
	if len(a.Arguments) > 0 {
		params.Arguments = a.Arguments
	}

	failed := Result{State: core.HealthDown, Cause: Tool, Reason: "the tool that the publisher chose for checks returns an error"}

	result, err := session.CallTool(ctx, params)
	switch {
	case a.seen.snapshot().exhausted:
		return Result{State: core.HealthUnknown, Reason: "the answer of the tool for checks is too large for a probe to read"}
	case err != nil:
		return a.classify(err, &failed)
	case result.IsError:
		return failed
	}

	return Result{State: core.HealthUp}
}

// codeOf returns the code of a JSON-RPC error, or 0.
func codeOf(err error) int64 {
	if e, ok := errors.AsType[*jsonrpc.Error](err); ok {
		return e.Code
	}

	return 0
}

// Reaches reports whether anything answers at a URL. It follows no redirect.
func (p *Prober) Reaches(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodHead, address, nil)
	if err != nil {
		return false
	}

	resp, err := p.HTTP.Transport.RoundTrip(req)
	if err == nil {
		resp.Body.Close()
	}

	return err == nil
}
